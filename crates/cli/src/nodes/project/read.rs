//! Reads a project file. An error has the line and the column.

use super::{NamedNode, Project, Server, Source};
use crate::args;
use core::ops::Range;
use seaworthy_campaign::Rate;
use seaworthy_campaign::accepted::{Finding, Pattern};
use seaworthy_campaign::evidence::{self, Demands, Event, OPTIONS};
use seaworthy_campaign::results::EvidenceKind;
use seaworthy_failure::words::shown;
use seaworthy_fuzz::FaultKinds;
use seaworthy_node::BUILTIN;
use seaworthy_record::text::diagnostics::{Excerpt, FileError, Problem, did_you_mean};
use seaworthy_record::text::short;
use seaworthy_record::violation::{Property, RuleId, Signature};
use seaworthy_scenario::project::forms::{Ignored, OneOrMore, strings, unknown_key};
use seaworthy_scenario::project::place::{ConfigError, List, Located, Text};
use seaworthy_scenario::project::{Document, NodeSection};
use seaworthy_scenario::{Step, toml_table};
use sim_core::Span;
use std::path::Path;
use std::sync::Arc;

/// The most findings in a file. An entry has one for each node, scenario, and rule or signature.
const FINDINGS_MAX: usize = 10_000;

/// A key that takes a string or a list of them.
type Strings = OneOrMore<String>;

toml_table! {
    /// The keys of the whole file.
    struct FileKeys expects "a project file", unknown unknown_key {
        // Each node is read by itself, because its keys decide its type.
        node: Ignored,
        accept: List<AcceptKeys>,
        fuzz: FuzzKeys,
    }
}

toml_table! {
    /// The keys of `[fuzz]`.
    struct FuzzKeys expects "`[fuzz]`", unknown unknown_key {
        faults: List<String>,
    }
}

toml_table! {
    /// The keys of a `[node.NAME]` that is no server.
    struct NodeKeys expects "`[node.NAME]`", unknown unknown_key {
        command: String,
        timeout: String,
        go: String,
        // These two are listed so that an error can suggest them.
        server: Ignored,
        program: Ignored,
    }
}

toml_table! {
    /// The keys of an `[[accept]]` entry.
    #[derive(Debug)]
    struct AcceptKeys expects "`[[accept]]`" or list "`[[accept]]`, with two brackets", unknown unknown_key {
        node: Strings,
        rule: Strings,
        signature: Strings,
        scenario: Strings,
        reason: String,
        rate: String,
        within: Span,
        stack: Strings,
        blocked: Strings,
        stall: Strings,
        printed: Strings,
        after: Strings,
        after_anywhere: Strings,
        option: Strings,
        step: Strings,
    }
}

/// Reads the text of the file at `path`.
pub(super) fn project(path: &Path, text: &str) -> Result<Project, FileError> {
    let project = contents(text).map_err(|error| located(path, text, error.place.span(), &error.message))?;
    Ok(Project { path: Some(path.into()), text: text.into(), ..project })
}

/// Gives an error its line and its column.
pub(super) fn located(path: &Path, text: &str, span: Range<usize>, message: &str) -> FileError {
    let excerpt = Excerpt::new(&shown(path), text, span.start, span.end);
    FileError::new(vec![Problem::new(message, "", excerpt)], 0)
}

fn contents(text: &str) -> Result<Project, ConfigError> {
    let document = Document::parse(text)?;
    let keys: FileKeys = document.read()?;
    let sections = document.nodes()?;
    let nodes = sections.iter().map(|section| node(section, &sections)).collect::<Result<_, _>>()?;

    let mut findings = Vec::new();
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
    for entry in keys.accept.iter().flat_map(|list| &list.value) {
        let line = line_ends.partition_point(|end| *end < entry.place.span().start) + 1;
        add_findings(entry, line, &mut findings)?;
    }
    let faults = keys.fuzz.and_then(|fuzz| fuzz.value.faults).map(|list| faults(&list)).transpose()?;
    Ok(Project { nodes, findings, faults, ..Project::default() })
}

fn faults(list: &Located<List<String>>) -> Result<FaultKinds, ConfigError> {
    FaultKinds::named(list.value.iter().map(|name| name.value.as_str())).map_err(|why| list.error(why))
}

fn node_name(written: &Text) -> Result<String, ConfigError> {
    let name = written.value.as_str();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.+".contains(c);
    if name.is_empty() || name.starts_with('-') || !name.chars().all(is_plain) {
        let what = "expected the name of a node without its version: letters, digits and `-_.+`";
        return Err(written.error(what));
    }
    Ok(name.to_string())
}

