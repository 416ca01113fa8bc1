//! The safety oracles: each checks one property of Raft after every record.
//!
//! An [`Oracle`] reads records, the [`ClusterState`] and the [`CommittedLog`], and changes only its own
//! memory. Its cost depends on what the record changed, not on the size of the cluster state. [`Judge`] owns
//! all oracles and shows each record only to those that it concerns. Tests compare each safety oracle with a
//! slow, obvious version in `reference`.
//!
//! **Before or after the change.** What a record removes is visible only before the cluster state takes it
//! in; what a node became is visible only afterwards. Each oracle names its [`Moment`]s. The committed log is
//! extended last.
//!
//! **Bounded memory.** Oracles remember log entries above the *floor*: the lowest base of any log, in memory
//! or on disk, that has entries. They remember the last few hundred or thousand terms. So a cluster that
//! compacts its logs can be checked for as long as it runs. Oracles ignore what lies below these limits.
//!
//! **Notes.** A correct Raft may break some rules, always or in one case
//! ([`Necessity`](crate::violation::Necessity)). For a lenient node that is a note. An oracle reports it like
//! a violation, and then goes on with its other rules.
//!
//! **What no oracle asserts**, because Raft does not guarantee it:
//! - Two leaders never exist at the same time. They may, in different terms.
//! - A candidate's log is still at least as up to date as the logs of its voters.
//! - Terms and commit indexes in *memory* survive a crash.
//! - A node votes once a term in memory. A vote that a crash took before it was durable was never sent, so
//!   the node may vote for another candidate.
//! - Only durable writes survive a crash. Pending writes may have reached the disk.
//! - A configuration takes effect only when it is committed (it does as soon as it is in the log), or all
//!   nodes use the same one.
//! - A removed node falls silent, or a leader is a voter. A leader that removes itself leads without being a
//!   voter for a while.
//! - The entries of earlier terms are on a quorum of the *current* configuration, or a quorum of an old
//!   configuration still holds what it committed after a newer configuration has committed more.
//! - A granted PreVote is followed by a vote, or binds the voter.
//! - A snapshot on disk never reaches beyond the log on the same disk.

#[cfg(test)]
mod agreement;
mod call_order;
mod candidate_is_voter;
mod commit_legality;
mod commit_monotonic;
mod committed_log;
mod config_safety;
mod durability;
mod durable_vote;
mod election_safety;
mod exactly_once;
mod flow_control;
mod judge;
mod late_truncation;
mod leader_append_only;
mod leader_completeness;
mod linearizability;
mod log_matching;
mod log_window;
mod message_sanity;
mod monotonic_durable_term;
mod needs;
mod no_panic;
mod no_truncation_below_commit;
mod outside;
#[cfg(test)]
mod random_history;
mod read_safety;
#[doc(hidden)]
pub mod reference;
mod snapshot_consistency;
mod state_machine_safety;
mod state_order;
#[cfg(any(test, feature = "testing"))]
#[doc(hidden)]
pub mod testing;
mod violations;

pub use committed_log::{Applied, Committed, CommittedLog};
pub use flow_control::{MessageLimits, SendLimits};
pub use judge::{Judge, LostEntry};
pub use linearizability::Linearizability;
pub use needs::{Lack, Needs, Reports};
pub use violations::Violations;

#[doc(hidden)]
pub use crate::compat::oracles::*;

use crate::cluster_state::ClusterState;
use crate::record::Record;
use crate::violation::Property;
use sim_core::{Interest, Stamp};
use violations::Check;

