//! Reproduces a failure of a test's state machine with calls that follow each other.
//!
//! Such a failure depends only on what one replica has been through: commands, retries, restarts and
//! installed snapshots. `log.rs` reads that from the run, and `script.rs` writes it as steps for a quiet
//! cluster. This module shortens the script, and leaves its waits alone, so that the result fails with any
//! seed.
//!
//! A machine that is not deterministic fails only in some runs, so its candidates get several.

mod log;
mod script;

use super::Size;
use super::plan::{self, Plan};
use super::reducer::Reducer;
use log::CallLog;
use script::Item;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{RuleId, Violation};
use seaworthy_scenario::{InitialMembers, RaftOptions, Scenario};
use sim_core::ProcessId;

/// The runs for a candidate that may pass by chance. A hash map with two keys hides in all once in 256 times.
const TRIES: usize = 8;

/// Returns the shortest sequence of calls that fails in the same way as the scenario, if there is one, with
/// the outcome and the size of its run.
pub(super) fn shrunk(
    reducer: &mut Reducer,
    scenario: &Scenario,
    violation: &Violation,
) -> Option<(Plan, Outcome, Size)> {
    let log = reducer.observe_run(scenario, CallLog::default())?;
    let scripts = log.scripts(violation.node.unwrap_or(ProcessId(0)));
    let clusters = clusters(reducer, scenario);
    let mut search = Search { reducer, cluster: clusters.first()?, script: Vec::new(), tries: 1 };

    // The two other rules also have causes in Raft, for which no number of tries finds a sequence.
    let may_need_faults = matches!(violation.rule_id(), Some(RuleId::Panicked | RuleId::InvariantBroken));
    let rounds = if may_need_faults { 1 } else { TRIES / 2 };
    let mut candidates = scripts.iter().cycle().take(rounds * scripts.len());
    candidates.find(|script| search.try_clusters(&clusters, script))?;

    search.remove_items();
    if !search.is_steady() {
        search.tries = TRIES;
    }
    search.merge_clients();
    search.remove_items();
    search.try_clusters(&clusters, &search.script.clone());
    search.simplify_values();
    search.remove_items();

    // The check needs two failures in a row.
    let plan = script::plan(search.cluster, &search.script)?;
    let (outcome, size) = (0..search.tries.pow(2)).find_map(|_| search.reducer.verified(&plan))?;
    Some((plan, outcome, size))
}

/// The shortest script so far that fails, and its cluster.
struct Search<'a> {
    reducer: &'a mut Reducer,
    cluster: &'a Scenario,
    script: Vec<Item>,
    /// The most runs of a candidate.
    tries: usize,
}

impl<'a> Search<'a> {
    /// Keeps a candidate if it fails in the same way. Returns whether it does.
    fn try_on(&mut self, cluster: &'a Scenario, script: Vec<Item>) -> bool {
        let Some(plan) = script::plan(cluster, &script) else { return false };
        let fails = (0..self.tries).any(|_| self.reducer.fails(&plan).is_some());
        if fails {
            self.cluster = cluster;
            self.script = script;
        }
        fails
    }

    fn try_clusters(&mut self, clusters: &'a [Scenario], script: &[Item]) -> bool {
        clusters.iter().any(|cluster| self.try_on(cluster, script.to_vec()))
    }

    fn try_edit(&mut self, edit: impl FnOnce(&mut Vec<Item>)) -> bool {
        let mut script = self.script.clone();
        edit(&mut script);
        script == self.script || !self.reducer.budget.is_spent() && self.try_on(self.cluster, script)
    }

    /// Returns whether the script always gives the same run.
    fn is_steady(&mut self) -> bool {
        let Some(plan) = script::plan(self.cluster, &self.script) else { return true };
        let mut digest = || self.reducer.outcome(&plan.scenario()).map(|outcome| outcome.digest);
        let first = digest();
        (0..TRIES).all(|_| digest() == first)
    }

    /// Removes items: many at once, then fewer, then single ones until none can go.
    fn remove_items(&mut self) {
        let mut chunk = self.script.len().max(1);
        loop {
            let length = self.script.len();
            for begin in (0..length).step_by(chunk).rev() {
                self.try_edit(|script| drop(script.drain(begin..script.len().min(begin + chunk))));
            }

            if chunk == 1 && self.script.len() == length {
                return;
            }
            chunk = chunk.div_ceil(2);
        }
    }

    /// Lets one client make all calls, or else as many as possible.
    fn merge_clients(&mut self) {
        let Some(last) = self.script.iter().rev().find_map(Item::client) else { return };
        self.try_edit(|script| script.iter_mut().for_each(|item| item.set_client(last)));
        for position in 0..self.script.len() {
            self.try_edit(|script| script[position].set_client(last));
        }
    }

    fn simplify_values(&mut self) {
        let Some(simplify) = self.cluster.attachments.simpler_calls() else { return };
        for (position, item) in self.script.clone().into_iter().enumerate() {
            let Item::Call { id, client, operation } = item else { continue };
            simplify(&operation, &mut |operation| {
                self.try_edit(|script| script[position] = Item::Call { id, client, operation })
            });
        }
    }
}

/// Returns the quiet clusters that a script may run on, the simplest first.
fn clusters(reducer: &Reducer, scenario: &Scenario) -> Vec<Scenario> {
    // A learner can lag without an effect on elections, which the seed decides.
    let with_learner = Some(InitialMembers { voters: vec![0], learners: vec![1] });
    let shapes = [(1, None), (2, None), (2, with_learner), (scenario.nodes, scenario.members.clone())];

    let mut clusters = Vec::new();
    for (nodes, members) in shapes {
        let own = Scenario { nodes, members, ..without_faults(scenario) };
        let plain = Scenario { raft: RaftOptions::default(), ..own.clone() };
        let cluster = [plain, own].into_iter().find(|cluster| reducer.may_run(cluster));
        clusters.extend(cluster.filter(|cluster| !clusters.contains(cluster)));
    }
    clusters
}

/// Returns a scenario without steps that has only the code and the options of another one.
fn without_faults(scenario: &Scenario) -> Scenario {
    let Scenario { name, nodes, raft, implementation, mutation, test_code, .. } = scenario.clone();
    let empty = Scenario::new(name, nodes).with_unsaved_of(scenario);
    Scenario { raft, implementation, mutation, test_code, end: plan::over(), ..empty }
}
