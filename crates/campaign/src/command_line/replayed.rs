//! Makes a failed run of a campaign again from its results.

use super::scenario_of;
use crate::StopFlag;
use seaworthy_checker::violation::Violation;
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::campaign_results::{Campaign, FailedRun};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::ReplayError;
use seaworthy_fuzz::Strategy;
use seaworthy_runner::{Limits, Outcome};
use seaworthy_scenario::Scenario;

/// A failure of a campaign that was made again.
pub struct ReplayedFailure {
    /// The scenario of the run.
    pub scenario: Scenario,
    /// The limits of the run.
    pub limits: Limits,
    /// The result of the replay.
    pub outcome: Outcome,
    /// Its runs, for its capsule and its reports.
    pub recordings: Recordings,
}

impl ReplayedFailure {
    /// Makes a failed run again, which must be the same as before, unless `recordings` have it.
    ///
    /// Returns `None` if the run was abandoned, or if its seed had another meaning in the campaign's version.
    /// Also returns `None` if the run differs now, and either it or its replay has no verdict.
    pub fn of(
        found: &FailedRun,
        campaign: &Campaign,
        strategy: Strategy,
        recordings: Recordings,
        stop: &StopFlag,
    ) -> Result<Option<Self>, ReplayError> {
        if campaign.sim_version != SIM_VERSION {
            return Ok(None);
        }

        let (mut scenario, limits) = scenario_of(campaign, strategy, found.seed.0);
        if let Some((trial, node)) = found.trial.as_ref().zip(seaworthy_node::find(campaign.node())) {
            let Ok(targeted) = trial.scenario(scenario, node.declaration()) else { return Ok(None) };
            scenario = targeted;
        }

        let _watching = stop.watch(&scenario);
        let outcome = recordings.outcome(&scenario, found.seed.0, limits);
        let Some(mut outcome) = stop.unless_abandoned(outcome)? else { return Ok(None) };

        if found.digest.check(&outcome).is_err() {
            let replayed = recordings.confirm_or_withhold(&scenario, limits, &mut outcome);
            if stop.unless_abandoned(replayed)?.is_none() {
                return Ok(None);
            }
        }
        if let Err(divergence) = found.digest.check(&outcome) {
            if found.lacks_verdict() || outcome.lacks_verdict() {
                return Ok(None);
            }
            let node = scenario.implementation;
            return Err(ReplayError::OtherRun { run: found.run, seed: found.seed, node, divergence });
        }
        Ok(Some(Self { scenario, limits, outcome, recordings }))
    }

    /// Removes the injected bug if another node fails in the same way without it, and returns whether it did.
    /// A regression suite expects a capsule with an injected bug to fail, so that capsule would hide a real
    /// bug.
    pub fn drop_needless_bug(&mut self, stop: &StopFlag) -> bool {
        let signature = |outcome: &Outcome| outcome.violation().map(Violation::signature);
        if self.scenario.implementation.is_none()
            || self.scenario.mutation.is_none()
            || self.outcome.violation().is_none()
        {
            return false;
        }
        let _watching = stop.watch(&self.scenario);
        let plain = Scenario { mutation: None, ..self.scenario.clone() };
        let is_confirmed = |outcome: &Outcome| self.recordings.confirm(&plain, self.limits, outcome).is_ok();
        match self.recordings.outcome(&plain, self.outcome.seed, self.limits) {
            Ok(outcome) if signature(&outcome) == signature(&self.outcome) && is_confirmed(&outcome) => {
                self.scenario = plain;
                self.outcome = outcome;
                true
            }
            _ => false,
        }
    }
}
