//! Executes steps as a caller gives them, and records them as a scenario that gives the same run.
//!
//! The set-up of a run depends on all its steps: every client starts with the cluster. So a step with a new
//! client rebuilds the cluster, and replays the earlier steps on it.

mod past;

use crate::stepwise::never;
use core::{fmt, slice};
use past::Past;
use seaworthy_node::ServerOffer;
use seaworthy_outcome::Outcome;
use seaworthy_record::record;
use seaworthy_runner::build::{self, Purpose};
use seaworthy_runner::internals::{
    Driver, Executor, Halt, Numbering, SLEEP_MIN, allow_repetition, finish, start_recording,
};
use seaworthy_runner::{DynObserver, Evaluator, Limits, Unavailable};
use seaworthy_scenario::{Name, Predicate, Scenario, Sleep, Step};
use serde_json::json;
use sim_core::{Span, VirtualTime};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::panic::{self, AssertUnwindSafe};

/// The run is over, after a violation, a failed step or `stop`. [`Recorder::finish`] returns the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ended;

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the run has ended")
    }
}

impl core::error::Error for Ended {}

/// A run in progress. [`Run`](seaworthy_runner::Run) gives the same outcome for the scenario that it records.
pub struct Recorder {
    scenario: Scenario,
    executor: Executor<'static>,
    numbering: Numbering,
    past: Past,
    /// Why the run has ended.
    halt: Option<Halt>,
    /// Whether it has ended with a step that could not be recorded.
    has_refused: bool,
}

impl Recorder {
    /// Starts a cluster with the seed and the limits of a valid scenario, and executes its steps. They may
    /// end the run.
    ///
    /// # Errors
    ///
    /// As [`Run::run`](seaworthy_runner::Run::run).
    pub fn start(scenario: Scenario) -> Result<Self, Unavailable> {
        let count = scenario.steps.len();
        Self::replay(scenario, count)
    }

    /// Sets a cluster up for all steps of a scenario, and executes the first `count`.
    fn replay(scenario: Scenario, count: usize) -> Result<Self, Unavailable> {
        let seed = scenario.seed.0;
        let kinds = build::kinds(&scenario, &BTreeMap::new())?;
        let sim = build::cluster(&scenario, &kinds, seed, DynObserver::new(()), Purpose::Recording)?;
        let mut driver = Driver::new(Cow::Owned(scenario.clone()), seed, Limits::of(&scenario), kinds, sim);

        let mut numbering = Numbering::default();
        numbering.extend(&mut BTreeMap::new(), &scenario.steps);

        allow_repetition(&mut driver, &scenario);
        let mut executor = Executor::new(driver);
        let halt = start_recording(&mut executor).err();
        let mut recorder =
            Self { scenario, executor, numbering, past: Past::default(), halt, has_refused: false };
        for index in 0..count {
            if recorder.execute(index).is_err() {
                break;
            }
        }

        recorder.executor.driver.kinds.check_available()?;
        Ok(recorder)
    }

    /// Appends a valid step to the scenario, and executes it. The first call of each client replays the run
    /// so far.
    ///
    /// # Errors
    ///
    /// If the run has ended, before this step or in it. A step that would change the past ends the run too,
    /// and is not recorded: see [`Self::refusal`].
    pub fn step(&mut self, step: Step) -> Result<(), Ended> {
        self.check_running()?;

        let index = self.scenario.steps.len();
        let reason_to_rebuild = self.extend_set_up(&step);
        self.scenario.steps.push(step);

        if let Some(reason) = reason_to_rebuild
            && let Err(halt) = self.rebuild(index, &reason)
        {
            self.scenario.steps.pop();
            self.halt = Some(halt);
            self.has_refused = true;
        }
        allow_repetition(&mut self.executor.driver, &self.scenario);
        self.execute(index)
    }

    /// Creates a client, so that targets can name it before its first call. Does nothing if it exists.
    ///
    /// A scenario has only the clients of its `call` steps, so this records a call in a branch that never
    /// runs.
    ///
    /// # Errors
    ///
    /// As [`step`](Self::step).
    pub fn add_client(&mut self, name: &Name) -> Result<(), Ended> {
        if self.executor.driver.memory.clients.caller(name).is_some() {
            return self.check_running();
        }

        self.step(Self::declaration(name, self.evaluator().server()))
    }

