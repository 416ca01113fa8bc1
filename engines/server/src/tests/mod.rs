//! Whole runs on an engine without programs, whose nodes and clients misbehave as a test says.
//!
//! A case is a [`Fake`], the steps of a scenario, and the [summary](Ran::summary) of its run.

mod brief;
mod clients;
mod declarations;
mod ends;
mod engine;
mod hooks;
mod quorums;
mod script;
mod service;
mod store;

use core::sync::atomic::{AtomicU32, Ordering};
use engine::{Journal, ScriptedEngine};
use script::Fake;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;
use sim_core::ProcessId;
use std::sync::Arc;

/// Lets the first seconds of a script pass.
const SLEEP: &str = "{ 'sleep': '3s' }";

/// A run that has ended.
struct Ran {
    outcome: Outcome,
    journal: Journal,
}

impl Fake {
    /// Runs the steps of a scenario, which are JSON with single quotes.
    fn run(mut self, steps: &str) -> Ran {
        // The registry belongs to the process, so each run needs its own name.
        static RUNS: AtomicU32 = AtomicU32::new(0);
        let name = format!("fake{}", RUNS.fetch_add(1, Ordering::Relaxed));
        self.server.name.clone_from(&name);

        let text = format!("{{ 'name': 'test', 'nodes': {}, {} 'steps': [{steps}] }}", self.nodes, self.keys);
        let mut scenario = Scenario::parse("test.json", &text.replace('\'', "\""))
            .unwrap_or_else(|error| panic!("{}", error.render(false, 99)));

        let engine = ScriptedEngine::new(self);
        let node = crate::implementation(engine.fake.server.clone(), Arc::new(engine.clone())).unwrap();
        seaworthy_runner::adapt(&mut scenario, node.declaration());
        seaworthy_node::register(node);

        let outcome = Run::new(&scenario).seed(1).run_for_report().unwrap();
        Ran { outcome, journal: engine.journal().clone() }
    }
}

impl Ran {
    /// Returns `passed` or the first violation, and then each kind of warning. `@` names a node.
    fn summary(&self) -> String {
        let mut warnings = Vec::new();
        for warning in self.outcome.caveats.iter().filter_map(|warning| warning.server.as_ref()) {
            warnings.push(at_node(warning.kind.name(), warning.node));
        }
        warnings.sort();
        warnings.dedup();

        let mut words = vec![self.outcome.violations.first().map_or_else(|| "passed".into(), rule_of)];
        words.extend(self.outcome.excused().is_some().then(|| "excused".into()));
        words.extend(warnings);
        words.join(", ")
    }
}

fn rule_of(violation: &Violation) -> String {
    let rule = match violation.rule_id() {
        _ if violation.signature().blames_config() => "mistake",
        _ if violation.signature().lacks_verdict() => "no_verdict",
        Some(rule) => rule.name(),
        None => violation.label(),
    };
    at_node(rule, violation.node)
}

fn at_node(name: &str, node: Option<ProcessId>) -> String {
    node.map_or_else(|| name.into(), |node| format!("{name}@{}", node.0))
}

/// Runs each case, and reports all whose summaries differ.
#[track_caller]
fn assert_runs<'a>(cases: impl IntoIterator<Item = (Fake, &'a str, &'a str)>) {
    let mut differences = Vec::new();
    for (index, (fake, steps, expected)) in cases.into_iter().enumerate() {
        let ran = fake.run(steps);
        let found = ran.summary();
        if found != expected {
            let why = ran.outcome.violations.first().map(Violation::first_line).unwrap_or_default();
            differences.push(format!("case {index}: expected `{expected}`, found `{found}`: {why}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
