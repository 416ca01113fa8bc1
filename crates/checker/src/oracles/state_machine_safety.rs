//! **State machine safety**: all nodes apply the same commands in the same order, with the same results.
//!
//! - A node applies one index after another, starting after its snapshot, or from 1. It applies nothing
//!   beyond its commit index. Installing a snapshot counts as applying everything up to it.
//! - The entry that a node applies at an index is the one that was committed there.
//! - The state after an index is the same on every node. This catches a state machine that is not
//!   deterministic.
//!
//! Source: Raft §5.4.3 and Figure 3, "State Machine Safety"; TigerBeetle's state checker.
//!
//! Not asserted: that a node applies each index only once. The state machine is in memory, so a restarted
//! node applies entries again. Snapshot consistency checks the contents of snapshots.
//!
//! Cost: a few loads and comparisons per applied entry.
//! The committed log holds the states, and forgets those below the floor.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Mismatch, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::StateMachineSafety`].
#[derive(Clone, Debug, Hash)]
pub struct StateMachineSafety;

impl StateMachineSafety {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for StateMachineSafety {
    const PROPERTY: Property = Property::StateMachineSafety;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeApply];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note: Note::Apply { index, term, command, state, .. } } = record else {
            return;
        };
        let Some(node) = seen.cluster().node(*process) else { return };
        let index = *index;
        let due = node.applied.saturating_add(1);
        violations.count_check(Self::PROPERTY);

        if index == due && index > node.commit {
            let facts = Facts::AppliedUncommitted { index, commit: node.commit };
            violations.add_case(stamp, *process, facts, index <= seen.committed_log().last_index());
        }

        let facts = if index != due {
            Facts::AppliedOutOfOrder { index, next: due }
        } else if let Some(entry) =
            seen.committed_log().get(index).filter(|entry| (entry.term, entry.command) != (*term, *command))
        {
            let committed_term = entry.term;
            let committed = entry.command;
            let mismatch = Some(Mismatch::of_contents(index, (*term, *command), (committed_term, committed)));
            Facts::AppliedOtherCommand {
                index,
                term: *term,
                command: *command,
                committed_term,
                committed,
                mismatch,
            }
        } else if let Some(first) = seen.committed_log().applied(index).filter(|first| first.state != *state)
        {
            Facts::StatesDiffer { index, state: *state, other: first.by, other_state: first.state }
        } else {
            return;
        };
        violations.add(Self::PROPERTY, stamp, *process, || facts);
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, compacted, entry, run};
    use seaworthy_record::violation::Property::StateMachineSafety;

    /// 0 and 1 know that two entries are committed.
    fn two_committed() -> Run {
        let run =
            run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2).commit(0, 2);
        run.receive(0, 1, 2).commit(1, 2).holds()
    }

    #[test]
    fn nodes_may_apply_the_same_entries_at_different_times() {
        two_committed().apply(0).apply(0).apply(1).restart(1).receive(0, 1, 2).commit(1, 2).apply(1).holds();
    }

    #[test]
    fn skipping_or_repeating_an_entry_is_a_violation() {
        let violation = two_committed().apply_with(0, 2, 1, "b", 2).breaks_only(StateMachineSafety);
        assert_eq!(violation.what, "node 0 applied index 2, but index 1 was next");
        let violation = two_committed().apply(0).apply_with(0, 1, 1, "a", 1).breaks_only(StateMachineSafety);
        assert_eq!(violation.what, "node 0 applied index 1, but index 2 was next");
    }

    #[test]
    fn applying_beyond_the_commit_index_is_a_violation() {
        let violation =
            two_committed().lead(0, "c").apply(0).apply(0).apply(0).breaks_only(StateMachineSafety);
        assert_eq!(violation.what, "node 0 applied index 3, but has committed only up to index 2");
    }

    #[test]
    fn applying_another_command_than_the_committed_one_is_a_violation() {
        let violation = two_committed().apply_with(0, 1, 1, "x", 1).breaks_only(StateMachineSafety);
        let both =
            format!("index 1 has {} on node 0, but {} in the committed log", entry(1, "x"), entry(1, "a"));
        assert!(violation.what.ends_with(&both), "{}", violation.what);
        two_committed().apply_with(0, 1, 2, "a", 1).breaks_only(StateMachineSafety);
    }

    #[test]
    fn another_state_after_the_same_commands_is_a_violation() {
        let violation = two_committed().apply_with(0, 1, 1, "a", 1).apply_with(1, 1, 1, "a", 2);
        assert_eq!(
            violation.breaks_only(StateMachineSafety).what,
            "after index 1, the state has hash 0000000000000002 on node 1, but had hash 0000000000000001 on \
             node 0"
        );
    }

    #[test]
    fn another_state_after_a_restart_is_a_violation() {
        let run = two_committed().apply_with(1, 1, 1, "a", 1).restart(1).receive(0, 1, 2).commit(1, 2);
        run.clone().apply_with(1, 1, 1, "a", 1).holds();
        run.apply_with(1, 1, 1, "a", 9).breaks_only(StateMachineSafety);
    }

    #[test]
    fn states_are_compared_only_from_the_floor_on() {
        let state = compacted(2).node(0).state;
        let run = compacted(2).commit(2, 2).apply_with(2, 1, 1, "x", 7).keeps(StateMachineSafety);
        run.clone().apply_with(2, 2, 1, "y", state.0).keeps(StateMachineSafety);
        let violation = run.apply_with(2, 2, 2, "b", 7).breaks(StateMachineSafety);
        assert_eq!(
            violation.what,
            format!(
                "after index 2, the state has hash 0000000000000007 on node 2, but had hash {state} on node 0"
            )
        );
    }
}
