//! What a scenario expects of its calls and of its run, and which faults waive a part of that.

use super::{passes, play, scenario};
use seaworthy_outcome::Verdict;
use seaworthy_record::violation::Property;

const STOP: &str = r#""end": { "stop": "checked" }"#;

#[test]
fn a_call_meets_only_the_expectation_that_it_has_earned() {
    let put = r#"{ "call": { "put": { "key": "k", "value": "1" } } }"#;
    let timeout = r#""get": "k", "to": 2, "within": "20ms""#;
    for (call, met, unmet) in [
        (r#""get": "k""#, r#"{ "value": "1" }"#, r#"{ "value": "2" }"#),
        (r#""get": "k""#, r#""ok""#, r#""not_found""#),
        (r#""get": "other""#, r#""not_found""#, r#"{ "value": "" }"#),
        (r#""cas": { "key": "k", "expected": "1", "value": "2" }"#, r#""ok""#, r#""mismatch""#),
        (r#""get": "k", "to": 1"#, r#""not_leader""#, r#""timeout""#),
        (timeout, r#""timeout""#, r#""not_leader""#),
    ] {
        for (expected, verdict) in [(met, Verdict::Passed), (unmet, Verdict::Failed)] {
            // The run itself waits for this call, after the last step.
            let last = format!(r#"{{ "call": {{ {call}, "expect": {expected}, "wait": false }} }}"#);
            let fields = format!(r#"{STOP}, "steps": [{{ "elect": 0 }}, {put}, {{ "crash": 2 }}, {last}]"#);
            assert_eq!(play(&scenario(&fields)).verdict, verdict, "{last}");
        }
    }
}

#[test]
fn a_step_fails_if_its_demand_is_just_missed() {
    for (met, missed) in [
        (
            r#""pick": { "name": "a", "from": "up", "count": 2 }"#,
            r#""pick": { "name": "a", "from": "up", "count": 3 }"#,
        ),
        (
            r#""propose": { "command": "x", "to": "isolated" }"#,
            r#""propose": { "command": "x", "to": "isolated", "expect": "refused" }"#,
        ),
        (
            r#""propose": { "command": "x", "to": 1, "expect": "refused" }"#,
            r#""propose": { "command": "x", "to": 2, "expect": "refused" }"#,
        ),
        (
            r#""until": { "that": { "up": 2 }, "within": "1ms" }"#,
            r#""until": { "that": { "elapsed": { "at_least": "1s" } }, "within": "1ms" }"#,
        ),
        (r#""elect": 0"#, r#""elect": 2"#),
        (r#""snapshot": 1"#, r#""snapshot": 2"#),
        (r#""lose_file": { "nodes": 2, "file": "log" }"#, r#""lose_file": { "nodes": 1, "file": "log" }"#),
    ] {
        for (step, verdict) in [(met, Verdict::Passed), (missed, Verdict::Failed)] {
            let fields = format!(r#"{STOP}, "steps": [{{ "elect": 0 }}, {{ "crash": 2 }}, {{ {step} }}]"#);
            assert_eq!(play(&scenario(&fields)).verdict, verdict, "{step}");
        }
    }
}

#[test]
fn always_fails_for_a_predicate_that_is_false_only_for_a_moment() {
    let always = r#"{ "always": { "that": { "count": { "of": "candidates", "equals": 0 } }, "for": "1s" } }"#;
    assert_eq!(play(&scenario(&format!(r#"{STOP}, "steps": [{always}]"#))).verdict, Verdict::Failed);
}

#[test]
fn only_the_expected_violation_counts_as_expected() {
    let expected = Property::ElectionSafety;
    for (up, verdict) in [(3, Verdict::FailedToFail(expected)), (2, Verdict::Failed)] {
        let steps = format!(r#""steps": [{{ "assert": {{ "up": {up} }} }}]"#);
        let fields = format!(r#"{STOP}, "expect": {{ "violation": "{expected}" }}, {steps}"#);
        assert_eq!(play(&scenario(&fields)).verdict, verdict);
    }
}

#[test]
fn only_what_exceeds_the_assumptions_of_leases_waives_read_safety() {
    let clock = |change| format!(r#""steps": [{{ "set_clock": {{ "nodes": 0, {change} }} }}]"#);
    let restart =
        |raft| format!(r#""steps": [{{ "restart_with": {{ "nodes": 0, "raft": {{ {raft} }} }} }}]"#);
    let one_without = r#""node_options": { "2": { "lease_reads": false } }"#;
    let redirect = |to, reaches| {
        format!(
            r#"{one_without}, "steps": [{{ "redirect": {{ "from": 0, "to": {to}, "reaches": {reaches} }} }}]"#
        )
    };
    let stricter = r#""node_options": { "2": { "clock_drift_max": "0.5%" } }"#;

    for (fields, is_waived) in [
        (clock(r#""drift": "-1%""#), false),
        (clock(r#""drift": "-1.1%""#), true),
        (clock(r#""periodic": { "amplitude": "1%", "period": "1s" }"#), false),
        (clock(r#""periodic": { "amplitude": "1.1%", "period": "1s" }"#), true),
        (clock(r#""step": "1ms""#), true),
        (format!(r#"{stricter}, {}"#, clock(r#""drift": "1%""#)), true),
        (format!(r#""check_anyway": ["read_safety"], {}"#, clock(r#""step": "1ms""#)), false),
        (r#""clocks": { "1": { "periodic": { "amplitude": "2%", "period": "1s" } } }"#.into(), true),
        (r#""clocks": { "1": { "offset": "1s" } }"#.into(), false),
        (r#""node_options": { "1": { "election_timeout": ["150ms", "1s"] } }"#.into(), false),
        (restart(r#""election_timeout": ["150ms", "1s"]"#), false),
        (restart(r#""election_timeout": ["151ms", "300ms"]"#), true),
        (restart(r#""clock_drift_max": "2%""#), true),
        (restart(r#""lease_reads": false"#), true),
        (redirect(1, 2), true),
        (redirect(2, 1), false),
    ] {
        let outcome =
            passes(&format!(r#"{STOP}, "raft": {{ "check_quorum": true, "lease_reads": true }}, {fields}"#));
        let found = outcome.waived().iter().any(|(property, _)| *property == Property::ReadSafety);
        assert_eq!(found, is_waived, "{fields}");
    }
}
