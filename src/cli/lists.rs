//! `seaworthy list`, `mutations` and `nodes`: one line for each item, and its details with `--verbose`.

use crate::cli::args::{Format, List};
use crate::cli::nodes::{NodeArgs, Nodes};
use crate::cli::output::{Output, counted, shown};
use crate::cli::project::{NamedNode, Source};
use crate::cli::{Exit, Failure, embedded, files};
use crate::node::{Declaration, Difference, Feature};
use crate::scenario::{Expect, Scenario};
use crate::text::{escaped, wrap};
use indexmap::IndexMap;
use serde_json::json;
use std::path::{Path, PathBuf};

/// Returns what a scenario expects: "passes", or "violates" and a property.
fn verdict(scenario: &Scenario) -> String {
    match scenario.expect {
        Expect::Pass => "passes".to_string(),
        Expect::Violation(property) => format!("violates {property}"),
    }
}

pub(crate) fn scenarios(args: &List, output: &mut Output) -> Result<Exit, Failure> {
    let default = if Path::new("scenarios").exists() { "scenarios" } else { embedded::ALL };
    let mut rows = Vec::new();
    for file in files::find(&[args.folder.clone().unwrap_or_else(|| default.into())])? {
        rows.push((files::read(&file, output)?, file));
    }
    if args.format == Format::Json {
        let row = |(scenario, file): &(Scenario, PathBuf)| {
            let Scenario { name, nodes, shows, .. } = scenario;
            json!({ "file": file.to_string_lossy(), "name": name, "nodes": nodes, "shows": shows, "verdict": verdict(scenario) })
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

#[cfg(feature = "mutations")]
pub(crate) fn mutations(args: &NodeArgs, output: &mut Output) -> Result<Exit, Failure> {
    use crate::adapter::Mutation;
    let nodes = Nodes::new(args, output)?;
    if let Some(program) = nodes.declaration().program() {
        output.line(&format!("In {} ({}):", nodes.declaration().label(), program.bugs.len()))?;
        for (name, what) in &program.bugs {
            output.line(&escaped(&format!("  {name:<42} {what}")))?;
        }
        output.line(&format!("{} for --mutation", counted(program.bugs.len(), "bug")))?;
        return Ok(Exit::Clean);
    }
    let mut scenario = Scenario::new("any", 1);
    scenario.implementation = nodes.declaration().label_in_files();
    let mut groups: IndexMap<&str, Vec<Mutation>> = IndexMap::new();
    for bug in Mutation::every() {
        scenario.mutation = Some(bug.name().to_string());
        let heading = match bug {
            Mutation::Node(_) => "In the built-in Raft node",
            Mutation::Host(_) => "In the server around a node",
            Mutation::Tampering(_) => "In the events and actions of any node",
        };
        if crate::execute::build::mutation(&scenario).is_ok() {
            groups.entry(heading).or_default().push(bug);
        }
    }
    for (heading, bugs) in &groups {
        output.line(&format!("{heading} ({}):", bugs.len()))?;
        for bug in bugs {
            output.line(&format!("  {:<42} breaks {}", bug.name(), bug.breaks()))?;
            if output.verbose {
                output.line(&format!("      {}\n      source: {}", bug.what(), bug.source()))?;
            }
        }
    }
    let more = if output.verbose { "" } else { "; -v describes them" };
    output.line(&format!(
        "{} for --mutation{more}",
        counted(groups.values().map(Vec::len).sum::<usize>(), "bug")
    ))?;
    Ok(Exit::Clean)
}

#[cfg(not(feature = "mutations"))]
pub(crate) fn mutations(args: &NodeArgs, output: &mut Output) -> Result<Exit, Failure> {
    Nodes::new(args, output)?;
    let message = "this build has no injected bugs: build it with the default features";
    Err(Failure::new(Exit::NothingSelected, message))
}

/// Returns what `nodes` says about a whole program besides its features, each text with its label.
fn rows_of_program(node: &Declaration) -> Vec<(&'static str, String)> {
    let Some(program) = node.program() else { return Vec::new() };
    let mut rows = Vec::new();
    for setting in &program.settings {
        let values = setting.values.iter().enumerate();
        let values =
            values.map(|(at, value)| if at == 0 { format!("{value} (default)") } else { value.clone() });
        rows.push(("setting", format!("{}: {}", setting.name, values.collect::<Vec<_>>().join(", "))));
    }
    rows.push(("bugs", program.bugs.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ")));
    rows.extend(program.recognition.recognised.iter().map(|what| ("recognised", what.clone())));
    for (properties, why) in &program.recognition.unchecked {
        let names: Vec<&str> = properties.iter().map(|property| property.name()).collect();
        rows.push(("unchecked", format!("{}: {why}", names.join(", "))));
    }
    rows.into_iter().map(|(label, text)| (label, escaped(&text))).collect()
}

pub(crate) fn nodes(args: &NodeArgs, output: &mut Output) -> Result<Exit, Failure> {
    const LABEL: usize = 12;
    let nodes = Nodes::new(args, output)?;
    for (node, is_default) in nodes.listed() {
        let node = node.declaration();
        output.line(&format!("{}{}", node.label(), if is_default { "  (default)" } else { "" }))?;
        let features = |has: bool| {
            let features = Feature::ALL.iter().filter(|feature| node.has(**feature) == has);
            features.map(|feature| feature.name()).collect::<Vec<_>>().join(", ")
        };
        let differences = Difference::ALL.iter().filter(|difference| node.differs(**difference));
        let differences =
            differences.map(|difference| ("differs", format!("{}: {difference}", difference.name())));
        let rows = [("supports", features(true)), ("lacks", features(false))].into_iter().chain(differences);
        let rows: Vec<_> = rows.chain(rows_of_program(node)).filter(|(_, text)| !text.is_empty()).collect();
        let indent = rows.iter().map(|(label, _)| label.len() + 4).fold(LABEL, usize::max);
        for (mut label, text) in rows {
            for line in wrap(&[text], output.width.min(80) - indent) {
                output.line(&format!(
                    "{:<indent$}{}",
                    format!("  {}", core::mem::take(&mut label)),
                    line.trim()
                ))?;
            }
        }
    }
    for NamedNode { name, source } in nodes.project.nodes.iter().filter(|_| !args.is_used()) {
        let (label, text) = match source {
            Source::Command { command, .. } => ("  command", command),
            Source::Go(package) => ("  go", package),
        };
        output.line(&format!("{name}  (in {})", nodes.project.name()))?;
        output.line(&format!("{label:<LABEL$}{}", escaped(text)))?;
    }
    let page = if nodes.declaration().program().is_some() { "go" } else { "node-protocol" };
    output.next(&format!("{} manual {page}", crate::report::quoted(&crate::cli::run::program())))?;
    Ok(Exit::Clean)
}
