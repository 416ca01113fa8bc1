//! Faults that react to the protocol, and what a campaign says about the situations that it reached.

use crate::support::{passes, program, scenario};
use seaworthy::{Run, Scenario};
use seaworthy_runner::Done;
use seaworthy_scenario::{Reaction, Trigger};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn provoked(step: &Value, fields: &str) -> Scenario {
    scenario(&format!(
        r#""raft": {{ "check_quorum": true, "lease_reads": true }}, {fields} "steps": [{{ "provoke": {step} }}]"#
    ))
}

/// Returns the steps that a passing run executes.
fn executed(scenario: &Scenario, seed: u64) -> Vec<Done> {
    let mut steps = Vec::new();
    let outcome = Run::new(scenario).seed(seed).log(&mut steps).run().expect("no bug is named");
    assert!(outcome.violations.is_empty() && outcome.waived().is_empty(), "seed {seed}: {outcome:?}");
    assert_eq!(Run::new(scenario).seed(seed).run().expect("no bug is named"), outcome);
    steps
}

fn verbs(step: &Value, fields: &str) -> BTreeSet<&'static str> {
    let scenario = provoked(step, fields);
    (0..8).flat_map(|seed| executed(&scenario, seed)).map(|done| done.step.verb()).collect()
}

#[test]
#[ignore = "slow"]
fn each_trigger_starts_its_operation() {
    let operations = [
        "campaign",
        "transfer",
        "cut",
        "propose",
        "read",
        "transfer",
        "compact",
        "change",
        "reboot",
        "hold_pending",
        "deliver_one",
    ];
    assert_eq!(operations.len(), Trigger::ALL.len());
    for (trigger, verb) in Trigger::ALL.iter().zip(operations) {
        assert!(verbs(&json!({ "on": [trigger], "with": ["heal"] }), "").contains(verb), "{trigger:?}");
    }
}

#[test]
#[ignore = "slow"]
fn each_reaction_acts() {
    let calm = verbs(&json!({ "on": ["write"], "with": ["heal"] }), "");
    assert!(calm.is_subset(&["campaign", "propose", "read"].into()), "{calm:?}");
    // The other two only undo something.
    for reaction in Reaction::ALL.iter().filter(|one| ![Reaction::Heal, Reaction::Deliver].contains(one)) {
        assert!(!verbs(&json!({ "on": ["write"], "with": [reaction] }), "").is_subset(&calm), "{reaction:?}");
    }
}

#[test]
fn messages_keep_their_order_on_a_fifo_network() {
    let verbs = verbs(&json!({ "length": 20 }), r#""network": { "fifo": true },"#);
    assert!(
        verbs.contains("hold") && !verbs.contains("hold_pending") && !verbs.contains("deliver_one"),
        "{verbs:?}"
    );
}

#[test]
fn a_chain_that_is_broken_off_is_the_beginning_of_the_whole_one() {
    let stop = r#""end": { "stop": "only the chain counts" },"#;
    for seed in 0..10 {
        let mut whole = executed(&provoked(&json!({ "length": 20 }), stop), seed);
        let part = executed(&provoked(&json!({ "length": 20, "stop_after": "400ms" }), stop), seed);
        assert!(part.len() < whole.len());
        whole.retain(|done| done.after.at.nanos() <= 400_000_000);
        assert_eq!(part, whole);
    }
}

#[test]
fn reads_stay_checked_only_while_a_node_must_notice_that_its_clock_went_back() {
    for (offset, sleep, is_waived) in [("1min", "1s", false), ("1s", "1s", true), ("1min", "6s", true)] {
        let outcome = passes(&format!(
            r#""raft": {{ "check_quorum": true, "lease_reads": true }}, "clocks": {{ "0": {{ "offset": "{offset}" }} }},
            "steps": [{{ "set_clock": {{ "nodes": 0, "step": "-10s" }} }}, {{ "sleep": "{sleep}" }}],
            "end": {{ "stop": "done" }}"#
        ));
        assert_eq!(!outcome.waived().is_empty(), is_waived, "{offset} {sleep}");
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_names_what_it_never_reached_and_estimates_what_is_left() {
    let situations = |arguments: &str| {
        let output =
            program().args(format!("fuzz --seed 1 --format json {arguments}").split(' ')).output().unwrap();
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["situations"].take()
    };
    let narrow = situations("--runs 20 scenarios/leader_disconnect_reconnect_5.json");
    let wide = situations("--runs 300 --jobs 1");
    let lacks_snapshots =
        |all: &Value| all["never_reached"].as_array().unwrap().contains(&json!("a node takes a snapshot"));
    assert!(lacks_snapshots(&narrow) && !lacks_snapshots(&wide), "{narrow} {wide}");
    assert!(wide["unseen"].as_u64() > Some(20) && narrow["unseen"].as_u64() < Some(5), "{narrow} {wide}");
    assert_eq!(situations("--runs 300 --jobs 2"), wide);
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn a_failure_that_only_the_exhaustive_strategy_finds_replays_from_its_seed() {
    use seaworthy_fuzz::{Strategy, draw_by, explored};
    let bug = "vote_forgotten_on_step_down";
    let drawn = |seed| Scenario { mutation: Some(bug.into()), ..draw_by(Strategy::Explore, seed) };
    let seed =
        (0..300).find(|seed| explored(Strategy::Explore, *seed, drawn(*seed)) != drawn(*seed)).unwrap();
    let output = program()
        .args(["replay", &seed.to_string(), "--strategy", "explore", "--mutation", bug])
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(1));
}
