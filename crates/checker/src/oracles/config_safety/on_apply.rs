//! Config safety for nodes that use a configuration only once it is applied, as etcd does.
//!
//! - A node uses only a committed configuration, the same one as other nodes for that entry.
//! - Its quorums overlap those of the configuration before it.
//! - A node that starts an election, or commits as leader, is at most one configuration behind its own log.
//!   With two, its quorum need not overlap that of a node that has applied both.
//!
//! The founding entries of a cluster that bootstraps hold its first configuration together. A node reports
//! all of it for each of them when it bootstraps, and one more member for each when it applies them later.
//! It must not act with such a part if a quorum of it need not overlap a quorum of the whole.
//!
//! Source: etcd-io/raft, README, "Implementation notes".
//! An entry is known as a configuration once any node has applied it.

use super::{Report, has_same_voters, overlap, overlap_anyway, settled_initial};
use crate::cluster_state::NodeState;
use crate::oracles::{Check, Seen};
use seaworthy_record::record::Members;
use seaworthy_record::violation::{Facts, Mismatch, NodeAction};

pub(super) fn check_report(
    node: &NodeState,
    index: u64,
    members: &Members,
    covered: u64,
    seen: Seen<'_>,
    report: Report<'_>,
) -> Check {
    let committed = seen.committed_log();
    if index > node.commit {
        report(Facts::ConfigUncommitted { index, commit: node.commit }, committed.covers(&node.log, index));
    }

    let from = |other| Some(Mismatch::of_configurations(members, other));
    if index == 0
        && let Some(initial) = settled_initial(node, committed).filter(|initial| *initial != members)
    {
        return Err(Facts::ConfigsDiffer { index, mismatch: from(initial) }.into());
    }

    // Snapshot consistency checks the configuration of a snapshot.
    if index <= covered {
        return Ok(());
    }
    let Some(prefix) = node.log.prefix_at(index) else { return Ok(()) };
    let is_founding = |index| seen.cluster().is_founding_entry(node, index, committed.term_at(index));
    if is_founding(index + 1) {
        return Ok(());
    }

    match (committed.configuration(index, prefix), committed.members_at(index - 1)) {
        (Some(known), _) if known != members => {
            Err(Facts::ConfigsDiffer { index, mismatch: from(known) }.into())
        }
        (None, Some(before)) if before != members && !is_founding(index) && !overlap(before, members) => {
            report(
                Facts::AppliedWithoutOverlap { index, mismatch: from(before) },
                overlap_anyway(before, members),
            );
            Ok(())
        }
        _ => Ok(()),
    }
}

pub(super) fn check_action(node: &NodeState, action: NodeAction, seen: Seen<'_>, report: Report<'_>) {
    let committed = seen.committed_log();
    let index = node.members_index;

    let is_founding = |entry: &u64| seen.cluster().is_founding_entry(node, *entry, committed.term_at(*entry));
    let last_founding = (index.saturating_add(1)..u64::MAX).take_while(is_founding).last();
    if let Some(initial_members) = last_founding.and_then(|last| committed.members_at(last))
        && !overlap(&node.members, initial_members)
        && !overlap_anyway(&node.members, initial_members)
    {
        let mismatch = Some(Mismatch::of_configurations(&node.members, initial_members));
        report(Facts::ActedWithOtherConfig { action, index, mismatch }, false);
        return;
    }

    let latest_first = || committed.configurations_in(&node.log, index).map(|(_, members)| members);
    let later = latest_first().count();
    if later > 1 {
        let pairs = latest_first().zip(latest_first().skip(1).chain([&*node.members]));
        let changes = pairs.filter(|(after, before)| !has_same_voters(before, after)).count();
        report(Facts::ActedWithOldConfig { action, index, later }, changes <= 1);
    }
}

