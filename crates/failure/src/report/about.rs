//! The heading of an HTML report.

use super::warnings::{Sentences, below_verdict};
use crate::point_of_no_return::{
    by_hand_until, is_by_hand, point_of_no_return_by_hand, quick_point_of_no_return,
};
use crate::words::full_seed_of;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::record::Record;
use seaworthy_record::violation::Property;
use seaworthy_runner::build::disks::beginnings;
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{Origin, Scenario, Seed};
use seaworthy_view::{About, PointOfNoReturn, since};
use sim_core::Stamp;
use sim_core::order::sort_by_key;

/// Returns the heading for any run of a scenario.
#[must_use]
pub fn about_scenario(scenario: &Scenario) -> About {
    About {
        name: super::title(scenario),
        shows: scenario.shows.clone(),
        captions: scenario.captions(),
        disks: beginnings(scenario).collect(),
        options: super::options::options(scenario),
        scenario: scenario.to_text(),
        is_minimal: is_by_hand(scenario) || *scenario.origin == Origin::Shrunk,
        ..About::default()
    }
}

/// Returns the heading for a run. `point` is the result of [`point_of_no_return`], if it was computed.
#[must_use]
pub fn about(scenario: &Scenario, outcome: &Outcome, replay: String, point: Option<(u64, String)>) -> About {
    let Sentences { serious, minor } = Sentences::of(&below_verdict(scenario, outcome));
    About {
        inevitable: point,
        verdict: verdict(outcome.verdict.word(), outcome.violation().map(|violation| violation.property)),
        failed: !outcome.verdict.as_expected(),
        seed: full_seed_of(scenario, outcome.seed),
        digest: format!("{:016x}", outcome.digest),
        replay,
        violations: outcome.violations.clone(),
        warnings: serious,
        minor_warnings: minor,
        ..about_scenario(scenario)
    }
}

/// Returns the verdict of a run in words, with the first violated property.
#[must_use]
pub fn verdict(word: &str, property: Option<Property>) -> String {
    match property {
        Some(property) if word == Verdict::Passed.word() => {
            format!("BUG FOUND: violates {property}, as the scenario demands")
        }
        Some(_) if word == Verdict::NoVerdict.word() => word.to_string(),
        Some(property) => format!("{word} {property}"),
        None => word.to_string(),
    }
}

/// Returns the point of no return of a failure, as a record and in words. `scenario` must be written step by
/// step, like a minimal reproduction: for other scenarios this can take long.
///
/// # Errors
///
/// If the scenario names a node or an injected bug that this build does not have.
pub fn point_of_no_return(
    scenario: &Scenario,
    limits: Limits,
    lines: &[(Stamp, Record)],
) -> Result<Option<(u64, String)>, Unavailable> {
    let found = point_of_no_return_by_hand(scenario, limits)?;
    Ok(found.and_then(|found| since(scenario.nodes, lines, &found)))
}

/// How likely the failure of a run was over time. It is empty if the run has no violation, or if measuring
/// would take long.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Likelihood {
    /// See [`About::inevitable`].
    pub point_of_no_return: Option<(u64, String)>,
    /// See [`About::likelihood`].
    pub curve: Vec<(u64, u32, u32)>,
}

impl Likelihood {
    /// Measures a run that is short, or written step by step like a minimal reproduction.
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have.
    pub fn of(scenario: &Scenario, outcome: &Outcome, limits: Limits) -> Result<Self, Unavailable> {
        if is_by_hand(scenario) {
            return Self::of_steps(scenario, outcome, limits, &|| false);
        }
        if outcome.violation().is_none() || outcome.lacks_verdict() {
            return Ok(Self::default());
        }
        Self::from_point(quick_point_of_no_return(scenario, outcome, limits)?, scenario, outcome, limits)
    }

    /// Like [`Self::of`], but measures only a run that is written step by step, and gives up once `stop`
    /// holds.
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have.
    pub fn of_steps(
        scenario: &Scenario,
        outcome: &Outcome,
        limits: Limits,
        stop: &dyn Fn() -> bool,
    ) -> Result<Self, Unavailable> {
        if outcome.violation().is_none() || outcome.lacks_verdict() {
            return Ok(Self::default());
        }
        let seeded = Scenario { seed: Seed(outcome.seed), ..scenario.clone() };
        Self::from_point(by_hand_until(stop, &seeded, limits)?, scenario, outcome, limits)
    }

    fn from_point(
        found: Option<PointOfNoReturn>,
        scenario: &Scenario,
        outcome: &Outcome,
        limits: Limits,
    ) -> Result<Self, Unavailable> {
        let Some(found) = found else { return Ok(Self::default()) };
        let mut lines = Vec::new();
        Run::unchecked(scenario).seed(outcome.seed).limits(limits).observer(&mut lines).run()?;
        Ok(Self { point_of_no_return: since(scenario.nodes, &lines, &found), curve: curve(&found) })
    }

    /// Returns the heading for the run that was measured.
    #[must_use]
    pub fn about(self, scenario: &Scenario, outcome: &Outcome, replay: String) -> About {
        About { likelihood: self.curve, ..about(scenario, outcome, replay, self.point_of_no_return) }
    }
}

/// Returns all measured moments in order. Of two samples of one moment, the larger counts.
fn curve(found: &PointOfNoReturn) -> Vec<(u64, u32, u32)> {
    let moments = found.since.iter().chain(&found.before).chain(&found.course);
    let mut curve: Vec<_> = moments.map(|moment| (moment.after.number, moment.failed, moment.of)).collect();
    sort_by_key(&mut curve, |(record, ..)| *record);
    curve.dedup_by_key(|(record, ..)| *record);
    curve
}
