//! A disk may be wiped without a waiver once the cluster no longer relies on it, and only then.

use crate::support::scenario;
use seaworthy::{Outcome, Run, Verdict};
use test_host::bulk;

const REMOVE: &str = r#"{ "change": { "changes": "-f", "expect": "accepted" } }, { "sleep": "300ms" }"#;
const LEARN: &str =
    r#"{ "change": { "changes": "learner +f", "expect": "accepted" } }, { "sleep": "300ms" }"#;
const PROMOTE: &str = r#"{ "change": { "changes": "+f", "expect": "accepted" } }, { "sleep": "300ms" }"#;
const CRASH: &str = r#"{ "crash": "f" }"#;
const WIPE: &str = r#"{ "wipe": "f" }"#;
const RESTART: &str = r#"{ "restart": "f" }"#;
const WAIT: &str = r#"{ "sleep": "300ms" }"#;

fn outcomes(fields: &str, steps: &[&str]) -> impl Iterator<Item = Outcome> + use<> {
    let clients = r#""raft": { "preset": "production" }, "workload": { "clients": 2, "operations": 40 }"#;
    let scenario = scenario(&format!(r#"{fields} {clients}, "steps": [LED, {}]"#, steps.join(", ")));
    (0..bulk(12, 400)).map(move |seed| Run::new(&scenario).seed(seed).run().expect("this build has the bug"))
}

#[track_caller]
fn assert_waives(is_waived: bool, fields: &str, steps: &[&str]) {
    for outcome in outcomes(fields, steps) {
        let result = (outcome.verdict, !outcome.waived().is_empty());
        assert_eq!(
            result,
            (Verdict::Passed, is_waived),
            "seed {}: {steps:?}: {:?}",
            outcome.seed,
            outcome.violations
        );
    }
}

#[test]
#[ignore = "slow"]
fn replacing_a_disk_by_the_book_waives_nothing_in_any_order() {
    assert_waives(false, "", &[CRASH, REMOVE, WIPE, RESTART, LEARN, PROMOTE]);
    assert_waives(false, "", &[CRASH, WIPE, REMOVE, LEARN, RESTART, WAIT, PROMOTE]);
    assert_waives(false, "", &[REMOVE, CRASH, WAIT, LEARN, WIPE, RESTART, WAIT, PROMOTE]);
    assert_waives(false, "", &[REMOVE, CRASH, WIPE]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_the_cluster_may_still_count_on_waives() {
    assert_waives(true, "", &[CRASH, WIPE, RESTART, REMOVE]);
    // It has acknowledged entries as a learner.
    assert_waives(true, "", &[REMOVE, LEARN, CRASH, WIPE, RESTART]);
    // The removal is not committed.
    assert_waives(true, "", &[r#"{ "isolate": "g" }"#, CRASH, r#"{ "change": "-f" }"#, WIPE, RESTART]);
    // An acknowledgement of its old log arrives after it was added again.
    let hold = r#"{ "hold": { "from": "f", "to": "l" } }"#;
    let release = r#"{ "release": { "from": "f", "to": "l" } }"#;
    assert_waives(true, "", &[hold, WAIT, CRASH, REMOVE, LEARN, release, WAIT, WIPE, RESTART]);
}

/// Node 4 forgets the later term, and so completes the quorum of a node that has missed both that term and
/// the removal.
#[test]
fn a_leader_or_candidate_that_has_missed_the_removal_waives() {
    let hold = |from, to| format!(r#"{{ "hold": {{ "from": {from}, "to": {to} }} }}"#);
    let candidate =
        [hold("3", "[0, 1, 4]"), hold("0", "3"), r#"{ "campaign": 3 }, { "sleep": "90ms" }"#.into()]
            .join(", ");
    let leader = r#"{ "isolate": 4 }, { "campaign": 3 }, { "sleep": "90ms" }, "heal", { "partition": [[2, 3], [0, 1, 4]] },
        { "propose": { "to": 3, "command": "stale" } }, { "sleep": "90ms" }"#;
    for (stale, then) in [
        (&*candidate, r#"{ "release": { "from": 3, "to": 4 } }"#),
        (leader, r#""heal", { "isolate": [0, 1, 2] }"#),
    ] {
        let split = if stale == leader { r#""heal", { "isolate": 3 },"# } else { "" };
        let scenario = scenario(&format!(
            r#""nodes": 5, "raft": {{ "election_timeout": ["10s", "20s"], "noop_on_election": true }}, "steps": [{stale},
            {{ "campaign": 0 }}, {WAIT}, {split} {WAIT}, {{ "change": {{ "to": 0, "changes": "-4", "expect": "accepted" }} }},
            {WAIT}, {{ "crash": 4 }}, {WAIT}, {{ "wipe": 4 }}, {{ "restart": 4 }}, {then}, {WAIT}],
            "end": {{ "stop": "enough" }}"#
        ));
        let outcome = Run::new(&scenario).run().unwrap();
        assert!(
            outcome.verdict == Verdict::Passed && !outcome.tolerated().is_empty(),
            "{:?}",
            outcome.violations
        );
    }
}

/// Both start in the first configuration, of which they are a quorum.
#[test]
fn two_removed_nodes_of_three_that_are_wiped_together_waive() {
    let both = [REMOVE, CRASH, WIPE].map(|step| step.replace("f\"", "g\""));
    assert_waives(true, "", &[REMOVE, &both[0], CRASH, &both[1], WIPE, &both[2], RESTART]);
}

#[cfg(feature = "mutations")]
#[test]
fn a_wipe_that_waives_nothing_is_not_blamed_for_a_bug() {
    let scenario = scenario(&format!(
        r#""nodes": 4, "mutation": "commit_not_capped",
        "raft": {{ "election_timeout": ["10s", "20s"], "noop_on_election": true }},
        "steps": [{{ "campaign": 2 }}, {WAIT}, {{ "change": "-0" }}, {WAIT}, {{ "crash": 0 }}, {{ "wipe": 0 }},
        {{ "isolate": 2 }}, {{ "propose": {{ "to": 2, "command": "lost" }} }}, {{ "campaign": 3 }}, {WAIT}, "heal", {WAIT}]"#
    ));
    let outcome = Run::new(&scenario).run().unwrap();
    assert_eq!(
        (outcome.violation().map(|found| found.property.name()), outcome.lost_entry()),
        (Some("commit_legality"), None)
    );
}

#[cfg(feature = "mutations")]
#[test]
fn wiping_a_removed_node_hides_no_bug() {
    let fields = r#""nodes": 4, "mutation": "retry_applied",
        "network": { "links": [{ "from": "all", "to": "clients", "loss": "30%" }] },"#;
    let late = r#"{ "repeat": { "times": 20, "steps": [
        { "call": { "op": { "append": { "key": "a", "value": "b" } }, "within": "1min" } }] } }"#;
    let text = format!(
        r#"{fields} "raft": {{ "preset": "production" }}, "steps": [LED, {}]"#,
        [REMOVE, CRASH, WIPE, RESTART, late].join(", ")
    );
    let outcome = Run::new(&scenario(&text)).run().unwrap();
    assert_eq!(
        (outcome.violation().map(|found| found.property.name()), outcome.waived()),
        (Some("exactly_once"), vec![])
    );
}
