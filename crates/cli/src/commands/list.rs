//! `seaworthy list`: one line for each scenario, and its details with `--verbose`.

use crate::args::{Format, List};
use crate::input::{embedded, files};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use indexmap::IndexMap;
use seaworthy_failure::words::{counted, shown};
use seaworthy_record::text::escaped;
use seaworthy_scenario::{Expect, Scenario};
use serde_json::json;
use std::path::{Path, PathBuf};

/// Returns what a scenario expects: "passes", or "violates" and a property.
fn verdict(scenario: &Scenario) -> String {
    match scenario.expect {
        Expect::Pass => "passes".to_string(),
        Expect::Violation(property) => format!("violates {property}"),
    }
}

pub(crate) fn list(args: &List, output: &mut Output) -> Result<Exit, Failure> {
    let default = if Path::new("scenarios").exists() { "scenarios" } else { embedded::ALL };
    let mut rows = Vec::new();
    for file in files::find(&[args.folder.clone().unwrap_or_else(|| default.into())])? {
        rows.push((files::read(&file, output)?, file));
    }

    if args.format == Format::Json {
        let row = |(scenario, file): &(Scenario, PathBuf)| {
            let Scenario { name, nodes, shows, .. } = scenario;
            json!({
                "file": file.to_string_lossy(),
                "name": name,
                "nodes": nodes,
                "shows": shows,
                "verdict": verdict(scenario),
            })
        };
        output
            .json(&json!({ "schema_version": 1, "scenarios": rows.iter().map(row).collect::<Vec<_>>() }))?;
        return Ok(Exit::Clean);
    }

    let mut groups: IndexMap<&Path, Vec<_>> = IndexMap::new();
    for (scenario, file) in &rows {
        groups.entry(file.parent().unwrap_or(file)).or_default().push((scenario, file));
    }
    groups.sort_keys();

    for (folder, rows) in &groups {
        let name = if folder.as_os_str().is_empty() { "examples".to_string() } else { shown(folder) };
        output.line(&format!("{name}: {}", counted(rows.len(), "scenario")))?;
        for (scenario, file) in rows {
            if output.verbose {
                output.line(&format!(
                    "  {}  ({}, {})",
                    shown(file),
                    counted(scenario.nodes, "node"),
                    verdict(scenario)
                ))?;
                output.line(&format!("      {}", escaped(&scenario.shows)))?;
            } else {
                output.line(&format!("  {}", shown(file)))?;
            }
        }
    }

    let more = if output.verbose { "" } else { "; -v says what each one shows" };
    output.line(&format!("{} in all{more}", counted(rows.len(), "scenario")))?;
    Ok(Exit::Clean)
}
