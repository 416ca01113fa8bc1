//! Finds the steps of a written scenario that did nothing, so that a pass says what it has not tested.
//!
//! The [`IdleTracker`] follows the records. This module tells it what the steps expect, and `accidents` finds
//! the predicates that hold by accident. [`IdleStep::written`] adds what the file alone shows. Must not add a
//! record or change the run.

mod accidents;

pub(crate) use accidents::Accidents;

use crate::adapter::Request;
use crate::driver::Driver;
use crate::observers::idle::{EarlierEntries, IdleTracker, Impairment, Quality, StepResults};
use crate::observers::{all_nodes, state_of};
use seaworthy_node::Convention;
use seaworthy_outcome::{IdleReason, IdleStep};
use seaworthy_record::record::Hash64;
use seaworthy_record::violation::{Facts, Property, Violation};
use seaworthy_scenario::{Expect, Predicate, Scenario};
use sim_core::{Fault, ProcessId};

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

    /// Returns the tracker after it has learnt the time, which decides whether a fault has lasted.
    fn idle_now(&mut self) -> &mut IdleTracker {
        let now = self.sim.now();
        self.idle().advance_to(now);
        self.idle()
    }

    /// Tracks the lasting faults that a fault begins or ends. It is about to be injected.
    pub(crate) fn track_fault(&mut self, fault: &Fault) {
        if !self.idle().is_on() || !self.sim.has_effect(fault) {
            return;
        }
        self.idle_now().end_impairments_by(fault);

        let (impairment, before, after) = match *fault {
            Fault::SetQuality { from, to, quality } => (
                Impairment::Link(from, to),
                Quality::Link(self.sim.quality(from, to)),
                Quality::Link(quality),
            ),
            Fault::SetDisk { process, ref quality } => {
                let before = Quality::Disk(self.sim.disk_quality(process));
                (Impairment::Disk(process), before, Quality::Disk(**quality))
            }
            _ => {
                if let Some(impairment) = Impairment::of(fault, self.scenario.nodes) {
                    self.idle().begin_impairment(impairment, None);
                }
                return;
            }
        };
        if after.is_worse_than(&before) {
            self.idle().begin_impairment(impairment, Some(before));
        }
    }

    /// Tracks the beginning or the end of an impairment that is no [`Fault`].
    pub(crate) fn track_impairment(&mut self, impairment: Impairment, begins: bool) {
        if begins {
            self.idle_now().begin_impairment(impairment, None);
        } else {
            self.idle_now().end_impairment(Some(impairment));
        }
    }

    /// Notes that the liveness check begins, which removes all pins and ends all faults.
    pub(crate) fn track_healing(&mut self) {
        self.idle().unpin(None);
        self.idle_now().end_impairment(None);
    }

    /// Tracks a step that waits or checks, and so gets no result from its faults and requests.
    pub(crate) fn track_step(&mut self, verb: &'static str, reason: Option<IdleReason>) {
        let path = self.path.in_file();
        self.idle().add(path, verb, reason);
    }

    /// Tracks a step whose predicate holds, perhaps only by accident.
    pub(crate) fn track_predicate(&mut self, verb: &'static str, predicate: &Predicate) {
        if self.idle().is_on() {
            let mut accidents = Accidents::default();
            accidents.observe(&self.evaluator(), predicate);
            self.track_step(verb, accidents.reason());
        }
    }

    /// Tracks an `if` whose condition has this result. A condition may well be about nodes that are missing.
    pub(crate) fn track_condition(&mut self, condition: &Predicate, holds: bool) {
        if self.idle().is_on() {
            let reason = accidents::ambiguity(&self.evaluator(), condition, holds);
            self.track_step("if", reason);
        }
    }

    /// Returns what the steps of a run have done. If a failure has cut it short, what has not fired yet does
    /// not count as idle.
    pub(crate) fn step_results(&mut self, scenario: &Scenario, is_complete: bool) -> StepResults {
        if !self.sim.observer().idle.is_on() {
            return StepResults::default();
        }

        self.poll_triggers();
        let StepResults { idle, mut effective } = self.idle_now().finish(is_complete);
        let mut steps = IdleStep::written(scenario);
        for written in &steps {
            effective.remove(&written.step);
        }
        steps.extend(idle.into_iter().filter(|step| !step.is_allowed(scenario)));

        // The failure names the error. If the scenario expects a failure, only the line shows that it is none
        // of the cluster.
        if !is_complete && scenario.expect != Expect::Violation(Property::Expectation) {
            let failed = self.path.in_file();
            steps.retain(|step| step.step != failed || !matches!(step.reason, IdleReason::NotEvaluated(_)));
        }
        IdleStep::sort_and_dedup(&mut steps);
        StepResults { idle: steps, effective }
    }

    /// Returns the first idle step as a violation, if the scenario asks for that.
    pub(crate) fn idle_failure(&self, idle: &[IdleStep]) -> Option<Violation> {
        if !self.scenario.check_steps {
            return None;
        }

        let first = idle.first()?;
        let facts = Facts::StepImpossible { reason: first.to_string() };
        Some(Violation::of(facts, self.now(), None).in_step(&first.step))
    }

    /// Watches a command that a step is about to propose as these bytes, if a predicate may name it. Returns
    /// its entries if it was proposed before.
    pub(crate) fn watch_proposal(&mut self, text: &str, bytes: &[u8]) -> Option<EarlierEntries> {
        if !self.idle().proposals.may_be_named(text) {
            return None;
        }

        let command = Hash64::of_command(bytes);
        let requests = &mut self.sim.observer_mut().requests;
        if !requests.is_watched(command) {
            requests.watch(command);
            return None;
        }

        let applied = requests.watched_indexes(command).map_or(0, |indexes| indexes.last);
        let pending = all_nodes(&self.sim).filter_map(|node| {
            let state = state_of(&self.sim, node);
            let mut indexes = (state.applied.max(state.log.base()) + 1..=state.log.last_index()).rev();
            let index =
                indexes.find(|index| state.log.get(*index).is_some_and(|it| it.command == command))?;
            Some((index, state.log.term_at(index)?))
        });
        Some(EarlierEntries { command, applied, pending: pending.collect() })
    }
}
