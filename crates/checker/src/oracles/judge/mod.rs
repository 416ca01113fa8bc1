//! All oracles at once.
//!
//! The judge owns the cluster state, the committed log and the oracles. For each record it calls the oracles
//! that asked for the moment before, applies the record to the cluster state, and calls those that asked for
//! the moment after. For example, the oracles of `BeforeTruncate` still see the entries that a node is about
//! to remove.

use super::config_safety::keeps_quorums;
use super::flow_control::FlowControl;
use super::specification::Specification;
use super::{Applied, CommittedLog, Linearizability, Moment, Seen, Violations};
use crate::cluster_state::{ClusterState, Differences, DiskState};
use crate::oracles::outside::Outside;
use data_loss::Losses;
pub use data_loss::LostEntry;
use directives::Findings;
pub(crate) use events::Converter;
use events::ServerEvents;
use oracles::Oracles;
use recovery::Recoveries;
use seaworthy_record::record::{Members, Note, ProgramNote, Record};
use seaworthy_record::violation::{Facts, Property, Violation};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

/// Checks every safety property while a run happens.
///
/// It is a [`sim_core::Observer`]: show it the records of a run, then read [`Judge::verdict`]. It needs
/// nothing else, because the rules, the waivers and the end of a run are records too
/// ([`Directive`](seaworthy_record::record::Directive)).
#[derive(Clone, Debug, Hash)]
pub struct Judge {
    cluster: ClusterState,
    committed: CommittedLog,
    violations: Violations,
    flow_control: FlowControl,
    /// The rules of each step, if the run checks them.
    specification: Option<Box<Specification>>,
    oracles: Oracles,
    linearizability: Linearizability,
    /// The server checks, if the nodes are opaque.
    outside: Option<Box<Outside>>,
    /// The checks of the Raft events that those nodes print, if they print any.
    server_events: Option<Box<ServerEvents>>,
    losses: Losses,
    recoveries: Recoveries,
    /// When the first node stopped on an invalid snapshot, if `snapshot_consistency` was still checked.
    invalid_snapshot: Option<(Stamp, ProcessId)>,
    findings: Findings,
    /// Whether the runner infers the records of the nodes. It then infers commits together with logs.
    has_inferred_records: bool,
}

/// Shows a record to the oracles that asked for this moment.
macro_rules! show {
    ($judge:ident, $stamp:ident, $record:ident, $moment:ident) => {{
        let seen = Seen::new(&$judge.cluster, &$judge.committed);
        $judge.oracles.show::<{ Moment::$moment as u8 }>($stamp, $record, seen, &mut $judge.violations);
    }};
}

mod data_loss;
mod directives;
mod events;
mod leniency;
mod observe;
mod oracles;
mod outside;
mod recovery;
mod replacement;
mod service;

impl Judge {
    /// The kinds of record that the judge needs.
    pub const INTEREST: Interest = ClusterState::INTEREST
        .union(Oracles::INTEREST)
        .union(Specification::INTEREST)
        .union(Interest::of(&[RecordKind::Declared]));

    /// The properties that are checked record by record, in the order of [`Property::ALL`].
    pub const SAFETY: [Property; Oracles::PROPERTIES.len()] = Oracles::PROPERTIES;

    /// Creates a judge for a cluster of `nodes` nodes that have not started.
    #[must_use]
    pub fn new(nodes: u16) -> Self {
        Self {
            cluster: ClusterState::new(nodes),
            committed: CommittedLog::new(nodes),
            violations: Violations::default(),
            flow_control: FlowControl::default(),
            specification: None,
            oracles: Oracles::new(nodes),
            linearizability: Linearizability::default(),
            outside: None,
            server_events: None,
            losses: Losses::default(),
            recoveries: Recoveries::default(),
            invalid_snapshot: None,
            findings: Findings::default(),
            has_inferred_records: false,
        }
    }

    /// Sets the disk that a node has when the run begins.
    /// Everything that its snapshot covers counts as committed.
    ///
    /// # Panics
    ///
    /// If the node does not exist.
    pub fn begin_with(&mut self, node: ProcessId, disk: DiskState) {
        if let Some(facts) = &disk.snapshot {
            self.committed.begin_behind(facts, node);
        }
        self.cluster.begin_with(node, disk);
    }

