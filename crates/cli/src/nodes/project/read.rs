//! Reads a project file. An error has the line and the column.

use super::{NamedNode, Project, Source};
use crate::args;
use core::ops::Range;
use seaworthy_campaign::Rate;
use seaworthy_campaign::accepted::{Finding, Pattern};
use seaworthy_campaign::evidence::{self, Demands, Event, OPTIONS};
use seaworthy_checker::violation::{Property, RuleId, Signature};
use seaworthy_failure::campaign_results::EvidenceKind;
use seaworthy_failure::words::shown;
use seaworthy_node::BUILTIN;
use seaworthy_scenario::Step;
use seaworthy_server::config::values::{
    SpannedError, Text, Value, expected, fields, parse, parsed, string, strings, table,
};
use seaworthy_server::config::{self, ConfiguredServer, is_server};
use seaworthy_text::diagnostics::{Excerpt, FileError, Problem, did_you_mean};
use seaworthy_text::short;
use std::path::Path;
use std::sync::Arc;
use toml::de::DeTable;

/// The most findings in a file. An entry has one for each node, scenario, and rule or signature.
const FINDINGS_MAX: usize = 10_000;

/// The kinds of evidence that have a key.
const EVIDENCE: [EvidenceKind; 8] = {
    use EvidenceKind::*;
    [Stack, Blocked, Stall, Printed, After, AfterAnywhere, Option, Step]
};

/// Reads the text of the file at `path`.
pub(super) fn project(path: &Path, text: &str) -> Result<Project, FileError> {
    let (nodes, findings) = contents(text).map_err(|(span, message)| located(path, text, span, &message))?;
    Ok(Project { path: Some(path.into()), text: text.into(), nodes, findings, ..Project::default() })
}

/// Gives an error its line and its column.
pub(super) fn located(path: &Path, text: &str, span: Range<usize>, message: &str) -> FileError {
    let excerpt = Excerpt::new(&shown(path), text, span.start, span.end);
    FileError::new(vec![Problem::new(message, "", excerpt)], 0)
}

/// Returns whether a file contains a server configuration, even if it has errors.
pub(super) fn has_server(text: &str) -> bool {
    let (root, _) = DeTable::parse_recoverable(text);
    let nodes = root.get_ref().get("node").and_then(|nodes| nodes.get_ref().as_table());
    nodes.into_iter().flatten().filter_map(|(_, node)| node.get_ref().as_table()).any(is_server)
}

fn contents(text: &str) -> Result<(Vec<NamedNode>, Vec<Finding>), SpannedError> {
    let root = parse(text)?;
    let [nodes, accepted] = fields(&root, ["node", "accept"])?;
    let mut named = Vec::new();
    if let Some(nodes) = nodes.map(|nodes| table(nodes, "`[node.NAME]`")).transpose()? {
        for (name, value) in nodes {
            named.push(node(Text { span: name.span(), text: name.get_ref() }, value, nodes)?);
        }
    }

    let mut findings = Vec::new();
    if let Some(accepted) = accepted {
        let entries = accepted.get_ref().as_array();
        let line_ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
        for entry in entries.ok_or_else(|| expected(accepted, "`[[accept]]`, with two brackets"))?.iter() {
            let line = line_ends.partition_point(|end| *end < entry.span().start) + 1;
            add_findings(entry, line, &mut findings)?;
        }
    }
    Ok((named, findings))
}

fn node_name(Text { span, text: name }: Text<'_>) -> Result<String, SpannedError> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.+".contains(c);
    if name.is_empty() || name.starts_with('-') || !name.chars().all(is_plain) {
        let what = "expected the name of a node without its version: letters, digits and `-_.+`";
        return Err((span, what.to_string()));
    }
    Ok(name.to_string())
}

