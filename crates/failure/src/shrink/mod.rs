//! Shrinks a failing run to a minimal reproduction: the shortest scenario that fails in the same way.
//!
//! First looks for shorter failures of the same scenario with other random draws. Then writes a short one out
//! in full: every delivery, timer, fault and command becomes a step at its time, about nodes by number. Then
//! removes all that is not needed. A candidate runs as closely as possible: a delivery whose message is no
//! longer sent is skipped, or delivers another message of the same kind on the same link (the wildcards of
//! DEMi, Scott et al., NSDI 2016). What really happened becomes the next candidate. Random draws are keyed by
//! what they decide, so the rest of the run stays the same.
//!
//! A node that owns its timers takes another way, which `phases` describes, and an `opaque` one a third.
//!
//! Owns the definition of "the same failure": the same signature, for a failed step the same `cause`, and
//! with `check_only` the same `lead_up`. In a test with a state machine, a panic need only have the same
//! place. `passes` has the order of the work, and `budget` its limits. Must not know its callers, or
//! capsules.
//!
//! The result is an ordinary scenario. It must run from its file exactly as written, and fail in the same way
//! twice.

mod budget;
mod floor;
mod lead_up;
mod opaque;
mod passes;
mod phases;
mod plan;
mod recorded;
mod reducer;
mod resample;
mod sequential;
mod simplify;
mod small_clusters;

pub use budget::{EVENTS_MAX, IsStopped, REPLAYS_MAX};
pub(crate) use lead_up::LeadUp;
pub use opaque::RUNS_MAX as SERVER_RUNS_MAX;
pub(crate) use plan::is_set_up;
pub use recorded::Size;
pub(crate) use recorded::{ByHand, as_it_ran, by_hand, functions_of_lines, run_reproduction, up_to};

use crate::recordings::Recordings;
use crate::words::counted;
use passes::{Method, Reproduction};
use plan::Plan;
use recorded::Recorded;
use reducer::{Cause, Reducer};
use seaworthy_node::watchdog;
use seaworthy_outcome::Outcome;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Property;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{End, Expect, Origin, Scenario, Seed};
use serde::{Deserialize, Serialize};
use sim_core::{Span, VirtualTime};
use std::sync::Arc;

/// The fewest election timeouts that a candidate gets for its liveness check.
const LIVENESS_ROUNDS_MIN: u64 = 20;

/// The lowest number of events after which a candidate first counts as a livelock. With fewer, an ordinary
/// run could be mistaken for one.
const LIVELOCK_EVENTS_MIN: u64 = 20_000;

/// The highest such number. A livelock ends only at the event limit, so a lower limit makes each candidate
/// cheaper.
const LIVELOCK_EVENTS_MAX: u64 = 200_000;

/// The longest `shows` text, in characters.
const SHOWS_MAX: usize = 200;

/// The result of shrinking a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// The minimal reproduction: an ordinary scenario, with its seed, that expects the violation.
    pub scenario: Scenario,
    /// The outcome of its run.
    pub outcome: Outcome,
    /// Its size.
    pub size: Size,
    /// The size of the original run.
    pub before: Size,
    /// The number of runs that shrinking took.
    pub replays: u32,
    /// Whether removing any single event was tried and made the violation disappear.
    pub is_minimal: bool,
    /// For a server that fails on a harsher disk than ext4 and XFS: the results of runs on a disk like
    /// theirs.
    pub milder_disk: Option<DiskTrial>,
}

/// Runs of a minimal reproduction with an ordered journal and whole sectors, none of which had its failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DiskTrial {
    /// The number of seeds, including that of the reproduction.
    pub seeds: u32,
    /// How many of them have the failure on the reproduction's own disk.
    pub failures_on_own_disk: u32,
    /// How many have another failure on the milder disk.
    pub other_failures: u32,
}

/// How far shrinking has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// The number of candidates that have run.
    pub candidates: u32,
    /// The steps of the shortest candidate that fails, without those that only pass time; `None` before the
    /// first one.
    pub steps: Option<usize>,
}

