//! The report of a campaign for build servers: JUnit, and GitHub annotations.
//!
//! It must not depend on the wall clock: resuming or merging a campaign does not change its report.

use crate::reports::campaign::{
    Compared, FailureKind, ReportInput, ranges, weak_pass_warnings, why_undecided,
};
use crate::reports::junit::{FailureText, Package, Properties, Report, github_line, plain};
use crate::terminal::output::Output;
use core::time::Duration;
use seaworthy_checker::violation::Property;
use seaworthy_failure::campaign_results::CampaignResults;
use seaworthy_failure::search::AcceptedRuns;
use seaworthy_failure::words::shown;
use std::path::Path;

/// Writes the JUnit report of a campaign, with every kind of failure.
pub(crate) fn write_campaign<'a>(
    path: &Path,
    results: &CampaignResults,
    failures: impl Iterator<Item = &'a FailureKind<'a>>,
    input: &ReportInput<'_>,
    known: &AcceptedRuns<'_>,
    output: &mut Output,
) {
    let campaign = results.campaign();
    let tally = results.tally();
    let scenario = input.written;

    let mut properties = Properties::new(scenario);
    properties.add_passes(&tally);
    properties.add_known(known, results.runs());
    properties.notes.extend(weak_pass_warnings(results, known));
    if let Some(why) = why_undecided(results) {
        properties.add_inconclusive(
            Property::Linearizability,
            why.clone(),
            FailureText::new(format!("Undecided: {why}")),
        );
    }
    for kind in failures {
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
    let suite = report.add_properties(name, None, properties, Duration::from_micros(work));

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
        ("mutation", campaign.mutation.clone()),
    ] {
        if let Some(value) = value {
            suite.add_property((name, plain(&value).as_str()));
        }
    }

    if let Some(compared) = input.compared {
        compared.add_to_junit(&mut report);
    }
    report.write(Some(path), input.extent.reason(), input.nodes.context, output);
}

fn with_reproduction(failure: FailureText, kind: &FailureKind<'_>) -> FailureText {
    let runs = if kind.lacks_verdict() { "runs of this kind" } else { "failing runs of this kind" };
    let failure = failure.with(runs, kind.group.all.len()).with("replay", &kind.line);
    let failure = failure.with_lines(Vec::from_iter(kind.trial_line()));
    let failure = kind.objections().iter().fold(failure, |failure, why| failure.with("project file", why));
    match kind.saved.as_ref().map(|saved| (&saved.path, &saved.capsule.story)) {
        Some((Some(path), _)) => failure.with("capsule", shown(path)),
        Some((None, Some(minimal))) => failure.with("minimal reproduction", minimal.scenario.to_text()),
        Some((None, None)) | None => failure,
    }
}

/// Returns the line that makes GitHub annotate the commit.
pub(crate) fn annotation(one: &FailureKind<'_>) -> String {
    let property = one.violations().first().map(|violation| violation.property);
    let property = property.or(one.group.shortest.property).map_or("no violation", Property::name);
    let title = if one.lacks_verdict() { "no verdict" } else { property };
    github_line("error", title, &format!("{}\nreplay: {}", one.what(), one.line))
}

/// Returns that line for a difference from the baseline.
pub(crate) fn annotation_of_difference(compared: &Compared) -> String {
    let level = if compared.fails() { "error" } else { "warning" };
    github_line(level, "differs from the baseline", &compared.text())
}
