//! What fitting changes in a scenario, what it leaves, and which keys it reports.

use super::*;
use crate::{Expect, Predicate};
use seaworthy_node::TimeoutRange;
use seaworthy_record::violation::Property;

/// Returns a scenario after `adapt`, without the name of the node.
fn adapted(fields: &str, steps: &str, node: &Declaration) -> Scenario {
    let mut drawn = scenario(fields, steps);
    adapt(&mut drawn, node);
    Scenario { implementation: None, ..drawn }
}

#[test]
fn each_option_goes_with_its_feature_and_only_an_essential_one_rules_a_scenario_out() {
    for (feature, option, is_essential) in [
        (Feature::OptionalNoop, r#""noop_on_election": true"#, false),
        (Feature::CheckQuorum, r#""check_quorum": true"#, true),
        (Feature::Priority, r#""priority": 1"#, true),
        (Feature::ForwardProposals, r#""forward_proposals": true"#, true),
        (Feature::LeadAfterRemoval, r#""step_down_on_removal": false"#, true),
        (Feature::Snapshots, r#""snapshot_after": 5"#, true),
        (Feature::SnapshotChunks, r#""snapshot_chunk": 100"#, false),
        (Feature::BytesPerAppend, r#""bytes_per_append": 100"#, false),
        (Feature::InFlightMessages, r#""in_flight_messages": 2"#, false),
        (Feature::InFlightBytes, r#""in_flight_bytes": 100"#, false),
        (Feature::UncommittedBytes, r#""uncommitted_bytes": 100"#, false),
        (Feature::BatchDelay, r#""batch_delay": "1ms""#, false),
        (Feature::ApplyWindow, r#""apply_window": 2"#, false),
        (Feature::CatchUpKeep, r#""catch_up_keep": 2"#, false),
        (Feature::UnappliedEntries, r#""unapplied_entries": 2"#, false),
        (Feature::Transfer, r#""transfer_on_shutdown": true"#, false),
    ] {
        let fields = format!(r#""raft": {{ {option} }}"#);
        assert_eq!(adapted(&fields, SLEEP, &without(feature)), scenario("", SLEEP), "{option}");
        let is_refused = fit(&scenario(&fields, SLEEP), &without(feature), &LENIENT).is_err();
        assert_eq!(is_refused, is_essential, "{option}");
    }
}

#[test]
fn adapting_keeps_what_the_node_can_follow() {
    let joining = server_of(ServerOffer { administration: vec!["join".into()], ..ServerOffer::default() });
    let no_changes = |offer: &Declaration| {
        let mut program = Program::default();
        program.server = offer.server().cloned();
        without(Feature::ConfigurationChanges).with_program(program)
    };
    let two_voters = r#""members": { "voters": [0, 1] }"#;
    let learner = r#""members": { "voters": [0, 1], "learners": [2] }"#;
    let whole_past = r#""past": { "term": 1, "index": 5, "entries": 5 }"#;

    for (node, written, expected) in [
        (no_changes(&joining), two_voters, two_voters),
        (no_changes(&server(&[])), two_voters, ""),
        (without(Feature::ConfigurationChanges), learner, learner),
        (without(Feature::Snapshots), whole_past, whole_past),
        (without(Feature::Snapshots), r#""past": { "term": 1, "index": 6, "entries": 5 }"#, ""),
        (program(|_| {}), whole_past, ""),
        (
            without(Feature::Snapshots),
            r#""initial": { "0": { "log": [1] }, "1": { "snapshot": { "index": 1, "term": 1 } } }"#,
            r#""initial": { "0": { "log": [1] } }"#,
        ),
        (
            without(Feature::LeaseReads),
            r#""raft": { "check_quorum": true, "lease_reads": true }"#,
            r#""raft": { "check_quorum": true }"#,
        ),
        (
            without(Feature::OptionalNoop).with_differences([Difference::AlwaysNoop]),
            "",
            r#""raft": { "noop_on_election": true }"#,
        ),
        (
            without(Feature::PreVote),
            r#""node_options": { "1": { "pre_vote": true, "priority": 1 } }"#,
            r#""node_options": { "1": { "priority": 1 } }"#,
        ),
        (
            program(|_| {}),
            r#""node_options": { "0": { "apply_delay": { "constant": "1ms" } },
                "1": { "apply_delay": { "constant": "1ms" }, "priority": 1 } }"#,
            r#""node_options": { "1": { "priority": 1 } }"#,
        ),
        (
            program(|_| {}),
            r#""storage": { "nodes": { "0": { "capacity": 900 }, "1": { "capacity": 900, "crash": "prefix" } } }"#,
            r#""storage": { "nodes": { "1": { "crash": "prefix" } } }"#,
        ),
        (
            program(|_| {}),
            r#""pins": [{ "election_timeout": { "node": 0, "delays": ["1s"] } },
                { "message": { "from": 0, "to": 1, "kind": "PreVote", "drop": true } }]"#,
            r#""pins": [{ "message": { "from": 0, "to": 1, "kind": "PreVote", "drop": true } }]"#,
        ),
        (
            program(|it| {
                it.timing = Some((1_000_000, TimeoutRange { min_ns: 10_000_000, max_ns: 20_000_000 }))
            }),
            r#""node_options": { "0": { "election_timeout": ["1s", "2s"] }, "1": { "heartbeat": "9ms", "priority": 1 } }"#,
            r#""raft": { "heartbeat": "1ms", "election_timeout": ["10ms", "20ms"] },
                "node_options": { "1": { "priority": 1 } }"#,
        ),
        (
            plain().with_drills(["round_trips"]),
            r#""end": { "live": { "drills": ["round_trips", "rolling_restart"] } }"#,
            r#""end": { "live": { "drills": ["round_trips"] } }"#,
        ),
        (
            complete(),
            r#""end": { "live": { "drills": ["rolling_restart"] } }"#,
            r#""end": { "live": { "drills": ["rolling_restart"] } }"#,
        ),
    ] {
        assert_eq!(adapted(written, SLEEP, &node), scenario(expected, SLEEP), "{written}");
    }
}

#[test]
fn adapting_reaches_the_steps_of_every_kind_of_block() {
    let node = without(Feature::PreVote).with_operations(["defrag"]);
    let written = r#"{ "stall": { "nodes": 0, "for": "1s" } }, { "provoke": { "administer": ["other", "defrag"] } },
        { "restart_with": { "nodes": 0, "raft": { "pre_vote": true, "priority": 1 } } }"#;
    let expected = r#"{ "provoke": { "administer": ["defrag"] } },
        { "restart_with": { "nodes": 0, "raft": { "priority": 1 } } }"#;
    for block in [
        r#"{ "if": { "that": "synced", "then": [STEPS], "else": [STEPS] } }"#,
        r#"{ "choose": [{ "weight": 1, "steps": [STEPS] }, { "weight": 2, "steps": [STEPS] }] }"#,
    ] {
        let found = adapted("", &block.replace("STEPS", written), &node);
        assert_eq!(found, scenario("", &block.replace("STEPS", expected)));
    }
}

#[test]
fn a_scenario_loses_only_an_injected_bug_that_the_node_cannot_have() {
    let refusing = Runner { bug_refusal: |it| it.mutation.clone(), ..LENIENT };
    let unknown = Runner { is_builtin_bug: |_| false, ..LENIENT };
    let library = complete();
    let owner = complete().with_abilities(|it| it.owns_bugs = true);
    let failing = r#""expect": { "violation": "election_safety" }"#;
    for (bug, more, node, runner, is_kept) in [
        ("bug", failing, &library, &refusing, false),
        ("bug", failing, &library, &LENIENT, true),
        ("bug", r#""expect": "pass""#, &library, &refusing, true),
        ("tamper_votes", failing, &library, &refusing, true),
        ("bug", failing, &owner, &LENIENT, false),
        ("bug", failing, &owner, &unknown, true),
        ("bug", &format!(r#"{failing}, "implementation": "own""#), &owner, &LENIENT, true),
    ] {
        let mut written = scenario(&format!(r#""mutation": "{bug}", {more}"#), SLEEP);
        adapt_written(&mut written, node, runner);
        assert_eq!(written.mutation.is_some(), is_kept, "{bug} {more}");
        assert!(is_kept || written.expect == Expect::Pass);
    }

    // Without its bug, the scenario must hold on the built-in node.
    let written = scenario(&format!(r#""mutation": "bug", {failing}"#), SLEEP);
    assert!(fit(&written, &library, &refusing).is_ok());
    assert!(fit(&written, &library, &Runner { holds: |_, _| false, ..refusing }).is_err());
}

#[test]
fn a_trial_keeps_its_end_only_for_drills_or_an_expected_violation() {
    for (fields, is_live) in [
        ("", false),
        (r#""end": { "live": { "drills": ["all"] } }"#, true),
        (r#""expect": { "violation": "convergence" }"#, true),
    ] {
        let trial = runner::on_builtin(&scenario(fields, SLEEP));
        assert_eq!(matches!(trial.end, End::Live(_)), is_live, "{fields}");
    }
}

#[test]
fn a_solution_of_a_course_is_not_asked_for_the_size_of_its_log() {
    let last = r#"{ "index": { "of": 0, "which": "last", "equals": 1 } }"#;
    let waits = |predicate| {
        let until = format!(r#"{{ "until": {{ "that": {{ "all": [{predicate}] }}, "within": "10s" }} }}"#);
        scenario("", &format!(r#"{{ "repeat": {{ "times": 2, "steps": [{until}] }} }}"#))
    };
    for (predicate, is_kept) in [
        (last, true),
        (r#"{ "index": { "of": 0, "which": "base", "equals": 1 } }"#, false),
        (r#"{ "log_length": { "of": 0, "equals": 1 } }"#, false),
        (r#"{ "disk_bytes": { "of": 0, "at_most": 1 } }"#, false),
    ] {
        let fitted = fit(&waits(predicate), &program(|it| it.is_lab = true), &LENIENT).unwrap();
        let Step::Repeat(repeat) = &fitted.steps[0] else { panic!("the loop stays") };
        let is_left_out = repeat.steps[0].predicate().unwrap().parts() == [Predicate::All(Vec::new())];
        assert_eq!(is_left_out, !is_kept, "{predicate}");
    }
}

#[test]
fn a_solution_of_a_course_must_accept_a_command_only_if_it_shows_its_log() {
    let propose = |answer| format!(r#"{{ "propose": {{ "command": "x", "expect": "{answer}" }} }}"#);
    for (hidden, written, relaxed) in [
        (Property::LogMatching, "accepted", "any"),
        (Property::LogMatching, "refused", "refused"),
        (Property::Durability, "accepted", "accepted"),
    ] {
        let node = program(|program| {
            program.is_lab = true;
            program.recognition.unchecked = vec![(vec![hidden], "hidden".into())];
        });
        let fitted = fit(&scenario("", &propose(written)), &node, &LENIENT).unwrap();
        assert_eq!(fitted.steps, [step(&propose(relaxed))]);
    }
}

#[test]
fn a_key_is_reported_only_on_the_nodes_that_ignore_it() {
    let library = complete();
    let go = program(|_| {});
    let files = program(|it| it.has_files = true);
    let linux = server(&[Put, Get]).with_abilities(|it| it.may_diverge = true);
    let deleting = server(&[Put, Get, Delete]);

    for (fields, key, ignores, follows) in [
        (r#""program": { "one_core": true }"#, "program.one_core", &go, &linux),
        (r#""program": { "poll_interval": "1ms" }"#, "program.poll_interval", &go, &linux),
        (r#""program": { "call_timeout": "1s" }"#, "program.call_timeout", &library, &go),
        (r#""program": { "call_timeout": "1s" }"#, "program.call_timeout", &linux, &go),
        (
            r#""program": { "settings": { "a": "b" } }"#,
            "program.settings",
            &go,
            &plain().with_setting("a", ["b"]),
        ),
        (r#""strict": true"#, "strict", &go, &library),
        (r#""retry_after": "1s""#, "retry_after", &linux, &library),
        (r#""end": { "live": { "stable_for": "1s" } }"#, "end.live.stable_for", &linux, &library),
        (r#""end": { "live": { "each_request": true } }"#, "end.live.each_request", &linux, &library),
        (r#""end": { "live": { "brief": true } }"#, "end.live.brief", &library, &linux),
        (
            r#""end": { "live": { "core": "quorum", "sustained": true } }"#,
            "end.live.sustained",
            &library,
            &linux,
        ),
        (r#""program": { "fault_tolerance": 1 }"#, "program.fault_tolerance", &library, &linux),
        (r#""workload": { "mix": { "delete": 1 } }"#, "workload.mix.delete", &linux, &deleting),
        (r#""workload": { "mix": { "put_empty": 1 } }"#, "workload.mix.put_empty", &deleting, &library),
        (r#""members": { "voters": [0, 1] }, "down": [2]"#, "down[0]", &linux, &library),
        (r#""storage": { "journal": "ordered" }"#, "storage.journal", &go, &files),
        (r#""storage": { "torn": true }"#, "storage.torn", &library, &files),
    ] {
        let steps = r#"{ "call": { "get": "a" } }, { "crash": 0 }"#;
        let is_reported = |node| unused_keys(fields, steps, node).split(' ').any(|found| found == key);
        assert!(is_reported(ignores) && !is_reported(follows), "{fields}");
    }
}

#[test]
fn the_keys_of_steps_and_spare_nodes_are_reported_on_a_server() {
    let administration = vec!["join".into(), "defrag".into()];
    let node =
        server_of(ServerOffer { operations: vec![Put, Get], administration, ..ServerOffer::default() });
    let administer = |name, wait| {
        format!(r#"{{ "administer": {{ "operation": "{name}", "nodes": 2, "wait": {wait} }} }}"#)
    };
    let spare = r#""members": { "voters": [0, 1] }, "clocks": { "2": { "drift": "1%" } }"#;
    for (fields, steps, is_reported) in [
        ("", r#"{ "call": { "get": "a", "kind": "local" } }"#.into(), true),
        ("", r#"{ "call": { "get": "a" } }"#.into(), false),
        ("", administer("join", false), true),
        ("", administer("defrag", false), false),
        (r#""raft": { "heartbeat": "9ms", "election_timeout": ["1s", "2s"] }"#, SLEEP.into(), false),
        (spare, SLEEP.into(), true),
        (spare, administer("join", true), false),
        (spare, r#"{ "restart": 2 }"#.into(), false),
    ] {
        assert_eq!(!unused_keys(fields, &steps, &node).is_empty(), is_reported, "{fields} {steps}");
    }
}
