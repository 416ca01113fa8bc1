//! **Log matching**: if two logs have an entry with the same index and term, they are identical up to it.
//!
//! Each entry carries the hash of the log up to it. The first hash for each (index, term) is remembered, even
//! after the entry is gone, so two logs match if and only if their hashes are equal. The oracle also checks
//! what this property relies on:
//!
//! - The leader of a term creates all entries of that term (if the leader is known).
//! - Terms never decrease along a log, and no entry has a higher term than its node.
//! - A new entry directly follows the last one: a log has no gaps.
//! - A log that a node finds on its disk or installs with a snapshot matches the others at its last entry.
//!
//! Source: Raft §5.3 and Figure 3, "Log Matching"; etcd's TLA+ `LogMatchingInv`; CCF `MonoLogInv`.
//!
//! Not asserted: that an index is filled only once. A leader's entry may vanish in a crash, and another term
//! may fill the index.
//!
//! Cost: one lookup by index per `Append`; 24 bytes per index above the floor, and more only where several
//! terms have left entries. Entries below the floor are ignored.

use super::log_window::LogWindow;
use super::{Check, Moment, Oracle, Seen, Violations};
use crate::cluster_state::{ClusterState, LogCell, NodeState};
use seaworthy_record::record::{Hash64, Note, Record, Role};
use seaworthy_record::violation::{Facts, Mismatch, Property};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};
use std::collections::BTreeMap;

/// The oracle for [`Property::LogMatching`].
#[derive(Clone, Debug, Default, Hash)]
pub struct LogMatching {
    /// By index, from 1: the first term that was seen there, its hash, and the node that had it.
    first: LogWindow<(u64, FirstSeen)>,
    /// The other terms that were seen at an index.
    others: BTreeMap<(u64, u64), FirstSeen>,
}

/// The first occurrence of an entry.
#[derive(Clone, Copy, Debug, Hash)]
struct FirstSeen {
    prefix: Hash64,
    node: ProcessId,
}

impl LogMatching {
    pub(super) fn new(_nodes: u16) -> Self {
        Self::default()
    }

    /// Returns the first occurrence of an entry. If there was none, remembers this one and returns `None`.
    #[inline]
    fn first_seen(&mut self, index: u64, term: u64, seen: FirstSeen) -> Option<FirstSeen> {
        match self.first.get(index) {
            Some((first, known)) if *first == term => Some(*known),
            None => {
                self.first.insert(index, (term, seen));
                None
            }
            Some(_) => match self.others.entry((index, term)) {
                std::collections::btree_map::Entry::Occupied(known) => Some(*known.get()),
                std::collections::btree_map::Entry::Vacant(entry) => {
                    entry.insert(seen);
                    None
                }
            },
        }
    }

    #[cold]
    fn replace(&mut self, index: u64, term: u64, seen: FirstSeen) {
        match self.others.get_mut(&(index, term)) {
            Some(known) => *known = seen,
            None => self.first.replace(index, (term, seen)),
        }
    }

