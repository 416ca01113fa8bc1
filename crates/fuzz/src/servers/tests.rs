//! Tests of what is drawn for a server.

use crate::{Strategy, draw_for, within_model};
use seaworthy_node::{ClientOperation, Declaration, Program, ServerOffer, Setting};
use seaworthy_scenario::{Scenario, Sleep, Step};
use sim_core::Span;

fn drawn(operations: &[ClientOperation], administration: &[&str]) -> Vec<Scenario> {
    let mut program = Program::default();
    program.has_files = true;
    program.settings = vec![Setting { name: "sync".into(), values: vec!["lazy".into(), "always".into()] }];
    program.server = Some(ServerOffer {
        sizes: vec![3, 1],
        operations: operations.to_vec(),
        administration: administration.iter().map(ToString::to_string).collect(),
        ..ServerOffer::default()
    });

    let node = Declaration::new("server", "1").with_program(program);
    (0..300).map(|seed| draw_for(Strategy::Portfolio, seed, &node)).collect()
}

fn with_everything() -> Vec<Scenario> {
    drawn(
        &[ClientOperation::Put, ClientOperation::Get, ClientOperation::Leader],
        &["compact", "join", "remove"],
    )
}

fn count(scenarios: &[Scenario], word: &str) -> usize {
    scenarios.iter().filter(|scenario| scenario.to_json().contains(&format!("\"{word}\""))).count()
}

#[test]
fn scenarios_are_valid_repeatable_and_within_the_fault_model() {
    assert_eq!(with_everything(), with_everything());
    for scenario in with_everything() {
        let read = Scenario::parse("drawn.json", &scenario.to_json());
        assert_eq!(read.unwrap_or_else(|error| panic!("{}", error.render(false, 100))), scenario);
        assert_eq!(within_model(scenario.clone()), scenario);
        assert!([1, 3].contains(&scenario.nodes));
    }
}

#[test]
fn each_fault_operation_and_setting_is_in_some_runs_and_missing_in_others() {
    let scenarios = with_everything();
    let words = "kill kill_at crash_at shutdown pause partition cut isolate slow_disk drag kills leader \
                 compact join remove lazy always";
    for word in words.split(' ') {
        assert!((10..200).contains(&count(&scenarios, word)), "{word}: {}", count(&scenarios, word));
    }
}

#[test]
fn nothing_is_drawn_that_the_client_does_not_offer() {
    let scenarios = drawn(&[ClientOperation::Put, ClientOperation::Get], &[]);
    for word in ["leader", "administer", "restart_with"] {
        assert_eq!(count(&scenarios, word), 0, "{word}");
    }
}

#[test]
fn some_runs_begin_with_the_long_absence_of_one_node() {
    let is_absence = |scenario: &&Scenario| {
        let steps = &scenario.steps;
        let from_partition = steps.iter().skip_while(|step| !matches!(step, Step::Partition(_)));
        let until_healed = from_partition.take_while(|step| **step != Step::Heal);
        let slept = until_healed.fold(Span::ZERO, |sum, step| match step {
            Step::Sleep(Sleep::For(span)) => sum.plus(*span),
            _ => sum,
        });
        slept >= scenario.raft.election_timeout.0.times(4)
    };
    let count = with_everything().iter().filter(is_absence).count();
    assert!((35..70).contains(&count), "{count}");
}
