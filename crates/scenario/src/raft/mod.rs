//! Options of Raft nodes.

mod preset;

use serde::{Deserialize, Serialize};
use sim_core::{Latency, Ratio, Span};

/// Options of all Raft nodes. Extensions of the basic algorithm are off by default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "RaftOptions", transform = preset::describe))]
pub struct RaftOptions {
    /// How often a leader sends AppendEntries to an idle follower.
    /// Default 50ms; must be below the shortest election timeout.
    pub heartbeat: Span,
    /// The range of random election timeouts. Default 150ms to 300ms.
    pub election_timeout: (Span, Span),
    /// Whether a new leader appends an empty entry at once. Default false: the first command has index 1, and
    /// a leader leaves an inherited joint configuration only after it has committed an entry. A read that
    /// comes before any command adds the empty entry.
    pub noop_on_election: bool,
    /// The most entries in one AppendEntries, 1 to 10000. Default 64.
    #[cfg_attr(test, schemars(range(min = 1, max = 10_000)))]
    pub entries_per_append: u32,
    /// Whether a node asks for pre-votes before it increments its term (PreVote, thesis §9.6). Default false.
    pub pre_vote: bool,
    /// Whether a leader steps down when it has received no response from a quorum for an election timeout,
    /// and nodes with a live leader refuse votes (thesis §6.2, §4.2.3). Default false.
    pub check_quorum: bool,
    /// Whether a leader serves reads while its lease lasts (thesis §6.4.1); needs `check_quorum`. Default
    /// false: `lease` reads are confirmed like `read_index` reads.
    pub lease_reads: bool,
    /// The largest clock drift at which leases are still safe, below 50%. Default 1%.
    pub clock_drift_max: Ratio,
    /// Whether followers forward commands to the leader. Default false: they refuse them.
    pub forward_proposals: bool,
    /// Whether a leader hands over once a configuration without it is committed (thesis §4.2.2).
    /// Default true.
    pub step_down_on_removal: bool,
    /// The node's priority in elections, 0 to 1000000: a node gives no vote to one of lower priority.
    /// Default 0.
    #[cfg_attr(test, schemars(range(max = 1_000_000)))]
    pub priority: u32,
    /// The most bytes of commands in one AppendEntries, 1 to 2^30; a single command always fits.
    /// Absent: no limit.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_073_741_824)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes_per_append: Option<u64>,
    /// The most AppendEntries with entries in flight to one follower, 1 to 65536. Default 256.
    #[cfg_attr(test, schemars(range(min = 1, max = 65_536)))]
    pub in_flight_messages: u32,
    /// The most bytes of commands in flight to one follower, 1 to 2^30; a single message always fits.
    /// Absent: no limit.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_073_741_824)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_flight_bytes: Option<u64>,
    /// The most bytes of uncommitted commands that a leader accepts, 1 to 2^30; a single command always fits.
    /// Absent: no limit.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_073_741_824)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uncommitted_bytes: Option<u64>,
    /// How long a leader collects commands before it sends them. Default 0ns: not at all; must be below the
    /// shortest election timeout.
    pub batch_delay: Span,
    /// The number of applied entries after which a node takes a snapshot, 1 to 10^9. Absent: only on request.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_after: Option<u64>,
    /// The number of entries covered by a snapshot that stay in the log, 0 to 10^9. Default 0.
    #[cfg_attr(test, schemars(range(max = 1_000_000_000)))]
    pub snapshot_keep: u64,
    /// The bytes of a snapshot in one InstallSnapshot, 1 to 1048576. Default 65536.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_048_576)))]
    pub snapshot_chunk: u32,
    /// How long it takes to apply committed entries. Entries committed meanwhile are applied together.
    /// Absent: entries are applied at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub apply_delay: Option<Latency>,
    /// The most committed entries that may wait to be applied, 1 to 1000000. Absent: no limit.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub apply_window: Option<u32>,
    /// The number of sessions that the key-value store remembers, 1 to 65536; opening one more session ends
    /// the least recently used one. Default 64, or one for each client if the workload has more. The limit is
    /// the same on all nodes, because it affects the result of commands.
    #[cfg_attr(test, schemars(range(min = 1, max = 65_536)))]
    pub sessions_max: u32,
    /// The most entries that a leader keeps for a lagging follower although a snapshot covers them, 0 to
    /// 10^9. The leader keeps them only for a follower that has needed a snapshot and still answers. Default
    /// 10000.
    #[cfg_attr(test, schemars(range(max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "is_default_catch_up_keep")]
    pub catch_up_keep: u64,
    /// The number of committed, unapplied entries at which a node takes no more entries (back pressure), 1 to
    /// 10^9. Absent: no limit.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unapplied_entries: Option<u64>,
    /// Whether a leader hands over before a `shutdown`, to a voter that it chooses as for `hand_over`.
    /// Default false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub transfer_on_shutdown: bool,
}

