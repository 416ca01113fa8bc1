//! Makes the random runs of one chunk.

use super::confirm::Label;
use super::{ChunkWork, Search, Worker};
use crate::clock::{Clock, Watch};
use crate::parallel::{Flow, Unwanted};
use crate::results::{FailedRun, MEASURED_RUNS_MAX, OverlongRun, RunFigures};
use crate::trial_runner::TrialRunner;
use crate::{DrawnRun, EndedRun, FrontEnd};
use core::ops::Range;
use core::time::Duration;
use seaworthy_failure::determinism;
use seaworthy_failure::recordings::{Recordings, Tape};
use seaworthy_fuzz::trials::{InjectionPoints, TrialPlanner};
use seaworthy_node::watchdog;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{End, Scenario, Seed};

/// A run that has ended, and is not confirmed yet.
pub(crate) struct MadeRun {
    scenario: Scenario,
    limits: Limits,
    outcome: Result<Outcome, Unavailable>,
    recordings: Recordings,
    /// Its injection points, if trials follow.
    points: Option<InjectionPoints>,
    took: Duration,
}

/// What a chunk needs of one run.
pub(crate) struct FinishedRun {
    seed: u64,
    scenario: Scenario,
    limits: Limits,
    outcome: Outcome,
    failed: Option<FailedRun>,
    recordings: Recordings,
    points: Option<InjectionPoints>,
}

impl<F: FrontEnd + ?Sized> Worker<'_, '_, F> {
    /// Returns the number of the next run of a chunk, unless it has all of them or enough new failures, no
    /// run can be made, or the clock ends it.
    pub(super) fn next_run(&self, work: &ChunkWork) -> Option<u64> {
        let number = self.missing_runs(work).next()?;
        self.has_time_for_run(work.added.runs == 0).then_some(number)
    }

    /// Returns whether a run may begin. `is_first` says whether it is the first of its chunk in this command.
    fn has_time_for_run(&self, is_first: bool) -> bool {
        let Search { clock, abilities, .. } = self.search;
        // The first run of a fast node is made even after the time limit: an empty chunk would end the
        // campaign, and drop the later chunks of other threads.
        if abilities.is_opaque { !clock.abandons_runs() } else { is_first || !clock.is_urgent() }
    }

    /// Returns the condition under which a run in progress is abandoned. A library's run may outlast the time
    /// limit, because its chunk could otherwise end without a result.
    fn abandons_runs(&self) -> fn(&Clock) -> bool {
        if self.search.abilities.is_opaque { Clock::abandons_runs } else { Clock::is_over }
    }

    /// Returns the numbers of the runs that a chunk still needs.
    pub(crate) fn missing_runs(&self, work: &ChunkWork) -> Range<u64> {
        if work.has_last_run || work.error.is_some() {
            return 0..0;
        }
        let first = work.chunk.number * self.search.plan.campaign.runs_per_chunk();
        first + work.chunk.runs..first + self.search.earlier.length(work.chunk.number)
    }

    /// Makes and confirms the run with this number, unless the clock prevents it, or it is abandoned.
    #[cfg(feature = "cli")]
    pub(crate) fn run_and_confirm(
        &self,
        number: u64,
        is_first: bool,
        unwanted: &Unwanted,
    ) -> Option<Result<FinishedRun, Unavailable>> {
        if !self.has_time_for_run(is_first) {
            return None;
        }
        let made = self.make_run(number, unwanted);
        if unwanted.is_set() { None } else { self.confirm_run(number, made) }
    }

    /// Replays the run with this number if it needs that. Returns `None` if either of them was abandoned.
    pub(super) fn confirm_run(
        &self,
        number: u64,
        made: Result<MadeRun, Unavailable>,
    ) -> Option<Result<FinishedRun, Unavailable>> {
        let Search { plan, .. } = self.search;
        let watch = Watch::start();
        let took = made.as_ref().map_or(Duration::ZERO, |run| run.took);
        if made.as_ref().is_ok_and(|run| run.outcome.as_ref().is_err_and(Unavailable::is_abandoned)) {
            let size = plan.campaign.runs_per_chunk();
            let seed = Seed(plan.seed_of(number));
            let run = OverlongRun { chunk: number / size, position: number % size, seed, trial: None };
            self.search.note_unfinished(run, took);
        }

        let finished = made.and_then(|run| self.finish_run(number, run));
        if finished.as_ref().is_err_and(Unavailable::is_abandoned) {
            self.search.note_abandoned(plan.seed_of(number), None, took + watch.elapsed());
            return None;
        }

        // The signal may have reached the program too.
        let has_verdict = finished.as_ref().is_ok_and(|run| !run.outcome.lacks_verdict());
        (has_verdict || !plan.stop.is_set()).then_some(finished)
    }

