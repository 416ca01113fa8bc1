//! The drills: each property about service passes, fails, and almost fails.

use crate::support::{always_passes, directory_with, passes, play, printed, scenario};
use seaworthy_outcome::RunWarningKind;
use seaworthy_record::violation::Property;
use test_host::assert_omits;

/// Returns the fields of a scenario with the production preset, more `options`, more `fields` and one drill.
fn drill(name: &str, options: &str, fields: &str) -> String {
    format!(
        r#""nodes": 3, "raft": {{ {options} "preset": "production" }}, {fields} "end": {{ "live": {{ "drills": ["{name}"] }} }}"#
    )
}

#[test]
fn all_drills_pass_check_every_property_and_run_the_same_twice() {
    let fields = drill("all", r#""unapplied_entries": 5, "uncommitted_bytes": 1000,"#, "");
    let outcome = passes(&fields);
    assert_eq!(outcome.sentences(RunWarningKind::SkippedDrill), [""; 0]);
    for (property, count) in Property::SERVICE.into_iter().zip(outcome.service_checks) {
        assert!(count > 0, "{property}");
    }
    assert_eq!(outcome, passes(&fields));
}

#[test]
fn the_slowest_cluster_that_drills_accept_passes_them() {
    let options = r#""heartbeat": "75ms", "batch_delay": "37ms", "apply_delay": { "constant": "20ms" }, "apply_window": 1,
        "unapplied_entries": 1, "entries_per_append": 1, "in_flight_messages": 1, "snapshot_after": 1, "snapshot_keep": 0,
        "snapshot_chunk": 1, "uncommitted_bytes": 1, "lease_reads": true, "noop_on_election": false,"#;
    let world = r#""network": { "latency": { "constant": "5ms" } },
        "storage": { "write": { "constant": "1ms" }, "notice": { "constant": "1ms" } },"#;
    let skipped = passes(&drill("all", options, world)).sentences(RunWarningKind::SkippedDrill);
    // These drills have limits of their own for the state machine.
    let names: Vec<&str> = skipped.iter().filter_map(|line| line.split('`').nth(1)).collect();
    assert_eq!(names, ["stuck_follower", "round_trips"]);
}

#[test]
fn a_leader_that_is_leaving_a_joint_configuration_need_not_hand_over() {
    let steps = r#""steps": [LED, { "change": { "changes": ["learner +f", "-l"], "transition": "explicit" } },
        { "sleep": "50ms" }],"#;
    always_passes(&drill("stuck_follower", "", steps));
}

#[test]
#[ignore = "slow"]
fn a_successor_gets_time_to_send_the_snapshot_that_a_follower_needs() {
    always_passes(
        r#""past": { "bytes": 65537, "index": 4, "term": 3 }, "storage": { "write": { "constant": "0ms" } },
        "raft": { "noop_on_election": true, "snapshot_after": 3, "snapshot_chunk": 4096, "transfer_on_shutdown": true },
        "end": { "live": { "drills": ["rolling_restart"] } }"#,
    );
}

#[test]
fn the_drills_wait_for_snapshots_that_have_queued_up_on_a_slow_disk() {
    let outcome = passes(
        r#""nodes": 2, "members": { "voters": [0], "learners": [1] }, "raft": { "snapshot_after": 1 },
        "storage": { "write": { "constant": "10ms" } },
        "steps": [{ "until": "single_leader" }, { "propose": { "command": "x", "count": 200 } }],
        "end": { "live": { "drills": ["catch_up"] } }"#,
    );
    assert_eq!(outcome.sentences(RunWarningKind::SkippedDrill), [""; 0]);
}

#[test]
fn a_state_machine_that_is_slower_than_an_election_is_no_violation() {
    passes(&drill(
        "all",
        r#""unapplied_entries": 1, "batch_delay": "37ms", "apply_delay": { "constant": "200ms" },"#,
        "",
    ));
}

