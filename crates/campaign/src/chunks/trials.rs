//! Makes the trials that follow the runs of a chunk.

use super::confirm::Label;
use super::{ChunkWork, Search, Worker};
use crate::clock::{Clock, Watch};
use crate::trial_runner::TrialRunner;
use crate::{DrawnRun, EndedRun, Shard};
use seaworthy_failure::determinism;
use seaworthy_failure::parallel::Flow;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::{NextTrial, Share, TrialContext};
use seaworthy_fuzz::{limits_for, run_seed};
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::End;

impl Worker<'_, '_> {
    /// Adds trials to a full chunk, until it has all of them or enough new failures, none can be made, or the
    /// clock ends it.
    pub(crate) fn add_trials(&self, work: &mut ChunkWork) {
        if !self.needs_trial(work) {
            return;
        }

        let Search { plan, waves, .. } = self.search;
        let chunk = work.chunk.number;
        let Shard { index, count } = plan.shard;
        let context = TrialContext {
            node: plan.node.expect("a campaign with trials has a server"),
            draw: &|seed| self.front_end.draw(seed).0,
            scope: plan.scope,
            seed: plan.seed_of(0),
            chunk,
            known: &waves.known_to(chunk),
            lane: waves.lane_of(chunk),
            shard: Share { index, count },
        };

        let mut runner = TrialRunner::default();
        while self.needs_trial(work) {
            let error = self.add_trial(work, &context, &mut runner).err();
            work.error = error.filter(|error| !error.is_abandoned() && !plan.stop.is_set());
        }
    }

    fn needs_trial(&self, work: &ChunkWork) -> bool {
        let Search { plan, clock, .. } = self.search;
        let chunk = &work.chunk;
        let is_ready = !chunk.has_all_trials() && chunk.runs == plan.campaign.runs_per_chunk();
        let has_ended = work.is_rejected || work.error.is_some() || clock.abandons_runs();

        is_ready
            && !has_ended
            && self.front_end.allows_trials()
            && !plan.is_enough(plan.count_new(chunk.all_failed()), chunk.all_failed())
    }

    /// Makes the next trial. One that is abandoned leaves the chunk as it was.
    fn add_trial(
        &self,
        ChunkWork { chunk, added, examples, is_rejected, .. }: &mut ChunkWork,
        context: &TrialContext<'_>,
        runner: &mut TrialRunner,
    ) -> Result<(), Unavailable> {
        let Search { plan, clock, counter, .. } = self.search;
        let run = (chunk.number + 1) * plan.campaign.runs_per_chunk() - 1;
        // Many trials have one seed.
        let is_sampled = determinism::is_sampled(run_seed(plan.seed_of(run), chunk.trial_count()));
        let trials = chunk.trials.get_or_insert_default();
        let mut planner = trials.aiming.clone();
        let Some(NextTrial { trial, scenario }) = planner.next(context) else {
            trials.aiming = planner;
            return Ok(());
        };

        let seed = scenario.seed.0;
        // A test may have raised the limit in its scenarios.
        let limits =
            Limits { events_max: limits_for(context.node).events_max.max(scenario.events_max.unwrap_or(0)) };
        let recordings = Recordings::default();
        let injection_point = planner.next_point();
        let watching = clock.abandon_when(Clock::abandons_runs);
        let watch = Watch::start();
        let outcome = runner.run(&scenario, limits, trial.shared_steps(), &recordings, &mut |run| {
            planner.add_trial(run, context)
        });
        if outcome.as_ref().is_err_and(Unavailable::is_abandoned) {
            self.search.note_abandoned(seed, Some(&trial), watch);
        }

        let drawn = DrawnRun { seed, trial: Some(&trial), scenario: &scenario };
        let note_error = |error: &_| self.note_error(drawn, error);
        let mut outcome = outcome.inspect_err(note_error)?;
        let label = Label { run, trial: Some(&trial), is_sampled };
        let failed =
            self.confirm(label, &scenario, limits, &mut outcome, &recordings).inspect_err(note_error)?;
        drop(watching);
        // The signal may have reached the program too.
        if outcome.lacks_verdict() && plan.stop.is_set() {
            return Ok(());
        }

        trials.aiming = planner;
        let new = plan.count_new(&failed);
        added.trials += 1;
        added.failed += new;
        counter.add_trial(new > 0);

        let ended = EndedRun { drawn, limits, outcome: &outcome, recordings: &recordings };
        *is_rejected = self.pass_on(ended, failed.as_ref()) == Flow::Stop;
        match failed {
            None => trials.tally.add_trial(&outcome, matches!(scenario.end, End::Live(_)), &trial),
            Some(mut found) => {
                found.injection_point = injection_point;
                examples.add(&found, recordings, plan.accepted);
                trials.failed.push(found);
            }
        }
        Ok(())
    }
}
