//! Makes the trials that follow the runs of a chunk.

use super::chunk::{FinishedChunk, Label, Worker};
use super::waves::Waves;
use crate::clock::{Clock, Watch};
use crate::trial_runner::TrialRunner;
use crate::{Shard, scenario_of};
use seaworthy_failure::determinism;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::{Field, NextTrial, Share};
use seaworthy_fuzz::{Scope, limits_for, run_seed};
use seaworthy_runner::Unavailable;
use seaworthy_scenario::End;

impl Worker<'_, '_> {
    /// Adds trials to a full chunk, until it has all of them or enough new failures, none can be made, or the
    /// clock ends it.
    pub(super) fn add_trials(&self, mut finished: FinishedChunk, waves: &Waves) -> FinishedChunk {
        let Self { plan, clock, .. } = self;
        let is_over = |FinishedChunk { chunk, error, .. }: &FinishedChunk| {
            chunk.has_all_trials()
                || chunk.runs < plan.campaign.runs_per_chunk()
                || error.is_some()
                || clock.abandons_runs()
                || plan.is_enough(plan.count_new(chunk.all_failed()), chunk.all_failed())
        };
        if is_over(&finished) {
            return finished;
        }

        let node = seaworthy_node::find(plan.campaign.node()).expect("a campaign with trials has a server");
        let chunk = finished.chunk.number;
        let Shard { index, count } = plan.shard;
        let field = Field {
            node: node.declaration(),
            draw: &|seed| scenario_of(plan.campaign, plan.strategy, seed).0,
            scope: &Scope::default(),
            seed: plan.seed_of(0),
            chunk,
            known: &waves.known_to(chunk),
            lane: waves.lane_of(chunk),
            shard: Share { index, count },
        };

        let _watching = clock.abandon_when(Clock::abandons_runs);
        let mut runner = TrialRunner::default();
        while !is_over(&finished) {
            let error = self.add_trial(&mut finished, &field, &mut runner).err();
            finished.error = error.filter(|error| !error.is_abandoned() && !plan.stop.is_set());
        }
        finished
    }

    /// Makes the next trial. One that is abandoned leaves the chunk as it was.
    fn add_trial(
        &self,
        FinishedChunk { chunk, added, examples, .. }: &mut FinishedChunk,
        field: &Field<'_>,
        runner: &mut TrialRunner,
    ) -> Result<(), Unavailable> {
        let run = (chunk.number + 1) * self.plan.campaign.runs_per_chunk() - 1;
        // Many trials have one seed.
        let is_sampled = determinism::is_sampled(run_seed(self.plan.seed_of(run), chunk.trial_count()));
        let trials = chunk.trials.get_or_insert_default();
        let mut aiming = trials.aiming.clone();
        let Some(NextTrial { trial, scenario }) = aiming.next(field) else {
            trials.aiming = aiming;
            return Ok(());
        };

        let limits = limits_for(field.node);
        let recordings = Recordings::default();
        let injection_point = aiming.next_point();
        let watch = Watch::start();
        let outcome = runner.run(&scenario, limits, trial.shared_steps(), &recordings, &mut |run| {
            aiming.add_trial(run, field)
        });
        if outcome.as_ref().is_err_and(Unavailable::is_abandoned) {
            self.note_abandoned(scenario.seed.0, Some(&trial), watch);
        }

        let mut outcome = outcome?;
        let label = Label { run, trial: Some(&trial), is_sampled };
        let failed = self.confirm(label, &scenario, limits, &mut outcome, &recordings)?;
        // The signal may have reached the program too.
        if outcome.lacks_verdict() && self.plan.stop.is_set() {
            return Ok(());
        }

        trials.aiming = aiming;
        let new = self.plan.count_new(&failed);
        added.trials += 1;
        added.failed += new;
        self.counter.add_trial(new > 0);
        match failed {
            None => trials.tally.add_trial(&outcome, matches!(scenario.end, End::Live(_)), &trial),
            Some(mut found) => {
                found.injection_point = injection_point;
                self.announce(&found, &scenario, limits, &outcome, &recordings);
                examples.add(&found, recordings, self.plan.accepted);
                trials.failed.push(found);
            }
        }
        Ok(())
    }
}
