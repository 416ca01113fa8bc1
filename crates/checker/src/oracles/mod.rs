//! The safety oracles: each checks one property of Raft after every record.
//!
//! An [`Oracle`] reads records, the [`ClusterState`] and the [`CommittedLog`], and changes only its own
//! memory. Its cost depends on what the record changed, not on the size of the cluster state. [`Judge`] owns
//! all oracles and shows each record only to those that it concerns. Tests compare each safety oracle with a
//! slow, obvious version in `reference`.
//!
//! `specification/` checks each step of a node against Raft's rules, whether or not harm follows.
//!
//! **Before or after the change.** What a record removes is visible only before the cluster state takes it
//! in; what a node became is visible only afterwards. Each oracle names its [`Moment`]s. The committed log is
//! extended last.
//!
//! **Bounded memory.** Oracles remember log entries above the *floor*: the lowest base of any log, in memory
//! or on disk, that has entries. They remember the last few hundred or thousand terms. So a cluster that
//! compacts its logs can be checked for as long as it runs. Oracles ignore what lies below these limits.
//! Three things still grow with a run: the client history; the commands, snapshots and answers of a test's
//! state machine; and the events that rebuild a node that cannot be cloned.
//!
//! **Notes.** A correct Raft may break some rules, always or in one case
//! ([`Necessity`](seaworthy_record::violation::Necessity)). For a lenient node that is a note. An oracle
//! reports it like a violation, and then goes on with its other rules.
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
//!
//! # Adding an oracle
//!
//! These steps add a property. For a further rule of an existing one, see [`seaworthy_record::violation`].
//!
//! 1. In `seaworthy-record`, add the property to `violation/property.rs`, the reports that it needs to
//!    `violation/needs.rs`, and its rules to `violation/facts.rs`.
//! 2. Write its file in this directory, starting from `commit_monotonic.rs`, and add its row to the table in
//!    `mod.rs`. If no [`Moment`] covers its record, add one, and its `show!` in `judge/`.
//! 3. Add its slow version to `reference/`, and moves that break it to `random_history/illegal_moves.rs`.
//! 4. If data loss can break it, list it in the runner's `NEEDS_DISKS`. If the late records of a Go program
//!    can, list it in `host/library/connect.rs` of `seaworthy-go`.
//! 5. Add its rows to `docs/formats.md` and `docs/library-reference.md`.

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
#[cfg(test)]
mod needs;
mod no_panic;
mod no_truncation_below_commit;
mod outside;
#[cfg(test)]
mod random_history;
mod read_safety;
#[cfg(test)]
mod reference;
mod service_calls;
mod snapshot_consistency;
mod specification;
mod state_machine_safety;
mod state_order;
#[cfg(test)]
pub(crate) mod testing;
mod violations;

pub use committed_log::{Applied, Committed, CommittedLog};
pub(crate) use judge::Converter;
pub use judge::{Judge, LostEntry};
pub use linearizability::Linearizability;
pub use violations::Violations;

use crate::cluster_state::ClusterState;
use seaworthy_record::Needs;
use seaworthy_record::record::Record;
use seaworthy_record::violation::Property;
use sim_core::{Interest, Stamp};
use violations::Check;
/// The table of oracles: each property with its module, in the order of [`Property::ALL`].
///
/// An oracle's field in [`Judge`], its calls and its counter follow from its row. If its file lacks
/// something, the compiler says what.
macro_rules! each_oracle {
    ($then:ident) => {
        $then! {
            ElectionSafety in election_safety;
            DurableVote in durable_vote;
            LeaderAppendOnly in leader_append_only;
            LogMatching in log_matching;
            LeaderCompleteness in leader_completeness;
            StateMachineSafety in state_machine_safety;
            CommitLegality in commit_legality;
            MonotonicDurableTerm in monotonic_durable_term;
            CommitMonotonic in commit_monotonic;
            NoTruncationBelowCommit in no_truncation_below_commit;
            MessageSanity in message_sanity;
            ConfigSafety in config_safety;
            SnapshotConsistency in snapshot_consistency;
            StateOrder in state_order;
            ExactlyOnce in exactly_once;
            ReadSafety in read_safety;
            Durability in durability;
            NoPanic in no_panic;
            CandidateIsVoter in candidate_is_voter;
        }
    };
}
use each_oracle;

macro_rules! export {
    ($($property:ident in $module:ident;)*) => {
        $(pub use $module::$property;)*
    };
}
each_oracle!(export);

/// What an oracle reads besides the record.
#[derive(Clone, Copy, Debug)]
pub struct Seen<'a> {
    cluster: &'a ClusterState,
    committed_log: &'a CommittedLog,
}

impl<'a> Seen<'a> {
    #[inline]
    pub(crate) const fn new(cluster: &'a ClusterState, committed_log: &'a CommittedLog) -> Self {
        Self { cluster, committed_log }
    }

    /// Returns the cluster, before or after the record: see [`Moment`].
    #[inline]
    #[must_use]
    pub const fn cluster(self) -> &'a ClusterState {
        self.cluster
    }

    /// Returns what was committed before the record.
    #[inline]
    #[must_use]
    pub const fn committed_log(self) -> &'a CommittedLog {
        self.committed_log
    }
}

/// A property that is checked record by record.
pub trait Oracle {
    /// The property.
    const PROPERTY: Property;
    /// What a node must report for this check, whether it is simulated or wrote an event file.
    /// The property decides that: [`Property::lacks`] does not read this constant.
    ///
    /// ```
    /// use seaworthy_record::{Reports, raft::EventKind, violation::Property};
    ///
    /// let reported = Reports::ALL.without(&[EventKind::Role, EventKind::Commit]);
    /// assert_eq!(Property::CommitLegality.lacks(reported).unwrap().to_string(), "role, commit");
    /// assert_eq!(Property::LogMatching.lacks(reported), None);
    /// ```
    const NEEDS: Needs = Self::PROPERTY.needs();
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
