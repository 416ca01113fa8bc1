//! The report of a campaign as JUnit.
//!
//! Resuming or merging a campaign changes only the warnings about abandoned runs and damaged files. Nothing
//! else may depend on the wall clock.

use crate::conclusion::campaign::CampaignConclusion;
use crate::conclusion::ranges;
use crate::failures::kind::FailureKind;
use crate::reports::junit::{FailureText, Package, Properties, Report};
use core::time::Duration;
use seaworthy_campaign::IdleFinding;
use seaworthy_failure::words::shown;
use seaworthy_record::violation::Property;

/// Returns the JUnit report of a campaign, with every kind of failure.
pub(in crate::reports) fn report(concluded: &CampaignConclusion<'_>) -> Report {
    let CampaignConclusion { results, tally, known, written: scenario, .. } = concluded;
    let campaign = results.campaign();

    let mut properties = Properties::new(*scenario);
    properties.add_passes(tally);
    properties.add_known(known);
    if let Some(why) = &concluded.why_undecided {
        properties.add_inconclusive(
            Property::Linearizability,
            why.clone(),
            FailureText::new(format!("Undecided: {why}")),
        );
    }
    if let Some(idle) = &concluded.idle {
        match &idle.finding {
            IdleFinding::Steps(steps) => properties.add_always_idle(steps, &idle.scenario),
            IdleFinding::Run(run) => properties.add_run(&run.outcome, &concluded.replay),
        }
    }
    for kind in &concluded.kinds {
        if kind.lacks_verdict() {
            let failure = FailureText::new(kind.what()).with_lines(kind.logs_and_steps());
            properties.add_inconclusive(Property::NoPanic, kind.what(), with_reproduction(failure, kind));
            continue;
        }
        if kind.violations().is_empty() {
            let property = kind.group.shortest.property.or_else(|| properties.expected());
            let failure = with_reproduction(FailureText::new(kind.what()), kind);
            properties.add_failure(property.unwrap_or(Property::Expectation), failure);
        }
        for violation in kind.violations() {
            properties.add_failure(violation.property, with_reproduction(FailureText::of(violation), kind));
        }
    }

    let name = scenario.map_or(&campaign.strategy, |scenario| &scenario.name);
    // Results have no count of events for a failed run, so its records stand in.
    let work = results.failed().fold(tally.events, |sum, run| sum.saturating_add(run.record));
    let mut report = Report::new(Package::Fuzz);
    let warnings = &concluded.conclusion.warnings;
    let suite = report.add_properties(name, None, properties, warnings, Duration::from_micros(work));

    let holes = results.holes();
    for (name, value) in [
        ("runs", Some(results.runs().to_string())),
        // A shard does not speak for the others.
        ("missing_runs", (!holes.is_empty()).then(|| ranges(&holes))),
        ("accepted_runs", (known.runs > 0).then(|| known.runs.to_string())),
        ("seed", Some(campaign.seeds.clone())),
        ("strategy", Some(campaign.strategy.clone())),
        ("implementation", Some(campaign.node().to_string())),
        ("beyond_model", campaign.is_beyond_model().then(|| true.to_string())),
        ("faults", campaign.faults.map(|kinds| kinds.to_string())),
        ("mutation", campaign.mutation.clone()),
    ] {
        if let Some(value) = value {
            suite.add_property(name, &value);
        }
    }

    if let Some(compared) = &concluded.compared {
        compared.add_to_junit(&mut report);
    }
    report
}

fn with_reproduction(failure: FailureText, kind: &FailureKind<'_>) -> FailureText {
    let runs = if kind.lacks_verdict() { "runs of this kind" } else { "failing runs of this kind" };
    let failure = failure.with(runs, kind.group.all.len()).with("replay", &kind.line);
    let failure = failure.with_lines(Vec::from_iter(kind.trial_line()));
    let failure = kind.objections().iter().fold(failure, |failure, why| failure.with("project file", why));
    match kind.saved.as_ref().map(|saved| (&saved.path, &saved.capsule.reproduction)) {
        Some((Some(path), _)) => failure.with("capsule", shown(path)),
        Some((None, Some(minimal))) => failure.with("minimal reproduction", minimal.scenario.to_text()),
        Some((None, None)) | None => failure,
    }
}
