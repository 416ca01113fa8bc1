//! The settings of a node.

use crate::catalogue::Mutation;
use crate::membership::Configuration;
use crate::types::NodeId;

/// How a node behaves.
///
/// Nodes of one cluster may have different options, so that a cluster can be changed one node at a time.
/// Their election timeouts should be the same.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Options {
    /// The interval between heartbeats in nanoseconds; at least 1. Keep it well below the election timeout
    /// (Raft §5.6).
    pub heartbeat_ns: u64,
    /// The range from which the host draws election timeouts, in nanoseconds, both ends included. The lower
    /// end is at least 1. A wide range makes split votes rare (Raft §9.3).
    pub election_timeout_ns: (u64, u64),
    /// Whether a new leader appends an empty entry (Raft §8).
    ///
    /// This commits the entries of earlier terms without waiting for a client. Without it, a leader leaves an
    /// inherited joint configuration only after it has committed an entry of its own, and appends the empty
    /// entry when the first read arrives.
    pub noop_on_election: bool,
    /// The maximum number of entries in one AppendEntries; at least 1.
    pub entries_per_append_max: u32,
    /// The maximum size of the entries in one AppendEntries in bytes; 0 for no limit. The first entry is
    /// always sent (etcd-io/raft `MaxSizePerMsg`).
    pub bytes_per_append_max: u64,
    /// The maximum number of AppendEntries with entries in flight to one follower; 0 for no limit
    /// (etcd-io/raft `MaxInflightMsgs`).
    pub in_flight_messages_max: u32,
    /// A follower gets no more entries while at least this many bytes of them are in flight to it; 0 for no
    /// limit (etcd-io/raft `MaxInflightBytes`).
    pub in_flight_bytes_max: u64,
    /// The maximum size of a leader's uncommitted commands of its own term in bytes; 0 for no limit. One
    /// command is always accepted, whatever its size (etcd-io/raft `MaxUncommittedEntriesSize`).
    pub uncommitted_bytes_max: u64,
    /// How long a leader batches proposals before it sends them, in nanoseconds; 0 to send each one at once
    /// (thesis §10.2.2). The proposals are in its log meanwhile.
    pub batch_delay_ns: u64,
    /// How many entries that the snapshot covers stay in the log, so that a follower that lags a little needs
    /// no snapshot.
    pub snapshot_keep: u64,
    /// The maximum number of entries that a leader holds back from compaction for a follower. Applies to
    /// followers that have needed a snapshot in this term and still answer. Without these entries, each
    /// snapshot can be outdated when it arrives.
    pub catch_up_keep: u64,
    /// The maximum size of a snapshot chunk in bytes; at least 1 (Raft §7). A follower gets smaller
    /// chunks after one has taken the shortest election timeout.
    pub snapshot_chunk_bytes: u32,
    /// Whether the node runs a pre-vote before an election, so that a node that was cut off does not disrupt
    /// the cluster when it returns (thesis §9.6).
    pub pre_vote: bool,
    /// Whether a leader steps down when it has not heard from a quorum for the longest election timeout
    /// (thesis §6.2), and whether nodes ignore vote requests within the shortest election timeout after
    /// hearing from a leader (thesis §4.2.3).
    pub check_quorum: bool,
    /// Whether [`crate::ReadMode::Lease`] relies on clocks (thesis §6.4.1). Requires `check_quorum`. The node
    /// then neither votes nor campaigns within the shortest election timeout after its start.
    ///
    /// Leases are safe while the clocks of all nodes run within `clock_drift_max_ppm` of true time and do not
    /// jump. If a leader's clock goes backwards, its lease ends. After a failed transfer, do not turn the
    /// option off at the successor before the term ends: a late TimeoutNow could elect it during a lease.
    pub lease_reads: bool,
    /// The maximum deviation of a clock's rate from true time, in parts per million; below 1,000,000.
    pub clock_drift_max_ppm: u32,
    /// Whether a follower forwards proposals to the leader instead of refusing them.
    pub forward_proposals: bool,
    /// Whether a leader hands over to another node when a configuration in which it has no vote is committed
    /// (thesis §4.2.2).
    pub step_down_on_removal: bool,
    /// The node's priority in elections. A voter refuses a candidate of lower priority unless that
    /// candidate's log is more up to date (tikv/raft-rs `priority`). This holds in a transfer too, so
    /// one to a node of low priority can cost an election timeout.
    pub priority: i64,
    /// How many committed entries the state machine may receive before the host reports
    /// [`crate::Input::Applied`]; 0 for no limit, and then the host need not report it (etcd-io/raft
    /// `MaxCommittedSizePerReady`).
    pub apply_window: u32,
    /// The node takes no more entries while this many committed ones are not applied; 0 for no limit. A
    /// follower then only answers heartbeats, and a leader refuses commands. The host must report
    /// [`crate::Input::Applied`]. Limit the messages in flight too, or the leader keeps sending entries that
    /// the follower drops.
    pub unapplied_entries_max: u64,
    /// Whether the host reports [`crate::Input::Applied`] even if no limit needs it. Only a node that gets
    /// these reports notices that its state machine is stuck.
    pub reports_applied: bool,
    /// The injected bug, if any. Always none without the feature `mutations`.
    pub mutation: Option<Mutation>,
}

