//! Makes the trials that follow the runs of a chunk.

use super::confirm::Label;
use super::{ChunkWork, Search, Worker};
use crate::clock::{Clock, Watch};
use crate::parallel::{Flow, Unwanted};
use crate::results::OverlongRun;
use crate::trial_runner::{TapedRun, TrialRunner};
use crate::{DrawnRun, EndedRun, FrontEnd, Shard};
use core::time::Duration;
use seaworthy_failure::determinism;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::{NextTrial, Share, TrialContext};
use seaworthy_fuzz::{limits_for, run_seed};
use seaworthy_node::Declaration;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{End, Scenario};

/// A trial that has ended. The planner has not seen it, and it is not confirmed.
pub(crate) struct MadeTrial {
    run: Result<TapedRun, Unavailable>,
    took: Duration,
}

impl<F: FrontEnd + ?Sized> Worker<'_, '_, F> {
    /// Returns whether a chunk has all its runs and wants a further trial. It does not if it has enough new
    /// failures, no trial can be made, or the clock ends it.
    pub(super) fn needs_trial(&self, work: &ChunkWork) -> bool {
        let Search { plan, clock, .. } = self.search;
        let chunk = &work.chunk;
        let is_ready = !chunk.has_all_trials() && chunk.runs == plan.campaign.runs_per_chunk();
        let has_ended = work.is_rejected || work.error.is_some() || clock.abandons_runs();

        is_ready
            && !has_ended
            && self.front_end.allows_trials()
            && !plan.is_enough(plan.count_new(chunk.all_failed()), chunk.all_failed())
    }

    /// Chooses the next trial of a chunk that needs one, unless the planner skips all that remain. The
    /// earlier waves must be over.
    pub(super) fn next_trial(&self, work: &mut ChunkWork) -> Option<NextTrial> {
        let trials = work.chunk.trials.as_mut()?;
        let mut planner = trials.aiming.clone();
        let next = self.with_context(work.chunk.number, |context| planner.next(context));
        if next.is_some() {
            work.planner = Some(planner);
        } else {
            trials.set_planner(planner);
        }
        next
    }

    /// Returns the trials that will probably follow the next one, if that is chosen.
    pub(super) fn later_trials(&self, ChunkWork { chunk, planner, .. }: &ChunkWork) -> Vec<NextTrial> {
        let Some(planner) = planner else { return Vec::new() };
        self.with_context(chunk.number, |context| planner.forecast(context, chunk.trial_count()))
    }

    /// Runs a trial, from the copy that the `runner` holds if that fits.
    pub(super) fn make_trial(
        &self,
        NextTrial { trial, scenario }: &NextTrial,
        runner: &mut TrialRunner,
        unwanted: &Unwanted,
    ) -> MadeTrial {
        let _watching = self.search.clock.abandon_if_unwanted(unwanted, Clock::abandons_runs);
        let watch = Watch::start();
        let limits = self.limits_of(scenario);
        let run = runner.run(scenario, limits, trial.shared_steps());

        let took = watch.elapsed();
        if let Ok(taped) = &run {
            let outcome = taped.observed(scenario).outcome;
            self.search.clock.note_duration(outcome, took);
            let record = || {
                let recordings = Recordings::default();
                taped.clone().record(scenario, limits, &recordings);
                recordings
            };
            self.search.note_made(None, Some(trial), scenario, limits, outcome, record);
        }
        MadeTrial { run, took }
    }

    /// Confirms the next trial and adds it. One that is abandoned leaves the chunk as it was.
    pub(super) fn add_trial(
        &self,
        ChunkWork { chunk, added, examples, planner, is_rejected, .. }: &mut ChunkWork,
        NextTrial { trial, scenario }: &NextTrial,
        MadeTrial { run: taped, took }: MadeTrial,
    ) -> Result<(), Unavailable> {
        let Search { plan, clock, counter, .. } = self.search;
        let mut planner = planner.take().expect("the planner has chosen this trial");
        let seed = scenario.seed.0;
        if taped.as_ref().is_err_and(Unavailable::is_abandoned) {
            self.search.note_abandoned(seed, Some(trial), took);
            let position = chunk.runs + chunk.trial_count();
            let run = OverlongRun {
                chunk: chunk.number,
                position,
                seed: scenario.seed,
                trial: Some(trial.clone()),
            };
            self.search.note_unfinished(run, took);
        }

        let drawn = DrawnRun { seed, trial: Some(trial), scenario };
        let note_error = |error: &_| self.note_error(drawn, error);
        let taped = taped.inspect_err(note_error)?;
        let injection_point = planner.next_point();
        self.with_context(chunk.number, |context| planner.add_trial(taped.observed(scenario), context));

        let limits = self.limits_of(scenario);
        let recordings = Recordings::default();
        let mut outcome = taped.record(scenario, limits, &recordings);
        let run = (chunk.number + 1) * plan.campaign.runs_per_chunk() - 1;
        // Many trials have one seed.
        let is_sampled = determinism::is_sampled(run_seed(plan.seed_of(run), chunk.trial_count()));
        let label = Label { run, trial: Some(trial), is_sampled };
        let watching = clock.abandon_when(Clock::abandons_runs);
        let failed =
            self.confirm(label, scenario, limits, &mut outcome, &recordings).inspect_err(note_error)?;
        drop(watching);
        // The signal may have reached the program too.
        if outcome.lacks_verdict() && plan.stop.is_set() {
            return Ok(());
        }

        let trials = chunk.trials.get_or_insert_default();
        trials.set_planner(planner);
        let new = plan.count_new(&failed);
        added.trials += 1;
        added.failed += new;
        counter.add_trial(new > 0);

        let ended = EndedRun { drawn, limits, outcome: &outcome, recordings: &recordings };
        *is_rejected = self.pass_on(ended, failed.as_ref()) == Flow::Stop;
        match failed {
            None => trials.tally.add_trial(&outcome, matches!(scenario.end, End::Live(_)), trial),
            Some(mut found) => {
                found.injection_point = injection_point;
                examples.add(&found, recordings, plan.accepted);
                trials.failed.push(found);
            }
        }
        Ok(())
    }

    fn with_context<T>(&self, chunk: u64, call: impl FnOnce(&TrialContext<'_>) -> T) -> T {
        let Search { plan, waves, .. } = self.search;
        let Shard { index, count } = plan.shard;
        call(&TrialContext {
            node: self.server(),
            draw: &|seed| self.front_end.draw(seed).0,
            scope: plan.scope,
            seed: plan.seed_of(0),
            chunk,
            known: &waves.known_to(chunk),
            lane: waves.lane_of(chunk),
            shard: Share { index, count },
        })
    }

    fn limits_of(&self, trial: &Scenario) -> Limits {
        // A test may have raised the limit in its scenarios.
        Limits { events_max: limits_for(self.server()).events_max.max(trial.events_max.unwrap_or(0)) }
    }

    fn server(&self) -> &Declaration {
        self.search.plan.node.expect("a campaign with trials has a server")
    }
}