/// The table of properties: name in Rust, name in files, the oracle's module if it has one, and the rule.
///
/// To add an oracle, write its file in this directory (start from `commit_monotonic.rs`), declare the module
/// above, and add a row here. The property, its field in [`Judge`], its calls, its counter and its order in
/// reports follow from the row. If the file lacks something, the compiler says what. Its rules go into
/// `violation/facts.rs`. Its slow version in `reference` and its illegal moves in `random_history` are what
/// the tests ask for next.
///
/// The order of the rows is that of the properties in reports and in saved results: add new rows at the end.
macro_rules! properties {
    ($then:ident) => {
        $then! {
            ElectionSafety, "election_safety", [election_safety],
                "Each term has at most one leader, elected by a quorum (Raft §5.2).";
            DurableVote, "durable_vote", [durable_vote],
                "A node votes at most once in a term, and its vote is durable before it is sent (Raft §5.2, \
Figure 2).";
            LeaderAppendOnly, "leader_append_only", [leader_append_only],
                "A leader never overwrites or removes entries of its own log (Raft §5.3).";
            LogMatching, "log_matching", [log_matching],
                "If two logs have an entry with the same index and term, they are identical up to that entry \
(Raft §5.3).";
            LeaderCompleteness, "leader_completeness", [leader_completeness],
                "A leader's log holds every entry that was committed in an earlier term (Raft §5.4).";
            StateMachineSafety, "state_machine_safety", [state_machine_safety],
                "No two nodes apply different commands at the same index (Raft §5.4.3).";
            CommitLegality, "commit_legality", [commit_legality],
                "A leader commits up to an entry of its own term, once that entry is durable on a quorum \
(Raft §5.4.2).";
            MonotonicDurableTerm, "monotonic_durable_term", [monotonic_durable_term],
                "The term on a node's disk never decreases, and the vote in a term never changes.";
            CommitMonotonic, "commit_monotonic", [commit_monotonic],
                "A node's commit index never decreases until the node restarts.";
            NoTruncationBelowCommit, "no_truncation_below_commit", [no_truncation_below_commit],
                "A node never removes an entry that it knows to be committed.";
            MessageSanity, "message_sanity", [message_sanity],
                "A message claims nothing that its sender's state and disk do not support.";
            ConfigSafety, "config_safety", [config_safety],
                "Configurations change one at a time, and the quorums of consecutive ones overlap (Raft §6, \
thesis §4.1).";
            SnapshotConsistency, "snapshot_consistency", [snapshot_consistency],
                "A snapshot matches the committed log up to its index (Raft §7).";
            StateOrder, "state_order", [state_order],
                "Compacted ≤ snapshot ≤ applied ≤ committed ≤ last index, and no disk is compacted beyond \
its snapshot.";
            ExactlyOnce, "exactly_once", [exactly_once],
                "A client's command takes effect once, even if the log holds it several times (Raft §8, \
thesis §6.3).";
            ReadSafety, "read_safety", [read_safety],
                "A read that bypasses the log sees everything that was committed when it was requested \
(thesis §6.4).";
            Durability, "durability", [durability],
                "A disk returns what was durable on it, and committed entries stay on the disks of a quorum.";
            Linearizability, "linearizability", [],
                "To clients, the cluster behaves like one machine that executes one operation at a time \
(Herlihy and Wing 1990).";
            NoPanic, "no_panic", [no_panic],
                "No process panics.";
            Convergence, "convergence", [],
                "Once a quorum is healed, the cluster elects a leader, commits, and agrees.";
            Expectation, "expectation", [],
                "The scenario's assertions hold.";
            CandidateIsVoter, "candidate_is_voter", [candidate_is_voter],
                "A node that knows it has no vote does not start an election (thesis §4.2.2).";
            Availability, "availability", [],
                "A connected quorum serves writes and every kind of read within a few round trips.";
            LeaderStability, "leader_stability", [],
                "A leader that a quorum can reach is not deposed (thesis §9.6).";
            CatchUp, "catch_up", [],
                "A connected follower catches up, even while clients write.";
            PlannedChange, "planned_change", [],
                "A transfer, or the removal or shutdown of the leader, costs less than an election timeout \
(thesis §3.10).";
            BoundedState, "bounded_state", [],
                "Logs, queues and sessions stay within the limits that the options set.";
            ResendLimit, "resend_limit", [],
                "A leader sends entries or snapshot chunks again only after a rejection or a timeout.";
            InFlightLimit, "in_flight_limit", [],
                "A leader keeps its limits for unacknowledged messages and bytes.";
            StreamConsistency, "stream_consistency", [],
                "The clients of a server see one sequence of revisions or log entries, without loss, gaps or \
steps back.";
            ReplicaConsistency, "replica_consistency", [],
                "The replicas of a server are equal once the cluster is quiet.";
        }
    };
}
pub(crate) use properties;

