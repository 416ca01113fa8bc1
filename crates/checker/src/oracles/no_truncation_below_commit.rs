//! **No truncation below commit**: a node never removes an entry that it knows to be committed.
//!
//! Source: Raft §5.3 with §5.4.3. A follower removes only entries that conflict with a leader's log, and no
//! leader's log conflicts with a committed entry. CCF `CommittedLogAppendOnlyProp`.
//!
//! Appending in the middle of a log removes the old entries there. Installing a snapshot removes nothing,
//! because the snapshot covers what it replaces. But if it ends below the commit index, it moves the state
//! machine backwards, which is a violation (etcd and openraft ignore such a snapshot).
//!
//! Not asserted: that a node keeps entries which only *other* nodes know to be committed. A follower with a
//! stale entry at a committed index must remove it. Nor anything about what a node knew before a restart,
//! because the commit index is volatile.
//!
//! Cost: one comparison per `Truncate` and `Append`.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::NoTruncationBelowCommit`].
#[derive(Clone, Debug, Hash)]
pub struct NoTruncationBelowCommit;

impl NoTruncationBelowCommit {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for NoTruncationBelowCommit {
    const PROPERTY: Property = Property::NoTruncationBelowCommit;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeOverwrite, Moment::BeforeTruncate, Moment::BeforeSnapshot];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note } = record else { return };
        let Some(node) = seen.cluster().node(*process) else { return };
        let commit = node.commit;

        match note {
            // Index 0 is before the first entry: truncating from there removes everything.
            Note::Truncate { from: index } | Note::Append { index, .. } => {
                violations.count_check(Self::PROPERTY);
                let index = (*index).max(1);
                // If the log ends before the commit index, there is nothing to remove.
                // Commit legality reports that.
                if index <= commit && index <= node.log.last_index() {
                    violations
                        .add(Self::PROPERTY, stamp, *process, || Facts::RemovedCommitted { index, commit });
                }
            }
            Note::Installed(facts) => {
                violations.count_check(Self::PROPERTY);
                if facts.index < commit {
                    let keeps_log = node.log.term_at(facts.index) == Some(facts.term);
                    let facts = Facts::SnapshotBelowCommit { index: facts.index, commit };
                    violations.add_case(stamp, *process, facts, keeps_log);
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, run};
    use seaworthy_record::violation::Property::NoTruncationBelowCommit;

    /// 1 has three entries from 0, and knows that one of them is committed.
    fn one_of_three() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
        run.lead(0, "b").lead(0, "c").replicate(0, 1, 3).commit(1, 1).holds()
    }

    #[test]
    fn uncommitted_entries_may_be_removed() {
        one_of_three().truncate(1, 2).holds();
        one_of_three().append_at(1, 2, 1, "b").holds();
    }

    #[test]
    fn removing_a_committed_entry_is_a_violation() {
        let violation = one_of_three().truncate(1, 1).breaks_only(NoTruncationBelowCommit);
        assert_eq!(violation.what, "node 1 truncated its log from index 1, but had committed index 1");
        one_of_three().append_at(1, 1, 1, "a").breaks_only(NoTruncationBelowCommit);
        one_of_three().truncate(1, 0).breaks_only(NoTruncationBelowCommit);
    }

    #[test]
    fn a_restarted_node_does_not_know_the_commit_index() {
        one_of_three().restart(1).truncate(1, 1).keeps(NoTruncationBelowCommit);
    }

    #[test]
    fn installing_a_snapshot_below_the_commit_index_is_a_violation() {
        let run = one_of_three().replicate(0, 1, 3).commit(0, 3).commit(1, 2).apply(0).snapshot(0);
        let old = run.facts(0);
        let violation = run.clone().installs(1, old).breaks(NoTruncationBelowCommit);
        assert_eq!(violation.what, "node 1 installed a snapshot up to index 1, but had committed index 2");
        let run = run.apply(0).snapshot(0);
        let new = run.facts(0);
        run.install(1, new).holds();
    }

    #[test]
    fn a_stale_entry_may_be_removed_although_others_know_the_commit() {
        // 2 has a stale entry where 0 has committed another.
        let run = run(3).boot_all().elect(2, 1, &[1]).lead(2, "x");
        let run = run.elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
        run.replicate(0, 2, 1).holds();
    }
}