// Later options are left out at their defaults, so that an older file is written back unchanged.
fn is_default_catch_up_keep(count: &u64) -> bool {
    *count == RaftOptions::default().catch_up_keep
}

impl Default for RaftOptions {
    fn default() -> Self {
        Self {
            heartbeat: Span::from_millis(50),
            election_timeout: (Span::from_millis(150), Span::from_millis(300)),
            noop_on_election: false,
            entries_per_append: 64,
            pre_vote: false,
            check_quorum: false,
            lease_reads: false,
            clock_drift_max: Ratio::from_percent(1),
            forward_proposals: false,
            step_down_on_removal: true,
            priority: 0,
            bytes_per_append: None,
            in_flight_messages: 256,
            in_flight_bytes: None,
            uncommitted_bytes: None,
            batch_delay: Span::ZERO,
            snapshot_after: None,
            snapshot_keep: 0,
            snapshot_chunk: 65_536,
            apply_delay: None,
            apply_window: None,
            sessions_max: 64,
            catch_up_keep: 10_000,
            unapplied_entries: None,
            transfer_on_shutdown: false,
        }
    }
}

impl RaftOptions {
    /// Returns the options for a cluster in production: `"preset": "production"` in a file.
    ///
    /// The timeouts keep their defaults, because they depend on the network.
    #[must_use]
    pub fn production() -> Self {
        Self {
            // A new leader commits inherited entries without waiting for a client.
            noop_on_election: true,
            // A node that returns from a partition does not depose the leader.
            pre_vote: true,
            // A leader that cannot commit makes way for one that can.
            check_quorum: true,
            // Bounds the log, and the time to replay it after a restart.
            snapshot_after: Some(10_000),
            // At 1,000 commands per second, a follower can be away for 5 s without needing a snapshot.
            snapshot_keep: 5_000,
            // One message takes 8 ms at 1 Gbit/s, well below a heartbeat interval.
            bytes_per_append: Some(1 << 20),
            // Fills a link of 1 Gbit/s with a round trip of 67 ms.
            in_flight_bytes: Some(8 << 20),
            // Eight such windows: absorbs a burst, and bounds the memory of a leader without a quorum.
            uncommitted_bytes: Some(64 << 20),
            // A state machine that hangs costs no more memory than the log between two snapshots.
            unapplied_entries: Some(10_000),
            // A restart of the leader costs no election timeout.
            transfer_on_shutdown: true,
            ..Self::default()
        }
    }

