//! **Snapshot consistency**: a snapshot matches the committed log up to its index, whether it is taken or
//! installed.
//!
//! - It covers only committed entries.
//! - Its term and the hash of its log are those of the committed log at its index.
//! - Its state machine equals that of the first node that applied the log up to there.
//! - Its configuration is the one in force there, including whether a joint one is left automatically.
//!
//! Source: Raft §7; TigerBeetle's state checker. The configuration is part of
//! the snapshot (Raft §7).
//!
//! Not asserted: that two snapshots at one index have the same bytes; anything about a snapshot below the
//! floor, which cannot be compared; the configuration, if no node ever reported one.
//!
//! Cost: a few comparisons per snapshot.

use super::{Applied, Check, Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Note, Record, SnapshotFacts};
use seaworthy_record::violation::{Facts, Mismatch, Property, SnapshotSource};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::SnapshotConsistency`].
#[derive(Clone, Debug, Hash)]
pub struct SnapshotConsistency;

impl SnapshotConsistency {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

fn check(source: SnapshotSource, facts: &SnapshotFacts, seen: Seen<'_>) -> Check {
    let committed = seen.committed_log();
    let SnapshotFacts { index, term, log, state, ref members, joint_entry } = *facts;

    if index > committed.last_index() {
        return Err(Facts::SnapshotUncommitted { source, index, committed: committed.last_index() }.into());
    }
    if let Some(other) = committed.term_at(index).filter(|other| *other != term) {
        return Err(Facts::SnapshotTerm { source, index, term, committed_term: other }.into());
    }
    if committed.prefix_at(index).is_some_and(|other| other != log) {
        return Err(Facts::SnapshotLog { source, index }.into());
    }
    if let Some(Applied { state: other, by, .. }) =
        committed.applied(index).filter(|other| other.state != state)
    {
        return Err(Facts::SnapshotState { source, index, state, other: *by, other_state: *other }.into());
    }
    if let Some(other) = committed.members_at(index).filter(|other| *other != members) {
        let mismatch = Some(Mismatch::of_configurations(members, other));
        return Err(Facts::SnapshotConfig { source, index, mismatch }.into());
    }
    if let Some((entry, command)) = committed.change_at(index)
        && joint_entry.is_some_and(|own| own != command)
    {
        return Err(Facts::SnapshotAutoLeave { source, index, entry }.into());
    }

    Ok(())
}

impl Oracle for SnapshotConsistency {
    const PROPERTY: Property = Property::SnapshotConsistency;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeSnapshot];

    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note } = record else { return };
        if seen.cluster().node(*process).is_none() {
            return;
        }
        let (source, facts) = match note {
            Note::Snapshot(facts) => (SnapshotSource::Taken, facts),
            Note::Installed(facts) => (SnapshotSource::Installed, facts),
            _ => return,
        };
        violations.record_check(Self::PROPERTY, stamp, *process, check(source, facts, seen));
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, joint, run, voters};
    use seaworthy_record::record::{Hash64, Note, SnapshotFacts};
    use seaworthy_record::violation::Property::SnapshotConsistency;

    /// 0 leads term 1. It has committed and applied two entries, and covered them by a snapshot.
    fn covered() -> Run {
        let run = run(4).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        let run = run.commit(0, 1).configure(0, voters(&[0, 1, 2, 3])).replicate(0, 1, 2);
        run.replicate(0, 3, 2).commit(0, 2).apply(0).apply(0).snapshot(0).holds()
    }

    fn with(change: impl FnOnce(&mut SnapshotFacts)) -> Run {
        let run = covered().follows(2, 1);
        let mut facts = run.facts(0);
        change(&mut facts);
        run.installs(2, facts)
    }

    #[test]
    fn committed_snapshots_may_be_installed_and_taken_again() {
        with(|_| ()).tell_members(2).snapshot(2).holds();
    }

    #[test]
    fn a_snapshot_beyond_the_committed_log_is_a_violation() {
        let run = covered().lead(0, "c").apply_with(0, 3, 1, "c", 7).snapshot(0);
        assert_eq!(
            run.breaks(SnapshotConsistency).what,
            "node 0 took a snapshot up to index 3, but the committed log ends at index 2"
        );
    }

    #[test]
    fn another_term_or_log_is_a_violation() {
        let violation = with(|facts| facts.term = 2).breaks(SnapshotConsistency);
        assert_eq!(
            violation.what,
            "node 2 installed a snapshot up to index 2 of term 2, but the committed entry there is of term 1"
        );
        let violation = with(|facts| facts.log = Hash64(7)).breaks(SnapshotConsistency);
        assert_eq!(
            violation.what,
            "node 2 installed a snapshot up to index 2 that covers other entries than the committed ones"
        );
    }

    #[test]
    fn another_state_is_a_violation() {
        let violation = with(|facts| facts.state = Hash64(7)).breaks(SnapshotConsistency);
        assert!(
            violation.what.contains("has hash 0000000000000007, but node 0 had hash"),
            "{}",
            violation.what
        );
    }

    #[test]
    fn an_older_or_newer_configuration_is_a_violation() {
        for (others, names) in [(voters(&[0, 1, 2]), "0, 1 and 2"), (voters(&[0, 1]), "0 and 1")] {
            let violation = with(|facts| facts.members = others).breaks(SnapshotConsistency);
            assert_eq!(
                violation.what,
                format!(
                    "node 2 installed a snapshot up to index 2 with the wrong configuration: the \
                     configuration has nodes {names} as voters in the snapshot, but nodes 0, 1, 2 and 3 as \
                     voters in the committed log"
                )
            );
        }
    }

    #[test]
    fn a_joint_configuration_that_is_left_in_another_way_is_a_violation() {
        let run = covered().configure(0, joint(&[0, 1], &[0, 1, 2, 3]));
        let run = run.replicate(0, 1, 3).replicate(0, 3, 3).commit(0, 3).apply(0).snapshot(0).holds();
        let takes = |joint_entry| run.clone().takes(0, SnapshotFacts { joint_entry, ..run.facts(0) });
        takes(run.node(0).log.get(3).map(|cell| cell.command)).holds();
        assert_eq!(
            takes(Some(Hash64(7))).breaks_only(SnapshotConsistency).what,
            "node 0 took a snapshot up to index 3 whose joint configuration has another `auto_leave` than \
             the committed one at index 3"
        );
    }

    #[test]
    fn snapshots_below_the_floor_are_not_compared() {
        let compacted = [1, 3].into_iter().fold(covered(), |run, node| {
            run.receive(0, node, 2).commit(node, 2).cover(node).compact(node, 2)
        });
        let run = compacted.save_snapshot(0).settle(0).compact(0, 2).holds().follows(2, 1);
        let facts = |index| SnapshotFacts { index, members: voters(&[2]), ..run.facts(0) };
        run.clone().installs(2, facts(1)).keeps(SnapshotConsistency);
        run.clone().installs(2, facts(2)).breaks(SnapshotConsistency);
    }

    fn reported(index: u64, ids: &[u16]) -> Note {
        Note::Members { index, members: Box::new(voters(ids)) }
    }

    #[test]
    fn the_first_reported_configuration_counts() {
        // A node that joins later may begin with no configuration, or with another one.
        let run = run(4).boot_all().note(3, reported(0, &[]));
        let run =
            run.note(0, reported(0, &[0, 1, 2])).note(1, reported(0, &[0, 1, 2])).note(2, reported(0, &[2]));
        let run = run.elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
        run.apply(0).snapshot(0).holds();
        // The same holds if a node reports another configuration for the same entry (itself a violation).
        let run = covered().receive(0, 1, 2).note(1, reported(2, &[0, 1])).note(2, reported(0, &[0, 1, 2]));
        run.snapshot(0).keeps(SnapshotConsistency);
    }
}
