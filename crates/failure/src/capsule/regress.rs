//! Checks a capsule as a regression test: a fixed bug must stay fixed, and an injected bug must still fail.

use super::{Answer, Capsule, NearbySearch, Replayed};
use crate::SIM_VERSION;
use crate::recordings::Recordings;
use crate::shrink::as_it_ran;
use crate::undecided::why_undecided;
use core::fmt;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use seaworthy_scenario::{Expect, Scenario};

/// The result of a capsule as a regression test.
#[derive(Clone, Debug)]
pub struct Regression {
    /// Whether the result is the expected one.
    pub standing: Standing,
    /// The reason in words, such as "fixed". Further lines are indented.
    pub reason: String,
    /// What became of the failure, and the run that shows it.
    pub replayed: Replayed,
    /// The search near the capsule. Only a whole program needs one.
    pub search: Option<NearbySearch>,
}

/// Whether a capsule has its expected result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// Its bug is fixed, or its injected bug is still found.
    AsExpected,
    /// Its bug is still there, its injected bug is no longer found, or something else fails.
    Unexpected,
    /// Its run cannot be repeated, so the result is unknown.
    NotReproduced,
    /// Its failure was not found, but a check has given up.
    Undecided,
    /// Its run still has no verdict.
    NoVerdict,
}

impl Standing {
    /// Returns the verdict with which reports show it.
    #[must_use]
    pub const fn verdict(self) -> Verdict {
        match self {
            Self::AsExpected => Verdict::Passed,
            Self::Unexpected | Self::NotReproduced => Verdict::Failed,
            Self::Undecided => Verdict::Undecided,
            Self::NoVerdict => Verdict::NoVerdict,
        }
    }

    /// Compares a replay and its search with the expectation that the capsule fails, or that it passes.
    pub fn of(replayed: &Replayed, search: Option<&NearbySearch>, must_fail: bool) -> Self {
        let is_undecided = replayed.outcome.verdict == Verdict::Undecided
            || search.is_some_and(|search| why_undecided(search.undecided, search.runs).is_some());

        match replayed.answer {
            _ if search.is_some_and(|search| !search.others.is_empty()) => Self::Unexpected,
            _ if replayed.outcome.lacks_verdict() => Self::NoVerdict,
            Answer::Fixed if is_undecided => Self::Undecided,
            Answer::Reproduced | Answer::StillFails if must_fail => Self::AsExpected,
            Answer::Fixed if !must_fail => Self::AsExpected,
            Answer::Reproduced | Answer::StillFails | Answer::Fixed | Answer::FailsOtherwise { .. } => {
                Self::Unexpected
            }
            Answer::Differs { .. }
            | Answer::ReproductionDiffers { .. }
            | Answer::OtherViolation
            | Answer::Edited { .. }
            | Answer::NotPossible { .. } => Self::NotReproduced,
        }
    }
}

/// Why a capsule cannot be checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RegressError {
    /// This build lacks its node or its injected bug.
    Unavailable(Unavailable),
    /// Its property is switched off for its program.
    NotChecked(Property),
}

impl fmt::Display for RegressError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unavailable(error) => error.fmt(f),
            Self::NotChecked(property) => {
                write!(f, "{property} is no longer checked for this program; `nodes` says why")
            }
        }
    }
}

impl core::error::Error for RegressError {}

impl From<Unavailable> for RegressError {
    fn from(error: Unavailable) -> Self {
        Self::Unavailable(error)
    }
}

impl Capsule {
    /// Checks the capsule as `seaworthy regress` does, in this thread and without writing a file.
    ///
    /// # Errors
    ///
    /// When this build lacks the node or the injected bug, or no longer checks the property.
    pub fn regress(&self) -> Result<Regression, RegressError> {
        self.regress_with(&Recordings::default(), || self.search_nearby(self.nearby_runs()))
    }

    /// Does the same, and calls `search` if the failure must be looked for in nearby runs.
    pub fn regress_with(
        &self,
        recordings: &Recordings,
        search: impl FnOnce() -> Result<NearbySearch, Unavailable>,
    ) -> Result<Regression, RegressError> {
        if !self.is_still_checked() {
            return Err(RegressError::NotChecked(self.violation.property));
        }

        let mut replayed = self.replay_after_changes(recordings)?;
        let binary_note = self.binary_note(&replayed.outcome);
        let is_same_run = matches!(replayed.answer, Answer::Reproduced | Answer::OtherViolation);
        // Another simulator may draw other values for the steps. The small capsule of a test has only one
        // run, which may need luck in another version of the node too.
        let is_small = self.reproduction.is_none() && self.test.is_some();
        let may_draw_otherwise =
            self.sim_version != SIM_VERSION || (is_small && self.version_note().is_some());
        let may_be_unlucky = may_draw_otherwise && replayed.answer == Answer::Fixed;
        let needs_search = (abilities(&self.scenario).is_sensitive_to_edits || may_be_unlucky)
            && !is_same_run
            && !replayed.outcome.lacks_verdict();
        let search = needs_search.then(search).transpose()?;

        match search.as_ref().map(|search| &search.found) {
            Some(Some(outcome)) => {
                replayed = Replayed { answer: Answer::StillFails, outcome: outcome.clone() }
            }
            // A fix is likely to make the schedule impossible.
            Some(None) if matches!(replayed.answer, Answer::NotPossible { .. }) => {
                replayed.answer = Answer::Fixed;
            }
            _ => {}
        }

        let standing = Standing::of(&replayed, search.as_ref(), self.is_injected());
        let mut reason = self.reason(&replayed.answer, search.as_ref());
        if standing == Standing::Undecided && replayed.outcome.verdict == Verdict::Undecided {
            reason = "a check gave up in its run, so its failure may still be there".to_string();
        }
        if standing != Standing::AsExpected
            && let Some(note) = self.version_note()
        {
            reason = format!("{reason} ({})", escaped(&note));
        }
        if let Some(note) = binary_note {
            reason = format!("{reason} ({})", escaped(&note));
        }

        Ok(Regression { standing, reason, replayed, search })
    }

