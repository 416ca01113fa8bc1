//! Decides whether a scenario fails because a step does nothing in every run.
//!
//! A few runs do not show that, so further seeds follow until each such step has done something. They are
//! fixed, so that the verdict depends little on the seeds that the user has chosen.

use crate::failure::{confirmed_run, finding_of};
use crate::further_seeds::FurtherRun;
use crate::{Accepted, NewFailure, OnFailure};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::stored::{Examples, is_by_user};
use seaworthy_outcome::{AlwaysIdle, StepEffects};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Expect, Scenario, Seed};

/// The number of runs that needs no further seeds.
const ENOUGH_RUNS: u64 = 100;

/// The number of further seeds for a server, and for other scenarios with long runs.
const FEW_SEEDS: u64 = 12;

/// The further runs are long if they have more records than this together.
const RECORDS_MAX: u64 = 500_000;

/// The first further seed. It is beyond the ranges that users run.
const FIRST_SEED: u64 = 0x1_0000;

/// Why a scenario does not pass, although its own runs have.
pub enum IdleFinding {
    /// These steps did nothing in every run.
    Steps(AlwaysIdle),
    /// The run of a further seed has failed, or has no verdict.
    Run(Box<FurtherRun>),
}

/// The steps of a scenario that have done nothing so far.
pub struct IdleCheck<'a> {
    scenario: &'a Scenario,
    idle: AlwaysIdle,
}

impl<'a> IdleCheck<'a> {
    /// Returns whether an idle step fails a scenario. One that demands a violation has tested something
    /// when it gets that, and often suits only its own seed.
    #[must_use]
    pub fn applies_to(scenario: &Scenario, examples: Examples<'_>) -> bool {
        scenario.expect == Expect::Pass && is_by_user(scenario, examples)
    }

    /// Begins the check after `runs` runs without a failure. Returns `None` if the scenario passes.
    #[must_use]
    pub fn of(
        scenario: &'a Scenario,
        effects: &StepEffects,
        runs: u64,
        examples: Examples<'_>,
    ) -> Option<Self> {
        let so_far = effects.always_idle(scenario, runs)?;
        let idle = AlwaysIdle::written(scenario).unwrap_or(so_far);
        Self::applies_to(scenario, examples).then_some(Self { scenario, idle })
    }

    /// Returns the most further seeds that the check tries.
    #[must_use]
    pub fn further_seeds(&self) -> u64 {
        match self.idle.runs {
            None | Some(ENOUGH_RUNS..) => 0,
            Some(_) if abilities(self.scenario).is_opaque => FEW_SEEDS,
            Some(runs) => ENOUGH_RUNS - runs,
        }
    }

    /// Tries the further seeds. Returns `None` if each step has done something with one of them.
    /// `on_provisional` gets a failure of a native server before its replay.
    ///
    /// # Errors
    ///
    /// If a run cannot be made.
    pub fn conclude(
        self,
        limits: Limits,
        accepted: &Accepted,
        on_provisional: OnFailure<'_>,
    ) -> Result<Option<IdleFinding>, Unavailable> {
        let count = self.further_seeds();
        let Self { scenario, mut idle } = self;
        let on_new = &|failure: NewFailure<'_>| {
            if !accepted.may_accept(failure.outcome) {
                on_provisional(failure);
            }
        };

        let mut records = 0;
        for index in 0..count {
            if index >= FEW_SEEDS && records > RECORDS_MAX {
                break;
            }

            // The runs from one cluster checkpoint would all begin with the same leader.
            let seed = FIRST_SEED + index * abilities(scenario).seeds_per_start();
            let scenario = scenario.clone().seeded(Seed(seed));
            let recordings = Recordings::default();
            let mut outcome = confirmed_run(&scenario, seed, limits, &recordings, on_new)?;
            let has_bug = accepted.needs_plain_run();
            let finding = finding_of(0, &scenario, limits, &mut outcome, has_bug, &recordings)?;
            if finding.is_some_and(|run| !accepted.accepts(&run)) {
                return Ok(Some(IdleFinding::Run(Box::new(FurtherRun { scenario, outcome, recordings }))));
            }

            records += outcome.records;
            let Some(still_idle) = idle.after(&outcome) else { return Ok(None) };
            idle = still_idle;
        }
        Ok(Some(IdleFinding::Steps(idle)))
    }
}

impl IdleFinding {
    /// Says why the run of a further seed was made.
    pub const WHY_FURTHER: &'static str = "this further seed was tried because a step had done nothing";
}
