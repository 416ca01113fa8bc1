//! HTML reports of runs, traces and capsules.

use crate::capsule::{self, Capsule};
use crate::cli::Failure;
use crate::cli::play::{record, warnings};
use crate::cli::subject::replay_of;
use crate::cluster_state::DiskState;
use crate::execute::Unavailable;
use crate::execute::build::disks::beginnings;
use crate::report::{self, Likelihood};
use crate::scenario::{Expect, Scenario};
use crate::view::{About, Records};
use crate::violation::Violation;
use serde_json::Value;
use sim_core::ProcessId;
use sim_core::trace::{End, Header};
use std::fs::File;
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

/// Returns the heading of a report from a trace. What the trace lacks stays empty.
pub(crate) fn of_trace(header: &Header, end: Option<&End>) -> About {
    let about = &header.about;
    let word = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let of_end = |field: &str| end.map(|end| &end.about[field]).unwrap_or(&Value::Null);
    let violations: Vec<Violation> =
        of_end("violations").as_array().into_iter().flatten().filter_map(violation).collect();
    let scenario = scenario(header);
    let property = violations.first().map(|violation| violation.property);
    let said = end.map_or_else(|| "CUT OFF".to_string(), |_| word(of_end("verdict")));
    About {
        name: report::on_node(
            &word(&about["scenario"]["name"]),
            about["scenario"]["implementation"].as_str(),
        ),
        shows: word(&about["scenario"]["shows"]),
        failed: said != "PASS",
        verdict: report::verdict(&said, property),
        seed: word(&about["seed"]),
        digest: end.map(|end| end.digest.clone()).unwrap_or_default(),
        replay: word(of_end("replay")),
        violations,
        warnings: serde_json::from_value(of_end("warnings").clone()).unwrap_or_default(),
        inevitable: serde_json::from_value(of_end("inevitable").clone()).unwrap_or_default(),
        likelihood: serde_json::from_value(of_end("likelihood").clone()).unwrap_or_default(),
        disks: scenario.as_ref().map(|scenario| disks_of(scenario, header)).unwrap_or_default(),
        ..scenario.as_ref().map(report::about_scenario).unwrap_or_default()
    }
}

/// Reads a violation at the end of a trace. If its rule is unknown, because a later version wrote it, its text still counts.
fn violation(value: &Value) -> Option<Violation> {
    serde_json::from_value(value.clone()).ok().or_else(|| {
        let mut fields = value.as_object()?.clone();
        fields.remove("facts");
        serde_json::from_value(fields.into()).ok()
    })
}

/// Returns the scenario of a trace, if the trace holds one.
fn scenario(header: &Header) -> Option<Scenario> {
    Scenario::parse("the trace", &header.about["scenario"].to_string()).ok()
}

/// Returns the initial disks of a traced run, if the trace holds its scenario.
pub(crate) fn disks(header: &Header) -> Vec<(ProcessId, DiskState)> {
    scenario(header).map(|scenario| disks_of(&scenario, header)).unwrap_or_default()
}

fn disks_of(scenario: &Scenario, header: &Header) -> Vec<(ProcessId, DiskState)> {
    beginnings(scenario).filter(|(node, _)| node.0 < header.processes).collect()
}

/// Writes a report to a file.
pub(crate) fn write(path: &Path, records: Records<'_>, about: &About) -> io::Result<()> {
    let mut out = BufWriter::new(File::create(path)?);
    records.page(about, &mut out)?;
    out.flush()
}

/// A capsule whose run has more events than this gets no report.
const EVENTS_MAX: u64 = 100_000;

/// Writes the report of a capsule next to it, and returns its path; none if the run is too long to look at. It shows the minimal
/// reproduction, or the whole run if there is none.
pub(crate) fn next_to(path: &Path, capsule: &Capsule) -> Result<Option<PathBuf>, Failure> {
    let page_path = path.with_extension("html");
    let bad = |error: &dyn core::fmt::Display| Failure::file(&page_path, error);
    let (shown, size) = match &capsule.story {
        Some(reproduction) => (&reproduction.scenario, reproduction.size),
        None => (&capsule.scenario, capsule.size),
    };
    if size.events() > EVENTS_MAX || page_path == path {
        return Ok(None);
    }
    if !is_ours(&page_path) {
        return Err(bad(
            &"this file is not a report of seaworthy, so the capsule's report does not replace it",
        ));
    }
    // A minimal reproduction demands its violation, and would pass.
    let shown = &Scenario { expect: Expect::Pass, ..shown.clone() };
    let (seed, limits) =
        (if capsule.story.is_some() { shown.seed.0 } else { capsule.seed.0 }, capsule.limits());
    let unknown = |error: Unavailable| bad(&error);
    let (outcome, kept) = record(shown, seed, limits).map_err(unknown)?;
    // A campaign writes many reports, so it does not wait for the branches of a whole run.
    let likelihood = Likelihood::of_steps(shown, &outcome, limits).map_err(unknown)?;
    let about = About {
        warnings: warnings(&outcome),
        is_minimal: capsule.story.is_some(),
        ..likelihood.about(shown, &outcome, replay_of(path).command("replay", None))
    };
    let mut text = Vec::new();
    kept.records().page(&about, &mut text).map_err(|error| bad(&error))?;
    let text = String::from_utf8(text).map_err(|error| bad(&error))?;
    capsule::replace(&page_path, &text).map_err(|error| bad(&error))?;
    Ok(Some(page_path))
}

/// Returns whether a file is a report of ours, or does not exist yet.
fn is_ours(path: &Path) -> bool {
    let mut begin = Vec::new();
    match File::open(path) {
        Ok(file) => {
            let read = file.take(1_000).read_to_end(&mut begin);
            read.is_ok() && String::from_utf8_lossy(&begin).contains(MARK)
        }
        Err(_) => true,
    }
}

/// What every report has near its beginning.
const MARK: &str = r#"<meta name="generator" content="seaworthy">"#;
