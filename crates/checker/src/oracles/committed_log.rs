//! The log that the cluster as a whole has committed. All oracles share it.
//!
//! `Commit` notes extend it, after the commit legality check, and so does a legal commit that a lenient
//! leader only acts on. An entry belongs to it as soon as the first node, in a correct Raft a leader,
//! considers it committed. It never shrinks.
//!
//! Entries below the floor (see [`crate::cluster_state::ClusterState::floor`]) are forgotten, except the one
//! at the floor. No log reaches further back, so questions about forgotten entries get the lenient answer.

use super::log_window::LogWindow;
use crate::cluster_state::{LogCell, LogState, NodeState};
use seaworthy_record::record::{Effect, Hash64, Members, SnapshotFacts};
use sim_core::ProcessId;
use std::sync::Arc;

/// A committed entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Committed {
    /// The entry's term.
    pub term: u64,
    /// The hash of its command.
    pub command: Hash64,
    /// The hash of the log up to and including it.
    pub prefix: Hash64,
    /// The term of the node that first committed it, which may be higher than the entry's own.
    pub committed_in: u64,
}

/// The result of applying an entry for the first time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Applied {
    /// The hash of the state machine after the entry.
    pub state: Hash64,
    /// The effect of the entry.
    pub effect: Effect,
    /// The node that applied it first.
    pub by: ProcessId,
}

/// A configuration and the entry that holds it.
#[derive(Clone, Debug, Hash)]
struct Configuration {
    index: u64,
    /// The hash of the log up to and including the entry.
    prefix: Hash64,
    /// The hash of the entry's command.
    command: Hash64,
    members: Arc<Members>,
}

/// Every committed entry, and every configuration that is or was in a log.
#[derive(Clone, Debug, Hash)]
pub struct CommittedLog {
    entries: LogWindow<Committed>,
    /// By index: the result of applying the entry first.
    applied: LogWindow<Applied>,
    /// The last forgotten entry.
    base: Committed,
    /// The leader's configuration at the last commit.
    committed_under: Arc<Members>,
    /// The configuration that the cluster began with.
    initial: Arc<Members>,
    is_initial_known: bool,
    /// Whether all nodes were voters at the start, unless a node reports another initial configuration.
    has_default_initial: bool,
    /// By index.
    configurations: Vec<Configuration>,
}

impl CommittedLog {
    pub(super) fn new(nodes: u16) -> Self {
        let none = Hash64::default();
        let initial = Arc::new(Members::voters(nodes));
        Self {
            entries: LogWindow::default(),
            applied: LogWindow::default(),
            base: Committed { term: 0, command: none, prefix: none, committed_in: 0 },
            committed_under: initial.clone(),
            initial,
            is_initial_known: false,
            has_default_initial: false,
            configurations: Vec::new(),
        }
    }

    /// Returns the index of the last committed entry.
    #[inline]
    #[must_use]
    pub fn last_index(&self) -> u64 {
        self.entries.last_index()
    }

    /// Returns the last forgotten index, or 0. [`CommittedLog::prefix_at`] and [`CommittedLog::term_at`]
    /// still know the entry there.
    #[inline]
    #[must_use]
    pub fn base(&self) -> u64 {
        self.entries.base()
    }

    /// Returns the committed entry at `index`, unless it is forgotten.
    #[inline]
    #[must_use]
    pub fn get(&self, index: u64) -> Option<&Committed> {
        self.entries.get(index)
    }

    /// Returns the hash of the committed log up to `index`: 0 for the empty log, `None` after the end or for
    /// a forgotten index.
    #[inline]
    #[must_use]
    pub fn prefix_at(&self, index: u64) -> Option<Hash64> {
        if index == self.base() { Some(self.base.prefix) } else { self.get(index).map(|entry| entry.prefix) }
    }

