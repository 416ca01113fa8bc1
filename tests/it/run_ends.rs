//! The end of a run: its verdict and its statistics.

use crate::support::{passes, play, scenario};
use seaworthy::Verdict;
use seaworthy_outcome::WarningFacts;
use seaworthy_record::violation::Property;

#[test]
fn only_a_violation_of_the_expected_property_is_expected() {
    for (expect, up, verdict) in [
        (r#""pass""#, 1, Verdict::Passed),
        (r#""pass""#, 0, Verdict::Failed),
        (r#"{ "violation": "expectation" }"#, 0, Verdict::FailedAsExpected(Property::Expectation)),
        (r#"{ "violation": "durability" }"#, 0, Verdict::Failed),
        (r#"{ "violation": "durability" }"#, 1, Verdict::FailedToFail(Property::Durability)),
    ] {
        let fields =
            format!(r#""nodes": 1, "expect": {expect}, "steps": [{{ "assert": {{ "up": {up} }} }}]"#);
        assert_eq!(play(&scenario(&fields)).verdict, verdict, "{fields}");
    }
}

#[test]
fn the_commits_of_the_liveness_check_are_counted_apart_from_those_of_the_steps() {
    let steps = r#""steps": [{ "elect": 0 }, { "propose": "a" }, { "propose": "b" }, { "sleep": "60ms" }]"#;
    let live = passes(steps);
    assert_eq!(live.run_stats.committed, 2);
    assert!(live.run_stats.committed_at_end > 2);
    assert!(live.run_stats.recovered_at.is_some() && live.ending.is_some());

    let stopped = passes(&format!(r#"{steps}, "end": {{ "stop": "checked" }}"#));
    assert_eq!((stopped.run_stats.committed, stopped.run_stats.committed_at_end), (2, 2));
    assert_eq!((stopped.run_stats.recovered_at, stopped.ending), (None, None));
}

#[test]
fn the_statistics_count_what_the_steps_caused() {
    let stats = passes(
        r#""end": { "stop": "checked" }, "steps": [{ "elect": 0 }, { "crash": 2 },
        { "call": { "put": { "key": "k", "value": "1" } } }, { "snapshot": 0 }, { "sleep": "20ms" },
        { "compact": { "nodes": 0, "keep": 0 } }, { "sleep": "20ms" }, { "restart": 2 }, { "sleep": "400ms" },
        { "crash_at": { "node": 1, "operation": "+1" } }, { "propose": "x" }, { "sleep": "20ms" },
        { "crash": 2 }, { "call": { "put": { "key": "k", "value": "2" }, "within": "50ms" } }]"#,
    )
    .run_stats;
    assert_eq!((stats.elections, stats.installed, stats.operation_crashes), (1, 1, 1));
    assert_eq!((stats.calls, stats.answers), (2, 1));
}

#[test]
fn a_request_is_left_out_only_if_the_cluster_cannot_serve_it() {
    for (fields, expected) in [
        (r#""nodes": 3"#, &[][..]),
        (r#""nodes": 2"#, &["no change"]),
        (r#""nodes": 1"#, &["no change", "no transfer"]),
        (r#""members": { "voters": [0, 1], "learners": [2] }"#, &["no change"]),
        (r#""members": { "voters": [0], "learners": [1, 2] }"#, &["no change", "no transfer"]),
        (r#""node_options": { "1": { "priority": 1 } }"#, &["no transfer"]),
    ] {
        let outcome = passes(&format!(r#"{fields}, "end": {{ "live": {{ "each_request": true }} }}"#));
        let skipped = Vec::from_iter(outcome.caveats.iter().filter_map(|warning| match &warning.facts {
            WarningFacts::SkippedRequest { what } => what.split(" was ").next(),
            _ => None,
        }));
        assert_eq!(skipped, expected, "{fields}");
    }
}
