//! Every step and predicate of scenarios, each with a small example.
//!
//! The example of a step must pass, and must fail without the step. So it notices if the step does nothing.

mod accidents;
mod clients;
mod configuration;
mod disks;
mod draws;
mod expectations;
mod host;
mod links;
mod messages;
mod operations;
mod predicate_errors;
mod predicate_fields;
mod predicate_laws;
mod predicates;
mod processes;
mod reads;
mod script;
mod setup;
mod snapshots;
mod step_fields;
mod truth_table;
mod waits;

use crate::support::{fails, passes, play, scenario};
use seaworthy_outcome::Verdict;
use seaworthy_scenario::Step;

/// The verb of a step, and the fields of a scenario that fails without it.
type Example = (&'static str, &'static str);

const EXAMPLES: [&[Example]; 10] = [
    waits::EXAMPLES,
    links::EXAMPLES,
    messages::EXAMPLES,
    processes::EXAMPLES,
    disks::EXAMPLES,
    configuration::EXAMPLES,
    snapshots::EXAMPLES,
    reads::EXAMPLES,
    clients::EXAMPLES,
    operations::EXAMPLES,
];

/// Removes all steps with this verb, also from nested steps.
fn remove(steps: &mut Vec<Step>, verb: &str) {
    steps.retain(|step| step.verb() != verb);
    for step in steps {
        if let Step::Repeat(repeat) = step {
            remove(&mut repeat.steps, verb);
        }
    }
}

/// Asserts that each example passes, and fails without its step.
fn assert_effects(examples: &[Example]) {
    for (verb, fields) in examples {
        let outcome = passes(fields);
        let mut shortened = scenario(fields);
        remove(&mut shortened.steps, verb);
        assert_ne!(shortened.steps.len(), scenario(fields).steps.len(), "no {verb} in its example: {fields}");
        let verdict = play(&shortened).verdict;
        assert_ne!(verdict, Verdict::Passed, "it passes without {verb}: {fields}");
        assert!(outcome.records > 0);
    }
}

#[test]
#[ignore = "slow"]
fn runs_of_the_examples_are_reproducible() {
    for (verb, fields) in EXAMPLES.into_iter().flatten() {
        let scenario = scenario(fields);
        let one = play(&scenario);
        let two = play(&scenario);
        assert_eq!((one.digest, one.records), (two.digest, two.records), "{verb}: {fields}");
    }
}

#[test]
fn every_verb_has_an_example() {
    // These are in most other examples, or in `scenario_semantics.rs`.
    let elsewhere =
        ["sleep", "until", "assert", "always", "bind", "pick", "mark", "note", "choose", "if", "propose"];
    // These need a whole program. The tests of engines/go and of servers have one.
    let of_programs =
        ["stall", "stall_randomly", "release_threads", "administer", "await_service", "reset_connections"];
    let shown: Vec<&str> = EXAMPLES.into_iter().flatten().map(|(verb, _)| *verb).chain(of_programs).collect();
    let missing: Vec<&str> =
        Step::verbs().filter(|verb| !shown.contains(verb) && !elsewhere.contains(verb)).collect();
    assert_eq!(missing, [""; 0]);
}