fn node(section: &NodeSection<'_>, sections: &[NodeSection<'_>]) -> Result<NamedNode, ConfigError> {
    if section.name.value == BUILTIN {
        return Err(section.name.error(format!("the name `{BUILTIN}` belongs to Seaworthy's own node")));
    }
    let name = node_name(&section.name)?;
    if section.is_server() {
        return Ok(NamedNode { name, source: Source::Server(Box::new(Server::read(section, sections)?)) });
    }

    for key in ["server", "program"] {
        if let Some(value) = section.get(key) {
            return Err(value.error(format!("a node has a `command` or a `{key}`, not both")));
        }
    }

    let keys: NodeKeys = section.read()?;
    if let Some(directory) = keys.go {
        if let Some(other) = keys.command.or(keys.timeout) {
            return Err(other.error("a Go package has no `command` and no `timeout`"));
        }
        if directory.value.is_empty() {
            return Err(directory.error("expected a directory, such as \".\""));
        }
        return Ok(NamedNode { name, source: Source::Go(directory.value) });
    }

    let command = keys.command.ok_or_else(|| section.name.error("this node has no `command` and no `go`"))?;
    let command = args::node::command(&command.value).map_err(|why| command.error(why))?;
    let timeout = keys.timeout.map(|text| args::node::timeout(&text.value).map_err(|why| text.error(why)));
    Ok(NamedNode { name, source: Source::Command { command, timeout: timeout.transpose()? } })
}

/// Checks an `[[accept]]` entry, and adds what it accepts.
fn add_findings(
    entry: &Located<AcceptKeys>,
    line: usize,
    findings: &mut Vec<Finding>,
) -> Result<(), ConfigError> {
    let keys = &entry.value;
    let lacks = |what: &str| entry.error(format!("this entry has no {what}"));

    let nodes: Vec<String> = strings(keys.node.as_ref())?.iter().map(node_name).collect::<Result<_, _>>()?;
    if nodes.is_empty() {
        return Err(lacks("`node`\n`seaworthy nodes` lists the names"));
    }

    let mut scenarios: Vec<Option<String>> =
        strings(keys.scenario.as_ref())?.into_iter().map(|name| Some(name.value)).collect();
    let mut patterns = Vec::new();
    for name in strings(keys.rule.as_ref())? {
        patterns.push(rule(&name, !scenarios.is_empty())?);
    }
    for text in strings(keys.signature.as_ref())? {
        patterns.push(signature(&text)?);
    }
    match (patterns.is_empty(), scenarios.is_empty()) {
        (true, true) => return Err(lacks("`signature`, `rule` or `scenario`")),
        (true, false) => patterns.push(Pattern::Expectations),
        (false, true) => scenarios.push(None),
        (false, false) => {}
    }

    let demands = Arc::new(demands(keys)?);
    let rate = keys.rate.as_ref().map(|text| text.value.parse::<Rate>().map_err(|why| text.error(why)));
    let rate = rate.transpose()?;

    let written = keys.reason.as_ref().ok_or_else(|| lacks("`reason`"))?;
    let reason: Arc<str> = written.value.split_whitespace().collect::<Vec<_>>().join(" ").into();
    if reason.is_empty() {
        return Err(written.error("the reason is empty: say why this failure is accepted"));
    }

    if nodes.len().saturating_mul(scenarios.len()).saturating_mul(patterns.len())
        > FINDINGS_MAX - findings.len()
    {
        return Err(entry.error(format!("too many accepted failures: expected at most {FINDINGS_MAX}")));
    }
    for node in &nodes {
        for scenario in &scenarios {
            findings.extend(patterns.iter().map(|pattern| Finding {
                node: node.clone(),
                scenario: scenario.clone(),
                pattern: pattern.clone(),
                demands: demands.clone(),
                rate,
                reason: reason.clone(),
                line,
            }));
        }
    }
    Ok(())
}

