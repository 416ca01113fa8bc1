//! HTML reports of runs, traces and capsules.

use seaworthy_checker::cluster_state::DiskState;
use seaworthy_failure::report;
use seaworthy_record::violation::Violation;
use seaworthy_runner::build::disks::beginnings;
use seaworthy_scenario::{Name, Scenario};
use seaworthy_view::{About, Records};
use serde_json::Value;
use sim_core::ProcessId;
use sim_core::trace::{End, Header};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

/// Returns the heading of a report from a trace. What the trace lacks stays empty.
pub(crate) fn of_trace(header: &Header, end: Option<&End>) -> About {
    let about = &header.about;
    let word = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let of_end = |field: &str| end.map(|end| &end.about[field]).unwrap_or(&Value::Null);
    let violations: Vec<Violation> =
        of_end("violations").as_array().into_iter().flatten().filter_map(violation).collect();
    let scenario = scenario(header);
    let property = violations.first().map(|violation| violation.property);
    let verdict = end.map_or_else(|| "CUT OFF".to_string(), |_| word(of_end("verdict")));

    About {
        name: report::on_node(
            &word(&about["scenario"]["name"]),
            about["scenario"]["implementation"].as_str(),
        ),
        shows: word(&about["scenario"]["shows"]),
        failed: verdict != "PASS",
        verdict: report::verdict(&verdict, property),
        seed: word(&about["seed"]),
        digest: end.map(|end| end.digest.clone()).unwrap_or_default(),
        replay: word(of_end("replay")),
        violations,
        warnings: serde_json::from_value(of_end("warnings").clone()).unwrap_or_default(),
        minor_warnings: serde_json::from_value(of_end("caveats").clone()).unwrap_or_default(),
        inevitable: serde_json::from_value(of_end("inevitable").clone()).unwrap_or_default(),
        likelihood: serde_json::from_value(of_end("likelihood").clone()).unwrap_or_default(),
        disks: scenario.as_ref().map(|scenario| disks_of(scenario, header)).unwrap_or_default(),
        ..scenario.as_ref().map(report::about_scenario).unwrap_or_default()
    }
}

/// Reads a violation at the end of a trace. If its rule is unknown, because a later version wrote it, its
/// text still counts.
fn violation(value: &Value) -> Option<Violation> {
    serde_json::from_value(value.clone()).ok().or_else(|| {
        let mut fields = value.as_object()?.clone();
        fields.remove("facts");
        serde_json::from_value(fields.into()).ok()
    })
}

/// Returns the initial disks of a traced run, if the trace holds its scenario.
pub(crate) fn disks(header: &Header) -> Vec<(ProcessId, DiskState)> {
    scenario(header).map(|scenario| disks_of(&scenario, header)).unwrap_or_default()
}

/// Returns the role of each node of a traced run, if the trace holds a scenario with roles.
pub(crate) fn roles(header: &Header) -> Vec<Name> {
    let names = header.about["scenario"]["roles"].as_array().into_iter().flatten();
    names.map(|name| Name::of_role(name.as_str()?).ok()).collect::<Option<_>>().unwrap_or_default()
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

/// Returns the scenario of a trace, if the trace holds one.
fn scenario(header: &Header) -> Option<Scenario> {
    Scenario::parse("the trace", &header.about["scenario"].to_string()).ok()
}
