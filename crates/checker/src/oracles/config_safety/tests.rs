//! Tests configuration changes, and the configurations that nodes report.

use super::overlap;
use crate::oracles::testing::{Run, joint, run, voters};
use seaworthy_record::record::{Members, Note, Record, SnapshotFacts};
use seaworthy_record::violation::Property::ConfigSafety;
use sim_core::ProcessId;

/// 0 leads the voters 0, 1, 2 in term 1 and has committed an entry.
fn ready() -> Run {
    let run = run(5).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
    run.commit(0, 1).holds()
}

#[test]
fn changes_may_follow_one_another() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3])).replicate(0, 1, 2).replicate(0, 3, 2).commit(0, 2);
    let run = run.configure(0, joint(&[0, 3, 4], &[0, 1, 2, 3])).replicate(0, 1, 3).replicate(0, 3, 3);
    let run = run.replicate(0, 4, 3).commit(0, 3).configure(0, voters(&[0, 3, 4]));
    run.replicate(0, 3, 4).commit(0, 4).holds();
}

#[test]
fn the_configuration_of_a_snapshot_is_not_in_its_last_entry() {
    let run = ready().lead(0, "b").replicate(0, 1, 2).commit(0, 2).apply(0).apply(0).snapshot(0);
    let run = run.save_snapshot(0).settle(0).crash(0).boot(0).tell_members(0);
    assert_eq!(run.node(0).members_index, 2);
    // The log of 1 has the same entry, which holds no configuration.
    run.crash(1).boot(1).tell_members(1).holds();
}

#[test]
fn a_new_leader_may_leave_a_joint_configuration_at_once_but_not_begin_another() {
    let run = ready().configure(0, joint(&[0, 1, 3], &[0, 1, 2])).replicate(0, 1, 2).replicate(0, 3, 2);
    let run = run.commit(0, 2).commit(1, 2).elect(1, 2, &[0, 3]).holds();
    run.clone().configure(1, voters(&[0, 1, 3])).holds();
    let run = run.configure_note(1, joint(&[0, 1, 4], &[0, 1, 3]));
    let violation = run.breaks_only(ConfigSafety);
    assert_eq!(
        violation.what,
        "node 1 appended a configuration at index 3 before it committed an entry of its term 2"
    );
}

#[test]
fn a_change_before_the_last_one_is_committed_is_a_violation() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3]));
    let violation = run.configure_note(0, voters(&[0, 1, 2, 3, 4])).breaks_only(ConfigSafety);
    assert_eq!(
        violation.what,
        "node 0 appended a configuration at index 3, but the one at index 2 is not committed"
    );
}

#[test]
fn a_change_before_an_entry_of_the_term_is_committed_is_a_violation() {
    // The bug of 2015: 1 leads term 2 and has every committed entry, but none of its own term.
    let run = ready().elect(1, 2, &[2]);
    let violation = run.clone().configure_note(1, voters(&[0, 1, 2, 3])).breaks_only(ConfigSafety);
    assert_eq!(
        violation.what,
        "node 1 appended a configuration at index 2 before it committed an entry of its term 2"
    );
    let run = run.lead(1, "b").replicate(1, 2, 2).commit(1, 2);
    run.configure(1, voters(&[0, 1, 2, 3])).holds();
}

#[test]
fn changing_two_voters_at_once_is_a_violation() {
    let violation = ready().configure_note(0, voters(&[0, 1, 3])).breaks_only(ConfigSafety);
    assert_eq!(
        violation.what,
        "node 0 appended a configuration at index 2 whose quorums need not overlap those of the one before: \
         the configuration has nodes 0, 1 and 3 as voters now, but nodes 0, 1 and 2 as voters before"
    );
    ready().configure_note(0, joint(&[0, 1, 3], &[0, 1])).breaks_only(ConfigSafety);
}

#[test]
fn configurations_overlap_by_the_rules_for_changes() {
    let learning = Members { learners: vec![ProcessId(7)], ..voters(&[0, 1, 2]) };
    let joined = joint(&[2, 3, 4], &[0, 1, 2]);
    let pairs = [
        (voters(&[0, 1, 2]), learning, true),
        (voters(&[0, 1, 2]), voters(&[0, 1]), true),
        (voters(&[0, 1, 2]), voters(&[1, 2, 3, 0]), true),
        (voters(&[0, 1, 2]), voters(&[1, 2, 3]), false),
        (voters(&[0]), voters(&[]), false),
        (voters(&[0, 1, 2]), joined.clone(), true),
        (voters(&[0, 1, 3]), joined.clone(), false),
        (joined.clone(), voters(&[2, 3, 4]), true),
        (joined.clone(), voters(&[0, 1, 2]), false),
        (joined.clone(), joined, false),
    ];
    for (before, after, fine) in pairs {
        assert_eq!(overlap(&before, &after), fine, "{before:?} to {after:?}");
    }
}

#[test]
fn removing_a_configuration_restores_the_previous_one() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3])).elect(1, 2, &[2]).lead(1, "b");
    let rolled_back = run.clone().receive(1, 0, 2);
    assert_eq!(rolled_back.node(0).members_index, 0);
    assert_eq!(rolled_back.node(0).members.voters.len(), 3);
    rolled_back.settle(0).candidate(0, 3).holds();
    // It keeps the removed configuration.
    let run = run.follows(0, 2).truncate(0, 2).candidacy(0, 3);
    let violation = run.breaks(ConfigSafety);
    assert_eq!(
        violation.what,
        "node 0 ran an election with the configuration at index 2, but its log implies another: the \
         configuration has nodes 0, 1, 2 and 3 as voters in use, but nodes 0, 1 and 2 as voters by its log"
    );
}