impl Default for Options {
    /// Returns heartbeats every 50 ms, election timeouts of 150 to 300 ms (Raft §9.3), 64 entries per
    /// message, snapshot chunks of 64 KiB, a log without the entries that the snapshot covers (except up to
    /// 10,000 for a follower that catches up), and a leader that steps down when it is removed. There are no
    /// other limits, and all extensions are off.
    fn default() -> Self {
        Self {
            heartbeat_ns: 50_000_000,
            election_timeout_ns: (150_000_000, 300_000_000),
            noop_on_election: false,
            entries_per_append_max: 64,
            bytes_per_append_max: 0,
            in_flight_messages_max: 0,
            in_flight_bytes_max: 0,
            uncommitted_bytes_max: 0,
            batch_delay_ns: 0,
            snapshot_keep: 0,
            catch_up_keep: 10_000,
            snapshot_chunk_bytes: 1 << 16,
            pre_vote: false,
            check_quorum: false,
            lease_reads: false,
            clock_drift_max_ppm: 0,
            forward_proposals: false,
            step_down_on_removal: true,
            priority: 0,
            apply_window: 0,
            unapplied_entries_max: 0,
            reports_applied: false,
            mutation: None,
        }
    }
}

const MILLION: u32 = 1_000_000;

impl Options {
    /// Returns the options for a cluster in production: an empty entry after each election, PreVote,
    /// CheckQuorum, 5,000 entries kept after a snapshot, and a limit on every queue. The host must report
    /// [`crate::Input::Applied`]. The timeouts keep their defaults, because they depend on the network.
    #[must_use]
    pub fn production() -> Self {
        Self {
            noop_on_election: true,
            pre_vote: true,
            check_quorum: true,
            snapshot_keep: 5_000,
            bytes_per_append_max: 1 << 20,
            in_flight_messages_max: 256,
            in_flight_bytes_max: 8 << 20,
            uncommitted_bytes_max: 64 << 20,
            unapplied_entries_max: 10_000,
            reports_applied: true,
            clock_drift_max_ppm: 10_000,
            ..Self::default()
        }
    }

    /// Returns whether the host must report [`crate::Input::Applied`].
    #[inline]
    #[must_use]
    pub const fn needs_applied(&self) -> bool {
        self.reports_applied || self.apply_window > 0 || self.unapplied_entries_max > 0
    }

    /// # Panics
    ///
    /// If the options are invalid; see [`crate::RaftNode::start`].
    pub(crate) fn assert_valid(&self) {
        let (min_ns, max_ns) = self.election_timeout_ns;
        assert!(self.heartbeat_ns > 0, "heartbeat_ns must be at least 1");
        assert!(min_ns > 0, "election_timeout_ns must be at least 1");
        assert!(min_ns <= max_ns, "the election timeout range {min_ns}..={max_ns} ns is empty");
        assert!(self.entries_per_append_max > 0, "entries_per_append_max must be at least 1");
        assert!(self.snapshot_chunk_bytes > 0, "snapshot_chunk_bytes must be at least 1");
        assert!(self.check_quorum || !self.lease_reads, "lease_reads requires check_quorum");
        assert!(self.clock_drift_max_ppm < MILLION, "clock_drift_max_ppm must be below 1,000,000");
    }

    /// Returns how long a lease lasts by the leader's clock, in nanoseconds from the start of its round: the
    /// shortest election timeout, if the leader's clock runs as slow and a follower's as fast as allowed.
    pub(crate) fn lease_ns(&self) -> u64 {
        let drift = u128::from(self.clock_drift_max_ppm);
        let million = u128::from(MILLION);
        let lease = u128::from(self.election_timeout_ns.0) * (million - drift) / (million + drift);
        u64::try_from(lease).expect("a lease is no longer than the timeout")
    }
}

/// The id, the initial configuration and the options of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// The node's id. The node need not be a member: then it answers messages, and never campaigns.
    pub id: NodeId,
    /// The initial configuration of the cluster, from before the first entry of the log. A later one in the
    /// durable state takes precedence. Empty for a node that is going to join.
    pub membership: Configuration,
    /// The node's options.
    pub options: Options,
}

#[cfg(test)]
mod tests {
    use super::Options;

    #[test]
    fn a_lease_is_shorter_than_the_shortest_timeout_by_the_clock_drift() {
        let lease = |drift| {
            Options { clock_drift_max_ppm: drift, election_timeout_ns: (1_001_000, 9), ..Options::default() }
                .lease_ns()
        };
        assert_eq!([0, 1_000, 500_000, 999_999].map(lease), [1_001_000, 999_000, 333_666, 0]);
        let longest = Options { election_timeout_ns: (u64::MAX, u64::MAX), ..Options::default() };
        assert_eq!(longest.lease_ns(), u64::MAX);
    }
}
