//! Advances virtual time: for a span, until a predicate holds, or until the run must be inspected or reseeded.

use crate::predicates::{Evaluator, reads_clock_or_traffic};
use crate::{Cluster, Driver, Halt, Reseed};
use seaworthy_checker::violation::Facts;
use seaworthy_scenario::Predicate;
use sim_core::{Span, VirtualTime};

impl Driver<'_> {
    /// Advances time by `span`.
    pub(crate) fn advance(&mut self, span: Span) -> Result<(), Halt> {
        self.run_to(self.sim.now().after(span), |_| false).map(|_| ())
    }

    /// Advances time until `predicate` holds or `deadline` is reached. Returns whether the predicate holds.
    pub(crate) fn advance_until(
        &mut self,
        predicate: &Predicate,
        deadline: VirtualTime,
    ) -> Result<bool, Halt> {
        if self.evaluator().holds(predicate) {
            return Ok(true);
        }
        let mut seen = self.sim.observer().judge.cluster().version();
        let timed = reads_clock_or_traffic(predicate);
        let reached = self.run_evaluating(deadline, |evaluator| {
            let version = evaluator.sim.observer().judge.cluster().version();
            let changed = core::mem::replace(&mut seen, version) != version;
            (changed || timed) && evaluator.holds(predicate)
        })?;
        // The deadline itself can make a predicate about time true.
        Ok(reached || self.evaluator().holds(predicate))
    }

    /// Runs until `until` or until `stop` returns true. Returns whether `stop` did.
    pub(crate) fn run_to(
        &mut self,
        until: VirtualTime,
        mut stop: impl FnMut(&Cluster<'_>) -> bool,
    ) -> Result<bool, Halt> {
        self.run_evaluating(until, |evaluator| stop(evaluator.sim))
    }

    /// Like [`run_to`](Self::run_to), but `stop` can also evaluate predicates.
    fn run_evaluating(
        &mut self,
        until: VirtualTime,
        mut stop: impl FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<bool, Halt> {
        let events_max = self.limits.events_max;
        let mut stopped = false;
        self.waive_for_hidden_jumps(until);
        // What a step did before it lets time pass counts as an event, and so does a timer that it fired.
        self.reseed_if_due();
        self.inspect_if_due()?;
        loop {
            let reseeds_after = self.reseed.map_or(u64::MAX, |reseed| reseed.after);
            let pauses_after = reseeds_after.min(self.inspects_after());
            let mut is_over = false;
            let Self { sim, kinds, memory, .. } = self;
            sim.run(until, |sim| {
                stopped = stop(&Evaluator { sim, kinds, memory });
                is_over = stopped
                    || !sim.observer().judge.violations().is_empty()
                    || sim.stats().events >= events_max;
                is_over || sim.records() >= pauses_after
            });
            let has_paused = self.reseed_if_due() | self.inspect_if_due()?;
            if is_over || !has_paused {
                break;
            }
        }
        // No node starts while time passes, so this is early enough to notice lost and damaged data.
        self.check()?;
        if !stopped && self.sim.stats().events >= events_max {
            // Without the step: which one it is depends on the limit.
            return Err(self.failed_at("", None, Facts::EventLimit { events: events_max }));
        }
        Ok(stopped)
    }

    /// Switches to the next seed if the run has reached that point. Returns whether it has.
    fn reseed_if_due(&mut self) -> bool {
        let records = self.sim.records();
        let Some(Reseed { next, .. }) = self.reseed.take_if(|reseed| records >= reseed.after) else {
            return false;
        };
        self.seed = next;
        self.sim.reseed(next);
        self.reseed_stalls(next);
        true
    }
}
