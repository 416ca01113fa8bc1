//! Each drill runs on a cluster that just has what it needs, and is skipped on one that just lacks it.

use crate::support::passes;
use seaworthy_outcome::RunWarningKind;

const SPARE: &str = "a quorum that survives the loss of one node";
const JOINT: &str = r#""steps": [{ "elect": 0 }, { "sleep": "60ms" },
    { "change": { "changes": "learner +2", "transition": "explicit" } }, { "sleep": "50ms" }],"#;

/// Asserts that a drill is skipped because of `need`, or that it runs if `need` is empty.
#[track_caller]
fn assert_need(drill: &str, options: &str, fields: &str, need: &str) {
    let fields = format!(
        r#"{fields} "raft": {{ {options} "preset": "production" }},
        "end": {{ "live": {{ "drills": ["{drill}"] }} }}"#
    );
    let skipped = passes(&fields).sentences(RunWarningKind::SkippedDrill);
    assert_eq!(skipped.len(), usize::from(!need.is_empty()), "{fields}: {skipped:?}");
    assert!(skipped.iter().all(|line| line.contains(need)), "{fields}: {skipped:?}");
}

#[test]
fn a_drill_runs_up_to_the_limit_of_an_option_and_no_further() {
    for (drill, options, need) in [
        ("requests", r#""batch_delay": "37500us","#, ""),
        ("requests", r#""batch_delay": "37501us","#, "`batch_delay`"),
        ("rejoin", r#""check_quorum": false,"#, "`check_quorum`"),
        ("slow_state_machine", r#""unapplied_entries": 100,"#, ""),
        ("slow_state_machine", r#""unapplied_entries": 101,"#, "`unapplied_entries`"),
        ("overload", r#""uncommitted_bytes": 1048576,"#, ""),
        ("overload", r#""uncommitted_bytes": 1048577,"#, "`uncommitted_bytes`"),
        ("remove_leader", r#""step_down_on_removal": false,"#, "`step_down_on_removal`"),
        ("stuck_follower", r#""transfer_on_shutdown": false,"#, "`transfer_on_shutdown`"),
        ("round_trips", r#""apply_delay": { "constant": "1ms" },"#, "`apply_delay`"),
        ("catch_up", r#""snapshot_keep": 0, "catch_up_keep": 0,"#, "`catch_up_keep`"),
        ("catch_up", r#""snapshot_keep": 0, "catch_up_keep": 5000,"#, ""),
        ("catch_up", r#""snapshot_keep": 5000, "catch_up_keep": 0,"#, ""),
    ] {
        assert_need(drill, options, "", need);
    }
}

#[test]
fn an_option_of_one_node_skips_the_drills_that_need_it_on_all() {
    for (drill, option, need) in [
        ("rejoin", r#""pre_vote": false"#, "`pre_vote`"),
        ("growth", r#""lease_reads": true"#, "`lease_reads`"),
        ("rolling_restart", r#""transfer_on_shutdown": false"#, "`transfer_on_shutdown`"),
        ("rolling_restart", r#""priority": 1"#, "equal priorities"),
        ("remove_leader", r#""priority": 1"#, "equal priorities"),
        ("requests", r#""heartbeat": "76ms""#, "two heartbeats"),
    ] {
        assert_need(drill, "", &format!(r#""node_options": {{ "2": {{ {option} }} }},"#), need);
    }
}

#[test]
fn a_drill_runs_only_on_enough_nodes() {
    for (drill, nodes, need) in [
        ("slow_disks", 1, "a follower"),
        ("slow_disks", 2, ""),
        ("transfer", 1, "a second voter"),
        ("transfer", 2, ""),
        ("overload", 1, "a second voter"),
        ("overload", 2, ""),
        ("remove_leader", 1, "a quorum without the leader"),
        ("remove_leader", 2, ""),
        ("change_members", 1, SPARE),
        ("change_members", 2, ""),
        ("stuck_follower", 2, "three voters"),
        ("rejoin", 2, SPARE),
        ("refill", 2, SPARE),
        ("outage", 2, SPARE),
        ("restarts", 2, SPARE),
        ("failed_transfer", 2, SPARE),
        ("rolling_restart", 2, SPARE),
        ("slow_state_machine", 2, SPARE),
    ] {
        assert_need(drill, r#""uncommitted_bytes": 1000,"#, &format!(r#""nodes": {nodes},"#), need);
    }
}

#[test]
fn a_learner_can_be_spared_but_is_no_successor() {
    for (drill, need) in [("rejoin", ""), ("transfer", "a second voter"), ("failed_transfer", SPARE)] {
        assert_need(drill, "", r#""nodes": 2, "members": { "voters": [0], "learners": [1] },"#, need);
    }
}

#[test]
fn drills_that_change_the_configuration_are_skipped_while_it_is_joint() {
    for drill in ["change_members", "replace_node", "remove_leader"] {
        assert_need(drill, "", JOINT, "not joint");
    }
}

#[test]
fn a_skipped_drill_is_reported_once_and_does_not_stop_the_next() {
    let run = |drills| passes(&format!(r#""end": {{ "live": {{ "drills": [{drills}] }} }}"#));
    let skipped = run(r#""rejoin""#);
    let both = run(r#""rejoin", "requests", "rejoin""#);
    assert_eq!(both.sentences(RunWarningKind::SkippedDrill).len(), 1);
    assert_eq!(both.sentences(RunWarningKind::SkippedDrill), skipped.sentences(RunWarningKind::SkippedDrill));
    assert!(both.service_checks.iter().sum::<u64>() > skipped.service_checks.iter().sum());
}
