//! A state of a search, its hash, and the way from one state to the next.
//!
//! Two states with one hash must allow the same events with the same verdicts. So the hash covers the time,
//! every process with its timers and disk, the held messages, everything that the oracles remember, and the
//! damage that waives properties. What no event of a search changes, such as options and clock rates, is left
//! out: hashes of different origins are never compared.

use super::event::NextEvent;
use super::hash::{WideHasher, hash};
use super::{Bounds, Variation};
use crate::adapter::{AnyProcess, Message};
use crate::damage::Damages;
use crate::{Cluster, Executor, Halt, all_nodes};
use core::hash::Hash;
use core::mem::swap;
use seaworthy_checker::violation::{Property, Violation};
use seaworthy_scenario::{Nodes, Sleep, Step, Target};
use sim_core::{MessageId, ProcessId, Span};

/// The most writes that complete with one event. Further ones are events of their own.
const WRITES_MAX: usize = 64;

/// What differs between the branches of a run.
#[derive(Clone)]
pub(super) struct State<'s> {
    pub(super) sim: Cluster<'s>,
    pub(super) damages: Damages,
    pub(super) parts: PartHashes,
    /// The number of interventions since the start state.
    pub(super) interventions: u8,
}

/// The hashes of the parts of a state. An event changes few of them.
#[derive(Clone)]
pub(super) struct PartHashes {
    processes: Vec<u128>,
    /// The held messages. Those of one link are in the link's order.
    pub(super) messages: Vec<(MessageId, u128)>,
}

impl PartHashes {
    /// Hashes the parts of a start state.
    pub(super) fn of(sim: &Cluster<'_>) -> Self {
        let mut parts = Self { processes: vec![0; usize::from(sim.count())], messages: Vec::new() };
        for process in ProcessId::all(sim.count()) {
            parts.update(sim, process, 0);
        }
        parts
    }

    /// Hashes a process and its new messages after an input.
    fn update(&mut self, sim: &Cluster<'_>, process: ProcessId, input: u128) {
        let own = &mut self.processes[process.index()];
        let mut hasher = WideHasher::default();
        sim.hash_surroundings(process, &mut hasher);
        match sim.process(process) {
            Some(AnyProcess::Node(node)) => node.hash(&mut hasher),
            // A process is a function of its inputs and their times, so these can stand for a state that we
            // cannot read.
            Some(
                AnyProcess::Guest(_) | AnyProcess::Program(_) | AnyProcess::Client(_) | AnyProcess::Refused,
            )
            | None => {
                (*own, input, sim.now()).hash(&mut hasher);
            }
        }
        *own = hasher.value();

        for to in ProcessId::all(sim.count()) {
            let known = self.messages.iter().filter(|(id, _)| (id.from, id.to) == (process, to)).count();
            for (id, message) in sim.held_contents(process, to).skip(known) {
                let contents = match message {
                    Message::Raft(message) => hash(message),
                    Message::Asked(request) => hash(request),
                    Message::Answered(answer) => hash(answer),
                    Message::Guest(_) | Message::Program(_) | Message::Segment(_) => {
                        hash((*own, id.epoch, id.ordinal))
                    }
                };
                self.messages.push((id, hash((process, to, id.kind, contents))));
            }
        }
    }

    /// Removes a delivered message. A step cannot tell copies apart, and delivers the oldest.
    fn remove(&mut self, delivered: MessageId) {
        let is_it = |(id, _): &(MessageId, u128)| MessageId { copy: delivered.copy, ..*id } == delivered;
        self.messages.remove(self.messages.iter().position(is_it).expect("the message was held"));
    }
}

impl<'s> State<'s> {
    /// Returns the hash. That of each message is added, so their order does not matter.
    pub(super) fn hash(&self) -> u128 {
        let rest = hash((self.sim.now(), &self.parts.processes, &self.sim.observer().judge, &self.damages));
        self.parts.messages.iter().fold(rest, |sum, (_, contents)| sum.wrapping_add(*contents))
    }

    pub(super) fn waivers(&self) -> &[(Property, String)] {
        self.sim.observer().judge.waivers()
    }