    /// Adds the next run to its chunk.
    pub(crate) fn add_run(&self, work: &mut ChunkWork, run: Result<FinishedRun, Unavailable>) {
        let Search { plan, abilities, counter, .. } = self.search;
        let FinishedRun { seed, scenario, limits, outcome, failed, recordings, points } = match run {
            Ok(run) => run,
            Err(error) => {
                work.error = Some(error);
                return;
            }
        };

        let drawn = DrawnRun { seed, trial: None, scenario: &scenario };
        let ended = EndedRun { drawn, limits, outcome: &outcome, recordings: &recordings };
        work.is_rejected = self.pass_on(ended, failed.as_ref()) == Flow::Stop;

        let chunk = &mut work.chunk;
        if let Some(points) = &points {
            let trials = chunk.trials.get_or_insert_default();
            let mut planner = core::mem::take(&mut trials.aiming);
            planner.add_random_run(points);
            trials.set_planner(planner);
        }

        let is_new = plan.count_new(&failed) > 0;
        if let Some(found) = failed {
            // The built-in node repeats each of its runs for the report.
            if plan.node.is_some() {
                work.examples.add(&found, recordings, plan.accepted);
            }
            if !abilities.may_diverge {
                work.examples.add_outcome(&found, outcome);
            }
            chunk.failed.push(found);
        } else {
            chunk.tally.add(&outcome, matches!(scenario.end, End::Live(_)));
            if chunk.number * plan.campaign.runs_per_chunk() + chunk.runs < MEASURED_RUNS_MAX {
                chunk.figures.push(RunFigures::of(&outcome));
            }
        }

        chunk.runs += 1;
        work.added.runs += 1;
        work.added.failed += u64::from(is_new);
        if abilities.is_opaque {
            counter.add_run(is_new);
        }

        let is_enough = is_new && plan.is_enough(plan.count_new(&chunk.failed), &chunk.failed);
        work.has_last_run = work.is_rejected || is_enough || self.search.cannot_start(chunk);
    }

    /// Makes the run with this number, unless the front end rejects its scenario.
    pub(super) fn make_run(&self, number: u64, unwanted: &Unwanted) -> Result<MadeRun, Unavailable> {
        let Search { plan, clock, abilities, .. } = self.search;
        let _watching = clock.abandon_if_unwanted(unwanted, self.abandons_runs());
        let watch = Watch::start();
        let seed = plan.seed_of(number);
        let _seed = watchdog::Context::with_seed(seed);
        let (drawn, limits) = self.front_end.draw(seed);
        let scenario = self.front_end.prepare(seed, drawn)?;
        let recordings = Recordings::default();

        let plain = || Run::unchecked(&scenario).limits(limits);
        let mut points = None;
        let outcome = if plan.campaign.has_trials && self.front_end.allows_trials() {
            TrialRunner::default().run(&scenario, limits, 0).map(|run| {
                points = Some(TrialPlanner::points_of(run.observed(&scenario)));
                run.record(&scenario, limits, &recordings)
            })
        } else if !abilities.may_diverge {
            plain().run_for_report()
        } else {
            // The capsule of a new failure comes from this run, and so does the evidence of a known one.
            let mut tape = Tape::default();
            let result = tape.attach(plain()).run_for_report();
            result.inspect(|outcome| recordings.add(&scenario, limits, outcome, tape))
        };

        let took = watch.elapsed();
        if let Ok(outcome) = &outcome {
            clock.note_duration(outcome, took);
            self.search.note_made(Some(number), None, &scenario, limits, outcome, || recordings.clone());
        }
        Ok(MadeRun { scenario, limits, outcome, recordings, points, took })
    }

    fn finish_run(&self, number: u64, run: MadeRun) -> Result<FinishedRun, Unavailable> {
        let MadeRun { scenario, limits, outcome, recordings, points, .. } = run;
        let _watching = self.search.clock.abandon_when(self.abandons_runs());
        let seed = self.search.plan.seed_of(number);
        let note_error =
            |error: &_| self.note_error(DrawnRun { seed, trial: None, scenario: &scenario }, error);
        let mut outcome = outcome.inspect_err(note_error)?;

        // The first run shows at once if a server never repeats itself.
        let label =
            Label { run: number, trial: None, is_sampled: number == 0 || determinism::is_sampled(seed) };
        let failed =
            self.confirm(label, &scenario, limits, &mut outcome, &recordings).inspect_err(note_error)?;
        Ok(FinishedRun { seed, scenario, limits, outcome, failed, recordings, points })
    }
}