    /// Returns the step that only creates a client, for servers with this offer or for other nodes.
    #[must_use]
    pub fn declaration(name: &Name, server: Option<&ServerOffer>) -> Step {
        let has_keys = server.is_none_or(ServerOffer::stores_values);
        let key = if server.is_some_and(ServerOffer::is_queue) { ServerOffer::QUEUE } else { "k0" };
        let operation = if has_keys { json!({ "get": key }) } else { json!({ "execute": "null" }) };
        let call = json!({ "call": { "client": name, "op": operation } });
        let call = Step::from_json(&call.to_string()).expect("a call may have any name as its client");
        never::step(all_down(), vec![call])
    }

    /// Returns the step that only asks servers whether they lead.
    #[must_use]
    pub fn leader_question() -> Step {
        // A step asks if its predicate is about the leader.
        never::step(Predicate::single_leader(), vec![Step::Heal])
    }

    /// Adds what a step needs to the running cluster. Returns what cannot be added, if there is something.
    fn extend_set_up(&mut self, step: &Step) -> Option<Addition> {
        let memory = &mut self.executor.driver.memory;
        let alone = Scenario { steps: vec![step.clone()], ..Scenario::new("step", 1) };
        let new_client = alone.callers().into_iter().find(|name| memory.clients.caller(name).is_none());
        if let Some(name) = new_client {
            return Some(Addition::Client(name));
        }

        let keeps_numbers = self.numbering.extend(&mut memory.keys, slice::from_ref(step));
        (!keeps_numbers).then_some(Addition::Key)
    }

    /// Replaces the cluster by one that is set up for all steps, if the first `count` have the same effect on
    /// it.
    fn rebuild(&mut self, count: usize, addition: &Addition) -> Result<(), Halt> {
        let driver = &self.executor.driver;
        let rebuilt =
            Self::replay(self.scenario.clone(), count).map_err(|why| driver.impossible(why.message))?;

        let keeps_names = rebuilt.executor.driver.memory.names == driver.memory.names;
        if rebuilt.has_ended() || rebuilt.past != self.past || !keeps_names {
            return Err(driver.impossible(addition.advice(driver.evaluator().server())));
        }

        *self = rebuilt;
        Ok(())
    }

    /// Executes the recorded step at `index`, unless the run has ended.
    fn execute(&mut self, index: usize) -> Result<(), Ended> {
        self.check_running()?;

        let step = &self.scenario.steps[index];
        let played = self.executor.step_at("steps".into(), index, step);
        // Each further client changes the start of servers. A caller that only adds clients cannot tell.
        if !never::asks(step, all_down()) {
            self.past.extend(&self.executor);
        }
        self.note_result(played)
    }

    fn note_result(&mut self, played: Result<(), Halt>) -> Result<(), Ended> {
        self.halt = played.err();
        self.check_running()
    }

    const fn check_running(&self) -> Result<(), Ended> {
        if self.has_ended() { Err(Ended) } else { Ok(()) }
    }

