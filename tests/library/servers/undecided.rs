//! A test is not green if the search for an order of its commands has given up.

use super::queue::{Command, Queue, queue};
use crate::support::{assert_has, failure, folder, runner};
use core::cell::Cell;
use seaworthy::prelude::*;
use serde_json::Value;
use test_host::needs;

const UNDECIDED: [&str; 3] = ["UNDECIDED", "the search for an order gave up", "replay: "];

fn stack() -> Builder<Service<Queue>> {
    queue().bug("stack")
}

/// Returns steps with a wrong answer of the stack, after more unknown outcomes than a search can order.
fn hard_steps() -> Vec<Value> {
    let call =
        |command: Command| json!({ "call": { "execute": json!(command).to_string(), "within": "1s" } });

    let mut steps = vec![call(Command::Push(100)), call(Command::Push(101)), json!({ "pause": 0 })];
    steps.extend((0..12).map(Command::Push).map(call));
    steps.extend([json!({ "resume": 0 }), json!({ "sleep": "1s" }), call(Command::Pop)]);
    steps
}

fn file_with(steps: &[Value]) -> String {
    json!({ "name": "hard", "nodes": 1, "test_code": { "model": true }, "steps": steps }).to_string()
}

#[test]
#[ignore = "slow"]
fn a_driven_cluster_and_a_folder_fail() {
    needs!(native_engine);
    let message = failure(|| {
        let mut cluster = stack().start();
        for step in hard_steps() {
            cluster.step(step);
        }
    });
    assert_has(&message, &UNDECIDED);

    let folder = folder("undecided");
    std::fs::write(folder.join("hard.json"), file_with(&hard_steps())).unwrap();
    assert_has(&failure(|| stack().check_folder(&folder)), &UNDECIDED);
}

/// Makes a search whose first case has the hard steps, and whose other cases have none.
fn search(cases: u32) {
    let steps = Cell::new(hard_steps());
    let run = |drawn: Scenario| {
        let Scenario { seed, implementation, mutation, test_code, attachments, .. } = drawn;
        let written = Scenario::parse("hard.json", &file_with(&steps.take())).unwrap();
        check(&Scenario { seed, implementation, mutation, test_code, attachments, ..written })
    };
    runner(cases).run(&stack().search().commands(Just(Command::Pop)), run).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_search_fails_if_more_than_a_tenth_of_its_runs_are_undecided() {
    needs!(native_engine);
    search(10);

    let message = failure(|| search(2));
    assert_has(&message, &["a check gave up in 1 of 2 runs"]);
    assert_has(&message, &UNDECIDED);
}
