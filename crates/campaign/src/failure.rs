//! A failed run of a search: describes it for the results, and makes it again from them.

use crate::{StopFlag, evidence, scenario_of};
use seaworthy_checker::violation::Violation;
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::campaign_results::{Campaign, Evidence, FailedRun};
use seaworthy_failure::determinism;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::ReplayError;
use seaworthy_fuzz::Strategy;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{IdleSteps, Limits, Outcome, Unavailable};
use seaworthy_scenario::{Scenario, Seed};

/// A failure that a search has just found, and that is not accepted.
#[derive(Clone, Copy)]
pub struct NewFailure<'a> {
    /// The scenario of the run.
    pub scenario: &'a Scenario,
    /// The limits of the run.
    pub limits: Limits,
    /// Its result.
    pub outcome: &'a Outcome,
    /// Its records, if a campaign has made it on a native server.
    pub recordings: &'a Recordings,
    /// Whether a replay must still confirm it.
    pub is_provisional: bool,
}

/// Gets failures before their search ends, and perhaps several of one kind. Any thread may call it.
pub type OnFailure<'a> = &'a (dyn Fn(NewFailure<'_>) + Sync);

/// Describes a failed run. It repeats the run for the evidence, unless `recordings` have it. With `has_bug`
/// it runs without the injected bug first, and needs evidence only if that fails too.
pub fn failed_run(
    run: u64,
    scenario: &Scenario,
    limits: Limits,
    outcome: &Outcome,
    has_bug: bool,
    recordings: &Recordings,
) -> Result<FailedRun, Unavailable> {
    let signatures =
        |outcome: &Outcome| outcome.violations.iter().map(Violation::signature).collect::<Vec<_>>();
    let fails_without_bug = has_bug && {
        let plain = Scenario { mutation: None, ..scenario.clone() };
        let plain = recordings.outcome(&plain, outcome.seed, limits)?;
        plain.verdict == outcome.verdict && signatures(&plain) == signatures(outcome)
    };

    let violation = outcome.violation();
    let evidence = match violation {
        _ if outcome.lacks_verdict() => Evidence::new(),
        Some(violation) if !has_bug || fails_without_bug => {
            evidence::collect(scenario, outcome, limits, violation, recordings)?
        }
        _ => Evidence::new(),
    };

    let mut idle_steps = IdleSteps::default();
    idle_steps.add(outcome);

    let mut signatures = signatures(outcome).into_iter();
    let mut failed = FailedRun {
        run,
        seed: Seed(outcome.seed),
        trial: None,
        injection_point: None,
        property: violation.map(|violation| violation.property),
        signature: signatures.next(),
        other_signatures: signatures.collect(),
        fails_without_bug,
        evidence,
        features: outcome
            .happened
            .server
            .iter()
            .flat_map(|run| run.activity.features().into_keys())
            .collect(),
        fails_check_steps: scenario.check_steps && !idle_steps.is_empty(),
        idle_steps,
        record: violation.map_or(outcome.records, |violation| violation.record),
        digest: Fingerprint::of(outcome),
    };

    // Results must not depend on the point at which the real machine has stopped a run.
    if outcome.lacks_verdict() {
        failed.features.clear();
        failed.record = 0;
    }
    Ok(failed)
}

/// Describes a run as [`failed_run`] does, if it has failed or has no verdict. If the replay for its evidence
/// differs, the run loses its verdict.
pub(crate) fn finding_of(
    run: u64,
    scenario: &Scenario,
    limits: Limits,
    outcome: &mut Outcome,
    has_bug: bool,
    recordings: &Recordings,
) -> Result<Option<FailedRun>, Unavailable> {
    if !outcome.verdict.is_failure() && !outcome.lacks_verdict() {
        return Ok(None);
    }

    match failed_run(run, scenario, limits, outcome, has_bug, recordings) {
        Err(difference) if abilities(scenario).may_diverge && !difference.is_abandoned() => {
            determinism::remove_verdict(outcome, difference);
            failed_run(run, scenario, limits, outcome, has_bug, recordings).map(Some)
        }
        described => described.map(Some),
    }
}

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
