//! **Commit monotonic**: a node's commit index never decreases until the node restarts.
//!
//! Source: Raft Figure 2, "increases monotonically"; CCF's TLA+ `CommittedLogAppendOnlyProp`.
//!
//! Not asserted: anything across a crash. The commit index is volatile and may start from 0 again.
//!
//! Cost: one comparison per `Commit`.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::CommitMonotonic`].
#[derive(Clone, Debug, Hash)]
pub struct CommitMonotonic;

impl CommitMonotonic {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for CommitMonotonic {
    const PROPERTY: Property = Property::CommitMonotonic;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeCommit];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note: Note::Commit { index } } = record else { return };
        let Some(node) = seen.cluster().node(*process) else { return };
        violations.count_check(Self::PROPERTY);
        if *index < node.commit {
            violations.add(Self::PROPERTY, stamp, *process, || Facts::CommitDecreased {
                before: node.commit,
                after: *index,
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, run};
    use seaworthy_record::violation::Property::CommitMonotonic;

    fn two_committed() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
        run.commit(0, 2).receive(0, 1, 2).commit(1, 2).holds()
    }

    #[test]
    fn repeating_a_commit_index_is_allowed() {
        two_committed().commit(0, 2).commit(1, 2).holds();
    }

    #[test]
    fn a_restarted_node_may_commit_from_the_beginning() {
        two_committed().restart(1).commit(1, 1).holds();
    }

    #[test]
    fn a_decreasing_commit_index_is_a_violation() {
        let violation = two_committed().commit(1, 1).breaks_only(CommitMonotonic);
        assert_eq!(violation.what, "node 1 lowered its commit index from index 2 to index 1");
    }
}
