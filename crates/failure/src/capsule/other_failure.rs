//! A run near a capsule that has another failure than the capsule. It fails the check like any failed run.

use super::Capsule;
use crate::determinism;
use crate::shrink::as_it_ran;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::violation::Violation;
use seaworthy_runner::{Manner, Nearest, Run, Unavailable};
use seaworthy_scenario::Scenario;
use std::path::PathBuf;

/// A nearby run with another failure.
#[derive(Clone, Debug)]
pub struct OtherFailure {
    /// Its result.
    pub outcome: Outcome,
    /// Its scenario, if that also fails when it runs to the letter.
    pub scenario: Option<Scenario>,
    /// The number of runs with its signatures.
    pub runs: u64,
    /// Its capsule, if one was written.
    pub capsule: Option<PathBuf>,
}

impl OtherFailure {
    /// Returns its first violation that is not about a step.
    #[must_use]
    pub fn violation(&self) -> &Violation {
        real_violation(&self.outcome).expect("the run has such a violation")
    }
}

/// Returns the first violation that is not about a step: the expectations of a file need not hold in a varied
/// run.
pub(super) fn real_violation(outcome: &Outcome) -> Option<&Violation> {
    outcome.violations.iter().find(|found| !found.is_failed_step())
}

/// Returns whether a check has given up in a run, or the run has no verdict.
pub(super) const fn is_undecided(outcome: &Outcome) -> bool {
    matches!(outcome.verdict, Verdict::Undecided | Verdict::NoVerdict)
}

/// Returns a run that follows its steps as closely as it can.
pub(super) fn as_near<'a>(capsule: &Capsule, scenario: &'a Scenario) -> Run<'a> {
    Run::unchecked(scenario).limits(capsule.limits()).manner(Manner::AsNear(Nearest::Oldest))
}

impl Capsule {
    /// Confirms a nearby run that `fails`. Returns it with a scenario that fails when it runs to the letter,
    /// which a capsule needs, if there is one.
    pub(super) fn to_the_letter(
        &self,
        scenario: &Scenario,
        outcome: Outcome,
        fails: impl Fn(&Outcome) -> bool,
    ) -> Result<(Outcome, Option<Scenario>), Unavailable> {
        let limits = self.limits();
        // Mostly that is the same run, and so confirms it.
        let strictly = |scenario: Scenario| -> Result<_, Unavailable> {
            let strict = determinism::replay(&scenario, limits, &outcome).run_for_report()?;
            if !fails(&strict) {
                return Ok(None);
            }
            if strict.digest != outcome.digest {
                determinism::confirm_by(determinism::replay(&scenario, limits, &strict), &scenario, &strict)?;
            }
            Ok(Some((strict, Some(scenario))))
        };
        if let Some(found) = strictly(scenario.clone())? {
            return Ok(found);
        }
        if let Some(found) = as_it_ran(scenario, limits)?.map(strictly).transpose()?.flatten() {
            return Ok(found);
        }

        determinism::confirm_by(as_near(self, scenario), scenario, &outcome)?;
        Ok((outcome, None))
    }

    /// Confirms a nearby run that lacks the failure of the capsule, and returns its failure if it has one.
    pub(super) fn other_failure(
        &self,
        scenario: &Scenario,
        outcome: Outcome,
    ) -> Result<Option<OtherFailure>, Unavailable> {
        if is_undecided(&outcome) || real_violation(&outcome).is_none() {
            determinism::confirm_by(as_near(self, scenario), scenario, &outcome)?;
            return Ok(None);
        }
        // An injected bug has many symptoms, so only a failure without it counts.
        if scenario.mutation.is_some() {
            let plain = Scenario { mutation: None, ..scenario.clone() };
            return self.other_failure(&plain, as_near(self, &plain).run_for_report()?);
        }

        let signature = real_violation(&outcome).map(Violation::signature);
        let fails = |other: &Outcome| real_violation(other).map(Violation::signature) == signature;
        let (mut outcome, scenario) = self.to_the_letter(scenario, outcome, fails)?;
        // A search may keep a thousand of these.
        outcome.system_calls.forget_calls();
        Ok(Some(OtherFailure { outcome, scenario, runs: 1, capsule: None }))
    }
}