impl Progress {
    /// Returns a line about it. `runs_max` is the bound of the shrink, if users need to know it.
    #[must_use]
    pub fn line(self, runs_max: Option<u64>) -> String {
        let size = self.steps.map(|steps| format!("{} left, ", counted(steps, "step"))).unwrap_or_default();
        let bound = runs_max.map(|runs| format!(" of at most about {runs}")).unwrap_or_default();
        format!("shrinking the failure: {size}{} tried{bound}", counted(self.candidates, "run"))
    }
}

/// Shrinks a failing run. Returns `None` if it does not fail, or if no reproduction was found.
///
/// The result breaks the same rule. If a step has failed, that step fails for the same reason, and the same
/// repairs make it pass: waiting, healing, or leaving out the faults. The result may have another seed, with
/// which the failure comes sooner. Equal runs give equal results, byte for byte, unless a node in a child
/// process is so slow that time runs out.
///
/// The reproduction of a livelock contains its own limit of events ([`Scenario::events_max`]), which may be
/// lower than that of the run. It then also exceeds the run's limit, in at most twice the time.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have, or when a native program
/// gives two different runs of the reproduction.
pub fn shrink(scenario: &Scenario, seed: u64, limits: Limits) -> Result<Option<Shrunk>, Unavailable> {
    shrink_with_progress(scenario, seed, limits, |_| {})
}

/// Shrinks a failing run as [`shrink`] does, and calls `observer` after each candidate.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn shrink_with_progress(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    observer: impl FnMut(Progress) + 'static,
) -> Result<Option<Shrunk>, Unavailable> {
    shrink_within(EVENTS_MAX, Arc::new(|| false), scenario, seed, limits, &Recordings::default(), observer)
}

/// Shrinks as [`shrink_with_progress`] does, with a budget of at most `events`, which `stop` ends.
pub(crate) fn shrink_within(
    events: u64,
    stop: IsStopped,
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    recordings: &Recordings,
    observer: impl FnMut(Progress) + 'static,
) -> Result<Option<Shrunk>, Unavailable> {
    let mut scenario = Scenario { seed: Seed(seed), expect: Expect::Pass, ..scenario.clone() };
    let run = Recorded::read(&scenario, seed, limits, recordings)?;
    let Some(violation) = run.outcome.violation() else { return Ok(None) };
    let _shrinking = watchdog::Context::shrinking(&escaped(&violation.first_line()));

    // A busy server may need its own limit, or its candidates would end as floods.
    let events_max = if abilities(&scenario).is_opaque { Limits::chosen_by(&scenario) } else { None };

    // The steps of a candidate are generated, and need not have an effect.
    scenario.check_steps &= violation.is_failed_step();
    scenario.origin = Origin::Shrunk.into();

    let limits = Limits { events_max: limits.within(&scenario).events_max.max(1) };
    let method = Method::of(abilities(&scenario));
    let mut original = Original { method, limits, size: run.size(), ended: run.outcome.at, replays: 0 };
    let is_convergence = violation.property == Property::Convergence;
    if is_convergence && matches!(scenario.end, End::Stop(_)) {
        // A scenario without a liveness check can livelock too, but it may not expect a liveness violation.
        scenario.end = End::default();
    }

    let mut reducer = Reducer::new(&scenario, violation, limits);
    reducer.observer = Box::new(observer);
    reducer.recordings = recordings.clone();
    reducer.budget.stop = stop;
    reducer.budget.keep(events);
    reducer.lead_up = (!scenario.check_only.is_empty()).then(|| LeadUp::of(&run.outcome, violation));
    let is_it = |outcome: &Outcome| reducer.found(outcome).is_some();
    reducer.needs_bug =
        scenario.mutation.is_some() && reducer::fails_without_bug(&scenario, limits, is_it) == Some(false);

    if !is_convergence {
        // A violation that comes much later is no improvement.
        reducer.limits.events_max = limits.events_max.min(4 * run.outcome.stats.events + 10_000);
        reducer.cause = Cause::of(&mut reducer, &scenario, violation);
    } else if run.outcome.stats.events >= limits.events_max {
        reducer.is_endless = Some(run.is_endless());
        return original.shrink_livelock(&mut reducer, &scenario);
    } else if method.shortens_liveness_check
        && let Some(ending) = run.outcome.ending
    {
        // Stuck clusters are the costly candidates. An eighth of the time limit still allows about fifty
        // election rounds. A check that a repetition has ended is that short already.
        let waited = run.outcome.at.nanos().saturating_sub(ending.at.nanos());
        let least = scenario.raft.election_timeout.1.times(LIVENESS_ROUNDS_MIN).nanos().min(waited);
        reducer.liveness_limit = Some(Span::from_nanos(least.max(waited / 8)));
    }

    original.shortest(&mut reducer, Scenario { events_max, ..scenario }, run)
}