#[test]
fn a_drill_that_cannot_hold_is_skipped_and_the_pass_says_so() {
    for (name, options, fields, need) in [
        ("rejoin", r#""pre_vote": false,"#, "", "`pre_vote` and `check_quorum`"),
        ("requests", r#""heartbeat": "76ms","#, "", "two heartbeats"),
        ("rolling_restart", r#""transfer_on_shutdown": false,"#, "", "`transfer_on_shutdown`"),
        ("transfer", "", r#""node_options": { "1": { "priority": 1 } },"#, "equal priorities"),
        ("catch_up", "", r#""members": { "voters": [0, 1] },"#, "a quorum that survives"),
        ("idle", "", r#""steps": [{ "stop": "early" }],"#, "the liveness check"),
    ] {
        let scenario = scenario(&drill(name, options, fields));
        let outcome = play(&scenario);
        let warnings = outcome.sentences(RunWarningKind::SkippedDrill);
        let expected = format!("the drill `{name}` was skipped: it needs {need}");
        assert!(
            outcome.verdict.as_expected() && warnings.iter().any(|warning| warning.starts_with(&expected)),
            "{warnings:?}"
        );
    }
}

#[cfg(feature = "mutations")]
#[test]
fn each_bug_passes_without_its_drill_and_where_it_does_no_harm() {
    let snapshots = r#""snapshot_after": 1, "snapshot_keep": 0,"#;
    let slow_snapshots = &format!(r#"{snapshots} "snapshot_chunk": 2,"#);
    let limit = r#""unapplied_entries": 5,"#;

    // The bug, its property, the drill and options that show it, and those that just do not.
    for (bug, property, shows, hides) in [
        (
            "read_waits_for_write",
            Property::Availability,
            ("transfer", r#""noop_on_election": false,"#),
            ("transfer", ""),
        ),
        ("heartbeat_waits_for_disk", Property::LeaderStability, ("slow_disks", ""), ("rejoin", "")),
        (
            "compacts_during_snapshot",
            Property::CatchUp,
            ("catch_up", slow_snapshots),
            ("catch_up", snapshots),
        ),
        ("leaves_without_successor", Property::PlannedChange, ("remove_leader", ""), ("rolling_restart", "")),
        ("no_back_pressure", Property::BoundedState, ("slow_state_machine", limit), ("idle", limit)),
    ] {
        let with_bug = |(name, options)| drill(name, options, &format!(r#""mutation": "{bug}","#));
        let mut failing = scenario(&with_bug(shows));
        let found: Vec<Property> =
            play(&failing).violations.iter().map(|violation| violation.property).collect();
        assert_eq!(found, [property], "{bug}");
        failing.end = seaworthy_scenario::End::default();
        assert_eq!(play(&failing).violations, [], "{bug} without a drill");
        assert_eq!(passes(&with_bug(hides)).sentences(RunWarningKind::SkippedDrill), [""; 0], "{bug}");
    }
}

#[test]
fn a_short_pinned_timeout_does_not_depose_the_leader_of_a_drill() {
    let scenario = scenario(
        r#""pins": [{ "election_timeout": { "node": 1, "delays": ["53ms", "53ms", "53ms"] } }],
        "steps": [{ "campaign": 0 }, { "sleep": "100ms" }], "end": { "live": { "drills": ["slow_disks"] } }"#,
    );
    for seed in 0..50 {
        let outcome = seaworthy_runner::Run::unchecked(&scenario).seed(seed).run().unwrap();
        assert_eq!(outcome.violations, [], "seed {seed}");
    }
}

#[test]
fn repeated_transfers_to_followers_that_are_far_behind_block_writes_only_once() {
    for second in [3, 4] {
        let fields = format!(
            r#""nodes": 5, "raft": {{ "preset": "production", "snapshot_chunk": 4 }},
            "past": {{ "bytes": 2000, "behind": {{ "3": 500, "4": 500 }} }}, "steps": [{{ "elect": 0 }},
            {{ "repeat": {{ "times": 5, "steps": [{{ "transfer": 3 }}, {{ "transfer": {second} }}, {{ "sleep": "80ms" }}] }} }},
            {{ "transfer": {{ "to": 3, "expect": "refused" }} }}, {{ "propose": {{ "command": "x", "expect": "accepted" }} }},
            {{ "until": {{ "that": "synced", "within": "20s" }} }}, {{ "sleep": "20ms" }},
            {{ "transfer": {{ "to": 3, "expect": "accepted" }} }}, {{ "until": {{ "that": {{ "leader_is": 3 }} }} }}]"#
        );
        assert_eq!(passes(&fields), passes(&fields));
    }
}

#[test]
fn a_removed_leader_hands_over_to_the_follower_whose_state_machine_works() {
    always_passes(
        r#""raft": { "preset": "production" }, "steps": [LED, { "hold_applies": "f" }, { "change": "-l" },
        { "until": { "that": { "leader_is": "g" }, "within": "100ms" } }]"#,
    );
}

#[test]
fn a_removed_leader_steps_down_even_if_all_state_machines_hang() {
    passes(
        r#""raft": { "preset": "production" }, "steps": [LED, { "hold_applies": ["f", "g"] }, { "change": "-l" },
        { "until": { "that": { "role": { "of": "l", "is": "follower" } }, "within": "400ms" } }]"#,
    );
}

#[test]
fn a_campaign_over_a_file_says_that_its_drills_were_skipped() {
    let fuzz = |nodes: u16| {
        let end = r#""end": { "live": { "drills": ["catch_up"] } }"#;
        let file = format!(r#"{{ "name": "s", "nodes": {nodes}, {end} }}"#);
        let directory = directory_with("skipped-drills", &[("s.json", &file)]);
        (printed(&directory, "fuzz s.json --seed 1 --runs 5", 0), directory)
    };
    assert_omits(&fuzz(3).0, &["skipped"]);

    let (report, directory) = fuzz(2);
    assert!(
        report.contains("the drill `catch_up` was skipped: ") && report.contains("(5 of 5 runs"),
        "{report}"
    );
    assert_eq!(report, printed(&directory, "fuzz s.json --seed 1 --runs 5", 0));
}

#[test]
fn a_campaign_over_a_file_names_a_seed_that_skips_a_drill() {
    // In one run of eight, the removal leaves no follower that can be spared.
    let file = r#"{ "name": "s", "nodes": 3, "end": { "live": { "drills": ["catch_up"] } }, "steps": [
        { "elect": 0 }, { "propose": "x" }, { "sleep": "100ms" },
        { "choose": [{ "weight": 7, "steps": [{ "sleep": "1ms" }] }, { "steps": [{ "change": "-2" }] }] }] }"#;
    let directory = directory_with("rarely-skipped-drills", &[("s.json", file)]);
    let report = printed(&directory, "fuzz s.json --seed 1 --runs 40", 0);

    let line = report.lines().find(|line| line.contains("was skipped")).unwrap_or_else(|| panic!("{report}"));
    let (_, seed) = line.trim_end_matches(')').split_once("such as seed ").expect("the line names a seed");
    let run = printed(&directory, &format!("run s.json --seed {seed}"), 0);
    assert!(run.contains("it needs a quorum that survives"), "{run}");
}