fn node(name: Text<'_>, value: &Value<'_>, nodes: &DeTable<'_>) -> Result<NamedNode, SpannedError> {
    let own = table(value, "`[node.NAME]`")?;
    if name.text == BUILTIN {
        return Err((name.span, format!("the name `{BUILTIN}` belongs to Seaworthy's own node")));
    }
    if is_server(own) {
        let checked = node_name(name.clone())?;
        let ConfiguredServer { directory, server } = config::read(name, own, nodes)?;
        return Ok(NamedNode {
            name: checked,
            source: Source::Server { directory, config: Box::new(server) },
        });
    }

    for key in ["server", "program"] {
        if let Some(value) = own.get(key) {
            return Err((value.span(), format!("a node has a `command` or a `{key}`, not both")));
        }
    }

    let [command, timeout, go, ..] = fields(own, ["command", "timeout", "go", "server", "program"])?;
    let source = match (go.map(string).transpose()?, command.or(timeout)) {
        (Some(_), Some(other)) => {
            return Err((other.span(), "a Go package has no `command` and no `timeout`".to_string()));
        }
        (Some(Text { span, text: "" }), None) => {
            return Err((span, "expected a directory, such as \".\"".to_string()));
        }
        (Some(Text { text: directory, .. }), None) => Source::Go(directory.to_string()),
        (None, _) => {
            let missing = || (name.span.clone(), "this node has no `command` and no `go`".to_string());
            let Text { span, text: command } = string(command.ok_or_else(missing)?)?;
            let command = args::node::command(command).map_err(|why| (span, why.to_string()))?;
            let timeout = timeout.map(string).transpose()?;
            let timeout =
                timeout.map(|Text { span, text }| args::node::timeout(text).map_err(|why| (span, why)));
            Source::Command { command, timeout: timeout.transpose()? }
        }
    };
    Ok(NamedNode { name: node_name(name)?, source })
}

