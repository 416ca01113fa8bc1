//! Advances virtual time: for a span, until a predicate holds, or until the run must be inspected or
//! reseeded.

use crate::driver::predicates::{Evaluator, reads_clock_or_traffic};
use crate::driver::run_state::flood;
use crate::driver::{Driver, Halt};
use crate::limits::Limits;
use crate::observers::Cluster;
use crate::watcher::{self, Position};
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{Predicate, Scenario};
use sim_core::{Span, VirtualTime};

/// The shortest `sleep` that a scenario may have.
pub const SLEEP_MIN: Span = Span::from_nanos(1);

/// Returns whether a check has found a violation, the run has used up its events, or a flood ends it.
#[inline(always)]
fn must_halt(sim: &Cluster<'_>, limits: Limits, scenario: &Scenario) -> bool {
    !sim.observer().judge.violations().is_empty()
        || sim.stats().events >= limits.events_max
        || flood(sim, scenario).is_some()
}

/// The point at which a run switches to another seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reseed {
    /// The number of records after which the seed changes. The event in progress is finished first.
    pub after: u64,
    /// The seed from then on.
    pub next: u64,
}

impl Driver<'_> {
    /// Advances time by `span`.
    pub fn advance(&mut self, span: Span) -> Result<(), Halt> {
        self.run_to(self.sim.now().after(span), |_| false).map(|_| ())
    }

    /// Advances time until `is_over` or until `deadline`. Calls `is_over` at both ends of the wait, and
    /// whenever the result of `predicate` may have changed.
    pub(crate) fn watch(
        &mut self,
        predicate: &Predicate,
        deadline: VirtualTime,
        is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt> {
        self.cluster_kind().await_predicate(self, predicate, deadline, is_over)
    }

    /// Does the same as `watch` for a predicate whose result the records show.
    pub fn watch_records(
        &mut self,
        predicate: &Predicate,
        deadline: VirtualTime,
        is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt> {
        if is_over(&self.evaluator()) {
            return Ok(());
        }

        let mut seen = self.sim.observer().judge.cluster().version();
        let timed = reads_clock_or_traffic(predicate);
        let has_stopped = self.run_evaluating(deadline, &mut |evaluator| {
            let version = evaluator.sim.observer().judge.cluster().version();
            let changed = core::mem::replace(&mut seen, version) != version;
            (changed || timed) && is_over(evaluator)
        })?;

        // The deadline itself can change a predicate about time.
        if !has_stopped {
            is_over(&self.evaluator());
        }
        Ok(())
    }

    /// Advances time while a checked predicate is false, at most until `deadline`.
    pub(crate) fn advance_until(&mut self, predicate: &Predicate, deadline: VirtualTime) -> Result<(), Halt> {
        self.watch(predicate, deadline, &mut |evaluator| evaluator.truth(predicate) != Ok(false))
    }

    /// Waits until `is_done`, for at most `within`.
    pub fn await_state(&mut self, within: Span, is_done: &dyn Fn(&Cluster<'_>) -> bool) -> Result<(), Halt> {
        if is_done(&self.sim) {
            self.check()
        } else {
            self.run_to(self.sim.now().after(within), is_done).map(drop)
        }
    }

    /// Runs until `until` or until `stop` returns true. Returns whether `stop` did.
    pub(crate) fn run_to(
        &mut self,
        until: VirtualTime,
        mut stop: impl FnMut(&Cluster<'_>) -> bool,
    ) -> Result<bool, Halt> {
        self.run_evaluating(until, &mut |evaluator| stop(evaluator.sim))
    }

    /// Like [`run_to`](Self::run_to), but `stop` can also evaluate predicates.
    fn run_evaluating(
        &mut self,
        until: VirtualTime,
        stop: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<bool, Halt> {
        self.waive_for_hidden_jumps(until);
        let stopped = self.run_events(until, stop)?;
        self.check_after_events(stopped)?;
        Ok(stopped)
    }

    /// Advances time by at most `within`, and calls `stop` after the last event of each instant.
    ///
    /// Has the same effect as [`advance`](Self::advance) by the span that it leaves in `passed`, which is at
    /// least 1 ns. No waiver for a hidden clock jump may become due on the way, because `advance` records
    /// that before its first event.
    pub fn advance_by_instants(
        &mut self,
        within: Span,
        passed: &mut Span,
        stop: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt> {
        let began = self.sim.now();
        let deadline = began.after(within);

        loop {
            let has_event = self.run_events(deadline, &mut |_| true)?;
            *passed = if has_event { self.sim.now().since(began).max(SLEEP_MIN) } else { within };

            if !must_halt(&self.sim, self.limits, &self.scenario) {
                self.run_events(began.after(*passed), &mut |_| false)?;
            }
            if must_halt(&self.sim, self.limits, &self.scenario)
                || stop(&self.evaluator())
                || *passed == within
            {
                return self.check_after_events(false);
            }
        }
    }

    /// Executes events until `until`, until the run must halt or until `stop` returns true. Returns whether
    /// `stop` did.
    ///
    /// This is the only loop over the events of a run.
    fn run_events(
        &mut self,
        until: VirtualTime,
        stop: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<bool, Halt> {
        let limits = self.limits;
        let is_watched = watcher::is_watched();
        let mut stopped = false;

        // What a step did before it lets time pass counts as an event, and so does a timer that it fired.
        self.reseed_if_due();
        self.inspect_if_due()?;
        loop {
            let reseeds_after = self.reseed.map_or(u64::MAX, |reseed| reseed.after);
            let pauses_after = reseeds_after.min(self.inspects_after()).min(self.invariants.due);
            let mut is_over = false;
            let Self { sim, kinds, memory, seed, scenario, .. } = self;
            sim.run(until, |sim| {
                stopped = stop(&Evaluator { sim, kinds, memory });
                let is_abandoned = is_watched && watcher::report(Position { seed: *seed, now: sim.now() });
                is_over = stopped || is_abandoned || must_halt(sim, limits, scenario);
                is_over || sim.records() >= pauses_after
            });
            // No step and no check goes on after this halt, and a start that ends with it is not kept.
            if is_watched && watcher::is_abandoned() {
                return Err(Halt::Found);
            }
            let has_paused = self.check_invariants_if_due() | self.reseed_if_due() | self.inspect_if_due()?;
            if is_over || !has_paused || must_halt(&self.sim, limits, &self.scenario) {
                return Ok(stopped);
            }
        }
    }

    /// Checks the run after time has passed. The limit of events does not fail a wait that has reached its
    /// goal.
    fn check_after_events(&mut self, has_reached_goal: bool) -> Result<(), Halt> {
        // No node starts while time passes, so this is early enough to notice lost and damaged data.
        self.check()?;

        let events = self.limits.events_max;
        if !has_reached_goal && self.sim.stats().events >= events {
            // Without the step: which one it is depends on the limit.
            return Err(self.failed_at("", None, Facts::EventLimit { events }));
        }
        Ok(())
    }

    /// Switches to the next seed if the run has reached that point. Returns whether it has.
    fn reseed_if_due(&mut self) -> bool {
        let records = self.sim.records();
        let Some(Reseed { next, .. }) = self.reseed.take_if(|reseed| records >= reseed.after) else {
            return false;
        };
        self.seed = next;
        self.is_reseeded = true;
        self.sim.reseed(next);
        self.reseed_stalls(next);
        true
    }
}
