//! A recorded run with everything that a plan needs, and its size.

use super::plan::{self, Counts, FailedRun, Form, Plan, RecordedStall, Recorder, TimedStep};
use crate::recordings::Recordings;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::internals::require_verdict;
use seaworthy_runner::{Done, Limits, Manner, Nearest, Run, Unavailable};
use seaworthy_scenario::{InitialState, Scenario, Step};
use sim_core::{Span, Stamp};
use std::collections::BTreeMap;

/// The size of a run up to the violation.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default, serde::Serialize, serde::Deserialize,
)]
#[serde(deny_unknown_fields)]
pub struct Size {
    /// The number of delivered messages.
    pub deliveries: u64,
    /// The number of faults, commands, other steps, Raft timers and stalls, and of entries and snapshots on
    /// the initial disks.
    pub externals: u64,
}

impl Size {
    /// Returns the total.
    #[must_use]
    pub const fn events(self) -> u64 {
        self.deliveries + self.externals
    }
}

/// A recorded run with everything that a plan needs.
pub(super) struct Recorded {
    pub(super) outcome: Outcome,
    recorder: Recorder,
    done: Vec<Done>,
    /// The number of entries and snapshots on the initial disks.
    begins_with: u64,
}

impl Recorded {
    pub(super) fn run(scenario: &Scenario, seed: u64, limits: Limits) -> Result<Self, Unavailable> {
        Self::run_in(Manner::default(), scenario, seed, limits)
    }

    /// Does the same as [`Self::run`], but makes the run only if `recordings` lack it.
    pub(super) fn read(
        scenario: &Scenario,
        seed: u64,
        limits: Limits,
        recordings: &Recordings,
    ) -> Result<Self, Unavailable> {
        let mut recorder = Recorder::of(scenario);
        let mut done = Vec::new();
        let outcome = recordings.read(scenario, seed, limits, &mut recorder, Some(&mut done))?;
        require_verdict(scenario, &outcome)?;
        Ok(Self { outcome, recorder, done, begins_with: initial_size(scenario) })
    }

    fn run_in(manner: Manner, scenario: &Scenario, seed: u64, limits: Limits) -> Result<Self, Unavailable> {
        let mut recorder = Recorder::of(scenario);
        let mut done = Vec::new();
        let run = Run::unchecked(scenario).seed(seed).limits(limits).manner(manner);
        let outcome = run.log(&mut done).observer(&mut recorder).run()?;
        let begins_with = initial_size(scenario);
        Ok(Self { outcome, recorder, done, begins_with })
    }

    /// Returns the size up to the first violation, or to the end.
    pub(super) fn size(&self) -> Size {
        // The liveness check does not count.
        let broke = self.outcome.violation().map(|violation| violation.record);
        let ending = self.outcome.ending.map(|ending| ending.number);
        let last = broke.into_iter().chain(ending).min().unwrap_or(u64::MAX);
        let Counts { deliveries, timers } = self.recorder.counts(last);
        let is_before = |done: &&Done| done.after.number < last && counts(&done.step);
        let steps = self.done.iter().filter(is_before).count();
        let stalls = self.stalls().iter().filter(|one| one.stamp.number <= last).count();
        Size { deliveries, externals: timers + (steps + stalls) as u64 + self.begins_with }
    }

    /// Returns the stalls that have happened.
    pub(super) fn stalls(&self) -> &[RecordedStall] {
        &self.recorder.stalls
    }

    /// Returns whether the run is a livelock that never finishes its steps.
    pub(super) fn is_endless(&self) -> bool {
        self.outcome.ending.is_none()
            && self.outcome.violation().is_some_and(|found| found.property == Property::Convergence)
    }

    /// Returns the size as a reproduction. For an endless run only steps count, because it has as many
    /// messages as its limit allows.
    pub(super) fn size_as_reproduction(&self) -> Size {
        if self.is_endless() {
            let externals = self.done.iter().filter(|done| counts(&done.step)).count() + self.stalls().len();
            return Size { deliveries: 0, externals: externals as u64 + self.begins_with };
        }
        self.size()
    }

    pub(super) fn failed_run<'a>(&'a self, violation: &Violation) -> FailedRun<'a> {
        let broke = plan::cut_after(violation);
        FailedRun {
            done: &self.done,
            recorder: &self.recorder,
            property: violation.property,
            broke,
            ending: self.outcome.ending,
        }
    }
}