/// Returns the evidence that an entry demands.
fn demands(keys: &AcceptKeys) -> Result<Demands, ConfigError> {
    use EvidenceKind::{After, AfterAnywhere, Blocked, Printed, Stack, Stall, Step};
    let mut names = Vec::new();
    for (kind, key) in [
        (Stack, &keys.stack),
        (Blocked, &keys.blocked),
        (Stall, &keys.stall),
        (Printed, &keys.printed),
        (After, &keys.after),
        (AfterAnywhere, &keys.after_anywhere),
        (EvidenceKind::Option, &keys.option),
        (Step, &keys.step),
    ] {
        for name in strings(key.as_ref())? {
            names.push((kind, evidence_name(kind, &name.value).map_err(|why| name.error(why))?));
        }
    }

    let has_time =
        names.iter().any(|(kind, _)| matches!(kind, After | AfterAnywhere | Printed | Stall | Step));
    if !has_time && let Some(within) = &keys.within {
        return Err(within.error("`within` needs `after`, `after_anywhere`, `step`, `stall` or `printed`"));
    }
    Ok(Demands { names, within: keys.within.as_ref().map(|within| within.value) })
}

fn evidence_name(kind: EvidenceKind, name: &str) -> Result<String, String> {
    let (what, known): (&str, Vec<&str>) = match kind {
        _ if name.trim().is_empty() => return Err("an empty text is no evidence".to_string()),
        EvidenceKind::Printed => return Ok(evidence::without_numbers(name)),
        EvidenceKind::Stack | EvidenceKind::Blocked | EvidenceKind::Stuck | EvidenceKind::Stall => {
            let why = "expected a function, such as \"runLeader\": lines move with every edit";
            return if name.contains(':') { Err(why.to_string()) } else { Ok(name.to_string()) };
        }
        // Only the program knows its settings.
        EvidenceKind::Option if name.contains('=') => return Ok(name.to_string()),
        EvidenceKind::Option | EvidenceKind::ChangedSetting => ("option", OPTIONS.to_vec()),
        EvidenceKind::After | EvidenceKind::AfterAnywhere => {
            ("event", Event::ALL.iter().map(|event| event.name()).collect())
        }
        EvidenceKind::Step if name.starts_with(evidence::ADMINISTER) => return Ok(name.to_string()),
        EvidenceKind::Step => ("step", Step::verbs().chain([evidence::CLOCK_JUMP]).collect()),
    };

    if known.contains(&name) {
        return Ok(name.to_string());
    }
    Err(format!(
        "unknown {what} `{}`: see `seaworthy manual campaigns`{}",
        short(name),
        did_you_mean(name, known)
    ))
}

fn rule_id(written: &Text) -> Result<RuleId, ConfigError> {
    let name = written.value.as_str();
    name.parse().map_err(|_| {
        let Ok(property) = name.parse::<Property>() else {
            let advice = did_you_mean(name, RuleId::ALL.iter().map(|rule| rule.name()));
            return written.error(format!("there is no rule `{}`{advice}", short(name)));
        };
        let rules = RuleId::ALL.iter().filter(|rule| rule.property() == property).map(|rule| rule.name());
        let rules = rules.collect::<Vec<_>>().join(", ");
        written.error(format!("`{name}` is a property, expected a rule\nits rules are: {rules}"))
    })
}

/// Reads a rule. Some stand for unrelated failures, which only their quoted text tells apart.
fn rule(text: &Text, has_scenario: bool) -> Result<Pattern, ConfigError> {
    let rule = rule_id(text)?;
    let quotes =
        matches!(rule, RuleId::Panicked | RuleId::ServerAssertion | RuleId::CannotStart | RuleId::NoVerdict)
            || rule.property() == Property::Expectation;
    if rule.property() == Property::Linearizability {
        let advice = "write the `signature` that `fuzz` prints, or `signature = \"linearizability\"` for all";
        Err(text.error(format!("the rules of linearizability cannot be accepted separately\n{advice}")))
    } else if quotes && !has_scenario {
        let advice = "accept the `signature` that `fuzz` prints, or name a `scenario`";
        Err(text.error(format!("the rule `{rule}` is too wide: it would hide unrelated failures\n{advice}")))
    } else {
        Ok(Pattern::Rule(rule))
    }
}

fn signature(written: &Text) -> Result<Pattern, ConfigError> {
    let text = written.value.as_str();
    let signature = Signature::from(text.to_string());
    if signature.rule_id().is_some() || text == Property::Linearizability.name() {
        return Ok(Pattern::Signature(signature));
    }
    let Some((_, rest)) = text.split_once(": ") else {
        let what =
            "expected a signature such as `read_safety: stale_read`\n`fuzz` prints that of a new failure";
        return Err(written.error(what));
    };
    let name = rest.split([' ', ':']).next().unwrap_or_default();
    let rule = rule_id(&written.place.holding(name.to_string()))?;
    Err(written.error(format!("a signature of the rule `{rule}` begins with `{}: `", rule.property())))
}