    #[inline]
    fn append(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        node: &NodeState,
        index: u64,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) -> Check {
        let last = node.log.last_index();
        let appended = if index == last { node.log.get(index) } else { None };
        let Some(cell) = appended else {
            let base = node.log.base();
            if (1..=base).contains(&index) {
                return Err(Facts::AppendBelowSnapshot { index, base }.into());
            }
            return Err(Facts::GapInLog { index, last }.into());
        };

        let LogCell { term, prefix, .. } = *cell;
        let known = self.first_seen(index, term, FirstSeen { prefix, node: process });
        let below = node.log.term_at(index - 1).unwrap_or(0);
        if term < below {
            return Err(Facts::EntryTermDecreased { index, term, previous_term: below }.into());
        }
        if term > node.term {
            violations.add(Self::PROPERTY, stamp, process, || Facts::EntryFromFutureTerm {
                index,
                term,
                node_term: node.term,
            });
        }

        match known {
            Some(known) if known.prefix != prefix => {
                let facts = differs(process, index, term, known, cluster);
                let is_own = known.node == process && node.life > 1 && node.leader_of == Some(term);
                if !is_own || is_held(index, known, cluster) {
                    return Err(facts);
                }
                // If the lost entry is still in a message, it will differ from this one when it arrives.
                self.replace(index, term, FirstSeen { prefix, node: process });
                violations.add_case(stamp, process, *facts, true);
                Ok(())
            }
            None if index > self.first.base() && node.leader_of != Some(term) => {
                if let Some(leader) = cluster.winner(term).and_then(|winner| cluster.node(winner)) {
                    let has_other = leader.term == term && leader.leads() && leader.log.last_index() >= index;
                    let of_leader = leader.log.get(index).map(|cell| (cell.term, cell.command));
                    let mismatch = Mismatch::of_known_entries(index, &node.log, of_leader);
                    let facts = Facts::EntryWithoutLeader { index, term, mismatch };
                    violations.add_case(stamp, process, facts, !has_other);
                }
                Ok(())
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Checks an appended entry, the most frequent note.
    #[inline]
    pub(super) fn appended(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        index: u64,
        cluster: &ClusterState,
        violations: &mut Violations,
    ) {
        if let Some(node) = cluster.node(process) {
            let verdict = self.append(stamp, process, node, index, cluster, violations);
            violations.record_check(Self::PROPERTY, stamp, process, verdict);
        }
    }

    /// Checks the last entry of a log that was found on a disk or came with a snapshot.
    fn check_last_entry(
        &mut self,
        process: ProcessId,
        index: u64,
        term: u64,
        prefix: Hash64,
        cluster: &ClusterState,
    ) -> Check {
        match self.first_seen(index, term, FirstSeen { prefix, node: process }) {
            Some(known) if known.prefix != prefix => Err(differs(process, index, term, known, cluster)),
            Some(_) | None => Ok(()),
        }
    }

    /// Forgets the entries up to `floor`.
    pub(super) fn forget(&mut self, floor: u64) {
        self.first.forget(floor);
        self.others = self.others.split_off(&(floor + 1, 0));
    }

    #[cfg(test)]
    pub(super) fn size(&self) -> usize {
        self.first.room() + self.others.len()
    }
}

/// Returns whether any node has an entry in memory or on its disk, or may have it in a snapshot.
#[cold]
fn is_held(index: u64, entry: FirstSeen, cluster: &ClusterState) -> bool {
    let holds = |node: &NodeState| {
        let mut logs = [&node.log, &node.durable.log].into_iter();
        logs.any(|log| log.base() >= index || log.prefix_at(index) == Some(entry.prefix))
    };
    cluster.those(holds).next().is_some()
}

#[cold]
fn differs(
    process: ProcessId,
    index: u64,
    term: u64,
    known: FirstSeen,
    cluster: &ClusterState,
) -> Box<Facts> {
    // The earlier log can be compared if its node still has it.
    let logs = cluster.node(known.node).into_iter().flat_map(|node| [&node.log, &node.durable.log]);
    let mut earlier = logs.filter(|log| log.prefix_at(index) == Some(known.prefix));
    let both = cluster.node(process).zip(earlier.next());
    let mismatch = both.and_then(|(node, earlier)| Mismatch::of_logs(&node.log, earlier));
    Box::new(if known.node == process {
        Facts::LogChanged { index, term, mismatch }
    } else {
        Facts::LogsDiffer { index, term, other: known.node, mismatch }
    })
}

impl Oracle for LogMatching {
    const PROPERTY: Property = Property::LogMatching;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::AfterRole, Moment::AfterSnapshot, Moment::AfterRecovery];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note } = record else { return };
        let Some(node) = seen.cluster().node(*process) else { return };

        let verdict = match *note {
            Note::Append { index, .. } => {
                return self.appended(stamp, *process, index, seen.cluster(), violations);
            }
            Note::Recovered { last_index: 0, .. } => Ok(()),
            // If a node wrote only part of its changes, its disk holds a log that never existed in memory.
            Note::Recovered { last_index, .. } => {
                match (node.log.term_at(last_index), node.log.prefix_at(last_index)) {
                    (Some(term), Some(prefix)) => {
                        self.check_last_entry(*process, last_index, term, prefix, seen.cluster())
                    }
                    _ => Ok(()),
                }
            }
            Note::Installed(ref facts) => {
                self.check_last_entry(*process, facts.index, facts.term, facts.log, seen.cluster())
            }
            Note::Role { role: Role::Leader, .. } => Ok(()),
            _ => return,
        };

        violations.record_check(Self::PROPERTY, stamp, *process, verdict);
    }
}

#[cfg(test)]
mod tests {
    use super::{FirstSeen, LogMatching as Oracle};
    use crate::oracles::testing::{Run, command, compacted, entry, run, voters};
    use crate::oracles::{Oracle as _, Seen, Violations};
    use seaworthy_record::record::{Hash64, Role, SnapshotFacts};
    use seaworthy_record::violation::Property::LogMatching;
    use sim_core::ProcessId;

