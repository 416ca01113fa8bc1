//! Keeps the failures of runs that may join no chunk, and adds them to the results at the end.
//!
//! An idle thread makes a server's runs and trials before their turn, and the time limit or the planner may
//! then leave them out. A node that is not deterministic may fail only in the check before its campaign.

use super::confirm::require_steady_host;
use super::{Search, UNPOISONED};
use crate::failure::{failed_run, finding_of};
use crate::results::{CampaignResults, FailedRun, Message};
use crate::{Accepted, Examples};
use seaworthy_failure::determinism::failure_of;
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::trials::Trial;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Signature;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;

/// A failed run that is not confirmed, and in no chunk.
pub struct StrayFailure {
    /// The number of the run; none for a trial.
    pub(crate) run: Option<u64>,
    pub(crate) trial: Option<Trial>,
    pub(crate) scenario: Scenario,
    pub(crate) limits: Limits,
    pub(crate) outcome: Outcome,
}

impl StrayFailure {
    /// Returns whether the results have this run, or all its signatures in failures that are not accepted.
    fn is_in(&self, results: &CampaignResults, accepted: &Accepted) -> bool {
        let is_same = |found: &FailedRun| found.seed.0 == self.outcome.seed && found.trial == self.trial;
        let is_known =
            |own: &Signature| results.failed().any(|it| accepted.new_signatures(it).contains(&own));
        let signatures = self.outcome.signatures();
        results.failed().any(is_same) || (!signatures.is_empty() && signatures.iter().all(is_known))
    }
}

impl Search<'_> {
    /// Keeps a failure that may be new, unless one of its kind is kept.
    pub(crate) fn note_stray(&self, stray: StrayFailure) {
        self.strays.lock().expect(UNPOISONED).get_or_insert(stray.outcome.signatures(), stray);
    }

    /// Does the same for a server's run or trial that has just ended, if it has failed and no entry accepts
    /// it. `record` supplies the records for its evidence.
    pub(super) fn note_made(
        &self,
        run: Option<u64>,
        trial: Option<&Trial>,
        scenario: &Scenario,
        limits: Limits,
        outcome: &Outcome,
        record: impl FnOnce() -> Recordings,
    ) {
        if !self.abilities.is_opaque || !outcome.verdict.is_failure() {
            return;
        }

        let accepted = self.plan.accepted;
        if accepted.may_accept(outcome) {
            let _watching = self.plan.stop.watch_all();
            let found = failed_run(0, scenario, limits, outcome, accepted.needs_plain_run(), &record());
            if found.is_ok_and(|found| accepted.accepts(&found)) {
                return;
            }
        }

        let trial = trial.cloned();
        let outcome = outcome.clone();
        self.note_stray(StrayFailure { run, trial, scenario: scenario.clone(), limits, outcome });
    }

    /// Confirms and adds the kept failures that the results lack, until the campaign has enough.
    pub(super) fn add_strays(
        &self,
        results: &mut CampaignResults,
        examples: &mut Examples,
    ) -> Result<(), Unavailable> {
        let plan = self.plan;
        let _watching = plan.stop.watch_all();
        let strays = core::mem::take(&mut *self.strays.lock().expect(UNPOISONED));
        for stray in strays.into_values() {
            if plan.stop.is_set() || plan.is_enough(plan.count_new(results.failed()), results.failed()) {
                break;
            }
            if !stray.is_in(results, plan.accepted) {
                plan.stop.unless_abandoned(self.add_stray(stray, results, examples))?;
            }
        }
        Ok(())
    }

    fn add_stray(
        &self,
        StrayFailure { run, trial, scenario, limits, mut outcome }: StrayFailure,
        results: &mut CampaignResults,
        examples: &mut Examples,
    ) -> Result<(), Unavailable> {
        let recordings = Recordings::default();
        let message = failure_of(&outcome).map(Message);
        recordings.confirm_verdict(&scenario, limits, &mut outcome)?;

        let run = run.unwrap_or_else(|| results.end().saturating_sub(1));
        let has_bug = self.plan.campaign.mutation.is_some();
        let found = finding_of(run, &scenario, limits, &mut outcome, has_bug, &recordings)?;
        require_steady_host(&scenario, &outcome)?;
        if let Some(found) = found {
            let found = FailedRun { trial, message, ..found };
            examples.add(&found, recordings, self.plan.accepted);
            examples.add_outcome(&found, outcome);
            results.add_stray(found);
        }
        Ok(())
    }
}
