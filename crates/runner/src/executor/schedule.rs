//! Logs the executed steps, and executes schedules that no longer fit the run exactly.
//!
//! Owns what happens to a step that cannot be executed. A schedule that was shortened,
//! or written by an older version, may ask for messages that no node sends. It can be executed approximately,
//! and the log then says what happened instead.

use crate::driver::Halt;
use crate::driver::log::{How, Manner, Nearest};
use crate::driver::step_results::PartialResult;
use crate::executor::Executor;
use seaworthy_record::violation::Property;
use seaworthy_scenario::{Crash, Family, MessageKind, Nodes, Step, Target};
use sim_core::{MessageId, ProcessId};

impl Executor<'_> {
    /// Executes a step of the scenario, and records its result unless it is done.
    pub fn step_with_result(&mut self, step: &Step) -> Result<(), Halt> {
        // The faults and requests of such a step are only attempts, or belong to its inner steps.
        if is_flow(step) {
            return self.step(step);
        }

        if self.driver.idle().is_on() {
            let path = self.driver.path.in_file();
            self.driver.idle().begin_step(path, step);
        }
        self.driver.result = PartialResult::OPEN;
        let executed = self.step(step);
        let result = self.driver.result.settle();

        self.driver.idle().end_step(executed.is_ok().then_some(result));
        executed?;

        self.driver.record_result(result);
        Ok(())
    }

    pub(crate) fn step(&mut self, step: &Step) -> Result<(), Halt> {
        self.driver.cluster_kind().prepare_step(&mut self.driver, step)?;
        match &self.driver.log {
            Some(log) if !is_flow(step) => self.logged(log.manner, step),
            _ => self.execute(step),
        }
    }

    fn logged(&mut self, manner: Manner, step: &Step) -> Result<(), Halt> {
        let after = self.driver.now();
        let is_lenient = manner != Manner::Strict;
        let concrete = match self.concrete(step) {
            Ok(concrete) => concrete,
            // This fails again, with the reason.
            Err(_) if !is_lenient => return self.execute(step),
            Err(_) => {
                self.driver.log_step(after, step.clone(), How::Skipped);
                return Ok(());
            }
        };
        if concrete.has_no_target() {
            // For example `restart: crashed` when no node is down. There is nothing to log.
            return self.execute(step);
        }

        let result = self.execute(step);
        let delivered = self.driver.log.as_mut().and_then(|log| log.delivered.take());
        let is_impossible = matches!(&result,
            Err(Halt::Failed(violation)) if violation.property == Property::Expectation);
        if is_impossible && is_lenient {
            self.driver.log_step(after, concrete, How::Skipped);
            return Ok(());
        }

        let (step, how) = match (concrete, delivered) {
            (Step::DeliverOne(one), Some((id, is_exact))) => {
                let term = Some(id.epoch);
                let nth = Some(id.ordinal);
                let kind = MessageKind::from_index(id.kind);
                let one = seaworthy_scenario::DeliverOne { kind, term, nth, ..one };
                (Step::DeliverOne(one), if is_exact { How::Exactly } else { How::Approximately })
            }
            (Step::Shutdown(Nodes { nodes }), _) if !self.driver.kinds.stop_themselves() => {
                self.driver.log_step(self.driver.now(), Step::Crash(Crash::of(nodes)), How::Exactly);
                return result;
            }
            (concrete, _) => (concrete, How::Exactly),
        };
        self.driver.log_step(after, step, how);
        result
    }

    /// Returns the step with its targets replaced by node numbers. This affects neither the result nor the
    /// draws of the step.
    fn concrete(&mut self, step: &Step) -> Result<Step, Halt> {
        let mut concrete = step.clone();
        let is_random = concrete.targets_mut().into_iter().any(|target| target.is_random());
        let drawn = is_random.then(|| self.driver.drawn.clone());

        let result = self.driver.result;
        let mut resolve = || {
            for target in concrete.targets_mut() {
                let processes = self.nodes(step, target)?;
                let clients = &self.driver.memory.clients;
                let mut named = processes.iter().map(|process| clients.name(*process));
                *target = match (named.next(), named.next()) {
                    (Some(one), None) => one,
                    _ => Target::List(processes.iter().map(|process| clients.name(*process)).collect()),
                };
            }
            Ok(())
        };
        let resolved = resolve();
        self.driver.result = result;
        if let Some(drawn) = drawn {
            self.driver.drawn = drawn;
        }

        // Drops empty groups.
        let is_empty = |target: &Target| matches!(target, Target::List(items) if items.is_empty());
        match &mut concrete {
            Step::Partition(partition) => partition.groups.retain(|group| !is_empty(group)),
            Step::Change(change) if change.changes.0.len() > 1 => {
                change.changes.0.retain(|one| !is_empty(one.nodes()));
            }
            _ => {}
        }
        resolved.map(|()| concrete)
    }

    /// Returns the message to deliver: the requested one, or one that replaces it.
    pub(crate) fn message_to_deliver(
        &mut self,
        from: ProcessId,
        to: ProcessId,
        matches: impl Fn(&MessageId) -> bool,
        is_like_it: impl Fn(&MessageId) -> bool,
    ) -> Option<MessageId> {
        let mut held = self.driver.sim.held_on(from, to);
        let exact = self.driver.sim.held_on(from, to).find(matches);
        let found = match (exact, self.driver.log.as_ref().map(|log| log.manner)) {
            (Some(id), _) => Some((id, true)),
            (None, Some(Manner::AsNear(Nearest::Oldest))) => held.find(is_like_it).map(|id| (id, false)),
            (None, Some(Manner::AsNear(Nearest::Newest))) => held.rfind(is_like_it).map(|id| (id, false)),
            (None, Some(Manner::Strict) | None) => None,
        };
        drop(held);

        if let Some(log) = &mut self.driver.log {
            log.delivered = found;
        }
        found.map(|(id, _)| id)
    }
}

/// Whether a step waits, checks, remembers or chooses. The steps that it leads to are logged instead.
#[must_use]
pub fn is_flow(step: &Step) -> bool {
    step.family() == Family::Flow || matches!(step, Step::AwaitClients(_) | Step::Elect(_) | Step::Replace(_))
}
