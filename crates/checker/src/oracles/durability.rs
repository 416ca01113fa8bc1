//! **Durability**: a disk returns what was durable on it, and committed entries stay on the disks of a
//! quorum.
//!
//! - When a node starts, it finds the durable state (term, vote, log, snapshot), plus a prefix of the pending
//!   writes in the order in which they were issued.
//! - A node can start from every undamaged disk, whatever a crash left incomplete there.
//! - A node that has restarted does not remove a committed entry from its log. It no longer knows its commit
//!   index, so no other property covers this. Only a leader of a term before the commit could ask for it.
//!   After a truncation or an overwrite, its log is compared with all committed entries that it held.
//! - At every crash, recovery and durable truncation, the whole committed log is on the disks of a quorum of
//!   the configuration under which its last entry was committed. A snapshot on disk counts for the entries
//!   that it covers.
//!
//! Why the last point is true even while the configuration changes: when the last entry was committed, in
//! term t, a quorum of the leader's configuration held the log up to it on disk, and had persisted term t.
//! None of these nodes removes one of these entries later, because they follow only leaders of term t or
//! above, whose logs hold them (leader completeness). It does not matter which nodes were removed from the
//! cluster since. Nothing more is asserted about earlier entries: a quorum of an *older* configuration may
//! have lost them to a leader of an earlier term.
//!
//! Source: Raft §5.4.2, Figure 2 "persistent state"; etcd's TLA+ `QuorumLogInv`.
//!
//! Not asserted: that a quorum of the *current* configuration holds the log at each crash, because a node
//! that was just added may hold nothing yet. Disks that lie or are wiped are outside the model, and waive
//! this property. Nor that a quorum holds the founding entries: each node writes them when it first starts.
//!
//! Cost: one branch per message; one comparison per voter at each crash, recovery and durable truncation.

use super::{Moment, Oracle, Seen, Violations, late_truncation};
use crate::cluster_state::{DiskState, Finding, LogState};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Mismatch, Property, Quorum};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

/// The oracle for [`Property::Durability`].
#[derive(Clone, Debug, Default, Hash)]
pub struct Durability {
    /// The nodes whose disks may hold something that they did not write.
    damaged: SmallSet<ProcessId>,
    /// The nodes whose disks have lost durable data since they last started.
    incomplete: SmallSet<ProcessId>,
    /// The committed entries that each node has just removed. The node may append them again before it acts.
    removed: SmallMap<ProcessId, Removal>,
    /// The logs on the disks of nodes that new ones have replaced. The last commit may have counted them.
    retired: SmallMap<ProcessId, LogState>,
    /// Whether a truncation may be only the first part of a write that restores the entries.
    pub(super) has_split_writes: bool,
    /// Whether commits are inferred, so that the configuration under which one happened is unknown.
    pub(super) has_inferred_commits: bool,
}

/// Committed entries that a restarted node has removed.
#[derive(Clone, Copy, Debug, Hash)]
struct Removal {
    first: u64,
    last: u64,
    /// The index from which on their loss is harmless.
    harmless_from: u64,
}

impl Durability {
    pub(super) fn new(_nodes: u16) -> Self {
        Self::default()
    }

    pub(super) fn damaged(&mut self, node: ProcessId) {
        self.damaged.insert(node);
    }

    pub(super) fn undamaged(&mut self, node: ProcessId) {
        self.damaged.remove(&node);
    }

    /// Keeps the durable log of a node that a new one replaces.
    pub(super) fn retire(&mut self, node: ProcessId, log: LogState) {
        self.retired.insert(node, log);
    }

    pub(super) fn set_incomplete(&mut self, node: ProcessId, is_incomplete: bool) {
        if is_incomplete {
            self.incomplete.insert(node);
        } else {
            self.incomplete.remove(&node);
        }
    }