#[cfg(test)]
mod tests {
    use crate::cluster_state::Differences;
    use crate::oracles::Judge;
    use crate::oracles::testing::{Run, joint, run, voters};
    use seaworthy_record::record::{Members, Note};
    use seaworthy_record::violation::Property;
    use sim_core::Observer;

    /// 0 leads the voters 0, 1, 2.
    /// All five nodes have its four entries, and only 0 knows that three are committed.
    fn ready() -> Run {
        let run = run(5).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]);
        let run = ["a", "b", "c", "d"].into_iter().fold(run, |run, name| run.lead(0, name));
        (1..5).fold(run, |run, node| run.replicate(0, node, 4)).commit(0, 3)
    }

    fn uses(run: Run, node: u16, index: u64, members: Members) -> Run {
        run.note(node, Note::Members { index, members: Box::new(members) })
    }

    /// Lets a node add 3 with the entry at 2, and 4 with the next.
    fn grown_by(node: u16) -> Run {
        let run = uses(ready().commit(node, 3), node, 2, voters(&[0, 1, 2, 3]));
        uses(run, node, 3, voters(&[0, 1, 2, 3, 4]))
    }

    fn violation(run: &Run) -> Option<String> {
        let mut judge = Judge::new(run.nodes());
        judge.allow(Differences { configuration_on_apply: true, ..Differences::default() });
        for (stamp, record) in &run.history {
            judge.observe(*stamp, record);
        }
        let first = judge.violations().first()?;
        assert_eq!(first.property, Property::ConfigSafety, "{first:?}");
        Some(first.what.clone())
    }

    #[test]
    fn a_configuration_may_be_used_at_the_commit_index_but_not_above() {
        let at = |index| violation(&uses(ready(), 0, index, voters(&[0, 1])));
        assert_eq!(at(3), None);
        assert_eq!(
            at(4).unwrap(),
            "node 0 uses the configuration at index 4, but has committed only up to index 3"
        );
    }

    #[test]
    fn all_nodes_get_the_same_configuration_from_an_entry() {
        let with = |ids| violation(&uses(grown_by(0).commit(1, 3), 1, 2, voters(ids)));
        assert_eq!(with(&[0, 1, 2, 3]), None);
        assert!(with(&[0, 1, 2, 4]).unwrap().starts_with("node 1 applied another configuration at index 2"));
    }

    #[test]
    fn two_voters_change_only_through_a_joint_configuration() {
        let entered = uses(ready(), 0, 2, joint(&[0, 1, 3], &[0, 1, 2]));
        assert_eq!(violation(&uses(entered.clone(), 0, 3, voters(&[0, 1, 3]))), None);
        for run in [uses(entered, 0, 3, voters(&[0, 1, 4])), uses(ready(), 0, 3, voters(&[0, 1, 3]))] {
            assert!(violation(&run).unwrap().contains("at index 3 whose quorums need not overlap"));
        }
    }

    #[test]
    fn a_candidate_may_be_one_configuration_behind_its_log_but_not_two() {
        let one_behind = uses(grown_by(0).commit(1, 2), 1, 2, voters(&[0, 1, 2, 3]));
        assert_eq!(violation(&one_behind.candidate(1, 2)), None);
        assert_eq!(
            violation(&grown_by(0).candidate(1, 2)).unwrap(),
            "node 1 ran an election with its initial configuration, but its log has 2 later configurations"
        );
    }

    #[test]
    fn a_leader_may_commit_one_configuration_behind_its_log_but_not_two() {
        assert_eq!(violation(&uses(grown_by(1), 0, 2, voters(&[0, 1, 2, 3])).commit(0, 4)), None);
        assert!(
            violation(&grown_by(1).commit(0, 4))
                .unwrap()
                .starts_with("node 0 committed with its initial configuration")
        );
    }

    #[test]
    fn a_restarted_node_may_return_to_an_earlier_configuration() {
        assert_eq!(violation(&uses(grown_by(1).restart(1), 1, 0, voters(&[0, 1, 2]))), None);
    }
}
