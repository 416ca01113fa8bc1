//! A state of a search, and the way from one state to the next.

use super::event::NextEvent;
use super::{Bounds, Variation};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::internals::{BranchState, Executor, Halt, all_nodes, pair_hash};
use seaworthy_scenario::{Nodes, Sleep, Step, Target};
use sim_core::{ProcessId, Span};

/// The most writes that complete with one event. Further ones are events of their own. The limit keeps a node
/// that writes endlessly from hanging the search.
const WRITES_MAX: usize = 64;

/// A state of a search.
#[derive(Clone)]
pub(super) struct State<'s> {
    pub(super) branch: BranchState<'s>,
    /// The number of interventions since the start state.
    pub(super) interventions: u8,
}

impl<'s> State<'s> {
    pub(super) fn hash(&self) -> u128 {
        self.branch.hash()
    }

    pub(super) fn waivers(&self) -> &[(Property, String)] {
        self.branch.sim.observer().judge.waivers()
    }

    /// Returns every event that the bounds allow in this state, in a fixed order.
    pub(super) fn events(&self, bounds: &Bounds) -> Vec<NextEvent> {
        NextEvent::all(&self.branch, self.interventions, bounds)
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
            NextEvent::Node(node, action) => (Some(node), pair_hash(action as u32, 0)),
            NextEvent::Delay(_) | NextEvent::Wait => (None, 0),
        };

        let before = self.branch.sim.now();
        self.branch.exchange(&mut executor.driver);
        let played = cause(executor, event, receiver, bounds, steps);
        // An event reaches other processes only through held messages, unless time passes.
        let is_local = executor.driver.sim.now() == before;
        let reaches_client =
            !is_local || receiver.is_some_and(|process| process.0 >= executor.driver.scenario.nodes);
        let checked = verdict(executor, played, reaches_client);
        self.branch.exchange(&mut executor.driver);
        checked?;

        self.interventions += u8::from(event.is_intervention());
        if let NextEvent::Message { id, is_copy: false, .. } = event {
            self.branch.remove_delivered(id);
        }
        for process in ProcessId::all(self.branch.sim.count()) {
            if receiver == Some(process) {
                self.branch.rehash(process, input);
            } else if !is_local {
                self.branch.rehash(process, u128::from(receiver.is_some()));
            }
        }
        Ok(())
    }
}

/// Executes the steps of an event. `receiver` is `None` if the event concerns all processes.
fn cause(
    executor: &mut Executor<'_>,
    event: NextEvent,
    receiver: Option<ProcessId>,
    bounds: &Bounds,
    steps: &mut Vec<Step>,
) -> Result<(), Halt> {
    for step in event.steps(executor) {
        add_step(executor, step, steps)?;
    }
    run_due_events(executor, steps)?;
    if bounds.varies(Variation::Writes) {
        return Ok(());
    }

    for node in
        all_nodes(&executor.driver.sim).filter(|node| receiver.is_none_or(|receiver| receiver == *node))
    {
        for _ in 0..WRITES_MAX {
            if executor.driver.sim.syncs_stalled(node) == 0 {
                break;
            }
            add_step(executor, Step::CompleteWrite(Nodes { nodes: Target::Node(node.0) }), steps)?;
        }
    }
    Ok(())
}

/// Executes a step as a run would, and appends it to `steps`.
pub(super) fn add_step(executor: &mut Executor<'_>, step: Step, steps: &mut Vec<Step>) -> Result<(), Halt> {
    let played = executor.step_with_result(&step);
    steps.push(step);
    played.and_then(|()| executor.driver.check())
}

/// Executes what is due now and not held. It would otherwise race with the next event, by a draw that no
/// hash covers.
pub(super) fn run_due_events(executor: &mut Executor<'_>, steps: &mut Vec<Step>) -> Result<(), Halt> {
    let sim = &executor.driver.sim;
    if sim.next_unheld(sim.count()).is_some_and(|due| due <= sim.now()) {
        add_step(executor, Step::Sleep(Sleep::For(Span::from_nanos(1))), steps)?;
    }
    Ok(())
}

/// Returns the first violation after some steps. Checks linearizability too if a client may have seen
/// something new.
pub(super) fn verdict(
    executor: &mut Executor<'_>,
    played: Result<(), Halt>,
    reaches_client: bool,
) -> Result<(), Violation> {
    if let Err(Halt::Failed(violation)) = played {
        return Err(*violation);
    }
    let now = executor.driver.now();
    let judge = &mut executor.driver.sim.observer_mut().judge;
    if let Some(violation) = judge.invalid_snapshot() {
        return Err(violation);
    }
    if reaches_client {
        judge.conclude(now);
    }
    judge.violations().first().cloned().map_or(Ok(()), Err)
}
