//! Scenarios are fitted to what a node declares, or skipped.

use super::{node, on};
use crate::support::{example_scenarios, play, scenario};
use seaworthy::node::{Declaration, Difference};
use seaworthy::{Run, skip_reason};

#[test]
fn a_scenario_that_needs_a_missing_feature_is_skipped_with_the_reason() {
    for (fields, feature) in [
        (r#""raft": { "pre_vote": true }"#, "PreVote"),
        (r#""node_options": { "1": { "snapshot_after": 5 } }"#, "snapshots"),
        (r#""members": { "voters": [0, 1] }"#, "configuration changes"),
        (r#""members": { "voters": [0, 1], "learners": [2] }"#, "learners"),
        (r#""workload": { "reads": { "read_index": 1 } }"#, "reads that bypass the log"),
        (r#""steps": [{ "repeat": { "times": 2, "steps": [{ "snapshot": 0 }] } }]"#, "snapshots"),
    ] {
        let scenario = scenario(fields);
        assert_eq!(skip_reason(&scenario, &node("small")), Some(format!("small lacks {feature}")));
        assert_eq!(skip_reason(&scenario, &node("guest")), None);
        let adapted = on("small", scenario);
        assert_eq!(
            (skip_reason(&adapted, &node("small")), adapted.check().is_ok()),
            (None, true),
            "{fields}"
        );
    }
}

#[test]
fn a_limit_that_the_result_does_not_depend_on_skips_nothing() {
    assert_eq!(skip_reason(&scenario(r#""raft": { "entries_per_append": 1 }"#), &node("small")), None);
}

#[test]
fn a_scenario_can_exclude_a_difference() {
    let scenario = scenario(r#""not_for": ["late_sends"]"#);
    let late = Declaration::new("late", "1").with_differences([Difference::LateSends]);
    assert_eq!(skip_reason(&scenario, &late).unwrap(), "late sends queued messages late");
    assert_eq!(skip_reason(&scenario, &node("small")), None);
}

#[test]
fn the_built_in_node_gives_the_same_run_as_a_guest() {
    let scenario =
        scenario(r#""workload": { "operations": 20 }, "steps": [LED, { "reboot": "l" }, { "sleep": "1s" }]"#);
    assert_eq!(play(&on("guest", scenario.clone())).digest, play(&scenario).digest);
}

#[test]
fn the_built_in_node_passes_the_example_scenarios_as_a_guest() {
    let applicable =
        example_scenarios().into_iter().filter(|(_, one)| skip_reason(one, &node("guest")).is_none());
    let outcomes: Vec<_> =
        applicable.map(|(path, one)| (path, Run::new(&on("guest", one)).run().unwrap())).collect();
    assert!(outcomes.len() > 200);
    let failed = outcomes.iter().filter(|(_, outcome)| !outcome.verdict.as_expected());
    assert_eq!(failed.map(|(path, outcome)| (path, outcome.violation())).collect::<Vec<_>>(), []);
}