    /// Returns a scenario that has the failure of a replay when it runs to the letter, and its outcome.
    ///
    /// A replay by nearest match bends its steps, so no other command could repeat that run itself.
    pub fn failing_run(
        &self,
        replayed: &Replayed,
        search: Option<&NearbySearch>,
        recordings: &Recordings,
    ) -> Result<Option<(Scenario, Outcome)>, Unavailable> {
        if let Some(NearbySearch { scenario: Some(scenario), found: Some(outcome), .. }) = search {
            return Ok(Some((scenario.clone(), outcome.clone())));
        }

        let Some(signature) = replayed.outcome.violation().map(Violation::signature) else { return Ok(None) };
        let if_failing = |scenario: Scenario| -> Result<_, Unavailable> {
            let outcome = recordings.outcome(&scenario, scenario.seed.0, self.limits())?;
            let fails = outcome.violation().is_some_and(|found| found.signature() == signature);
            Ok(fails.then_some((scenario, outcome)))
        };

        let whole = self.scenario.clone().seeded(self.seed);
        let scheduled = self.schedule.scenario(&self.scenario, &self.violation);
        for mut scenario in
            self.reproduction_with_full_limit().into_iter().chain([whole, scheduled.derived()])
        {
            scenario.expect = Expect::Pass;
            scenario.implementation = self.running_label().or(scenario.implementation);
            if let Some(run) = if_failing(scenario.clone())? {
                return Ok(Some(run));
            }
            if !replayed.outcome.lacks_verdict()
                && let Some(bent) = as_it_ran(&scenario, self.limits())?
                && let Some(run) = if_failing(Scenario { expect: Expect::Pass, ..bent.derived() })?
            {
                return Ok(Some(run));
            }
        }
        Ok(None)
    }

    /// Returns the scenario, with its seed, from which shrinking starts. That is the whole run, unless only
    /// the minimal reproduction or the schedule of a shrunk capsule still has the failure.
    pub(super) fn run_to_shrink(&self, recordings: &Recordings) -> Result<Scenario, Unavailable> {
        let whole = Scenario { seed: self.seed, expect: Expect::Pass, ..self.scenario.clone() };
        if self.reproduction.is_none() || self.breaks(&recordings.run(&whole, self.limits())?) {
            return Ok(whole);
        }

        let replayed = self.replay_by_nearest_match(recordings)?;
        if replayed.answer == Answer::StillFails
            && let Some((scenario, _)) = self.failing_run(&replayed, None, recordings)?
        {
            // A minimal reproduction must have the label of its capsule.
            return Ok(Scenario { implementation: whole.implementation, ..scenario });
        }
        Ok(whole)
    }

    /// Returns whether an injected bug causes the failure, which must then remain.
    #[must_use]
    pub fn is_injected(&self) -> bool {
        self.scenario.mutation.is_some() && !self.lacks_verdict()
    }

    /// Returns whether the violated property is checked for the node as it is now.
    fn is_still_checked(&self) -> bool {
        let node = self.scenario.implementation.as_deref().and_then(seaworthy_node::find);
        node.is_none_or(|node| node.declaration().checks(self.violation.property))
    }

    /// Replays the seed, and then the recorded schedule if a fix may have given the seed another run.
    fn replay_after_changes(&self, recordings: &Recordings) -> Result<Replayed, Unavailable> {
        let exact = self.replay_recorded(recordings)?;
        let is_sensitive_to_edits = abilities(&self.scenario).is_sensitive_to_edits;
        let may_be_fixed = match exact.answer {
            // An edit of a program also moves the lines in its capsule.
            Answer::ReproductionDiffers { .. } | Answer::Edited { .. } => is_sensitive_to_edits,
            Answer::Differs { .. } => is_sensitive_to_edits || !self.is_injected(),
            _ => false,
        };
        if !may_be_fixed {
            return Ok(exact);
        }

        let approximate = self.replay_by_nearest_match(recordings)?;
        let is_possible = !matches!(approximate.answer, Answer::NotPossible { .. });
        Ok(if is_sensitive_to_edits || is_possible { approximate } else { exact })
    }

    /// Puts the results of the replay and of the search into words.
    fn reason(&self, answer: &Answer, search: Option<&NearbySearch>) -> String {
        let result = match (answer, self.is_injected()) {
            (Answer::Reproduced | Answer::StillFails, true) => "its injected bug is still found".to_string(),
            (Answer::Fixed, true) => "its injected bug is no longer found".to_string(),
            (Answer::Fixed, false) => "fixed".to_string(),
            _ => answer.describe(self),
        };

        match (search, answer) {
            (Some(search), Answer::FailsOtherwise { .. }) => format!("{search}; its schedule {result}"),
            (Some(search), Answer::StillFails) if search.found.is_none() => format!("still there: {result}"),
            (Some(search), _) if self.is_injected() => format!("{result}: {search}"),
            (Some(search), _) => search.to_string(),
            (None, Answer::Reproduced) if abilities(&self.scenario).is_sensitive_to_edits => {
                format!("still there; {result}")
            }
            (None, _) => result,
        }
    }
}
