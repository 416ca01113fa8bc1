//! Shrinking keeps the cause of a failure, reports its progress, and saves a scenario with the same verdict.

use super::{first_failure, shrunk};
use crate::support::{example_scenarios, program, scenario, text};
use seaworthy_failure::shrink::{Progress, shrink_with_progress};
use seaworthy_fuzz::LIMITS;
use seaworthy_record::violation::Violation;
use seaworthy_runner::Run;
use seaworthy_scenario::{Scenario, Step};
use std::sync::mpsc;
use test_host::{assert_omits, bulk};

fn violation(scenario: &Scenario, seed: u64) -> Option<Violation> {
    Run::new(scenario).seed(seed).run().expect("the build has the bug").violation().cloned()
}

/// Shrinks these steps with every seed that fails in the last of them, and returns the reproductions.
fn reproductions(steps: &str) -> Vec<(Scenario, Violation)> {
    let original =
        scenario(&format!(r#""nodes": 5, "steps": [LED, {steps}], "end": {{ "stop": "it has failed" }}"#));
    let last = format!("steps[{}]", original.steps.len() - 1);
    let reproduce = |seed| {
        let before = violation(&original, seed).filter(|found| found.step.as_deref() == Some(&last))?;
        let result = shrunk(&original, seed);
        let after = result.outcome.violation().expect("a reproduction fails").clone();
        assert_eq!(after.signature(), before.signature(), "seed {seed}");
        assert!(result.scenario.steps.len() < original.steps.len(), "seed {seed}: nothing was removed");
        Some((result.scenario, after))
    };
    let found: Vec<_> = (0..bulk(3, 40)).filter_map(reproduce).collect();
    assert!(!found.is_empty(), "no seed fails: {steps}");
    found
}

fn has(scenario: &Scenario, verb: &str) -> bool {
    scenario.steps.iter().any(|step| step.verb() == verb)
}

/// Returns whether the scenario passes if it waits for its last assertion.
fn passes_with_until(reproduction: &Scenario, predicate: &str) -> bool {
    let mut patient = reproduction.clone();
    assert!(matches!(patient.steps.pop(), Some(Step::Assert(_))), "{}", reproduction.to_text());
    patient.steps.extend(scenario(&format!(r#""steps": [{{ "until": {{ "that": {predicate} }} }}]"#)).steps);
    violation(&patient, patient.seed.0).is_none()
}

#[test]
#[ignore = "slow"]
fn an_assertion_that_comes_too_early_keeps_the_step_that_ends_the_fault() {
    let all = r#"{ "synced": { "among": "all" } }"#;
    for (fault, end) in [
        (r#"{ "partition": [["f"], "all but f"] }"#, r#""heal""#),
        (r#"{ "isolate": "f" }"#, r#"{ "reconnect": "f" }"#),
        (r#"{ "crash": "f" }"#, r#"{ "restart": "f" }"#),
        (r#"{ "pause": "f" }"#, r#"{ "resume": "f" }"#),
    ] {
        let steps =
            format!(r#"{fault}, {{ "propose": "k" }}, {{ "sleep": "90ms" }}, {end}, {{ "assert": {all} }}"#);
        for (reproduction, _) in reproductions(&steps) {
            assert!(passes_with_until(&reproduction, all), "{}", reproduction.to_text());
        }
    }
}

#[test]
#[ignore = "slow"]
fn an_assertion_about_a_command_keeps_the_command() {
    let committed = r#"{ "committed": { "command": "k" } }"#;
    for (reproduction, _) in reproductions(&format!(r#"{{ "propose": "k" }}, {{ "assert": {committed} }}"#)) {
        assert!(passes_with_until(&reproduction, committed), "{}", reproduction.to_text());
    }
    let lost = format!(
        r#"{{ "isolate": "l" }}, {{ "propose": {{ "to": "l", "command": "k" }} }},
        {{ "until": {{ "that": {{ "single_leader": {{ "not": "l" }} }} }} }}, {{ "propose": "other" }}, {{ "sleep": "90ms" }},
        "heal", {{ "until": {{ "that": {committed}, "within": "1s" }} }}"#
    );
    for (reproduction, _) in reproductions(&lost) {
        assert!(has(&reproduction, "propose") && has(&reproduction, "isolate"), "{}", reproduction.to_text());
    }
}

#[test]
#[ignore = "slow"]
fn a_leader_that_has_crashed_does_not_become_one_that_was_never_elected() {
    for (reproduction, _) in
        reproductions(r#"{ "crash": "l" }, { "sleep": "20ms" }, { "assert": "single_leader" }"#)
    {
        assert!(has(&reproduction, "until") && has(&reproduction, "crash"), "{}", reproduction.to_text());
    }
}

#[test]
#[ignore = "slow"]
fn a_number_that_is_too_high_does_not_become_one_that_is_too_low() {
    let steps = r#"{ "propose": { "command": "k", "count": 6 } }, { "sleep": "200ms" },
        { "assert": { "last_index": { "of": 0, "equals": 3 } } }"#;
    for (reproduction, violation) in reproductions(steps) {
        let found = violation.what.rsplit_once("node 0 is ");
        assert!(
            found.is_some_and(|(_, index)| index.parse::<u64>().unwrap() > 3),
            "{}",
            reproduction.to_text()
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_examples_of_injected_bugs_keep_their_rule() {
    let examples = example_scenarios().into_iter().filter(|(_, example)| example.mutation.is_some());
    for (path, example) in examples.step_by(bulk(16, 1)) {
        let before = violation(&example, example.seed.0).expect("the example shows its bug");
        let after = shrunk(&example, example.seed.0).outcome;
        let after = after.violation().expect("a reproduction fails");
        assert_eq!((after.rule_id(), after.signature()), (before.rule_id(), before.signature()), "{path:?}");
    }
}

#[test]
#[ignore = "slow"]
fn progress_counts_candidates_up_and_steps_down_and_changes_no_result() {
    let (scenario, outcome) = first_failure("truncate_on_any_append");
    let (sender, receiver) = mpsc::channel();
    let result =
        shrink_with_progress(&scenario, outcome.seed, LIMITS, move |progress| sender.send(progress).unwrap());
    assert_eq!(result.unwrap(), Some(shrunk(&scenario, outcome.seed)));
    let seen: Vec<Progress> = receiver.iter().collect();
    assert!(seen.iter().zip(1..).all(|(progress, number)| progress.candidates == number));
    let steps: Vec<usize> = seen.iter().filter_map(|progress| progress.steps).collect();
    assert!(steps.is_sorted_by(|before, after| before >= after) && steps.first() > steps.last(), "{steps:?}");
}

#[test]
#[ignore = "slow"]
fn a_saved_reproduction_has_the_verdict_of_what_was_shrunk() {
    let folder = tempfile::tempdir().unwrap();
    let call = |line: &str| {
        let output = program().current_dir(&folder).args(line.split(' ')).output().unwrap();
        (output.status.code().unwrap(), text(&output.stdout), text(&output.stderr))
    };
    let (_, _, errors) = call("fuzz --seed 4 --jobs 1 --mutation vote_not_persisted --capsules .");
    assert_eq!(errors.matches("shrinking the failure").count(), 1, "{errors}");
    let names =
        std::fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let capsule = names.into_iter().find(|name| name.ends_with(".json")).unwrap();
    assert_eq!(call(&format!("shrink {capsule} --output new.json -q")), (0, String::new(), String::new()));
    assert_eq!(
        call(&format!("shrink {capsule}")).1,
        std::fs::read_to_string(folder.path().join("new.json")).unwrap()
    );
    for file in [&capsule, "new.json"] {
        let (code, printed, _) = call(&format!("run {file}"));
        assert!(code == 1 && printed.contains("FAIL"), "{file}: {printed}");
        assert_omits(&printed, &["PASS"]);
    }
    // The reproduction of a scenario that expects the violation expects it too.
    call("shrink example:vote_not_persisted --output again.json");
    assert_eq!(call("run again.json").0, 0);
}
