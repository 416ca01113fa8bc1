//! Searches for the failure of a capsule near its run, after the program was edited.
//!
//! A program draws its own timeouts, so an edit can change its whole run, and a schedule that passes proves
//! little. The first runs here are those of the capsule, with each stall and file site in the same function
//! instead of the same line. The others vary them.

use super::Capsule;
use super::basis::Basis;
use super::other_failure::{OtherFailure, as_near, is_undecided, real_violation};
use crate::recordings::Recordings;
use core::fmt;
use seaworthy_outcome::Outcome;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Property;
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use seaworthy_scenario::{
    CrashAt, DeliverOne, End, Expect, KillAt, OperationRef, Scenario, Seed, Sleep, Step,
};
use sim_core::small_map::SmallSet;
use sim_core::{RandomStream, Span};
use std::path::PathBuf;

/// The usual number of runs in a search near a capsule. More runs would find a rarer recurrence, but a search
/// that finds nothing pays for all of them.
pub const NEARBY_RUNS: u64 = 1_000;

/// The same for an opaque node, whose runs take about a second.
const OPAQUE_NEARBY_RUNS: u64 = 100;

/// What a run near a capsule shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Nearby {
    /// No property is violated.
    Passes,
    /// The run has the failure of the capsule: its outcome, and its scenario if that also fails when it runs
    /// to the letter.
    StillFails(Box<(Outcome, Option<Scenario>)>),
    /// Something else violates this property.
    FailsOtherwise(Property),
    /// A check has given up, or the run has no verdict for another reason than that of the capsule.
    Undecided,
}

impl Nearby {
    /// Returns what a run shows that does not have the failure of the capsule.
    pub(super) fn of_other(outcome: &Outcome) -> Self {
        if is_undecided(outcome) {
            return Self::Undecided;
        }

        real_violation(outcome).map_or(Self::Passes, |found| Self::FailsOtherwise(found.property))
    }
}

/// The result of a search near a capsule.
#[derive(Clone, Debug, Default)]
pub struct NearbySearch {
    /// The number of runs.
    pub runs: u64,
    /// The run that has the failure.
    pub found: Option<Outcome>,
    /// Its scenario, if that also fails when it runs to the letter.
    pub scenario: Option<Scenario>,
    /// Its capsule, if one was written.
    pub capsule: Option<PathBuf>,
    /// The number of runs that fail in another way.
    pub other_failures: u64,
    /// What those runs violate.
    pub other_properties: SmallSet<Property>,
    /// The number of runs that are [undecided](Nearby::Undecided).
    pub undecided: u64,
    /// The other failures that fail the check: all but those that need an injected bug, or are accepted.
    pub others: Vec<OtherFailure>,
}

impl NearbySearch {
    /// Adds the next run, with its other failure.
    pub fn add(&mut self, run: Nearby, other: Option<OtherFailure>) {
        self.runs += 1;
        self.others.extend(other);

        match run {
            Nearby::Passes => {}
            Nearby::Undecided => self.undecided += 1,
            Nearby::FailsOtherwise(property) => {
                self.other_failures += 1;
                self.other_properties.insert(property);
            }
            Nearby::StillFails(found) => {
                let (outcome, scenario) = *found;
                self.found = Some(outcome);
                self.scenario = scenario;
            }
        }
    }
}

impl fmt::Display for NearbySearch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.found.is_some() {
            write!(f, "still there, in nearby run {}", self.runs)?;
            let Some(path) = &self.capsule else { return Ok(()) };
            return write!(f, "; new capsule: {}", escaped(&path.to_string_lossy()));
        }

        let plural = if self.runs == 1 { "" } else { "s" };
        write!(f, "not found in {} nearby run{plural}", self.runs)?;
        if self.undecided > 0 {
            write!(f, ", {} of them undecided", self.undecided)?;
        }
        if self.other_failures == 0 {
            return Ok(());
        }

        let names: Vec<&str> = self.other_properties.iter().map(|property| property.name()).collect();
        let names = names.join(", ");
        let excuse =
            if self.others.is_empty() { ", which is accepted or needs the injected bug" } else { "" };
        write!(f, "; another failure in {} of them ({names}){excuse}", self.other_failures)
    }
}

impl Capsule {
    /// Returns the usual number of runs in a search near this capsule.
    pub fn nearby_runs(&self) -> u64 {
        match Basis::of(&self.scenario) {
            Basis::Schedule => NEARBY_RUNS,
            Basis::Scenario => OPAQUE_NEARBY_RUNS,
        }
    }

    /// Makes at most `runs` runs near the capsule, until one has its failure.
    pub fn search_nearby(&self, runs: u64) -> Result<NearbySearch, Unavailable> {
        self.search_nearby_with_progress(runs, |_| {})
    }

    /// Searches as [`Self::search_nearby`] does. `on_progress` gets the count of runs before each one.
    pub fn search_nearby_with_progress(
        &self,
        runs: u64,
        mut on_progress: impl FnMut(u64),
    ) -> Result<NearbySearch, Unavailable> {
        let mut search = NearbySearch::default();
        while search.runs < runs && search.found.is_none() {
            on_progress(search.runs);
            let (run, other) = self.try_nearby(search.runs)?;
            search.add(run, other);
        }

        Ok(search)
    }

