//! Searches for the failure of a capsule near its run, after the program was edited.
//!
//! A program draws its own timeouts, so an edit can change its whole run, and a schedule that passes proves little. The first
//! runs here are those of the capsule, with each stall in the same function instead of the same line. The others vary them.

use super::Capsule;
use crate::execute::build::is_program;
use crate::execute::{Manner, Nearest, Outcome, Run, Unavailable};
use crate::scenario::{DeliverOne, End, Expect, Scenario, Seed, Sleep, Step};
use crate::shrink::as_it_ran;
use crate::violation::Property;
use sim_core::{RandomStream, Span};

/// What a run near a capsule shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Nearby {
    /// No property is violated.
    Passes,
    /// The run has the failure of the capsule: its outcome, and its scenario if that also fails when it runs to the letter.
    StillFails(Box<(Outcome, Option<Scenario>)>),
    /// Something else violates this property.
    FailsOtherwise(Property),
}

impl Capsule {
    /// Makes the run with this number near the capsule. The result depends only on the capsule, the program and the number.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn run_nearby(&self, number: u64) -> Result<Nearby, Unavailable> {
        let (scenario, limits) = (self.nearby(number), self.limits());
        let outcome = Run::new(&scenario).limits(limits).manner(Manner::AsNear(Nearest::Oldest)).run()?;
        if !self.breaks(&outcome) {
            // The expectations of a file need not hold in a varied run.
            let other =
                outcome.violation().map(|found| found.property).filter(|it| *it != Property::Expectation);
            return Ok(other.map_or(Nearby::Passes, Nearby::FailsOtherwise));
        }
        // A capsule needs a scenario that fails when it runs to the letter.
        for scenario in [Some(scenario.clone()), as_it_ran(&scenario, limits)?].into_iter().flatten() {
            let outcome = Run::new(&scenario).limits(limits).run()?;
            if self.breaks(&outcome) {
                return Ok(Nearby::StillFails(Box::new((outcome, Some(scenario)))));
            }
        }
        Ok(Nearby::StillFails(Box::new((outcome, None))))
    }

    fn nearby(&self, number: u64) -> Scenario {
        let scheduled = || self.schedule.scenario(&self.scenario, &self.violation);
        let shortest = || self.patient_story().unwrap_or_else(scheduled);
        // What a file expects may depend on its times.
        let is_fixed = self.violation.property == Property::Expectation;
        let draws = &mut RandomStream::new(self.seed.0, "nearby", number);
        let is_whole = number == 2
            || (number > 2 && (is_fixed || draws.below(if self.story.is_some() { 4 } else { 2 }) == 0));
        let mut scenario = match number {
            _ if is_whole => self.scenario.clone(),
            1 => scheduled(),
            _ => shortest(),
        };
        scenario.expect = Expect::Pass;
        scenario.implementation = self.running_label().or(scenario.implementation);
        for step in &mut scenario.steps {
            let Step::Stall(stall) = step else { continue };
            for name in &mut stall.at.0 {
                self.functions.get(name).into_iter().for_each(|function| name.clone_from(function));
            }
        }
        if number > 2 {
            if is_whole || draws.below(8) > 0 {
                scenario.seed = Seed(draws.bits());
            }
            if !is_whole {
                self.vary(&mut scenario, draws);
            }
        }
        scenario
    }

    /// Changes some times and stalls of a short run, and gives it more time at the end.
    fn vary(&self, scenario: &mut Scenario, draws: &mut RandomStream) {
        let node = scenario.implementation.as_deref().and_then(crate::node::find);
        let keeps_timers =
            node.is_some_and(|node| node.declaration().program().is_some_and(|it| it.has_course_faults));
        let (rarity, forces_elections) = (*draws.pick(&[2, 6, 100]), draws.coin() && !keeps_timers);
        let scaled = |span: Span, draws: &mut RandomStream, least| {
            Span::from_nanos(span.nanos() / 100 * draws.between(least, 200) + 1)
        };
        for mut step in core::mem::take(&mut scenario.steps) {
            match &mut step {
                // The message exists only if its sender's timeout comes as early as it did.
                Step::DeliverOne(DeliverOne { from, kind: Some(kind), .. })
                    if kind.name() == "RequestVote" && forces_elections && draws.coin() =>
                {
                    scenario.steps.push(Step::Campaign(from.clone()));
                }
                _ if draws.below(rarity) > 0 => {}
                Step::Sleep(Sleep::For(span)) => *span = scaled(*span, draws, 25),
                // Its function may have several such calls.
                Step::Stall(stall) if draws.coin() => {
                    stall.nth = *draws.pick(&[1, 2, 3, stall.nth.saturating_add(1)])
                }
                Step::Stall(stall) => stall.span = scaled(stall.span, draws, 100),
                _ => {}
            }
            scenario.steps.push(step);
        }
        if let End::Stop(_) = scenario.end {
            scenario.steps.push(Step::Sleep(Sleep::For(scenario.raft.election_timeout.1.times(2))));
        }
    }

    /// Returns the minimal reproduction. That of a program gets its original time limit back: shrinking may have set one that
    /// a correct cluster misses with other timeouts.
    pub(super) fn patient_story(&self) -> Option<Scenario> {
        let mut story = self.story.as_ref()?.scenario.clone();
        if is_program(&story) && matches!((&story.end, &self.scenario.end), (End::Live(_), End::Live(_))) {
            story.end = self.scenario.end.clone();
        }
        Some(story)
    }
}