    /// Exchanges this state with the one that an executor has.
    fn exchange(&mut self, executor: &mut Executor<'s>) {
        swap(&mut self.sim, &mut executor.driver.sim);
        swap(&mut self.damages, &mut executor.driver.damages);
    }

    /// Lets an event happen, and appends its steps to `steps`. After a violation the state is unusable.
    pub(super) fn advance(
        &mut self,
        event: NextEvent,
        bounds: &Bounds,
        executor: &mut Executor<'s>,
        steps: &mut Vec<Step>,
    ) -> Result<(), Violation> {
        let (receiver, input) = match event {
            NextEvent::Message { id, contents, .. } => (Some(id.to), contents),
            NextEvent::Node(node, action) => (Some(node), hash(action)),
            NextEvent::Delay(_) | NextEvent::Wait => (None, 0),
        };

        let before = self.sim.now();
        self.exchange(executor);
        let played = executor.cause(event, receiver, bounds, steps);
        // An event reaches other processes only through held messages, unless time passes.
        let is_local = executor.driver.sim.now() == before;
        let reaches_client =
            !is_local || receiver.is_some_and(|process| process.0 >= executor.driver.scenario.nodes);
        let verdict = executor.verdict(played, reaches_client);
        self.exchange(executor);
        verdict?;

        self.interventions += u8::from(event.is_intervention());
        if let NextEvent::Message { id, is_copy: false, .. } = event {
            self.parts.remove(id);
        }
        for process in ProcessId::all(self.sim.count()) {
            if receiver == Some(process) {
                self.parts.update(&self.sim, process, input);
            } else if !is_local {
                self.parts.update(&self.sim, process, u128::from(receiver.is_some()));
            }
        }
        Ok(())
    }
}

impl Executor<'_> {
    /// Executes the steps of an event. `receiver` is `None` if the event concerns all processes.
    fn cause(
        &mut self,
        event: NextEvent,
        receiver: Option<ProcessId>,
        bounds: &Bounds,
        steps: &mut Vec<Step>,
    ) -> Result<(), Halt> {
        for step in event.steps(self) {
            self.add_step(step, steps)?;
        }
        self.run_due_events(steps)?;
        if bounds.varies(Variation::Writes) {
            return Ok(());
        }

        for node in
            all_nodes(&self.driver.sim).filter(|node| receiver.is_none_or(|receiver| receiver == *node))
        {
            for _ in 0..WRITES_MAX {
                if self.driver.sim.syncs_stalled(node) == 0 {
                    break;
                }
                self.add_step(Step::CompleteWrite(Nodes { nodes: Target::Node(node.0) }), steps)?;
            }
        }
        Ok(())
    }

    /// Executes a step as a run would, and appends it to `steps`.
    pub(super) fn add_step(&mut self, step: Step, steps: &mut Vec<Step>) -> Result<(), Halt> {
        let played = self.step_with_result(&step);
        steps.push(step);
        played.and_then(|()| self.driver.check())
    }

    /// Executes what is due now and not held. It would otherwise race with the next event, by a draw that no
    /// hash covers.
    pub(super) fn run_due_events(&mut self, steps: &mut Vec<Step>) -> Result<(), Halt> {
        if self
            .driver
            .sim
            .next_unheld(self.driver.sim.count())
            .is_some_and(|due| due <= self.driver.sim.now())
        {
            self.add_step(Step::Sleep(Sleep::For(Span::from_nanos(1))), steps)?;
        }
        Ok(())
    }

    /// Returns the first violation after some steps. Checks linearizability too if a client may have seen
    /// something new.
    pub(super) fn verdict(
        &mut self,
        played: Result<(), Halt>,
        reaches_client: bool,
    ) -> Result<(), Violation> {
        if let Err(Halt::Failed(violation)) = played {
            return Err(violation);
        }
        let now = self.driver.now();
        let judge = &mut self.driver.sim.observer_mut().judge;
        if let Some(violation) = judge.invalid_snapshot() {
            return Err(violation);
        }
        if reaches_client {
            judge.conclude(now);
        }
        judge.violations().first().cloned().map_or(Ok(()), Err)
    }
}