    /// 0 leads term 1 with two entries, which 1 has too.
    fn two_equal_logs() -> Run {
        run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2).holds()
    }

    #[test]
    fn logs_may_differ_where_their_terms_do() {
        let run = two_equal_logs().elect(2, 2, &[1]).lead(2, "x").replicate(2, 1, 1).holds();
        assert_eq!(run.node(0).log.get(1).map(|cell| cell.command), Some(command("a")));
        assert_eq!(run.node(1).log.get(1).map(|cell| cell.command), Some(command("x")));
    }

    fn differ_in_their_first_entry() -> String {
        format!(
            "node 0 and node 2 both have index 2 of term 2, but different entries up to it: index 1 has {} \
             on node 0, but {} on node 2",
            entry(1, "a"),
            entry(2, "x")
        )
    }

    #[test]
    fn the_same_entry_after_different_logs_is_a_violation() {
        // 1 has x of term 2 at index 1 instead of a, and b at index 2.
        let run = two_equal_logs().elect(2, 2, &[1]).lead(2, "x").lead(2, "y").replicate(2, 1, 2);
        let run = run.elect(0, 3, &[2]).follows(1, 3).truncate(0, 1).append_at(0, 1, 1, "a");
        let violation = run.append_at(0, 2, 2, "y").breaks(LogMatching);
        assert_eq!(violation.what, differ_in_their_first_entry());
    }

    #[test]
    fn another_command_in_the_same_entry_is_a_violation() {
        let run = two_equal_logs().follows(2, 1).append(2, 1, "a");
        run.clone().append(2, 1, "b").holds();
        let violation = run.append(2, 1, "other").breaks_only(LogMatching);
        assert_eq!(
            violation.what,
            format!(
                "node 2 and node 0 both have index 2 of term 1, but different entries up to it: index 2 has \
                 {} on node 2, but {} on node 0",
                entry(1, "other"),
                entry(1, "b")
            )
        );
    }

    #[test]
    fn an_entry_created_by_another_node_than_the_leader_is_a_violation() {
        let made = |leader_known: bool| {
            let run = run(3).boot_all().candidate(0, 1).votes(1, 1, 0);
            let run = if leader_known { run.role(0, Role::Leader, 1) } else { run };
            run.append(1, 1, "a")
        };
        made(false).holds();
        let violation = made(true).breaks_only(LogMatching);
        assert_eq!(
            violation.what,
            "node 1 appended an entry of term 1 at index 1 that the leader of that term did not create"
        );
    }

    #[test]
    fn decreasing_terms_in_a_log_are_a_violation() {
        let run = run(3).boot_all().term(0, 5).append(0, 4, "a").append(0, 4, "b").append(0, 3, "c");
        assert_eq!(
            run.breaks_only(LogMatching).what,
            "node 0 appended an entry of term 3 at index 3, after one of term 4"
        );
    }

    #[test]
    fn an_entry_of_a_higher_term_than_its_node_is_a_violation() {
        let run = run(3).boot_all().term(0, 4).append(0, 4, "a").holds();
        assert_eq!(
            run.append(0, 5, "b").breaks_only(LogMatching).what,
            "node 0 appended an entry of term 5 at index 2, but is in term 4"
        );
    }

    #[test]
    fn a_gap_is_a_violation() {
        for index in [0, 4, u64::MAX] {
            let violation = two_equal_logs().append_at(0, index, 1, "d").breaks(LogMatching);
            let what = format!("node 0 appended index {index}, but its log ended at index 2");
            assert_eq!(violation.what, what);
        }
    }

    #[test]
    fn pending_writes_may_be_lost() {
        two_equal_logs().append(0, 1, "c").persist_log(0, 3).restart(0).holds();
    }

    #[test]
    fn a_snapshot_of_another_log_is_a_violation() {
        let run = two_equal_logs().commit(0, 2).apply(0).apply(0).snapshot(0);
        let facts = run.facts(0);
        run.clone().follows(2, 1).install(2, facts.clone()).holds();
        let facts = SnapshotFacts { log: Hash64(7), ..facts };
        let violation = run.follows(2, 1).installs(2, facts).breaks(LogMatching);
        assert_eq!(
            violation.what,
            "node 2 and node 0 both have index 2 of term 1, but different entries up to it: \
             a compacted entry has one term or command on node 2, but another on node 0"
        );
    }

    #[test]
    fn entries_below_the_floor_are_not_checked() {
        let appends = |run: Run| run.follows(2, 2).append(2, 2, "a").append(2, 2, "other");
        appends(compacted(1)).breaks(LogMatching);
        appends(compacted(2)).keeps(LogMatching);
        // The creator of an entry is not checked either.
        let makes =
            |run: Run| run.role(1, Role::Leader, 3).follows(2, 3).append(2, 2, "a").append(2, 3, "made");
        makes(compacted(1)).breaks(LogMatching);
        makes(compacted(2)).keeps(LogMatching);
        // The log in memory may be the last one that reaches back.
        let run =
            [0, 1].into_iter().fold(compacted(1), |run, node| run.save_compaction(node, 2).settle(node));
        appends(run.clone()).breaks(LogMatching);
        appends(run.compacts(0, 2).compacts(1, 2)).keeps(LogMatching);
    }

    #[test]
    fn other_terms_at_an_index_are_forgotten_with_it() {
        let mut oracle = Oracle::default();
        let seen = FirstSeen { prefix: Hash64(7), node: ProcessId(0) };
        for (index, term) in [(1, 1), (1, 2), (2, 2), (2, 3), (2, 4)] {
            assert!(oracle.first_seen(index, term, seen).is_none());
        }
        oracle.forget(1);
        assert_eq!(oracle.others.keys().copied().collect::<Vec<_>>(), [(2, 3), (2, 4)]);
        assert!(oracle.first_seen(2, 3, seen).is_some());
    }

    #[test]
    fn the_highest_terms_with_a_leader_are_remembered() {
        let terms = crate::cluster_state::ClusterState::WINNERS_MAX as u64 + 1;
        let led_terms = (1..=terms).fold(run(2).boot_all(), |run, term| run.role(0, Role::Leader, term));
        let made = |term| {
            let judge = led_terms.clone().term(1, term).append(1, term, "a").judge();
            judge.violations().iter().any(|violation| violation.property == LogMatching)
        };
        assert_eq!([1, 2, terms].map(made), [false, true, true]);
    }

    #[test]
    fn recovering_a_log_whose_changed_middle_was_never_written_is_a_violation() {
        let changed = || {
            let run = two_equal_logs().elect(2, 2, &[0]).lead(2, "x").lead(2, "y").lead(2, "z");
            run.receive(2, 0, 3).crash(0).boot(0).receive(2, 0, 2)
        };
        changed().durable(0).durable(0).restart(0).holds();
        // Only the last entry is written, after the old entries.
        let run = changed().note_written(0, 2).restart(0);
        assert_eq!(run.node(0).durable.log.get(1).map(|cell| cell.command), Some(command("a")));
        let violation = run.breaks(LogMatching);
        assert_eq!(violation.what, differ_in_their_first_entry());
    }

    impl Run {
        fn note_written(self, node: u16, first: u64) -> Self {
            self.persist_log(node, first).durable_youngest(node)
        }
    }

    #[test]
    fn the_log_of_an_unknown_snapshot_is_remembered() {
        let log = Hash64(7);
        let state = Hash64(8);
        let facts =
            SnapshotFacts { index: 3, term: 1, log, state, members: voters(&[0, 1, 2]), joint_entry: None };
        let run = two_equal_logs().follows(2, 1).installs(2, facts).keeps(LogMatching);
        let violation = run.append(0, 1, "c").breaks(LogMatching);
        assert_eq!(
            violation.what,
            "node 0 and node 2 both have index 3 of term 1, but different entries up to it: a compacted \
             entry has one term or command on node 0, but another on node 2"
        );
    }

    #[test]
    fn recovered_logs_without_entries_are_compared_at_their_ends() {
        let run = two_equal_logs().commit(0, 2).receive(0, 1, 2).commit(1, 2).replicate(0, 2, 1);
        let run = [0, 1].into_iter().fold(run, |run, node| run.cover(node).compact(node, 2).crash(node));
        let finds = |run: Run, node, hash| run.boot_finding(node, 1, None, 1, Hash64(hash), None);
        let run = finds(run, 0, 7).keeps(LogMatching);
        finds(run.clone(), 1, 7).keeps(LogMatching);
        let violation = finds(run, 1, 8).breaks(LogMatching);
        assert_eq!(
            violation.what,
            "node 1 and node 0 both have index 1 of term 0, but different entries up to it: a compacted \
             entry has one term or command on node 1, but another on node 0"
        );
    }

    #[test]
    fn a_recovered_snapshot_is_not_compared_again() {
        let run = two_equal_logs().crash(2);
        let log = Hash64(7);
        let state = Hash64(8);
        let facts =
            SnapshotFacts { index: 2, term: 1, log, state, members: voters(&[0, 1, 2]), joint_entry: None };
        let first = run.node(0).log.prefix_at(1).unwrap();
        run.boot_finding(2, 1, None, 1, first, Some(facts)).keeps(LogMatching);
    }

    #[test]
    fn a_recovered_log_keeps_entries_that_the_snapshot_covers() {
        let run = two_equal_logs().commit(0, 2).cover(0).restart(0).holds();
        assert_eq!(run.node(0).log.base(), 0);
        run.append_at(0, 2, 1, "b").keeps(LogMatching);
    }

    #[test]
    fn an_oracle_works_without_the_judge() {
        let run = two_equal_logs().append_at(0, 4, 1, "d");
        let (stamp, record) = run.history.last().unwrap();
        let judge = run.judge();
        let seen = Seen::new(&run.mirror, judge.committed_log());
        let mut found = Violations::default();
        Oracle::default().observe(*stamp, record, seen, &mut found);
        assert_eq!(found.violations(), [run.breaks(LogMatching)]);
    }
}
