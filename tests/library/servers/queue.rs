//! Commands of a server's own, and their model.

use super::{client_of_the_queue, client_without_queries, server};
use crate::support::{CAPSULE, assert_has, capsule, failure, found, runner};
use seaworthy::prelude::*;
use seaworthy::scenario::Step;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use test_host::needs;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Push(u32),
    Pop,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Queue(VecDeque<u32>);

impl ServiceModel for Queue {
    type Command = Command;
    type Query = ();
    type Answer = Option<u32>;

    fn apply(&mut self, command: &Command) -> Option<u32> {
        match command {
            Command::Push(element) => {
                assert!(*element != 13, "the model is superstitious");
                self.0.push_back(*element);
                None
            }
            Command::Pop => self.0.pop_front(),
        }
    }

    fn query(&self, (): &()) -> Option<u32> {
        self.0.front().copied()
    }
}

pub(super) fn queue() -> Builder<Service<Queue>> {
    Cluster::builder().server(server().client(client_of_the_queue)).service()
}

fn search(builder: Builder<Service<Queue>>) -> Search<Service<Queue>> {
    let commands = prop_oneof![(0..10_u32).prop_map(Command::Push), Just(Command::Pop)];
    builder.search().commands(commands).queries(Just(())).calls(20..=30)
}

#[test]
#[ignore = "slow"]
fn a_test_makes_typed_calls_and_gets_the_same_run_twice() {
    needs!(native_engine);
    let run = || {
        let mut cluster = queue().nodes(2).start();
        cluster.add_client("other");
        assert_eq!(cluster.call(Command::Push(1)), Ok(None));
        cluster.send("other", Command::Push(2));
        assert_eq!(cluster.query(()), Ok(Some(1)));
        assert_eq!(cluster.call(Command::Pop), Ok(Some(1)));
        cluster.finish().outcome
    };

    let outcome = run();
    assert_eq!(
        outcome.run_stats.operations_judged, 8,
        "the end adds the query three times, and the last command"
    );
    assert_eq!(run().digest, outcome.digest);
}

#[test]
#[ignore = "slow"]
fn a_command_with_an_unknown_outcome_may_take_effect_later() {
    needs!(native_engine);
    let mut cluster = queue().start();
    cluster.query(()).unwrap();
    cluster.pause(0);
    assert_eq!(cluster.call(Command::Push(7)), Err(CallError::Unknown));

    cluster.resume(0);
    cluster.advance(secs(1));
    assert_eq!(cluster.call(Command::Pop), Ok(Some(7)));
}

#[test]
#[ignore = "slow"]
fn the_search_passes_a_queue_and_shrinks_the_failure_of_a_stack() {
    needs!(native_engine);
    runner(3).run(&search(queue()), |scenario| check(&scenario)).unwrap();

    let message = found(search(queue().bug("stack")));
    assert_has(
        &message,
        &["FAIL linearizability", "which no order of the calls allows", "the model is Queue(["],
    );
    let steps = capsule(&message).reproduction.unwrap().scenario.steps;
    assert!(steps.iter().filter(|step| matches!(step, Step::Call(_))).count() <= 5, "{steps:?}");
}

#[test]
#[ignore = "slow"]
fn the_queries_at_the_end_show_a_lost_command() {
    needs!(native_engine);
    let message = failure(|| {
        let mut cluster = queue().bug("no_sync").start();
        cluster.query(()).unwrap();
        cluster.call(Command::Push(7)).unwrap();
        cluster.step(json!({ "crash": { "nodes": 0, "keep": "lose" } }));
    });
    assert_has(
        &message,
        &["the query () returned None", "then the model is Queue([7]), and answers Some(7)"],
    );
}

#[test]
#[ignore = "slow"]
fn commands_without_a_query_get_a_warning_if_the_client_has_queries() {
    needs!(native_engine);
    let is_warned = |server: Server| {
        let mut cluster = Cluster::builder().server(server).service::<Queue>().start();
        cluster.call(Command::Push(7)).unwrap();
        format!("{:?}", cluster.finish().outcome.caveats).contains("nothing has read back its last commands")
    };
    assert!(is_warned(server().client(client_of_the_queue)));
    assert!(!is_warned(server().client(client_without_queries)));
}

#[test]
#[ignore = "slow"]
fn a_search_needs_no_queries() {
    needs!(native_engine);
    let search = queue().search().commands(Just(Command::Pop)).calls(5..=5);
    runner(2).run(&search, |scenario| check(&scenario)).unwrap();
}

/// Warnings bypass the harness, so only another process can count them.
#[test]
#[ignore = "slow"]
fn a_search_without_queries_warns_once() {
    needs!(native_engine);
    let mut test = std::process::Command::new(std::env::current_exe().unwrap());
    let output = test
        .args(["servers::queue::a_search_needs_no_queries", "--exact", "--include-ignored"])
        .output()
        .unwrap();
    let warnings = String::from_utf8(output.stderr).unwrap();
    assert_eq!(warnings.matches(" no query").count(), 1, "{warnings}");
}

#[test]
fn a_panic_of_the_model_is_no_failure_of_the_server() {
    needs!(native_engine);
    let message = failure(|| _ = queue().start().call(Command::Push(13)));
    assert_has(&message, &["the model cannot check the calls: the model is superstitious", "queue.rs:"]);
    assert!(!message.contains(CAPSULE), "{message}");
}