    /// Returns the state of the cluster after the last record.
    #[inline]
    #[must_use]
    pub fn cluster(&self) -> &ClusterState {
        &self.cluster
    }

    /// Returns what the cluster has committed.
    #[must_use]
    pub fn committed_log(&self) -> &CommittedLog {
        &self.committed
    }

    /// Returns the configuration that a node must arrive at with its log, if that is known, and the index of
    /// its entry or of the snapshot that covers it.
    #[doc(hidden)]
    #[must_use]
    pub fn implied_configuration(&self, node: ProcessId) -> Option<(u64, &Members)> {
        self.oracles.config_safety.implied(node, self.cluster.node(node)?, &self.committed)
    }

    /// Returns the first violation of each property, in the order of the records.
    #[inline]
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        self.violations.violations()
    }

    /// Returns a violation if a node stopped on an invalid snapshot, even if it restarted later. Corrupt
    /// messages are dropped, so only a bug can cause this.
    ///
    /// It is not among [`Judge::violations`], so that the run goes on and shows the consequence. If the node
    /// stays down, that is a violation of `convergence`, which scenarios may expect.
    #[must_use]
    pub fn invalid_snapshot(&self) -> Option<Violation> {
        let (stamp, node) = self.invalid_snapshot?;
        Some(Violation::of(Facts::InvalidSnapshot {}, stamp, Some(node)))
    }

    /// Returns how often each property of [`Judge::SAFETY`] was checked while it was not waived.
    /// With 0, the run says nothing about it.
    pub fn counts(&self) -> impl Iterator<Item = (Property, u64)> {
        Self::SAFETY
            .into_iter()
            .map(|property| (property, self.judge_of(property).violations.count(property)))
    }

    /// Returns what clients called and got back.
    #[must_use]
    pub const fn clients(&self) -> &Linearizability {
        &self.linearizability
    }

    /// Checks at the end of a run whether what clients saw is linearizable.
    pub fn conclude(&mut self, stamp: Stamp) {
        self.check_history(stamp);
        self.look_for_missing_entries(stamp);
        self.look_for_undone_commits();
    }

    /// Checks durability only at crashes and recoveries.
    /// For event files, which do not show what one atomic write holds.
    pub(crate) fn expect_split_writes(&mut self) {
        self.oracles.durability.has_split_writes = true;
    }

    /// Does not require votes for a leader. For runs whose nodes do not record votes.
    pub fn count_no_votes(&mut self) {
        self.oracles.election_safety.count_no_votes();
    }

    /// Checks all nodes by the rules for these differences.
    pub fn allow(&mut self, differences: Differences) {
        for node in &mut self.cluster.nodes {
            node.differences = differences;
        }
    }

    /// Stops checking `property`, for good.
    pub fn disable(&mut self, property: Property) {
        self.violations.disable(property);
        if property == Property::Conformance {
            self.specification = None;
        }
    }

    /// Returns how many messages the rules of each step have checked.
    #[must_use]
    pub const fn conformance_count(&self) -> u64 {
        self.violations.count(Property::Conformance)
    }

    /// Returns why some of those rules are off, if the nodes show too little.
    #[must_use]
    pub fn conformance_gap(&self) -> Option<&'static str> {
        self.specification.as_deref()?.gap(&self.cluster)
    }

    #[inline(always)]
    fn check_step(&mut self, stamp: Stamp, process: ProcessId, note: &Note) {
        if let Some(specification) = self.specification.as_deref_mut() {
            specification.noted(stamp, process, note, &self.cluster, &mut self.violations);
        }
    }

    // Frequent notes first, as `if`s: they predict better than a jump table.
    #[inline(always)]
    fn note(&mut self, stamp: Stamp, record: &Record, process: ProcessId, note: &Note) {
        if let Note::Append { index, .. } = note {
            if self.cluster.node(process).is_some_and(|node| *index > node.log.last_index()) {
                // The append removes nothing, so there is nothing to check.
                Oracles::pass::<{ Moment::BeforeOverwrite as u8 }>(&mut self.violations);
                if self.specification.as_deref().is_some_and(Specification::watches_appends) {
                    self.check_step(stamp, process, note);
                }
            } else {
                self.check_step(stamp, process, note);
                show!(self, stamp, record, BeforeOverwrite);
                let seen = Seen::new(&self.cluster, &self.committed);
                self.oracles.durability.note_truncation(process, (*index).max(1), seen);
            }

            self.cluster.noted(process, note);
            let log_matching = &mut self.oracles.log_matching;
            log_matching.appended(stamp, process, *index, &self.cluster, &mut self.violations);
        } else if let Note::Apply { index, state, effect, .. } = note {
            self.imply_commit(process, *index);
            show!(self, stamp, record, BeforeApply);
            self.linearizability.observe(stamp, record);

            self.cluster.noted(process, note);
            if self.cluster.node(process).is_some() {
                self.committed.apply(*index, Applied { state: *state, effect: *effect, by: process });
            }
        } else if let Note::Persist { .. } = note {
            self.cluster.noted(process, note);
        } else if let Note::Commit { index } = note {
            self.commit(stamp, record, process, note, *index);
        } else {
            self.note_rare(stamp, record, process, note);
        }
    }

    #[inline(never)]
    fn note_rare(&mut self, stamp: Stamp, record: &Record, process: ProcessId, note: &Note) {
        if let Some(outside) = self.outside.as_deref_mut() {
            outside.note(stamp, process, note, &mut self.violations);
            if self.note_of_server(stamp, process, note) {
                return;
            }
        }

        self.check_step(stamp, process, note);
        match note {
            Note::StorageCorrupt { what } => {
                show!(self, stamp, record, StorageCorrupt);
                self.refuse_to_start(process, what);
            }
            Note::Term { .. }
            | Note::Mending { .. }
            | Note::RecoveredBase { .. }
            | Note::PersistSnapshot { .. }
            | Note::PersistCompacted { .. } => self.cluster.apply(stamp, record),

            Note::Role { .. } => {
                show!(self, stamp, record, BeforeRole);
                self.cluster.apply(stamp, record);
                show!(self, stamp, record, AfterRole);
            }
            Note::Vote { .. } => {
                show!(self, stamp, record, BeforeVote);
                self.cluster.apply(stamp, record);
                show!(self, stamp, record, AfterVote);
            }
            Note::Truncate { .. } => {
                show!(self, stamp, record, BeforeTruncate);
                self.cluster.apply(stamp, record);
            }
            Note::Recovered { last_index, last_hash, .. } => {
                self.cluster.apply(stamp, record);
                self.accept_loss(process, *last_index, *last_hash);
                show!(self, stamp, record, AfterRecovery);
                self.forget();
            }

            Note::Members { members, .. } => {
                // Before a voter change, the leader must commit an entry of its term and the previous
                // configuration.
                if let Some(node) = self.cluster.node(process)
                    && !node.differences.configuration_on_apply
                    && !keeps_quorums(&node.members, members)
                {
                    self.imply_own_commit(process, node.members_index);
                }
                show!(self, stamp, record, BeforeMembers);
                self.cluster.apply(stamp, record);
                if let Some(node) = self.cluster.node(process) {
                    self.committed.add_configuration(node);
                }
            }
            Note::Snapshot(_) | Note::Installed(_) | Note::Compacted { .. } => self.cover(stamp, record),
            Note::ReadAsked { .. } | Note::ReadReady { .. } | Note::ReadRefused { .. } => {
                show!(self, stamp, record, Read);
            }

            Note::InvalidSnapshot { .. } => {
                let property = Property::SnapshotConsistency;
                if self.violations.is_waived(property) {
                    self.violations.add(property, stamp, process, || Facts::InvalidSnapshot {});
                } else if !self.violations.is_closed(property) {
                    self.invalid_snapshot.get_or_insert((stamp, process));
                }
            }
            // Replicas are compared only after the same commands, so no fault excuses a difference.
            Note::MachineFailed(broken) => {
                self.violations.push_despite_waiver(Violation::of((*broken.0).clone(), stamp, Some(process)))
            }
            Note::DiffersFromModel { index, is_of_sessions, how } => {
                self.differs_from_model(stamp, process, *index, *is_of_sessions, how);
            }

            Note::Proposed { .. } | Note::Accepted { .. } | Note::Refused { .. } | Note::Forwarded { .. } => {
            }
            Note::Append { .. } | Note::Apply { .. } | Note::Persist { .. } | Note::Commit { .. } => {
                unreachable!("`note` handles frequent notes")
            }
            Note::Program(note) => {
                self.cluster.apply(stamp, record);
                if let ProgramNote::Broke(broken) = &**note {
                    self.violations
                        .add(broken.0.rule_id().property(), stamp, process, || (*broken.0).clone());
                } else if **note == ProgramNote::Kept {
                    show!(self, stamp, record, AfterWrite);
                    self.forget();
                }
            }
            Note::StorageFailed { .. } | Note::AwaitsSession { .. } | Note::Directive(_) => {}
            Note::Submitted { .. } | Note::Call(_) | Note::Return(_) => {
                self.linearizability.observe(stamp, record);
            }
        }
    }

    /// A snapshot or a compaction.
    #[cold]
    fn cover(&mut self, stamp: Stamp, record: &Record) {
        show!(self, stamp, record, BeforeSnapshot);
        self.cluster.apply(stamp, record);
        show!(self, stamp, record, AfterSnapshot);
        self.forget();
    }

    /// Returns how many log entries and reads are remembered. The memory for terms and commands is bounded.
    #[cfg(test)]
    fn size(&self) -> usize {
        self.committed.size() + self.oracles.log_matching.size() + self.oracles.read_safety.size()
    }

    /// Forgets the entries that no log can return to.
    #[cold]
    fn forget(&mut self) {
        let floor = self.cluster.floor();
        if floor > self.committed.base() {
            self.committed.forget(floor);
            self.oracles.log_matching.forget(self.committed.base());
            self.oracles.exactly_once.forget(self.committed.base());
        }
    }

    #[inline]
    fn durable(&mut self, stamp: Stamp, record: &Record, process: ProcessId) {
        let Some(log) = self.cluster.node(process).map(|node| &node.durable.log) else { return };
        let base = log.base();
        let last = log.last_index();
        let prefix = log.last_prefix();
        self.cluster.apply(stamp, record);
        show!(self, stamp, record, AfterWrite);
        let log = &self.cluster.nodes[process.index()].durable.log;
        if log.base() > 0 {
            show!(self, stamp, record, AfterCompaction);
        }
        if last >= log.base() && log.prefix_at(last) != Some(prefix) {
            show!(self, stamp, record, AfterDurableTruncation);
        }
        if log.base() != base {
            self.forget();
        }
    }

    fn commit(&mut self, stamp: Stamp, record: &Record, process: ProcessId, note: &Note, index: u64) {
        show!(self, stamp, record, BeforeCommit);
        self.check_step(stamp, process, note);
        // What a node has committed stays committed, even if it may lower its index.
        if self.cluster.node(process).is_some_and(|node| index < node.commit) && self.is_lenient(process) {
            return;
        }
        self.cluster.noted(process, note);
        if self.losses.compares_commits {
            self.look_for_replaced_entries(process);
        }
        if let Some(node) = self.cluster.node(process) {
            self.committed.extend(node);
        }
    }

    #[cold]
    #[inline(never)]
    fn differs_from_model(
        &mut self,
        stamp: Stamp,
        node: ProcessId,
        index: u64,
        is_of_sessions: bool,
        how: &str,
    ) {
        let how = how.to_string();
        let facts = if is_of_sessions {
            Facts::SessionsDifferFromModel { index, how }
        } else {
            Facts::KeysDifferFromModel { index, how }
        };
        self.violations.add(facts.rule_id().property(), stamp, node, || facts);
    }
}

#[cfg(test)]
mod inherited_commits;
#[cfg(test)]
mod late_sends;
#[cfg(test)]
mod notes;
#[cfg(test)]
mod tests;
