//! **Leader completeness**: a leader's log holds every entry that was committed in an earlier term.
//!
//! Source: Raft §5.4 and Figure 3, "Leader Completeness"; etcd's TLA+ `LeaderCompletenessInv`.
//!
//! The log of a new leader is compared with the committed log, up to the last index that was committed in a
//! lower term. The term of a commit is that of the node that committed first, which may be higher than the
//! entry's own term.
//!
//! Not asserted: anything about entries that were committed in the leader's own term or later. A leader of a
//! lower term may still be elected by old votes after a leader of a higher term has committed.
//!
//! Cost: one hash comparison per election.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::violation::{Facts, Mismatch, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::LeaderCompleteness`].
#[derive(Clone, Debug, Hash)]
pub struct LeaderCompleteness;

impl LeaderCompleteness {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for LeaderCompleteness {
    const PROPERTY: Property = Property::LeaderCompleteness;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeRole];

    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note: Note::Role { role: Role::Leader, term } } = record else { return };
        let Some(node) = seen.cluster().node(*process) else { return };
        violations.count_check(Self::PROPERTY);

        // Founding entries have term 1, but were committed before any leader.
        let is_founded = seen.cluster().is_founding_entry(node, 1, seen.committed_log().term_at(1));
        let below = if is_founded { (*term).max(2) } else { *term };
        let due = seen.committed_log().last_index_committed_below(below);
        if !seen.committed_log().agrees(&node.log, due) {
            violations.add(Self::PROPERTY, stamp, *process, || {
                let lacks = seen.committed_log().first_difference(&node.log, due).unwrap_or(due);
                let committed_in = seen.committed_log().committed_in(lacks).unwrap_or(0);
                let entry = seen.committed_log().get(lacks).map(|entry| (entry.term, entry.command));
                let mismatch = Mismatch::of_known_entries(lacks, &node.log, entry);
                Facts::LeaderLacksEntry { term: *term, index: lacks, committed_in, mismatch }
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, compacted, run};
    use seaworthy_record::record::Role::Leader;
    use seaworthy_record::violation::Property::LeaderCompleteness;

    /// 0 has committed one entry in term 1, which 1 has too. 0 also has a second entry that is not committed.
    fn one_committed() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
        run.lead(0, "b").holds()
    }

    #[test]
    fn a_leader_needs_only_the_committed_entries() {
        one_committed().elect(1, 2, &[2]).holds();
    }

    #[test]
    fn a_leader_without_a_committed_entry_is_a_violation() {
        let violation = one_committed().elect(2, 2, &[1]).breaks_only(LeaderCompleteness);
        assert_eq!(
            violation.what,
            "node 2 leads term 2 without the entry at index 1, which was committed in term 1"
        );
    }

    #[test]
    fn a_leader_with_another_entry_at_a_committed_index_is_a_violation() {
        let run = run(3).boot_all().elect(2, 1, &[1]).lead(2, "x");
        let run = run.elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1).holds();
        run.elect(2, 3, &[1]).breaks_only(LeaderCompleteness);
    }

    #[test]
    fn a_leader_of_a_lower_term_may_lack_entries_of_a_higher_one() {
        // 2 has the votes of term 1, but learns this only after term 2 has committed.
        let run = run(3).boot_all().candidate(2, 1).votes(1, 1, 2);
        let run = run.elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
        run.clone().role(2, Leader, 1).holds();
        run.candidate(2, 3).votes(1, 3, 2).role(2, Leader, 3).breaks_only(LeaderCompleteness);
    }

    #[test]
    fn a_commit_belongs_to_the_term_of_the_node_that_commits() {
        // The entry of term 1 is committed together with one of term 3, so a leader of term 2 may lack it.
        let run = run(5).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 1, 1);
        let run = run.candidate(4, 2).votes(2, 2, 4).votes(3, 2, 4);
        let run = run.elect(0, 3, &[1, 2]).lead(0, "b").replicate(0, 1, 2).replicate(0, 2, 2).commit(0, 2);
        run.clone().role(4, Leader, 2).holds();
        run.elect(4, 4, &[2, 3]).breaks_only(LeaderCompleteness);
    }

    #[test]
    fn a_leader_needs_the_entries_that_all_others_have_compacted() {
        let run = compacted(2).candidate(2, 1);
        run.clone().role(2, Leader, 1).keeps(LeaderCompleteness);
        run.role(2, Leader, 2).keeps(LeaderCompleteness);
        let violation = compacted(2).elect(2, 3, &[1]).breaks_only(LeaderCompleteness);
        let what = "node 2 leads term 3 without the entry at index 2, which was committed in term 2";
        assert_eq!(violation.what, what);
    }
}