/// A run with every event as a step at its time, including deliveries and timers.
pub(crate) struct ByHand {
    pub(crate) events: Vec<(Span, Step)>,
    pub(crate) over: Span,
}

impl ByHand {
    /// Returns the scenario with exactly these events and the settings of `scenario`.
    pub(crate) fn scenario(self, scenario: &Scenario, property: Property) -> Scenario {
        let events = self.events.into_iter().map(|(at, step)| TimedStep { at, step }).collect();
        let header = plan::header_by_hand(scenario, property);
        Plan { form: Form::ByHand, header, events, over: self.over }.scenario()
    }
}

/// Returns all events of a run up to the first violation or its end, its size and its outcome. The list is
/// empty if the run is too long to be written out.
pub(crate) fn by_hand(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    recordings: &Recordings,
) -> Result<(ByHand, Size, Outcome), Unavailable> {
    let run = Recorded::read(scenario, seed, limits, recordings)?;
    let over = Stamp { number: run.outcome.records, at: run.outcome.at };
    let nothing = Violation::new(Property::Expectation, over, None, String::new());
    let failed = run.failed_run(run.outcome.violation().unwrap_or(&nothing));
    let Plan { events, over, .. } = plan::by_hand(scenario, &failed);
    let events = if failed.is_cut() { Vec::new() } else { events };
    let events = events.into_iter().map(|event| (event.at, event.step)).collect();
    Ok((ByHand { events, over }, run.size(), run.outcome))
}

/// Returns the function of each line at which a thread stalls in a run, or that a file site names.
pub(crate) fn functions_of_lines(
    scenario: &Scenario,
    limits: Limits,
    recordings: &Recordings,
) -> Result<BTreeMap<String, String>, Unavailable> {
    let run = Recorded::read(scenario, scenario.seed.0, limits, recordings)?;
    let frames = run.stalls().iter().flat_map(|one| &one.stall.site.frames).chain(&run.recorder.site_frames);
    Ok(frames.map(|frame| (frame.to_string(), frame.function.clone())).collect())
}

/// Runs a scenario as closely as possible. If it fails, returns a scenario with the steps that really ran.
pub(crate) fn as_it_ran(scenario: &Scenario, limits: Limits) -> Result<Option<Scenario>, Unavailable> {
    let run = Recorded::run_in(Manner::AsNear(Nearest::Oldest), scenario, scenario.seed.0, limits)?;
    Ok(run.outcome.violation().map(|violation| plan::timed(scenario, &run.failed_run(violation)).scenario()))
}

/// Runs a scenario as closely as possible. Returns a scenario with the steps that really ran up to a
/// violation of that run, which may be a tolerated one, and the outcome.
pub(crate) fn up_to(
    violation: &Violation,
    scenario: &Scenario,
    limits: Limits,
) -> Result<(Scenario, Outcome), Unavailable> {
    let run = Recorded::run_in(Manner::AsNear(Nearest::Oldest), scenario, scenario.seed.0, limits)?;
    Ok((plan::timed(scenario, &run.failed_run(violation)).scenario(), run.outcome))
}

/// Runs a minimal reproduction. Returns its outcome and size.
pub(crate) fn run_reproduction(
    scenario: &Scenario,
    limits: Limits,
    recordings: &Recordings,
) -> Result<(Outcome, Size), Unavailable> {
    let run = Recorded::read(scenario, scenario.seed.0, limits, recordings)?;
    let size = run.size_as_reproduction();
    Ok((run.outcome, size))
}

/// Counts the entries and snapshots on the initial disks.
pub(super) fn initial_size(scenario: &Scenario) -> u64 {
    let of = |state: &InitialState| state.log.len() as u64 + u64::from(state.snapshot.is_some());
    scenario.initial.values().map(of).sum()
}

/// Returns whether a step counts by itself. Steps that deliver messages, fire timers or ask for stalls count
/// by their effect.
const fn counts(step: &Step) -> bool {
    !matches!(
        step,
        Step::Hold(_)
            | Step::HoldTimers(_)
            | Step::ReleaseTimers(_)
            | Step::Tick(_)
            | Step::DeliverOne(_)
            | Step::Deliver(_)
            | Step::Stall(_)
            | Step::StallRandomly(_)
    )
}