macro_rules! export {
    ($($property:ident, $name:literal, [$($module:ident)?], $rule:literal;)*) => {
        $($(pub use $module::$property;)?)*
    };
}
properties!(export);

/// What an oracle reads besides the record.
// The names of the fields are older than those of their types.
// A field cannot have an alias for earlier programs.
#[derive(Clone, Copy, Debug)]
pub struct Seen<'a> {
    /// See [`Self::cluster`].
    pub mirror: &'a ClusterState,
    /// See [`Self::committed_log`].
    pub canon: &'a CommittedLog,
}

impl<'a> Seen<'a> {
    #[inline]
    pub(crate) const fn new(cluster: &'a ClusterState, committed_log: &'a CommittedLog) -> Self {
        Self { mirror: cluster, canon: committed_log }
    }

    /// Returns the cluster, before or after the record: see [`Moment`].
    #[inline]
    #[must_use]
    pub const fn cluster(self) -> &'a ClusterState {
        self.mirror
    }

    /// Returns what was committed before the record.
    #[inline]
    #[must_use]
    pub const fn committed_log(self) -> &'a CommittedLog {
        self.canon
    }
}

/// A property that is checked record by record.
pub trait Oracle {
    /// The property.
    const PROPERTY: Property;
    /// What a node must report for this check, whether it is simulated or wrote an event file.
    const NEEDS: Needs = Needs::all(&[]);
    /// The kinds of record that can break the property, or that the oracle must remember.
    const INTEREST: Interest;
    /// When [`Judge`] calls the oracle. Oracles outside this crate, which no judge calls, leave it empty.
    const MOMENTS: &[Moment] = &[];
    /// Whether the oracle runs after the others at the same moment. If one record breaks several properties,
    /// the first violation names the failure: oracles that see only the consequences run last.
    const RUNS_LAST: bool = false;

    /// Checks one record.
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations);
}

/// When an oracle sees a record: before or after the cluster state takes it in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// A node is about to change its role.
    BeforeRole,
    /// A node has changed its role.
    AfterRole,
    /// A node is about to vote.
    BeforeVote,
    /// A node has voted, in memory.
    AfterVote,
    /// A node is about to append where its log has entries already.
    /// An append at the end counts as a check that passed.
    BeforeOverwrite,
    /// A node is about to remove the end of its log.
    BeforeTruncate,
    /// A node is about to advance its commit index.
    BeforeCommit,
    /// A node is about to apply an entry.
    BeforeApply,
    /// A node is about to report its configuration.
    BeforeMembers,
    /// A node is about to take or install a snapshot, or to compact its log.
    BeforeSnapshot,
    /// A node has done so.
    AfterSnapshot,
    /// A write has become durable.
    AfterWrite,
    /// The same, on a disk whose log is compacted.
    AfterCompaction,
    /// A write that removed or replaced the end of a log has become durable.
    AfterDurableTruncation,
    /// A node has started from its disk.
    AfterRecovery,
    /// A node cannot start from its disk.
    StorageCorrupt,
    /// A read that bypasses the log was requested, served or refused.
    Read,
    /// A message was sent.
    Sent,
    /// A RequestVote or its response was sent.
    VoteSent,
    /// A process is about to start.
    Booted,
    /// A process has crashed.
    AfterCrash,
    /// A process has panicked.
    Panicked,
}
