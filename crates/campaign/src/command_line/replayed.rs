//! Makes a failed run of a campaign again from its results.

use super::scenario_of;
use crate::StopFlag;
use crate::results::{Campaign, FailedRun};
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::ReplayError;
use seaworthy_fuzz::Strategy;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_runner::Limits;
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
    /// Whether its seed gives this run again. If not, it cannot be shrunk.
    pub repeats: bool,
}

impl ReplayedFailure {
    /// Makes a failed run again, unless `recordings` have it. If it differs now, returns the `original`
    /// result, or else the new one if that has the same failure.
    ///
    /// Returns `None` if the run was abandoned, or if its seed had another meaning in the campaign's version.
    /// Also returns `None` if neither result shows the failure.
    ///
    /// # Errors
    ///
    /// If the run cannot be made, or if a run of the built-in node differs.
    pub fn of(
        found: &FailedRun,
        campaign: &Campaign,
        strategy: Strategy,
        recordings: Recordings,
        original: Option<&Outcome>,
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
            let replayed = recordings.confirm_verdict(&scenario, limits, &mut outcome);
            if stop.unless_abandoned(replayed)?.is_none() {
                return Ok(None);
            }
        }
        let Err(divergence) = found.digest.check(&outcome) else {
            let repeats = !outcome.violations.iter().any(Violation::is_unrepeated_death);
            return Ok(Some(Self { scenario, limits, outcome, recordings, repeats }));
        };
        if found.lacks_verdict() {
            return Ok(None);
        }
        if scenario.implementation.is_none() {
            return Err(ReplayError::OtherRun { run: found.run, divergence });
        }

        let has_failure =
            outcome.verdict.is_failure() && outcome.violation().map(Violation::signature) == found.signature;
        let outcome = original.cloned().or_else(|| has_failure.then_some(outcome));
        Ok(outcome.map(|outcome| Self { scenario, limits, outcome, recordings, repeats: false }))
    }

    /// Removes the injected bug if another node fails in the same way without it, and returns whether it did.
    /// A regression suite expects a capsule with an injected bug to fail, so that capsule would hide a real
    /// bug.
    pub fn drop_needless_bug(&mut self, stop: &StopFlag) -> bool {
        let signature = |outcome: &Outcome| outcome.violation().map(Violation::signature);
        if self.scenario.implementation.is_none()
            || self.scenario.mutation.is_none()
            || self.outcome.violation().is_none()
            || !self.repeats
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
