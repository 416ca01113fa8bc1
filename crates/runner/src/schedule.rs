//! Logs the executed steps, and executes schedules that no longer fit the run exactly.
//!
//! Owns the log of a run, and what happens to a step that cannot be executed. A schedule that was shortened,
//! or written by an older version, may ask for messages that no node sends. It can be executed approximately,
//! and the log then says what happened instead.

use crate::driver::hash_of;
use crate::{Driver, Executor, Halt};
use seaworthy_checker::violation::Property;
use seaworthy_scenario::{Crash, Family, MessageKind, Nodes, Step, Target};
use sim_core::{MessageId, ProcessId, Stamp};

/// What to do with steps that cannot be executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Manner {
    /// Fail the run.
    #[default]
    Strict,
    /// Skip the step. A delivery of a message that is not held delivers another message of the same kind on
    /// the same link.
    AsNear(Nearest),
}

/// Which message replaces one that is not held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nearest {
    /// The message that has been held longest.
    Oldest,
    /// The message that was held last.
    Newest,
}

/// An executed or skipped step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// The last record before the step, and the time of the step.
    pub after: Stamp,
    /// The step, with targets replaced by the numbers of the nodes. A delivery names the exact message.
    pub step: Step,
    /// Whether the step was executed.
    pub how: How,
}

/// How a step was executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum How {
    /// As written.
    Exactly,
    /// With another message of the same kind.
    Approximately,
    /// Skipped, because it was not possible.
    Skipped,
}

/// The log of the steps of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    manner: Manner,
    pub(crate) done: Vec<Done>,
    /// The message that the current delivery delivers, and whether it is the requested one.
    delivered: Option<(MessageId, bool)>,
}

impl Log {
    pub(crate) fn new(manner: Manner) -> Self {
        Self { manner, ..Self::default() }
    }
}

impl Driver<'_> {
    fn log_step(&mut self, after: Stamp, step: Step, how: How) {
        if let Some(log) = &mut self.log {
            log.done.push(Done { after, step, how });
        }
    }

    /// Logs an action that is not a step of the scenario, but part of a shutdown or of the liveness check.
    pub(super) fn log_action(&mut self, step: Step) {
        if self.log.is_some() {
            self.log_step(self.now(), step, How::Exactly);
        }
    }
}

impl Executor<'_> {
    pub(super) fn step(&mut self, step: &Step) -> Result<(), Halt> {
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
        // Only the draws of this step are counted below.
        let is_random = concrete.targets_mut().into_iter().any(|target| target.is_random());
        let drawn = is_random
            .then(|| hash_of(&step.to_json()))
            .map(|which| (which, self.driver.drawn.get(&which).copied()));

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
        if let Some((which, times)) = drawn {
            self.driver.drawn.insert(which, times.unwrap_or_default());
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
    pub(super) fn message_to_deliver(
        &mut self,
        (from, to): (ProcessId, ProcessId),
        matches: impl Fn(&MessageId) -> bool,
        is_like_it: impl Fn(&MessageId) -> bool,
    ) -> Option<MessageId> {
        let mut held = self.driver.sim.held_on(from, to);
        let exact = self.driver.sim.held_on(from, to).find(matches);
        let found = match (exact, self.driver.log.as_ref().map(|log| log.manner)) {
            (Some(id), _) => Some((id, true)),
            (None, Some(Manner::AsNear(Nearest::Oldest))) => held.find(is_like_it).zip(Some(false)),
            (None, Some(Manner::AsNear(Nearest::Newest))) => held.rfind(is_like_it).zip(Some(false)),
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
pub(crate) fn is_flow(step: &Step) -> bool {
    step.family() == Family::Flow || matches!(step, Step::AwaitClients(_) | Step::Elect(_) | Step::Replace(_))
}
