//! **State order**: compacted ≤ snapshot ≤ applied ≤ committed ≤ last index, on every node.
//!
//! The check runs when a snapshot or a compaction changes one of these indexes: `Snapshot`, `Installed`,
//! `Compacted`, `Recovered`. Other oracles check the other changes: no commit beyond the log (commit
//! legality), no application beyond the commit index (state machine safety), no truncation below it.
//!
//! On disk, the compacted index is never above the snapshot, after every write and recovery. Otherwise the
//! state machine could not be restored.
//!
//! Source: the checks in `raft_state` of openraft; Raft §7.
//!
//! Not asserted: that a snapshot on disk does not reach beyond the log on the same disk. A leader may commit
//! and apply entries that are on the disks of others but not yet on its own, and disks need not finish writes
//! in order. Nor that a node compacts its log in memory only after the snapshot is durable: the disk still
//! has the entries.
//!
//! Cost: four comparisons per snapshot, compaction or recovery; one per durable write.

use super::{Moment, Oracle, Seen, Violations};
use crate::cluster_state::{DiskState, NodeState};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::violation::{Facts, Mark, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::StateOrder`].
#[derive(Clone, Debug, Hash)]
pub struct StateOrder;

impl StateOrder {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

/// Returns the indexes of a node in the order that they must have.
fn marks(node: &NodeState) -> [(Mark, u64); 5] {
    [
        (Mark::Compacted, node.log.base()),
        (Mark::Snapshot, node.snapshot.as_ref().map_or(0, |facts| facts.index)),
        (Mark::Applied, node.applied),
        (Mark::Committed, node.commit),
        (Mark::Last, node.log.last_index()),
    ]
}

fn covered(durable: &DiskState) -> u64 {
    durable.snapshot.as_ref().map_or(0, |facts| facts.index)
}

impl Oracle for StateOrder {
    const PROPERTY: Property = Property::StateOrder;
    // Without snapshots, every compaction would seem to have none.
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted, RecordKind::WriteDurable]);
    const MOMENTS: &[Moment] = &[Moment::AfterCompaction, Moment::AfterSnapshot, Moment::AfterRecovery];
    const RUNS_LAST: bool = true;

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Some(process) = record.process() else { return };
        let Some(node) = seen.cluster().node(process) else { return };

        match record {
            Record::Noted {
                note:
                    note @ (Note::Snapshot(_)
                    | Note::Installed(_)
                    | Note::Compacted { .. }
                    | Note::Recovered { .. }),
                ..
            } => {
                violations.count_check(Self::PROPERTY);
                for pair in marks(node).windows(2).filter(|pair| pair[0].1 > pair[1].1) {
                    let (lower, low) = pair[0].clone();
                    let (upper, up) = pair[1].clone();
                    let is_harmless = lower == Mark::Applied && low <= seen.committed_log().last_index();
                    let facts = Facts::IndexesOutOfOrder { lower, low, upper, up };
                    violations.add_case(stamp, process, facts, is_harmless);
                }

                if let Note::Compacted { base } = note
                    && *base > node.log.base()
                {
                    violations.add(Self::PROPERTY, stamp, process, || Facts::CompactedBeyondLog {
                        base: *base,
                        last: node.log.last_index(),
                    });
                }
            }
            Record::WriteDurable { .. } => {}
            _ => return,
        }

        let durable = &node.durable;
        if durable.log.base() > 0 {
            violations.count_check(Self::PROPERTY);
            if durable.log.base() > covered(durable) {
                violations.add(Self::PROPERTY, stamp, process, || Facts::DiskCompactedBeyondSnapshot {
                    base: durable.log.base(),
                    snapshot: covered(durable),
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, run};
    use seaworthy_record::record::SnapshotFacts;
    use seaworthy_record::violation::Property::StateOrder;

    /// 0 has three entries.
    /// Two of them are committed, applied and covered by a snapshot, which is not durable yet.
    fn covered() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").lead(0, "c");
        let run = run.replicate(0, 1, 3).commit(0, 2).apply(0).apply(0);
        run.snapshot(0).save_snapshot(0).holds()
    }

    #[test]
    fn only_entries_covered_by_a_snapshot_may_be_compacted() {
        covered().durable(0).compact(0, 2).restart(0).holds();
        let violation = covered().durable(0).compacts(0, 3).breaks(StateOrder);
        assert_eq!(violation.what, "node 0 has compacted up to index 3, but a snapshot up to index 2");
        let violation = covered().durable(0).compacts(0, 4).breaks(StateOrder);
        assert_eq!(violation.what, "node 0 compacted its log up to index 4, but the log ends at index 3");
    }

    #[test]
    fn compacting_the_disk_before_the_snapshot_is_durable_is_a_violation() {
        let run = covered().compacts(0, 2).save_compaction(0, 2);
        run.clone().durable(0).durable(0).holds();
        let violation = run.durable_youngest(0).breaks_only(StateOrder);
        assert_eq!(violation.what, "the disk of node 0 holds a log compacted up to index 2, but no snapshot");
    }

    #[test]
    fn a_snapshot_beyond_the_applied_index_is_a_violation() {
        let run = covered().commit(0, 3);
        let facts = SnapshotFacts { index: 3, ..run.facts(0) };
        assert_eq!(
            run.takes(0, facts).breaks(StateOrder).what,
            "node 0 has a snapshot up to index 3, but applied up to index 2"
        );
    }

    #[test]
    fn installing_a_snapshot_moves_all_indexes() {
        let run = covered().follows(2, 1);
        let facts = run.facts(0);
        run.install(2, facts).durable(2).durable(2).restart(2).holds();
    }

    #[test]
    fn a_disk_without_compaction_is_not_checked() {
        let count = |run: Run| {
            run.judge().counts().find(|(property, _)| *property == StateOrder).map(|(_, count)| count)
        };
        // Three recoveries and a snapshot; then a compaction in memory and on disk.
        assert_eq!(count(covered()), Some(4));
        assert_eq!(count(covered().durable(0)), Some(4));
        assert_eq!(count(covered().durable(0).compact(0, 2)), Some(6));
    }
}
