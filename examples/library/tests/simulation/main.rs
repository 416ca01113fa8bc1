//! Runs the test that `seaworthy init --library` writes, its Raft with bugs, and other shapes of library.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod bugs;
mod primary;
mod shapes;

include!(concat!(env!("OUT_DIR"), "/template.rs"));

use prop::strategy::ValueTree;
use prop::test_runner::TestRunner;
use seaworthy_library::prelude::*;
use seaworthy_library::seaworthy::{Outcome, Run, Unavailable};
use std::sync::OnceLock;

/// The node of this process, if it is one.
static NODE: OnceLock<Node> = OnceLock::new();

fn note_bugs(node: &Node) {
    NODE.get_or_init(|| node.clone());
}

fn has_bug(name: &str) -> bool {
    NODE.get().is_some_and(|node| node.has_bug(name))
}

fn fixed_cases(count: u32) -> ProptestConfig {
    ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..cases(count) }
}

/// Runs these steps on a cluster of this size, and then the liveness check.
fn run(cluster: Builder, nodes: u16, steps: &str) -> Result<Outcome, Unavailable> {
    let text = format!(r#"{{ "name": "test", "nodes": {nodes}, "steps": [{steps}] }}"#);
    let written = Scenario::parse("test.json", &text).expect("the scenario is valid");
    let replace = move |drawn: &mut Scenario| {
        let implementation = drawn.implementation.take();
        *drawn = Scenario { implementation, mutation: drawn.mutation.take(), ..written.clone() };
    };
    let drawn = cluster.configure(replace).search().new_tree(&mut TestRunner::deterministic());
    Run::new(&drawn.expect("the search draws a scenario").current()).run()
}

/// Returns the signature and the text of the first violation of that run, or nothing if it passes.
fn failure(cluster: Builder, nodes: u16, steps: &str) -> String {
    let outcome = run(cluster, nodes, steps).expect("the run has a verdict");
    outcome.violation().map(|it| format!("{}: {}", it.signature(), it.what)).unwrap_or_default()
}

/// Returns the step that writes a value at a node, which must succeed.
fn put(value: &str, to: &str) -> String {
    format!(r#"{{ "call": {{ "put": {{ "key": "x", "value": "{value}" }}, "to": {to}, "expect": "ok" }} }}"#)
}
