//! Keeps a copy of a run between two of its steps, so that a run with the same first steps can begin there.
//!
//! A run has the same outcome with the copy as without it, but its observer gets only the later records.
//! A sleep leaves no record. So a copy after a sleep also serves a run in which that sleep is longer.
//!
//! The copy must contain all the state that steps use. The replay of a trial never begins at a bookmark, so
//! it also checks the copy.

use super::BranchPoint;
use super::point::footprint;
use super::start::can_copy;
use crate::driver::log::Log;
use crate::driver::open_calls::OpenCalls;
use crate::driver::{Driver, Halt, Memory};
use crate::executor::Executor;
use crate::observers::idle::IdleTracker;
use seaworthy_record::record;
use seaworthy_scenario::{Scenario, Seed, Sleep, Step};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, Stamp, VirtualTime};

/// A place in a series of runs. They must differ only in their scenarios and seeds, and must not be reseeded
/// or inspected. No step may need what a cluster tracks only on request, such as the traffic of its links.
#[derive(Default)]
pub struct Bookmark {
    /// The number of steps after which the next run leaves its copy, or 0 if it leaves none.
    pub moves_to: usize,
    /// For the last run: the record before each step, and that before the end, each with the time then.
    pub step_starts: Vec<Stamp>,
    copy: Option<Box<Midpoint>>,
}

/// The state of a run after some steps.
struct Midpoint {
    /// The scenario, with only those steps and with the seed of the run.
    scenario: Scenario,
    step_starts: Vec<Stamp>,
    point: BranchPoint,
    idle: IdleTracker,
    memory: Memory,
    open_calls: OpenCalls,
    jumps_show_until: Option<VirtualTime>,
    drawn: SmallMap<u64, u64>,
    log: Option<Log>,
    calls_made: SmallMap<ProcessId, u64>,
    last_call: Option<record::Outcome>,
    provoked_commands: u64,
}

impl Bookmark {
    /// Executes the steps of a scenario on a cluster that has just started.
    pub(crate) fn play(&mut self, executor: &mut Executor<'_>, scenario: &Scenario) -> Result<(), Halt> {
        let resumed = self.copy.take().and_then(|copy| copy.restore(executor, scenario));
        if let Some((step_starts, rest)) = resumed {
            self.step_starts = step_starts;
            if rest > Span::ZERO {
                executor.step_at(
                    "steps".into(),
                    self.step_starts.len() - 1,
                    &Step::Sleep(Sleep::For(rest)),
                )?;
            }
        } else {
            executor.driver.leave_start()?;
        }

        for (index, step) in scenario.steps.iter().enumerate().skip(self.step_starts.len()) {
            if index == self.moves_to && index > 0 {
                self.copy = Midpoint::of(executor, scenario, &self.step_starts).map(Box::new);
            }
            self.step_starts.push(executor.driver.now());
            executor.step_at("steps".into(), index, step)?;
        }
        self.step_starts.push(executor.driver.now());
        Ok(())
    }
}

impl Midpoint {
    /// Copies a run, unless its programs or the real machine refuse that, or a test must see all its events.
    fn of(executor: &Executor<'_>, whole: &Scenario, step_starts: &[Stamp]) -> Option<Self> {
        // Without `..`, a new field does not compile until it is copied here, or left out for a reason.
        let Executor {
            driver,
            calls_made,
            last_call,
            provoked_commands,
            // The branch point has it.
            held_applies: _,
            // These say nothing after a step that the run has gone on from.
            stopped_at: _,
            has_begun_with_step: _,
            round: _,
            // Each run has its own.
            kept_start: _,
            begun: _,
        } = executor;
        let Driver {
            seed,
            sim,
            memory,
            open_calls,
            jumps_show_until,
            drawn,
            log,
            // The branch point has these.
            kinds: _,
            damages: _,
            operated: _,
            // These belong to one step.
            path: _,
            result: _,
            // Each run has its own.
            scenario: _,
            limits: _,
            // A run that is copied has none.
            reseed: _,
            is_reseeded: _,
            inspector: _,
            invariants: _,
        } = driver;
        if !can_copy(sim) || !whole.test_code.invariants.is_empty() {
            return None;
        }

        let point = BranchPoint::of(executor);
        footprint(&point.sim)?;
        let steps = whole.steps[..step_starts.len()].to_vec();
        Some(Self {
            scenario: Scenario { steps, seed: Seed(*seed), ..whole.clone() },
            step_starts: step_starts.to_vec(),
            point,
            idle: sim.observer().idle.clone(),
            memory: memory.clone(),
            open_calls: open_calls.clone(),
            jumps_show_until: *jumps_show_until,
            drawn: drawn.clone(),
            log: log.clone(),
            calls_made: calls_made.clone(),
            last_call: last_call.clone(),
            provoked_commands: *provoked_commands,
        })
    }

    /// Returns how much longer a run sleeps in the last step of the copy, if it is the same until then.
    fn rest(&self, executor: &Executor<'_>, scenario: &Scenario) -> Option<Span> {
        let driver = &executor.driver;
        let own = &self.scenario.steps;
        let (last, earlier) = own.split_last()?;

        // No step depends on how the run ends.
        let end = self.scenario.end.clone();
        let has_same_options = self.scenario
            == Scenario { steps: own.clone(), seed: Seed(driver.seed), end, ..scenario.clone() };
        // Later steps can add clients and keys.
        let has_same_parts =
            driver.memory.clients == self.memory.clients && driver.memory.keys == self.memory.keys;
        if !has_same_options || !has_same_parts {
            return None;
        }

        match (last, scenario.steps.strip_prefix(earlier)?.first()?) {
            (Step::Sleep(Sleep::For(done)), Step::Sleep(Sleep::For(whole))) => {
                whole.nanos().checked_sub(done.nanos()).map(Span::from_nanos)
            }
            (last, other) => (last == other).then_some(Span::ZERO),
        }
    }

    /// Puts a run into this state if it fits. Returns the starts of its steps, and the rest of the last one.
    fn restore(self, executor: &mut Executor<'_>, scenario: &Scenario) -> Option<(Vec<Stamp>, Span)> {
        let rest = self.rest(executor, scenario)?;
        if !self.point.restore(executor) {
            return None;
        }

        let driver = &mut executor.driver;
        driver.sim.observer_mut().idle = self.idle;
        driver.memory = self.memory;
        driver.open_calls = self.open_calls;
        driver.jumps_show_until = self.jumps_show_until;
        driver.drawn = self.drawn;
        driver.log = self.log;
        executor.calls_made = self.calls_made;
        executor.last_call = self.last_call;
        executor.provoked_commands = self.provoked_commands;
        executor.has_begun_with_step = false;
        Some((self.step_starts, rest))
    }
}