    /// Remembers if a restarted node is about to remove committed entries without knowing of the commit.
    #[cold]
    pub(super) fn note_truncation(&mut self, process: ProcessId, first: u64, seen: Seen<'_>) {
        let Some(node) = seen.cluster().node(process) else { return };
        if node.life <= 1 || first <= node.commit {
            return;
        }

        let committed = seen.committed_log();
        let is_settled = |index: &u64| {
            committed.committed_in(*index).is_some_and(|term| term <= node.term)
                && committed.agrees(&node.log, *index)
        };
        let Some(last) = (first..=node.log.last_index()).take_while(is_settled).last() else { return };

        // Other nodes have committed what conflicts with this log, so a quorum of them stores all before it
        // too.
        let conflicts = !committed.agrees(&node.log, node.log.last_index().min(committed.last_index()));
        let harmless_from = (first..=last)
            .find(|index| conflicts || late_truncation::may_be_gone(process, *index, seen))
            .unwrap_or(u64::MAX);

        let removal = self.removed.get_or_insert(process, Removal { first, last, harmless_from });
        removal.first = removal.first.min(first);
        removal.last = removal.last.max(last);
        removal.harmless_from = removal.harmless_from.min(harmless_from);
    }

    /// Checks that a node which acts has appended again what it removed.
    #[cold]
    fn check_removed(
        &mut self,
        stamp: Stamp,
        process: ProcessId,
        seen: Seen<'_>,
        violations: &mut Violations,
    ) {
        let Some(Removal { first, last, harmless_from }) = self.removed.remove(&process) else { return };
        let Some(node) = seen.cluster().node(process) else { return };

        // A snapshot may have replaced the whole log.
        let last = if node.log.base() >= first { first } else { last };
        if let Some(index) = (first..=last).find(|index| !seen.committed_log().agrees(&node.log, *index)) {
            violations.add_case(stamp, process, Facts::DroppedAfterRestart { index }, index >= harmless_from);
        }
    }
}

/// Returns the first difference between what a node found and a state that its disk may have held.
#[cold]
fn difference(note: &Note, durable: &DiskState) -> Facts {
    let Note::Recovered { term, vote, last_index, last_hash, snapshot } = note else {
        unreachable!("only a recovery finds a disk")
    };
    if *last_index != durable.log.last_index() {
        Facts::RecoveredOtherLength { found: *last_index, durable: durable.log.last_index() }
    } else if *last_hash != durable.log.last_prefix() {
        Facts::RecoveredOtherLog { index: *last_index }
    } else if *term != durable.term {
        Facts::RecoveredOtherTerm { found: *term, durable: durable.term }
    } else if *vote != durable.vote {
        Facts::RecoveredOtherVote { found: *vote, durable: durable.vote }
    } else {
        let found = snapshot.as_ref().map_or(0, |facts| facts.index);
        Facts::RecoveredOtherSnapshot {
            found,
            durable: durable.snapshot.as_ref().map_or(0, |facts| facts.index),
            mismatch: snapshot
                .as_ref()
                .zip(durable.snapshot.as_ref())
                .and_then(|(own, held)| Mismatch::of_snapshots(own, held)),
        }
    }
}

impl Oracle for Durability {
    const PROPERTY: Property = Property::Durability;
    const INTEREST: Interest =
        Interest::of(&[RecordKind::Noted, RecordKind::Crashed, RecordKind::WriteDurable, RecordKind::Sent]);
    const MOMENTS: &[Moment] = &[
        Moment::AfterCrash,
        Moment::StorageCorrupt,
        Moment::AfterRecovery,
        Moment::AfterDurableTruncation,
        Moment::BeforeTruncate,
        Moment::Sent,
    ];
    const RUNS_LAST: bool = true;

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        match record {
            Record::Sent { .. } if self.removed.is_empty() => {}
            Record::Sent { id, .. } => self.check_removed(stamp, id.from, seen, violations),
            _ => self.check_disks(stamp, record, seen, violations),
        }
    }
}

