//! **Leader append-only**: a leader never overwrites or removes entries of its own log.
//!
//! Source: Raft §5.3 and Figure 3, "Leader Append-Only".
//!
//! Appending in the middle of a log overwrites entries, and installing a snapshot replaces them: both are
//! violations. Compaction removes nothing, because a snapshot covers the entries. Truncating beyond the end
//! removes nothing either.
//!
//! Not asserted: anything about a leader that has noted a higher term. It no longer leads, though the note of
//! its new role may come after that of the truncation.
//!
//! Cost: two comparisons per `Truncate` and `Append`.

use super::{Moment, Oracle, Seen, Violations, late_truncation};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, LogChange, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::LeaderAppendOnly`].
#[derive(Clone, Debug, Hash)]
pub struct LeaderAppendOnly;

impl LeaderAppendOnly {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for LeaderAppendOnly {
    const PROPERTY: Property = Property::LeaderAppendOnly;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeOverwrite, Moment::BeforeTruncate, Moment::BeforeSnapshot];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note } = record else { return };
        let Some(node) = seen.cluster().node(*process) else { return };
        let last = node.log.last_index();
        let (change, index) = match note {
            Note::Truncate { from } => (LogChange::Truncate, *from),
            Note::Append { index, .. } => (LogChange::Overwrite, *index),
            Note::Installed(_) => (LogChange::Install, last),
            _ => return,
        };
        violations.count_check(Self::PROPERTY);

        // Index 0 is before the first entry: truncating from there removes everything.
        let index = index.max(1);
        if index <= last && node.leads() {
            // Leader completeness has relied on the entries that were committed before the election.
            let is_due = index <= seen.committed_log().last_index_committed_below(node.term);
            let is_harmless = change != LogChange::Install
                && node.log.last_term() < node.term
                && !is_due
                && late_truncation::may_be_gone(*process, index, seen);
            let facts = Facts::LeaderDroppedEntries { term: node.term, change, index, last };
            violations.add_case(stamp, *process, facts, is_harmless);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, run, voters};
    use seaworthy_record::record::{Hash64, Role, SnapshotFacts};
    use seaworthy_record::violation::Property::LeaderAppendOnly;

    fn leader_with_two_entries() -> Run {
        run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").holds()
    }

    #[test]
    fn a_leader_may_append_and_truncate_beyond_its_end() {
        leader_with_two_entries().append(0, 1, "c").truncate(0, 4).holds();
    }

    #[test]
    fn a_leader_that_stepped_down_may_truncate() {
        leader_with_two_entries().term(0, 2).role(0, Role::Follower, 2).truncate(0, 2).holds();
    }

    #[test]
    fn a_leader_that_has_noted_a_higher_term_may_truncate_before_it_notes_its_role() {
        leader_with_two_entries().term(0, 2).truncate(0, 2).role(0, Role::Follower, 2).holds();
    }

    #[test]
    fn a_leader_that_removes_its_last_entry_is_a_violation() {
        let violation = leader_with_two_entries().truncate(0, 2).breaks_only(LeaderAppendOnly);
        assert_eq!(
            violation.what,
            "node 0, leader of term 1, truncated its own log at index 2 (the log ended at index 2)"
        );
    }

    #[test]
    fn a_leader_that_appends_in_the_middle_is_a_violation() {
        let violation = leader_with_two_entries().append_at(0, 2, 1, "b").breaks_only(LeaderAppendOnly);
        assert_eq!(
            violation.what,
            "node 0, leader of term 1, overwrote its own log at index 2 (the log ended at index 2)"
        );
    }

    #[test]
    fn a_leader_may_compact_but_not_install_a_snapshot() {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
        let run = run.commit(0, 1).apply(0).snapshot(0).save_snapshot(0).durable(0);
        run.clone().compact(0, 1).holds();
        let facts = run.facts(0);
        let violation = run.installs(0, facts).breaks_only(LeaderAppendOnly);
        assert_eq!(
            violation.what,
            "node 0, leader of term 1, installed a snapshot over its own log at index 2 (the log ended at \
             index 2)"
        );
    }

    #[test]
    fn a_leader_with_an_empty_log_may_install_a_snapshot() {
        let log = Hash64(7);
        let state = Hash64(8);
        let facts =
            SnapshotFacts { index: 1, term: 1, log, state, members: voters(&[0, 1, 2]), joint_entry: None };
        run(3).boot_all().elect(0, 1, &[1]).installs(0, facts).keeps(LeaderAppendOnly);
    }

    #[test]
    fn truncating_after_a_gap_removes_nothing() {
        leader_with_two_entries().append_at(0, 4, 1, "d").truncate(0, 3).keeps(LeaderAppendOnly);
    }
}