    /// Returns the term of the committed entry at `index`; `None` after the end or for a forgotten index.
    #[must_use]
    pub fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.base() { Some(self.base.term) } else { self.get(index).map(|entry| entry.term) }
    }

    /// Returns the term of the leader that committed the entry at `index`; `None` after the end or for a
    /// forgotten index.
    #[must_use]
    pub fn committed_in(&self, index: u64) -> Option<u64> {
        if index == self.base() {
            Some(self.base.committed_in)
        } else {
            self.get(index).map(|entry| entry.committed_in)
        }
    }

    /// Returns the result of applying the entry at `index` first; `None` if it is unapplied or forgotten.
    #[inline]
    #[must_use]
    pub fn applied(&self, index: u64) -> Option<&Applied> {
        self.applied.get(index)
    }

    /// Returns whether `log` equals the committed log up to `index`. A compacted log is compared at its base.
    /// Forgotten entries count as equal.
    #[inline]
    #[must_use]
    pub fn agrees(&self, log: &LogState, index: u64) -> bool {
        match (log.prefix_at(index), self.prefix_at(index)) {
            (Some(theirs), Some(ours)) => theirs == ours,
            (Some(_), None) => index < self.base(),
            (None, _) => self.agrees_at_base(log, index),
        }
    }

    /// Returns whether the entries of `log` up to `index` are committed.
    pub(super) fn covers(&self, log: &LogState, index: u64) -> bool {
        index <= self.last_index() && self.agrees(log, index)
    }

    #[cold]
    fn agrees_at_base(&self, log: &LogState, index: u64) -> bool {
        let base = log.base();
        index < base && self.prefix_at(base).is_none_or(|prefix| log.prefix_at(base) == Some(prefix))
    }

    /// Returns the first index, at most `index`, at which `log` differs from the committed log.
    #[must_use]
    pub fn first_difference(&self, log: &LogState, index: u64) -> Option<u64> {
        // A compacted log can only be compared from its base on.
        let begin = self.base().max(log.base()).max(1).min(index);
        (begin..=index.min(self.last_index())).find(|index| !self.agrees(log, *index))
    }

    /// Returns the last index that was committed in a term below `term`, or 0 if none is remembered.
    #[must_use]
    pub fn last_index_committed_below(&self, term: u64) -> u64 {
        // Commits come in term order unless a rule is broken, so this usually looks at the last entry only.
        let position = self.entries.items().iter().rposition(|entry| entry.committed_in < term);
        match position {
            Some(position) => self.base() + position as u64 + 1,
            None if self.base.committed_in < term => self.base(),
            None => 0,
        }
    }

    /// Returns the configuration of the leader that committed the last entry.
    #[must_use]
    pub fn committed_under(&self) -> &Members {
        &self.committed_under
    }

    /// Returns the configuration at `index` of the committed log; `None` after the end, for a forgotten
    /// index, or if no node reported any configuration.
    #[must_use]
    pub fn members_at(&self, index: u64) -> Option<&Members> {
        let is_any_known =
            self.is_initial_known || self.has_default_initial || !self.configurations.is_empty();
        if !is_any_known || index > self.last_index() || index < self.base() {
            return None;
        }
        Some(self.last_change(index).map_or(&*self.initial, |configuration| &configuration.members))
    }

    /// Returns whether the entry of `log` with this index and command begins a term, and only repeats the
    /// configuration before it. Some leaders append such an entry in place of an empty one.
    #[must_use]
    pub fn repeats_configuration(&self, log: &LogState, index: u64, command: Hash64) -> bool {
        let is_in_log =
            |c: &&Configuration| c.index <= log.base() || log.prefix_at(c.index) == Some(c.prefix);
        let mut there = self.up_to(index).iter().rev().take_while(|c| c.index == index);
        let Some(own) = there.find(|c| c.command == command) else { return false };

        let before = self.up_to(index - 1).iter().rfind(is_in_log);
        let term_at = |index| log.term_at(index).or_else(|| self.term_at(index));
        own.members == *before.map_or(&self.initial, |c| &c.members)
            && term_at(index - 1).is_none_or(|term| Some(term) != term_at(index))
    }

    /// Makes all nodes the initial voters, until a node reports another initial configuration.
    pub(super) const fn use_default_initial(&mut self) {
        self.has_default_initial = true;
    }

    /// Returns the initial configuration of a node that has reported none, if there is a default.
    pub(super) fn default_initial(&self) -> Option<&Members> {
        self.has_default_initial.then_some(&*self.initial)
    }

    /// Returns the index and the command of the entry that holds [that configuration](Self::members_at).
    pub(super) fn change_at(&self, index: u64) -> Option<(u64, Hash64)> {
        self.members_at(index)?;
        self.last_change(index).map(|configuration| (configuration.index, configuration.command))
    }

    fn last_change(&self, index: u64) -> Option<&Configuration> {
        let is_committed = |configuration: &&Configuration| {
            configuration.index < self.base()
                || self.prefix_at(configuration.index) == Some(configuration.prefix)
        };
        self.up_to(index).iter().rev().find(is_committed)
    }

    /// Returns the initial configuration, and those that any log has or had, by index.
    /// Some are forgotten with their entries.
    pub(super) fn configurations(&self) -> impl DoubleEndedIterator<Item = (u64, &Members)> {
        [(0, &*self.initial)].into_iter().chain(self.configurations.iter().map(|c| (c.index, &*c.members)))
    }

    /// Returns the last configuration in `log` above `covered`, with the index of its entry.
    pub(super) fn members_in<'a>(&'a self, log: &LogState, covered: u64) -> Option<(u64, &'a Members)> {
        self.configurations_in(log, covered).next()
    }

    /// Returns all such configurations, the last one first.
    pub(super) fn configurations_in<'a>(
        &'a self,
        log: &LogState,
        covered: u64,
    ) -> impl Iterator<Item = (u64, &'a Members)> {
        self.up_to(log.last_index())
            .iter()
            .rev()
            .take_while(move |c| c.index > covered)
            .filter(|c| log.prefix_at(c.index) == Some(c.prefix))
            .map(|c| (c.index, &*c.members))
    }

    /// Returns the configuration in the entry at `index`, where the log up to it has the hash `prefix`.
    pub(super) fn configuration(&self, index: u64, prefix: Hash64) -> Option<&Members> {
        let mut there = self.up_to(index).iter().rev().take_while(|c| c.index == index);
        there.find(|c| c.prefix == prefix).map(|c| &*c.members)
    }

    /// Returns the configurations in entries up to `index`.
    fn up_to(&self, index: u64) -> &[Configuration] {
        &self.configurations[..self.configurations.partition_point(|c| c.index <= index)]
    }

    /// Remembers the configuration that `node` has reported. The cluster state must have applied the record.
    pub(super) fn add_configuration(&mut self, node: &NodeState) {
        let index = node.members_index;
        let members = &node.members;
        if index == 0 {
            // A node that joins later may begin with an empty configuration.
            if !self.is_initial_known && !members.voters.is_empty() {
                self.is_initial_known = true;
                self.initial = members.clone();
                if self.last_index() == 0 {
                    self.committed_under = members.clone();
                }
            }
            return;
        }

        // The configuration of a snapshot is in some entry below the snapshot's end. Which one is unknown,
        // even if the log reaches further back.
        let covered = node.snapshot.as_ref().map_or(0, |snapshot| snapshot.index).max(node.log.base());
        if index <= covered {
            return;
        }
        let Some(&LogCell { prefix, command, .. }) = node.log.get(index) else { return };
        if self.configuration(index, prefix).is_none() {
            let position = self.configurations.partition_point(|c| c.index <= index);
            self.configurations
                .insert(position, Configuration { index, prefix, command, members: members.clone() });
        }
    }

    /// Counts everything that a snapshot covers as committed before the first record, under the snapshot's
    /// configuration.
    pub(super) fn begin_behind(&mut self, facts: &SnapshotFacts, by: ProcessId) {
        let SnapshotFacts { index, term, log, state, ref members, .. } = *facts;
        // A node that will join later has an empty configuration.
        if !self.is_initial_known && !members.voters.is_empty() {
            self.is_initial_known = true;
            self.initial = Arc::new(members.clone());
            self.committed_under = self.initial.clone();
        }
        if index <= self.last_index() {
            return;
        }
        self.base = Committed { term, command: Hash64::default(), prefix: log, committed_in: term };
        self.entries = LogWindow::after(index);
        self.applied = LogWindow::after(index - 1);
        self.apply(index, Applied { state, effect: Effect::Carried, by });
    }

    /// Remembers the result of applying the entry at `index`, unless a node applied it before.
    #[inline]
    pub(super) fn apply(&mut self, index: u64, applied: Applied) {
        if index > self.applied.last_index() {
            self.applied.insert(index, applied);
        }
    }

    /// Extends the committed log up to the commit index of `node`.
    ///
    /// If the node's log differs from what was committed before, or ends before its commit index, nothing is
    /// added: commit legality has reported it.
    #[inline]
    pub(super) fn extend(&mut self, node: &NodeState) {
        self.extend_to(node, node.commit);
    }

    /// Does the same up to `commit`.
    #[inline]
    pub(super) fn extend_to(&mut self, node: &NodeState, commit: u64) {
        let length = self.last_index();
        if commit <= length || !self.agrees(&node.log, length) {
            return;
        }
        let committed_in = node.term;
        let cells = node.log.run(length + 1, commit - length);
        self.entries.extend(cells.map(|cell| {
            let LogCell { term, command, prefix } = *cell;
            Committed { term, command, prefix, committed_in }
        }));
        if !Arc::ptr_eq(&self.committed_under, &node.members) {
            self.committed_under = node.members.clone();
        }
    }

    /// Forgets the entries below `floor`, and configurations that no log can hold any more.
    pub(super) fn forget(&mut self, floor: u64) {
        let floor = floor.min(self.last_index());
        if floor <= self.base() {
            return;
        }

        // Keep the configuration in force at the floor.
        // Its entry may be the base itself, which only `base` knows.
        let in_force = self.configurations.iter().rposition(|c| {
            c.index <= floor && (c.index < self.base() || self.prefix_at(c.index) == Some(c.prefix))
        });
        self.base = *self.get(floor).expect("the floor lies above the base, and not beyond the end");
        let mut position = 0;
        self.configurations.retain(|c| {
            position += 1;
            c.index > floor || Some(position - 1) == in_force
        });

        self.entries.forget(floor);
        // The state at the floor is that of the snapshots there.
        self.applied.forget(floor - 1);
    }

    /// Returns how many items are remembered.
    #[cfg(test)]
    pub(super) fn size(&self) -> usize {
        self.entries.room() + self.applied.room() + self.configurations.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::oracles::testing::{Run, compacted, run, voters};

    /// 0 leads five nodes.
    /// It has committed the voters 0 to 3 at index 2, all five at index 5, and one more entry.
    fn changed_twice() -> Run {
        let run = run(5).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        let run = run.commit(0, 1).configure(0, voters(&[0, 1, 2, 3])).replicate(0, 1, 2).replicate(0, 2, 2);
        let run =
            run.commit(0, 2).lead(0, "b").lead(0, "c").configure(0, voters(&[0, 1, 2, 3, 4])).lead(0, "d");
        run.replicate(0, 1, 6).replicate(0, 2, 6).commit(0, 6).holds()
    }

    /// A node whose configuration at index 5 differs from the committed one.
    fn stranger() -> NodeState {
        let run = changed_twice().follows(3, 1);
        let run = ["a", "x", "x", "x"].into_iter().fold(run, |run, name| run.append(3, 1, name));
        run.configure_note(3, voters(&[3])).node(3).clone()
    }

    #[test]
    fn the_current_configuration_is_kept_when_its_entry_is_forgotten() {
        let mut committed = changed_twice().judge().committed_log().clone();
        let voter_counts = |committed: &CommittedLog| -> Vec<Option<usize>> {
            (0..=7).map(|index| committed.members_at(index).map(|members| members.voters.len())).collect()
        };
        let all = [Some(3), Some(3), Some(4), Some(4), Some(4), Some(5), Some(5), None];
        assert_eq!(voter_counts(&committed), all);
        committed.add_configuration(&stranger());
        for (floor, kept) in [(1, 3), (3, 3), (4, 3), (5, 1), (6, 1)] {
            committed.forget(floor);
            assert_eq!(committed.configurations.len(), kept, "at {floor}");
            let floor = usize::try_from(floor).unwrap();
            assert_eq!(voter_counts(&committed)[..floor], vec![None; floor], "at {floor}");
            assert_eq!(voter_counts(&committed)[floor..], all[floor..], "at {floor}");
            if floor == 5 {
                // The node reports its configuration again. Only the committed one is remembered.
                committed.add_configuration(&stranger());
                assert_eq!(voter_counts(&committed)[floor..], all[floor..]);
            }
        }
    }

    #[test]
    fn initial_snapshots_cover_committed_entries() {
        let facts = |index: u64, ids: &[u16]| SnapshotFacts {
            index,
            term: 3,
            log: Hash64(index),
            state: Hash64(10 * index),
            members: voters(ids),
            joint_entry: None,
        };

        let mut committed = CommittedLog::new(5);
        committed.begin_behind(&facts(4, &[]), ProcessId(4));
        assert_eq!(committed.members_at(4), None);
        assert_eq!(committed.committed_under().voters.len(), 5);

        committed.begin_behind(&facts(7, &[0, 1, 2]), ProcessId(1));
        committed.begin_behind(&facts(5, &[0, 1]), ProcessId(2));
        committed.begin_behind(&facts(7, &[0]), ProcessId(3));
        assert_eq!(committed.base(), 7);
        assert_eq!(committed.last_index(), 7);
        assert_eq!(committed.get(7), None);
        assert_eq!(committed.term_at(7), Some(3));
        assert_eq!(committed.prefix_at(7), Some(Hash64(7)));
        assert_eq!(committed.prefix_at(6), None);
        assert_eq!(committed.members_at(7), Some(&voters(&[0, 1, 2])));
        assert_eq!(committed.members_at(8), None);
        assert_eq!(committed.committed_under(), &voters(&[0, 1, 2]));
        let applied = Applied { state: Hash64(70), effect: Effect::Carried, by: ProcessId(1) };
        assert_eq!(committed.applied(6), None);
        assert_eq!(committed.applied(7), Some(&applied));
        assert_eq!(committed.applied(8), None);
        assert_eq!(committed.last_index_committed_below(3), 0);
        assert_eq!(committed.last_index_committed_below(4), 7);
    }

    #[test]
    fn forgotten_entries_count_as_equal() {
        let run = compacted(2).follows(2, 2).append(2, 2, "x").append(2, 2, "b").append(2, 2, "c");
        let judge = run.judge();
        let log = &run.node(2).log;
        let agrees = |index| judge.committed_log().agrees(log, index);
        assert_eq!([0, 1, 2].map(agrees), [true, true, false]);
        assert_eq!(judge.committed_log().first_difference(log, 2), Some(2));
        assert_eq!(judge.committed_log().first_difference(&run.node(1).log, 2), None);
    }
}