/// The run that is being shrunk.
struct Original {
    method: Method,
    limits: Limits,
    size: Size,
    ended: VirtualTime,
    /// The number of runs that shrinking has taken.
    replays: u32,
}

impl Original {
    /// Shrinks a livelock with a tenth of its event limit, and then with the whole limit and a new budget.
    fn shrink_livelock(
        &mut self,
        reducer: &mut Reducer,
        scenario: &Scenario,
    ) -> Result<Option<Shrunk>, Unavailable> {
        let whole = self.limits.events_max;
        let soon = whole.min((whole / 10).clamp(LIVELOCK_EVENTS_MIN, LIVELOCK_EVENTS_MAX));
        // Do not try the whole limit if a few candidates would use up the budget.
        let again = (soon < whole && whole <= EVENTS_MAX / 4).then_some(whole);

        for events_max in [soon].into_iter().chain(again) {
            let scenario = Scenario { events_max: Some(events_max), ..scenario.clone() };
            let run = Recorded::run(&scenario, scenario.seed.0, self.limits)?;
            self.replays += 1;
            reducer.limits = Limits { events_max };
            reducer.budget.renew(&scenario);
            if let Some(found) = self.shortest(reducer, scenario, run)? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    /// Returns the shortest reproduction of a scenario's run or of similar ones.
    fn shortest(
        &mut self,
        reducer: &mut Reducer,
        scenario: Scenario,
        run: Recorded,
    ) -> Result<Option<Shrunk>, Unavailable> {
        let reproductions = passes::reproductions(self.method, reducer, scenario, run);
        self.replays += reducer.budget.runs;
        if let Some(divergence) = reducer.divergence.take() {
            return Err(divergence);
        }

        // Each check of a livelock takes as long as the original run, so only two are checked.
        for Reproduction { plan, outcome, size, is_minimal } in reproductions.into_iter().take(2) {
            if self.is_limit_exceeded(reducer, &plan)? {
                let mut scenario = reducer.reproduction(&plan);
                if let Some(violation) = outcome.violation() {
                    // The text of a history begins with one of its calls.
                    let is_history = violation.property == Property::Linearizability;
                    let shows = if is_history { violation.headline() } else { violation.first_line() };
                    scenario.shows = shows.trim().chars().take(SHOWS_MAX).collect();
                }
                return Ok(Some(Shrunk {
                    scenario,
                    outcome,
                    size,
                    before: self.size,
                    replays: self.replays,
                    is_minimal,
                    milder_disk: reducer.disk_trial,
                }));
            }
        }
        Ok(None)
    }

    /// Returns whether the reproduction of a livelock also exceeds the original limit, in at most twice the
    /// time of the run. With its lower limit alone it could be just a long run. Other reproductions need no
    /// check.
    fn is_limit_exceeded(&mut self, reducer: &Reducer, plan: &Plan) -> Result<bool, Unavailable> {
        if plan.header.events_max.is_none_or(|events_max| events_max >= self.limits.events_max) {
            return Ok(true);
        }
        let mut whole = plan.clone();
        whole.header.events_max = None;
        // During the liveness check, the check's own time limit applies.
        if reducer.is_endless == Some(true) {
            whole.over = whole.over.max(plan::twice(self.ended));
        }
        let outcome = Run::unchecked(&whole.scenario()).limits(self.limits).run()?;
        self.replays += 1;
        Ok(reducer.found(&outcome).is_some())
    }
}