    /// Makes the run with this number near the capsule, and also returns it if it has another failure that
    /// counts. The result depends only on the capsule, the program and the number.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn try_nearby(&self, number: u64) -> Result<(Nearby, Option<OtherFailure>), Unavailable> {
        let scenario = self.nearby(number).derived();
        let outcome = if self.lacks_verdict() {
            let outcome = self.replay_without_verdict(&scenario, &Recordings::default())?.outcome;
            if self.breaks(&outcome) {
                return Ok((Nearby::StillFails(Box::new((outcome, Some(scenario)))), None));
            }
            if outcome.violation().is_none() {
                return Ok((Nearby::of_other(&outcome), None));
            }
            outcome
        } else {
            as_near(self, &scenario).run_for_report()?
        };

        if !self.lacks_verdict() && self.breaks_nearby(&outcome) {
            let found = self.to_the_letter(&scenario, outcome, |strict| self.breaks_nearby(strict))?;
            return Ok((Nearby::StillFails(Box::new(found)), None));
        }
        Ok((Nearby::of_other(&outcome), self.other_failure(&scenario, outcome)?))
    }

    /// Returns whether a nearby run has the failure. Its fatal line does not count: that may be only the last
    /// error in the log, which other timing or an edit changes.
    fn breaks_nearby(&self, outcome: &Outcome) -> bool {
        let signature = self.signature.without_fatal_line();
        self.breaks(outcome) || outcome.violation().is_some_and(|found| signature.covers(&found.signature()))
    }

    fn nearby(&self, number: u64) -> Scenario {
        let scheduled = || self.schedule.scenario(&self.scenario, &self.violation);
        let shortest = || self.reproduction_with_full_limit().unwrap_or_else(scheduled);

        // What a file expects may depend on its times.
        let is_fixed = self.violation.is_failed_step();
        let draws = &mut RandomStream::new(self.seed.0, "nearby", number);
        let is_whole = number == 2
            || self.lacks_verdict()
            || (number > 2
                && (is_fixed || draws.below(if self.reproduction.is_some() { 4 } else { 2 }) == 0));
        let mut scenario = match number {
            _ if is_whole => self.scenario.clone(),
            1 => scheduled(),
            _ => shortest(),
        };

        scenario.expect = Expect::Pass;
        scenario.check_steps &= is_fixed;
        scenario.implementation = self.running_label().or(scenario.implementation);
        self.keep_fault_tolerance(&mut scenario);
        for step in &mut scenario.steps {
            let names: Vec<&mut String> = match step {
                Step::Stall(stall) if stall.site.is_none() => stall.at.0.iter_mut().collect(),
                Step::StallRandomly(stalls) => stalls.at.0.iter_mut().collect(),
                step => step.sites_mut().into_iter().filter_map(|site| site.at.as_mut()).collect(),
            };
            for name in names {
                if let Some(function) = self.functions.get(name) {
                    name.clone_from(function);
                }
            }
        }

        if number > 2 || self.lacks_verdict() {
            if is_whole || !draws.one_in(8) {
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
        let node = seaworthy_runner::build::node_of(scenario);
        let keeps_timers = node.is_some_and(|node| node.declaration().has_course_faults());
        let changes_one_in = *draws.pick(&[2, 6, 100]);
        let forces_elections = draws.coin() && !keeps_timers;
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
                _ if !draws.one_in(changes_one_in) => {}
                Step::Sleep(Sleep::For(span)) => *span = scaled(*span, draws, 25),
                // Its function may have several such calls.
                Step::Stall(stall) if draws.coin() => {
                    stall.nth = *draws.pick(&[1, 2, 3, stall.nth.saturating_add(1)])
                }
                Step::Stall(stall) if !stall.is_open_ended() => stall.span = scaled(stall.span, draws, 100),
                Step::CrashAt(CrashAt { site: Some(_), operation: OperationRef::Coming(nth), .. })
                | Step::KillAt(KillAt { site: Some(_), operation: OperationRef::Coming(nth), .. }) => {
                    *nth = *draws.pick(&[1, 2, 3, nth.saturating_add(1)]);
                }
                Step::FailWrite(fail) if fail.site.is_some() => {
                    fail.after = *draws.pick(&[0, 1, 2, fail.after.saturating_add(1)]);
                }
                _ => {}
            }
            scenario.steps.push(step);
        }

        if let End::Stop(_) = scenario.end {
            scenario.steps.push(Step::Sleep(Sleep::For(scenario.raft.election_timeout.1.times(2))));
        }
    }

    /// Returns the minimal reproduction. That of a node with its own timers gets its original time limit
    /// back: shrinking may have set one that a correct cluster misses with other timeouts.
    pub(super) fn reproduction_with_full_limit(&self) -> Option<Scenario> {
        let mut minimal = self.reproduction.as_ref()?.scenario.clone();
        if abilities(&minimal).owns_timers
            && matches!((&minimal.end, &self.scenario.end), (End::Live(_), End::Live(_)))
        {
            minimal.end = self.scenario.end.clone();
        }
        Some(minimal)
    }

    /// Returns the name for the new capsules of this failure. Each replaces the last, so that a suite does
    /// not grow with every edit.
    pub fn nearby_file_name(&self) -> String {
        let node = self.scenario.implementation.as_deref().and_then(|label| label.split('@').next());
        let parts = [Some(self.signature.as_str()), node, self.scenario.mutation.as_deref()];

        let mut digest = sim_core::Digest::new();
        for part in parts.into_iter().flatten() {
            digest.text(part);
        }
        format!("{}-nearby-{:08x}.json", self.violation.label(), digest.value() >> 32)
    }
}
