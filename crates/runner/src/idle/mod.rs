//! Finds the steps of a written scenario that did nothing, so that a pass says what it has not tested.
//!
//! `tracker` follows the steps of a run, `trigger` the effects that come later, `answers` the requests to
//! nodes, and `written` finds what the file alone shows. Must not add a record or change the run.

mod answers;
mod report;
mod tracker;
mod trigger;
mod written;

pub use report::{IdleReason, IdleStep, IdleSteps};
pub use tracker::IdleTracker;
pub(crate) use trigger::Trigger;

use crate::Driver;
use crate::adapter::Request;
use seaworthy_checker::violation::{Facts, Violation};
use seaworthy_node::Convention;
use seaworthy_scenario::{Predicate, Scenario};
use sim_core::ProcessId;

impl Driver<'_> {
    pub(crate) fn idle(&mut self) -> &mut IdleTracker {
        &mut self.sim.observer_mut().idle
    }

    pub(crate) fn answers_late(&self, node: ProcessId) -> bool {
        self.kinds[node].declaration().follows(Convention::LateAnswers)
    }

    /// Tracks a request that a step is about to send to a node.
    pub(crate) fn track_request(&mut self, node: ProcessId, request: &Request) {
        let number = self.sim.next_request();
        self.sim.observer_mut().requests.replies.await_request(number, request);
        if self.idle().is_on() {
            let is_late = self.answers_late(node);
            self.idle().answers.add(number, node, request, is_late);
        }
    }

    /// Ends the wait for the triggers that fire without a record.
    pub(crate) fn poll_triggers(&mut self) {
        while let Some(index) = self.sim.observer().idle.position(|trigger| trigger.has_fired(&self.sim)) {
            self.idle().fire(index);
        }
    }

    /// Tracks a step that waits or checks, and so gets no result from its faults and requests.
    pub(crate) fn track_step(&mut self, verb: &'static str, reason: Option<IdleReason>) {
        let path = self.path.in_file();
        self.idle().add(path, verb, reason);
    }

    /// Tracks a step whose predicate holds, perhaps only because it is about no node or no command.
    pub(crate) fn track_predicate(&mut self, verb: &'static str, predicate: &Predicate) {
        if self.sim.observer().idle.is_on() {
            let reason = match predicate {
                Predicate::NotCommitted(it) if self.idle().unproposed.contains(&it.command) => {
                    Some(IdleReason::NotProposed(it.command.clone()))
                }
                _ => self.empty_target(predicate).map(IdleReason::NoNode),
            };
            self.track_step(verb, reason);
        }
    }

    /// Returns a target of a predicate that matches no node. The other predicates fail in that case.
    fn empty_target(&self, predicate: &Predicate) -> Option<String> {
        let targets = match predicate {
            Predicate::NoLeader(it) => vec![&it.among],
            Predicate::Committed(it) => vec![&it.among],
            Predicate::NotCommitted(it) => vec![&it.among],
            Predicate::Messages(it) => vec![&it.from, &it.to],
            Predicate::MessageBytes(it) => vec![&it.from, &it.to],
            Predicate::Reads(it) => vec![&it.at],
            _ => return predicate.parts().iter().find_map(|part| self.empty_target(part)),
        };

        let is_empty = |target: &&_| self.evaluator().resolve(target, None).is_ok_and(|it| it.is_empty());
        targets.into_iter().flatten().find(is_empty).map(ToString::to_string)
    }

    /// Returns the idle steps of a run that has ended. If a failure has cut it short, what has not fired yet
    /// does not count.
    pub(crate) fn idle_steps(&mut self, scenario: &Scenario, is_complete: bool) -> Vec<IdleStep> {
        if !self.sim.observer().idle.is_on() {
            return Vec::new();
        }

        self.poll_triggers();
        let mut steps = written::idle_steps(scenario);
        steps.extend(self.idle().finish(is_complete));

        steps.retain(|step| {
            let is_misspelt =
                matches!(step.reason, IdleReason::UnknownCommand(_) | IdleReason::UnknownKey(_));
            is_misspelt || !scenario.may_do_nothing.iter().any(|verb| verb.as_str() == step.verb)
        });
        steps.sort_by_cached_key(IdleStep::position);
        steps.dedup_by(|later, first| later.step == first.step);
        steps
    }

    /// Returns the first idle step as a violation, if the scenario asks for that.
    pub(crate) fn idle_failure(&self, idle: &[IdleStep]) -> Option<Violation> {
        let first = idle.first().filter(|_| self.scenario.check_steps)?;
        let facts = Facts::StepImpossible { reason: first.to_string() };
        Some(Violation::of(facts, self.now(), None).in_step(&first.step))
    }
}