#[test]
fn different_configurations_for_the_same_entry_are_a_violation() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3])).receive(0, 1, 2);
    let others = Note::Members { index: 2, members: Box::new(voters(&[0, 1, 2])) };
    assert_eq!(
        run.note(1, others).breaks_only(ConfigSafety).what,
        "node 1 uses the configuration at index 2, but its log implies another: the configuration has nodes \
         0, 1 and 2 as voters in use, but nodes 0, 1, 2 and 3 as voters by its log"
    );
}

#[test]
fn a_restarted_node_uses_the_configuration_of_its_snapshot_and_log() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3])).replicate(0, 1, 2).replicate(0, 3, 2);
    let run = run.commit(0, 2).apply(0).apply(0).snapshot(0).save_snapshot(0).durable(0).compact(0, 2);
    let run = run.restart(0).holds();
    assert_eq!(run.node(0).members.voters.len(), 4);
    let old = Note::Members { index: 0, members: Box::new(voters(&[0, 1, 2])) };
    run.note(0, old).breaks_only(ConfigSafety);
}

#[test]
fn entries_covered_by_a_snapshot_hold_no_configuration() {
    let run = ready().lead(0, "b").replicate(0, 1, 2).replicate(0, 2, 2).commit(0, 2).apply(0).apply(0);
    // 0 reports its configuration with the snapshot's index 2, where the log holds "b".
    let run = run.snapshot(0).save_snapshot(0).durable(0).restart(0).holds();
    assert_eq!(run.node(0).members_index, 2);
    assert_eq!(run.node(0).log.base(), 0);
    run.restart(1).candidate(1, 3).holds();
}

#[test]
fn the_initial_configuration_survives_restarts() {
    let run = ready().crash(1);
    let last = run.node(1).durable.log.last_index();
    let hash = run.node(1).durable.log.last_prefix();
    let reported = |ids| Note::Members { index: 0, members: Box::new(voters(ids)) };
    run.clone().boot_with(1, last, hash).note(1, reported(&[0, 1, 2])).holds();
    run.boot_with(1, last, hash).note(1, reported(&[0, 1])).breaks_only(ConfigSafety);
}

#[test]
fn until_a_restarted_node_reports_its_configuration_the_old_one_counts() {
    let restart_and_campaign = |run: Run| {
        let life = run.node(0).life + 1;
        run.crash(0).record(Record::Booted { process: ProcessId(0), life }).candidacy(0, 2)
    };
    let run = ready().configure(0, voters(&[0, 1, 2, 3]));
    restart_and_campaign(run.clone().replicate(0, 1, 2).replicate(0, 3, 2).commit(0, 2).cover(0))
        .keeps(ConfigSafety);
    let violation = restart_and_campaign(run).breaks(ConfigSafety);
    let what = "node 0 ran an election with the configuration at index 2, but its log implies another: the \
         configuration has nodes 0, 1, 2 and 3 as voters in use, but nodes 0, 1 and 2 as voters by its log";
    assert_eq!(violation.what, what);
}

#[test]
fn a_snapshot_decides_the_configuration_at_its_end() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3])).replicate(0, 1, 2).replicate(0, 3, 2).commit(0, 2);
    let run = run.cover(0);
    let others = SnapshotFacts { members: voters(&[0, 1, 2]), ..run.facts(0) };
    run.clone().candidacy(0, 2).holds();
    run.takes(0, others).candidacy(0, 2).breaks(ConfigSafety);
    // The node reports the snapshot's configuration with its index, where the log holds another entry.
    let reported = |ids| Note::Members { index: 2, members: Box::new(voters(ids)) };
    let run = ready().lead(0, "b").replicate(0, 1, 2).commit(0, 2).cover(0);
    run.clone().note(0, reported(&[0, 1, 2])).holds();
    run.clone().note(0, reported(&[0, 1, 2, 3])).breaks_only(ConfigSafety);
    run.restart(0).note(0, reported(&[0, 1, 2, 3])).breaks_only(ConfigSafety);
}

#[test]
fn followers_are_not_checked_for_a_leaders_change() {
    let far = |index| Note::Members { index, members: Box::new(voters(&[0, 3, 4])) };
    let run = ready().append(0, 1, "change").receive(0, 1, 2);
    run.clone().note(1, far(2)).keeps(ConfigSafety);
    run.clone().elect(1, 2, &[2]).note(1, far(2)).keeps(ConfigSafety);
    run.note(0, far(2)).breaks(ConfigSafety);
}

#[test]
fn reporting_an_older_configuration_is_a_violation() {
    let run = ready().configure(0, voters(&[0, 1, 2, 3])).receive(0, 1, 2);
    let reported = Note::Members { index: 1, members: Box::new(voters(&[0, 1, 2, 3])) };
    let violation = run.note(1, reported).breaks_only(ConfigSafety);
    assert_eq!(
        violation.what,
        "node 1 uses the configuration at index 1, but its log has a later one at index 2"
    );
}

#[test]
fn a_node_cannot_return_to_a_configuration_that_it_did_not_begin_with() {
    let reported = |index, ids| Note::Members { index, members: Box::new(voters(ids)) };
    // The node started with a log, and first reports the configuration there.
    let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").receive(0, 1, 1).note(1, reported(1, &[0, 1]));
    run.truncate(1, 1).note(1, reported(0, &[0, 1, 2])).keeps(ConfigSafety);
    // The snapshot's configuration is gone with the snapshot.
    let run = ready().configure_note(0, voters(&[0, 1, 2, 3])).replicate(0, 1, 2).replicate(0, 2, 2);
    let run =
        run.replicate(0, 3, 2).commit(0, 2).apply(0).apply(0).snapshot(0).note(0, reported(0, &[0, 1, 2, 3]));
    assert_eq!(run.restart(0).holds().node(0).members_index, 0);
}