impl Durability {
    fn check_disks(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let cluster = seen.cluster();
        let committed = seen.committed_log();
        let process = match record {
            Record::Noted { process, note: Note::Truncate { from } } => {
                return self.note_truncation(*process, (*from).max(1), seen);
            }
            Record::WriteDurable { .. } if self.has_split_writes => return,
            Record::WriteDurable { process, .. } => {
                self.check_removed(stamp, *process, seen, violations);
                *process
            }
            Record::Crashed { process, .. } | Record::Noted { process, note: Note::Recovered { .. } } => {
                self.removed.remove(process);
                *process
            }
            Record::Noted { process, note: Note::StorageCorrupt { what } } => {
                violations.count_check(Self::PROPERTY);
                if !self.damaged.contains(process) && !self.incomplete.contains(process) {
                    violations.add(Self::PROPERTY, stamp, *process, || Facts::CannotStart {
                        error: what.to_string(),
                    });
                }
                return;
            }
            _ => return,
        };

        let Some(node) = cluster.node(process) else { return };
        violations.count_check(Self::PROPERTY);
        if let Record::Noted { note, .. } = record
            && node.found != Finding::Expected
        {
            let nearest = node.nearest_disk.as_deref().unwrap_or(&node.durable);
            violations.add(Self::PROPERTY, stamp, process, || difference(note, nearest));
            return;
        }

        let end = committed.last_index();
        let members = committed.committed_under();
        let holds = |process| {
            cluster.node(process).is_some_and(|node| committed.agrees(&node.durable.log, end))
                || self.retired.get(&process).is_some_and(|log| committed.agrees(log, end))
        };
        if end == 0
            || members.is_quorum(holds)
            || cluster.is_founding_entry(node, end, committed.term_at(end))
        {
            return;
        }

        // The leader used the configuration at that entry, or a later one of its log.
        let later = committed.configurations().filter(|(index, _)| *index > end).map(|(_, members)| members);
        let mut possible = committed.members_at(end).into_iter().chain(later);
        if !(self.has_inferred_commits && possible.any(|members| members.is_quorum(holds))) {
            violations.add(Self::PROPERTY, stamp, process, || Facts::CommittedNotOnQuorum {
                index: end,
                disks: Quorum::of(members, holds),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::Judge;
    use crate::oracles::testing::{Run, run, voters};
    use seaworthy_record::record::{Hash64, MessageFacts, Note, Record};
    use seaworthy_record::violation::Facts;
    use seaworthy_record::violation::Property::Durability;
    use sim_core::{Observer as _, ProcessId};

    /// 0 leads term 1 with two entries, which 1 has too. The first is committed.
    fn one_committed() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
        run.commit(0, 1).holds()
    }

    #[test]
    fn any_prefix_of_the_pending_writes_may_survive_a_crash() {
        let run = one_committed().lead(0, "c").receive(0, 1, 3).truncate(1, 3).persist_log(1, 3);
        let run = run.receive(0, 1, 3).term(1, 2).persist_hard(1);
        for (kept, length) in [(0, 2), (1, 3), (2, 2), (3, 3), (4, 3)] {
            let run = run.clone().crash(1).boot_keeping(1, kept).holds();
            assert_eq!(run.node(1).log.last_index(), length);
            assert_eq!(run.node(1).term, if kept == 4 { 2 } else { 1 });
        }
    }

    #[test]
    fn recovered_state_may_be_lost_until_it_is_repaired() {
        let run = one_committed().lead(0, "c").receive(0, 1, 3).crash(1).boot_mending(1, 1).holds();
        let old = run.node(1).durable.log.last_index();
        let hash = run.node(1).durable.log.last_prefix();
        assert_eq!(run.node(1).log.last_index(), 3);
        assert_eq!(old, 2);
        run.clone().crash(1).boot_with(1, old, hash).holds();
        let violation = run.durable(1).crash(1).boot_with(1, old, hash).breaks_only(Durability);
        assert_eq!(
            violation.what,
            "node 1 recovered a log up to index 2, but its disk held one up to index 3"
        );
    }

    #[test]
    fn recovering_a_write_without_an_earlier_one_is_a_violation() {
        let run = one_committed().append(0, 1, "c").persist_log(0, 3).term(0, 2).persist_hard(0).crash(0);
        let held = run.node(0).durable.clone();
        let found = run.boot_finding(0, 2, None, held.log.last_index(), held.log.last_prefix(), None);
        assert_eq!(found.breaks_only(Durability).what, "node 0 recovered term 2, but its disk held term 1");
    }

    #[test]
    fn recovering_less_than_was_durable_is_a_violation() {
        let run = one_committed().crash(0);
        let hash = run.node(0).durable.log.prefix_at(1).unwrap();
        let violation = run.boot_with(0, 1, hash).breaks_only(Durability);
        assert_eq!(
            violation.what,
            "node 0 recovered a log up to index 1, but its disk held one up to index 2"
        );
    }

    #[test]
    fn failing_to_start_from_an_undamaged_disk_is_a_violation() {
        let boots = |run: Run| {
            let life = run.node(1).life + 1;
            run.record(Record::Booted { process: ProcessId(1), life })
        };
        let what = "the log is corrupt at byte 7".into();
        let run = boots(one_committed().crash(1)).note(1, Note::StorageCorrupt { what });
        let violation = run.clone().breaks_only(Durability);
        let says = "node 1 does not start from its disk, which is undamaged: the log is corrupt at byte 7";
        assert_eq!(violation.what, says);
        let mut judge = Judge::new(3);
        judge.damaged(ProcessId(1));
        for (stamp, record) in &run.history {
            judge.observe(*stamp, record);
        }
        assert_eq!(judge.violations(), []);
        // Damage that was repaired is no excuse.
        let mut judge = Judge::new(3);
        judge.damaged(ProcessId(1));
        judge.undamaged(ProcessId(1));
        for (stamp, record) in &run.history {
            judge.observe(*stamp, record);
        }
        assert_eq!(judge.violations().iter().map(|it| it.what.as_str()).collect::<Vec<_>>(), [says]);
        // A disk error while the node starts is no violation.
        let failed = Note::StorageFailed { what: "a write failed".into() };
        boots(one_committed().crash(1)).note(1, failed).holds();
    }

    #[test]
    fn recovering_another_log_or_vote_is_a_violation() {
        let violation = one_committed().crash(0).boot_with(0, 2, Hash64(7)).breaks_only(Durability);
        assert_eq!(
            violation.what,
            "node 0 recovered a log up to index 2 with other terms or commands than its disk held"
        );
        let run = one_committed().crash(1);
        let log = run.node(1).durable.log.clone();
        let run = run.boot_finding(1, 1, None, log.last_index(), log.last_prefix(), None);
        let violation = run.breaks(Durability);
        assert_eq!(violation.what, "node 1 recovered no vote, but its disk held a vote for node 0");
    }

    #[test]
    fn losing_a_durable_snapshot_is_a_violation() {
        let run = one_committed().apply(0).snapshot(0).save_snapshot(0);
        run.clone().restart(0).holds();
        let run = run.durable(0).crash(0);
        run.clone().boot(0).holds();
        let log = run.node(0).durable.log.clone();
        let run = run.boot_finding(0, 1, Some(ProcessId(0)), log.last_index(), log.last_prefix(), None);
        let violation = run.breaks(Durability);
        assert_eq!(
            violation.what,
            "node 0 recovered no snapshot, but its disk held a snapshot up to index 1"
        );
    }

    #[test]
    fn losing_committed_entries_on_a_quorum_is_a_violation() {
        let lose = |from: u64| one_committed().truncate(1, from).persist_log(1, from).durable(1);
        lose(2).holds();
        let violation = lose(1).breaks(Durability);
        assert_eq!(
            violation.what,
            "the committed log up to index 1 is durable only on node 0 (1 of 3 voters)"
        );
    }

    #[test]
    fn replacing_committed_entries_is_a_violation_once_it_is_durable_and_no_quorum_is_left() {
        let replace = |run: Run| run.truncate(1, 1).append(1, 2, "x").append(1, 2, "y").persist_log(1, 1);
        replace(one_committed()).keeps(Durability);
        replace(one_committed()).durable(1).breaks(Durability);
        replace(one_committed().replicate(0, 2, 1)).durable(1).keeps(Durability);
    }

    #[test]
    fn a_truncation_that_may_be_part_of_a_write_counts_only_at_a_crash() {
        let holds = |run: Run| {
            let mut judge = Judge::new(3);
            judge.expect_split_writes();
            for (stamp, record) in &run.history {
                judge.observe(*stamp, record);
            }
            judge.violations().is_empty()
        };
        let run = one_committed().truncate(1, 1).persist_log(1, 1).durable(1);
        assert!(holds(run.clone()));
        assert!(!holds(run.crash(2)));
    }

    #[test]
    fn dropping_a_committed_entry_after_a_restart_is_a_violation_although_a_quorum_keeps_it() {
        let restarted = || one_committed().replicate(0, 2, 2).restart(1);
        let acts = |run: Run| run.send(1, 0, MessageFacts::PreVoteResponse { term: 1, granted: false });
        let violation = acts(restarted().truncate(1, 1)).breaks_only(Durability);
        assert_eq!(violation.facts.as_deref(), Some(&Facts::DroppedAfterRestart { index: 1 }));
        restarted().truncate(1, 1).persist_log(1, 1).durable(1).breaks_only(Durability);
        // The second entry is not committed, and an entry that is appended again is not lost.
        acts(restarted().truncate(1, 2)).holds();
        acts(restarted().truncate(1, 1).receive(0, 1, 2)).holds();
    }

    #[test]
    fn a_restarted_node_must_restore_every_committed_entry_with_or_without_a_note_of_the_truncation() {
        let restarted = || one_committed().replicate(0, 2, 2).commit(0, 2).restart(1);
        let acts = |run: Run| run.send(1, 0, MessageFacts::PreVoteResponse { term: 1, granted: false });
        for run in [restarted(), restarted().truncate(1, 1), restarted().truncate(1, 2).truncate(1, 1)] {
            let run = run.append_at(1, 1, 1, "a");
            acts(run.clone().append(1, 1, "b")).holds();
            let violation = acts(run).breaks_only(Durability);
            assert_eq!(violation.facts.as_deref(), Some(&Facts::DroppedAfterRestart { index: 2 }));
        }

        let run = restarted().apply(0).snapshot(0);
        let facts = run.facts(0);
        acts(run.truncate(1, 1).installs(1, facts)).holds();
    }

    #[test]
    fn a_snapshot_that_is_recovered_without_its_term_blames_the_term() {
        let run = one_committed().apply(0).snapshot(0);
        let facts = run.facts(0);
        let run = run.term(2, 1).persist_hard(2).install(2, facts.clone()).crash(2);
        let finds = |term| run.clone().boot_finding(2, term, None, 1, facts.log, Some(facts.clone()));
        finds(1).holds();
        assert_eq!(
            finds(0).breaks_only(Durability).what,
            "node 2 recovered term 0, but its disk held term 1"
        );
    }

    #[test]
    fn a_node_that_was_just_added_need_not_hold_anything() {
        let run = run(4).boot_all().begin(&[0, 1]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        let run = run.commit(0, 1).configure(0, voters(&[0, 1, 2])).restart(1).holds();
        run.replicate(0, 1, 2).commit(0, 2).restart(2).restart(0).holds();
    }

    #[test]
    fn a_configuration_that_is_reported_late_does_not_apply_to_earlier_commits() {
        let run = run(5).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 1, 1).replicate(0, 2, 1);
        let late = Note::Members { index: 0, members: Box::new(voters(&[2, 3, 4])) };
        run.commit(0, 1).note(2, late).crash(4).keeps(Durability);
    }

    #[test]
    fn a_write_adds_only_entries_that_were_not_compacted_meanwhile() {
        let run =
            one_committed().cover(0).append(0, 1, "c").persist_log(0, 1).compacts(0, 1).save_compaction(0, 1);
        let run = run.durable_youngest(0).durable(0).restart(0).holds();
        assert_eq!(run.node(0).log.base(), 1);
        assert_eq!(run.node(0).log.last_index(), 3);
    }

    #[test]
    fn an_empty_committed_log_cannot_be_lost() {
        // These voters are not nodes, so no node holds anything.
        run(2).boot_all().begin(&[7, 8, 9]).restart(0).keeps(Durability);
    }
}
