//! Confirms a failed run of a search, and describes it for the results.

use crate::evidence;
use crate::results::{Evidence, FailedRun};
use seaworthy_failure::determinism;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_outcome::{Outcome, WarningSum};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{Scenario, Seed};
use sim_core::order::set_of;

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

/// Makes a run, and replays it if its verdict needs that. `on_provisional` gets a failure before its replay.
pub(crate) fn confirmed_run(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    recordings: &Recordings,
    on_provisional: OnFailure<'_>,
) -> Result<Outcome, Unavailable> {
    let mut outcome = Run::unchecked(scenario).seed(seed).limits(limits).run_for_report()?;
    if determinism::needs_replay(scenario, &outcome) {
        if outcome.verdict.is_failure() {
            on_provisional(NewFailure {
                scenario,
                limits,
                outcome: &outcome,
                recordings,
                is_provisional: true,
            });
        }
        recordings.confirm_verdict(scenario, limits, &mut outcome)?;
    }
    Ok(outcome)
}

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
    let fails_without_bug = has_bug && {
        let plain = Scenario { mutation: None, ..scenario.clone() };
        let plain = recordings.outcome(&plain, outcome.seed, limits)?;
        plain.verdict == outcome.verdict && plain.signatures() == outcome.signatures()
    };

    let violation = outcome.violation();
    let evidence = match violation {
        _ if outcome.lacks_verdict() => Evidence::new(),
        Some(violation) if !has_bug || fails_without_bug => {
            evidence::collect(scenario, outcome, limits, violation, recordings)?
        }
        _ => Evidence::new(),
    };

    let idle_steps = WarningSum::of(outcome).idle_steps();

    let mut signatures = outcome.signatures().into_iter();
    let mut failed = FailedRun {
        run,
        seed: Seed(outcome.seed),
        trial: None,
        injection_point: None,
        message: None,
        property: violation.map(|violation| violation.property),
        signature: signatures.next(),
        other_signatures: signatures.collect(),
        fails_without_bug,
        evidence,
        features: set_of(outcome.run_stats.server.iter().flat_map(|run| run.activity.features().into_keys())),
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