/// Reads an `[[accept]]` entry.
fn add_findings(entry: &Value<'_>, line: usize, findings: &mut Vec<Finding>) -> Result<(), SpannedError> {
    let mut keys = vec!["node", "rule", "signature", "scenario", "reason", "rate", "within"];
    keys.extend(EVIDENCE.map(evidence::key));
    let keys: [&str; 7 + EVIDENCE.len()] = keys.try_into().expect("there are seven other keys");
    let [nodes, rules, signatures, scenarios, reason, rate, within, names @ ..] =
        fields(table(entry, "`[[accept]]`")?, keys)?;
    let lacks = |what: &str| (entry.span(), format!("this entry has no {what}"));

    let nodes: Vec<String> = strings(nodes)?.into_iter().map(node_name).collect::<Result<_, _>>()?;
    if nodes.is_empty() {
        return Err(lacks("`node`\n`seaworthy nodes` lists the names"));
    }

    let mut scenarios: Vec<Option<&str>> =
        strings(scenarios)?.into_iter().map(|name| Some(name.text)).collect();
    let rules = strings(rules)?.into_iter().map(|text| rule(text, !scenarios.is_empty()));
    let mut patterns: Vec<Pattern> =
        rules.chain(strings(signatures)?.into_iter().map(signature)).collect::<Result<_, _>>()?;
    match (patterns.is_empty(), scenarios.is_empty()) {
        (true, true) => return Err(lacks("`signature`, `rule` or `scenario`")),
        (true, false) => patterns.push(Pattern::Expectations),
        (false, true) => scenarios.push(None),
        (false, false) => {}
    }

    let demands = Arc::new(demands(names, within)?);
    let rate: Option<Rate> = rate.map(parsed).transpose()?;

    let Text { span, text: reason } = string(reason.ok_or_else(|| lacks("`reason`"))?)?;
    let reason: Arc<str> = reason.split_whitespace().collect::<Vec<_>>().join(" ").into();
    if reason.is_empty() {
        return Err((span, "the reason is empty: say why this failure is accepted".to_string()));
    }

    if nodes.len().saturating_mul(scenarios.len()).saturating_mul(patterns.len())
        > FINDINGS_MAX - findings.len()
    {
        return Err((entry.span(), format!("too many accepted failures: expected at most {FINDINGS_MAX}")));
    }
    for node in &nodes {
        for scenario in &scenarios {
            findings.extend(patterns.iter().map(|pattern| Finding {
                node: node.clone(),
                scenario: scenario.map(str::to_string),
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

/// Reads the evidence of an entry from the values of [`EVIDENCE`] and of `within`.
fn demands(
    values: [Option<&Value<'_>>; EVIDENCE.len()],
    within: Option<&Value<'_>>,
) -> Result<Demands, SpannedError> {
    use EvidenceKind::{After, AfterAnywhere, Printed, Stall, Step};
    let mut names = Vec::new();
    for (kind, value) in EVIDENCE.into_iter().zip(values) {
        for Text { span, text: name } in strings(value)? {
            names.push((kind, evidence_name(kind, name).map_err(|why| (span, why))?));
        }
    }

    let has_time =
        names.iter().any(|(kind, _)| matches!(kind, After | AfterAnywhere | Printed | Stall | Step));
    if !has_time && let Some(within) = within {
        return Err((
            within.span(),
            "`within` needs `after`, `after_anywhere`, `step`, `stall` or `printed`".to_string(),
        ));
    }
    Ok(Demands { names, within: within.map(parsed).transpose()? })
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
        "unknown {what} `{}`: see `seaworthy manual project-file`{}",
        short(name),
        did_you_mean(name, known)
    ))
}

fn rule_id(Text { span, text: name }: Text<'_>) -> Result<RuleId, SpannedError> {
    name.parse().map_err(|_| {
        let Ok(property) = name.parse::<Property>() else {
            let advice = did_you_mean(name, RuleId::ALL.iter().map(|rule| rule.name()));
            return (span, format!("there is no rule `{}`{advice}", short(name)));
        };
        let rules = RuleId::ALL.iter().filter(|rule| rule.property() == property).map(|rule| rule.name());
        let rules = rules.collect::<Vec<_>>().join(", ");
        (span, format!("`{name}` is a property, expected a rule\nits rules are: {rules}"))
    })
}

/// Reads a rule. Some stand for unrelated failures, which only their quoted text tells apart.
fn rule(text: Text<'_>, has_scenario: bool) -> Result<Pattern, SpannedError> {
    let rule = rule_id(text.clone())?;
    let quotes =
        matches!(rule, RuleId::Panicked | RuleId::ServerAssertion | RuleId::CannotStart | RuleId::NoVerdict)
            || rule.property() == Property::Expectation;
    if rule.property() == Property::Linearizability {
        let advice = "write the `signature` that `fuzz` prints, or `signature = \"linearizability\"` for all";
        Err((text.span, format!("the rules of linearizability cannot be accepted separately\n{advice}")))
    } else if quotes && !has_scenario {
        let advice = "accept the `signature` that `fuzz` prints, or name a `scenario`";
        Err((text.span, format!("the rule `{rule}` is too wide: it would hide unrelated failures\n{advice}")))
    } else {
        Ok(Pattern::Rule(rule))
    }
}

fn signature(Text { span, text }: Text<'_>) -> Result<Pattern, SpannedError> {
    let signature = Signature::from(text.to_string());
    if signature.rule_id().is_some() || text == Property::Linearizability.name() {
        return Ok(Pattern::Signature(signature));
    }
    let Some((_, rest)) = text.split_once(": ") else {
        let what =
            "expected a signature such as `read_safety: stale_read`\n`fuzz` prints that of a new failure";
        return Err((span, what.to_string()));
    };
    let name = rest.split([' ', ':']).next().unwrap_or_default();
    let rule = rule_id(Text { span: span.clone(), text: name })?;
    Err((span, format!("a signature of the rule `{rule}` begins with `{}: `", rule.property())))
}