    /// Advances time until `holds` returns true, at most by `within`, and records that as `sleep`. Returns
    /// whether it did.
    ///
    /// Calls `holds` at once, after the last event of each instant, and at the deadline.
    ///
    /// # Errors
    ///
    /// If the run has ended, before this call or in it.
    ///
    /// # Panics
    ///
    /// If `holds` does. The time until then is recorded, and the recorder remains usable.
    pub fn advance_until(
        &mut self,
        within: Span,
        holds: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<bool, Ended> {
        self.check_running()?;

        let deadline = self.executor.driver.sim.now().after(within);
        if holds(&self.evaluator()) {
            return Ok(true);
        }

        // A sleep that reaches this time begins with a waiver, so the last nanosecond before it gets a sleep
        // of its own.
        if let Some(waived_at) = self.executor.driver.jumps_show_until.filter(|at| *at <= deadline) {
            let just_before = VirtualTime::from_nanos(waived_at.nanos() - SLEEP_MIN.nanos());
            if self.sleep_until(just_before, holds)? {
                return Ok(true);
            }

            self.step(Step::Sleep(Sleep::For(SLEEP_MIN)))?;
            if holds(&self.evaluator()) {
                return Ok(true);
            }
        }

        self.sleep_until(deadline, holds)
    }

    /// Executes and records one `sleep`, which ends before `deadline` if `holds` returns true or panics.
    fn sleep_until(
        &mut self,
        deadline: VirtualTime,
        holds: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<bool, Ended> {
        let within = deadline.since(self.executor.driver.sim.now());
        if within == Span::ZERO {
            return Ok(false);
        }

        let mut answer = Ok(false);
        let mut stop = |evaluator: &Evaluator<'_>| {
            answer = panic::catch_unwind(AssertUnwindSafe(|| holds(evaluator)));
            !matches!(answer, Ok(false))
        };

        // A repetition of the run ends within this sleep, so it need not know that the sleep may end early.
        self.scenario.steps.push(Step::Sleep(Sleep::For(within)));
        allow_repetition(&mut self.executor.driver, &self.scenario);
        self.scenario.steps.pop();

        let mut passed = within;
        let played = self.executor.as_step("steps".into(), self.scenario.steps.len(), |executor| {
            executor.driver.advance_by_instants(within, &mut passed, &mut stop)
        });
        self.scenario.steps.push(Step::Sleep(Sleep::For(passed)));
        self.past.extend(&self.executor);
        let running = self.note_result(played);

        let has_held = answer.unwrap_or_else(|payload| panic::resume_unwind(payload));
        running.map(|()| has_held)
    }

    /// Returns the scenario with all steps so far.
    #[must_use]
    pub const fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// Returns a view of the cluster that evaluates predicates and resolves targets.
    #[must_use]
    pub fn evaluator(&self) -> Evaluator<'_> {
        self.executor.driver.evaluator()
    }

    /// Returns the result of the last `call` step that waited.
    #[must_use]
    pub fn last_call(&self) -> Option<record::Outcome> {
        self.executor.last_call.clone()
    }

    /// Returns why the last step could not be recorded, if that has ended the run.
    #[must_use]
    pub fn refusal(&self) -> Option<String> {
        match &self.halt {
            Some(Halt::Failed(violation)) if self.has_refused => {
                Some(violation.what_without_step().to_string())
            }
            _ => None,
        }
    }

    /// Returns whether the run takes no more steps.
    #[must_use]
    pub const fn has_ended(&self) -> bool {
        self.halt.is_some()
    }

    /// Runs the end of the scenario, unless the run has ended. Returns the recorded scenario and its outcome.
    ///
    /// # Panics
    ///
    /// If a program needed more than the simulator offers, because the run then has no verdict.
    #[must_use]
    pub fn finish(self) -> (Scenario, Outcome) {
        let (scenario, outcome) = self.try_finish();
        (scenario, outcome.expect("the program stays within the limits of the simulator"))
    }

    /// Does the same as [`finish`](Self::finish), but returns why a run has no verdict.
    pub fn try_finish(mut self) -> (Scenario, Result<Outcome, Unavailable>) {
        allow_repetition(&mut self.executor.driver, &self.scenario);
        let played = self.halt.map_or(Ok(()), Err);
        let finished = finish(self.executor, &self.scenario, played);
        (self.scenario, finished.map(|(outcome, _)| outcome))
    }
}

/// Returns a predicate that works on any kind of node, and asks no server.
fn all_down() -> Predicate {
    Predicate::from_json(r#"{ "up": 0 }"#).expect("this is a predicate")
}

/// What a step needs that a running cluster cannot get.
enum Addition {
    Client(Name),
    /// A key that states the number which an earlier key got.
    Key,
}

impl Addition {
    /// Says what to do if the addition changes the past.
    fn advice(&self, server: Option<&ServerOffer>) -> String {
        match self {
            Self::Client(name) if server.is_some() => {
                format!("a server's clients start with it: call `add_client(\"{name}\")` before all else")
            }
            Self::Client(name) => format!(
                "the run so far differs when it is replayed with the new client `{name}`: make the first \
                 call of that client earlier, and check that the nodes and their state machine are \
                 deterministic"
            ),
            Self::Key => {
                "a key such as `k1000000` needs the number that an earlier key got: rename it".to_string()
            }
        }
    }
}

#[cfg(test)]
mod tests;