    /// Returns these options with those of `change` replaced.
    #[must_use]
    #[inline]
    pub fn with(&self, change: &RaftChange) -> Self {
        Self {
            heartbeat: change.heartbeat.unwrap_or(self.heartbeat),
            election_timeout: change.election_timeout.unwrap_or(self.election_timeout),
            noop_on_election: change.noop_on_election.unwrap_or(self.noop_on_election),
            entries_per_append: change.entries_per_append.unwrap_or(self.entries_per_append),
            pre_vote: change.pre_vote.unwrap_or(self.pre_vote),
            check_quorum: change.check_quorum.unwrap_or(self.check_quorum),
            lease_reads: change.lease_reads.unwrap_or(self.lease_reads),
            clock_drift_max: change.clock_drift_max.unwrap_or(self.clock_drift_max),
            forward_proposals: change.forward_proposals.unwrap_or(self.forward_proposals),
            step_down_on_removal: change.step_down_on_removal.unwrap_or(self.step_down_on_removal),
            priority: change.priority.unwrap_or(self.priority),
            bytes_per_append: change.bytes_per_append.or(self.bytes_per_append),
            in_flight_messages: change.in_flight_messages.unwrap_or(self.in_flight_messages),
            in_flight_bytes: change.in_flight_bytes.or(self.in_flight_bytes),
            uncommitted_bytes: change.uncommitted_bytes.or(self.uncommitted_bytes),
            batch_delay: change.batch_delay.unwrap_or(self.batch_delay),
            snapshot_after: change.snapshot_after.or(self.snapshot_after),
            snapshot_keep: change.snapshot_keep.unwrap_or(self.snapshot_keep),
            snapshot_chunk: change.snapshot_chunk.unwrap_or(self.snapshot_chunk),
            apply_delay: change.apply_delay.or(self.apply_delay),
            apply_window: change.apply_window.or(self.apply_window),
            sessions_max: self.sessions_max,
            catch_up_keep: change.catch_up_keep.unwrap_or(self.catch_up_keep),
            unapplied_entries: change.unapplied_entries.or(self.unapplied_entries),
            transfer_on_shutdown: change.transfer_on_shutdown.unwrap_or(self.transfer_on_shutdown),
        }
    }
}

/// Options of one Raft node that differ from the others. Absent options are as in `raft`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct RaftChange {
    /// How often this node, as leader, sends AppendEntries to an idle follower.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heartbeat: Option<Span>,
    /// The range of its random election timeouts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_timeout: Option<(Span, Span)>,
    /// Whether it appends an empty entry when elected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub noop_on_election: Option<bool>,
    /// The most entries in one AppendEntries, 1 to 10000.
    #[cfg_attr(test, schemars(range(min = 1, max = 10_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entries_per_append: Option<u32>,
    /// Whether it asks for pre-votes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pre_vote: Option<bool>,
    /// Whether it steps down without a quorum, and refuses votes while it has a leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub check_quorum: Option<bool>,
    /// Whether it serves reads while its lease lasts; needs `check_quorum`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease_reads: Option<bool>,
    /// The largest clock drift at which it considers leases safe, below 50%.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clock_drift_max: Option<Ratio>,
    /// Whether it forwards commands to the leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forward_proposals: Option<bool>,
    /// Whether it hands over once a configuration without it is committed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step_down_on_removal: Option<bool>,
    /// Its priority in elections, 0 to 1000000.
    #[cfg_attr(test, schemars(range(max = 1_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority: Option<u32>,
    /// The most bytes of commands in one AppendEntries, 1 to 2^30.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_073_741_824)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bytes_per_append: Option<u64>,
    /// The most AppendEntries with entries in flight to one follower, 1 to 65536.
    #[cfg_attr(test, schemars(range(min = 1, max = 65_536)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_flight_messages: Option<u32>,
    /// The most bytes of commands in flight to one follower, 1 to 2^30.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_073_741_824)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_flight_bytes: Option<u64>,
    /// The most bytes of uncommitted commands that it accepts, 1 to 2^30.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_073_741_824)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uncommitted_bytes: Option<u64>,
    /// How long it collects commands before it sends them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch_delay: Option<Span>,
    /// The number of applied entries after which it takes a snapshot, 1 to 10^9.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_after: Option<u64>,
    /// The number of entries covered by a snapshot that stay in its log, 0 to 10^9.
    #[cfg_attr(test, schemars(range(max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_keep: Option<u64>,
    /// The bytes of a snapshot in one InstallSnapshot, 1 to 1048576.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_048_576)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_chunk: Option<u32>,
    /// How long it takes to apply committed entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub apply_delay: Option<Latency>,
    /// The most committed entries that may wait to be applied, 1 to 1000000.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub apply_window: Option<u32>,
    /// The most entries covered by a snapshot that it keeps for a follower that catches up, 0 to 10^9.
    #[cfg_attr(test, schemars(range(max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catch_up_keep: Option<u64>,
    /// The number of committed, unapplied entries at which it takes no more entries, 1 to 10^9.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000_000)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unapplied_entries: Option<u64>,
    /// Whether it hands over its leadership before a `shutdown`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer_on_shutdown: Option<bool>,
}
