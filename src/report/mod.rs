//! Reports of a run: at most fifteen lines of text, JSON, and the heading of an HTML report.

mod about;

#[doc(hidden)]
pub use crate::compat::in_report::*;
pub use about::{Likelihood, about, about_scenario, point_of_no_return, verdict};

use crate::SIM_VERSION;
use crate::execute::{Outcome, Verdict};
use crate::fingerprint::Fingerprint;
use crate::fuzz::Strategy;
use crate::record::MESSAGE_KINDS;
use crate::scenario::{Scenario, Seed};
use crate::text::escaped;
use crate::violation::{Property, Violation};
use indexmap::IndexMap;
use serde_json::{Value, json};
use sim_core::Span;
use std::path::PathBuf;

/// The version of the JSON documents.
pub const SCHEMA_VERSION: u32 = 1;

/// What it takes to replay a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replay {
    /// The program name.
    pub program: String,
    /// The scenario file; none if the scenario was drawn from the seed.
    pub scenario: Option<PathBuf>,
    /// The strategy that drew the scenario from the seed.
    pub strategy: Strategy,
    /// The injected bug from the command line.
    pub mutation: Option<String>,
    /// The arguments that choose the Raft implementation.
    pub node: Vec<String>,
    /// The capsule that holds the run. It replaces the seed and everything that selects a scenario.
    pub capsule: Option<PathBuf>,
}

impl Replay {
    /// Returns the command that replays the run, quoted for a shell.
    #[must_use]
    pub fn line(&self, seed: u64, digest: &Fingerprint) -> String {
        if let Some(path) = &self.capsule {
            let path = path.to_string_lossy();
            // Keeps the path from being read as an option or a seed.
            let here = if path.starts_with('-') || !path.contains(['.', '/']) { "./" } else { "" };
            let words = [self.program.clone(), "replay".to_string(), format!("{here}{path}")];
            return words.iter().chain(&self.node).map(|word| quoted(word)).collect::<Vec<_>>().join(" ");
        }
        let mut line = format!("{} replay {}", quoted(&self.program), Seed(seed));
        if let Some(path) = &self.scenario {
            let path = path.to_string_lossy();
            // Keeps a path that begins with `-` from being read as an option.
            let here = if path.starts_with('-') { "./" } else { "" };
            line.push_str(&format!(" --scenario {}", quoted(&format!("{here}{path}"))));
        }
        if self.strategy != Strategy::default() {
            line.push_str(&format!(" --strategy {}", self.strategy));
        }
        for argument in &self.node {
            line.push_str(&format!(" {}", quoted(argument)));
        }
        if let Some(mutation) = &self.mutation {
            line.push_str(&format!(" --mutation {mutation}"));
        }
        line.push_str(&format!(" --digest {digest}"));
        line
    }
}

/// Quotes a word for a shell, if it needs quotes. The result is one line that is safe to print.
pub(crate) fn quoted(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-+=:,@%".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_string()
    } else if escaped(word) != word {
        // Bash, zsh and ksh read the escapes of this form.
        let spelled = |c: char| match c {
            '\'' | '\\' => format!("\\{c}"),
            c if c.is_ascii_graphic() || c == ' ' => c.to_string(),
            c => {
                let mut bytes = [0; 4];
                c.encode_utf8(&mut bytes).bytes().map(|byte| format!("\\x{byte:02x}")).collect()
            }
        };
        format!("$'{}'", word.chars().map(spelled).collect::<String>())
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

/// Returns the name of a scenario, with its node unless that is the built-in one.
#[must_use]
pub fn title(scenario: &Scenario) -> String {
    on_node(&scenario.name, scenario.implementation.as_deref())
}

/// Returns "`what` on `node`", or only `what` for the built-in node.
pub(crate) fn on_node(what: &str, node: Option<&str>) -> String {
    node.map_or_else(|| what.to_string(), |node| format!("{what} on {node}"))
}

/// Returns the verdict of a run and its replay line as text.
#[must_use]
pub fn text(scenario: &Scenario, outcome: &Outcome, replay: &str) -> String {
    let name = &escaped(&title(scenario));
    let seed = Seed(outcome.seed);
    let ended = format!("t={} records {} digest {:016x}", outcome.at, outcome.records, outcome.digest);
    let mut lines = Vec::new();
    match (outcome.verdict, outcome.violation()) {
        (Verdict::Passed, _) => lines.push(format!("PASS {name}  seed {seed}  {ended}")),
        (Verdict::FailedAsExpected(property), _) => {
            let expected = outcome.violations.iter().find(|violation| violation.property == property);
            if let Some(violation @ Violation { record, at, .. }) = expected {
                lines
                    .push(format!("BUG FOUND: {property}  in {name}  seed {seed}  t={at}  record #{record}"));
                lines.extend(finding(violation));
            }
            lines.push(format!("PASS {name}  the scenario expects this violation  {ended}"));
        }
        (Verdict::FailedToFail(property), _) => {
            lines.push(format!("FAIL {name}  seed {seed}  {ended}"));
            lines.push(format!("  expected a violation of {property}, but found none"));
        }
        (Verdict::Failed, Some(violation)) => lines.extend(failure(scenario, outcome, violation)),
        (Verdict::Failed, None) => lines.push(format!("FAIL {name}  seed {seed}  {ended}")),
    }
    lines.extend(waived(outcome));
    if let Some(why) = &outcome.excused {
        lines.push(format!("  liveness not checked: {}", clipped(why)));
    }
    if outcome.verdict == Verdict::Passed {
        lines.extend(outcome.caveats(scenario).iter().map(|caveat| format!("  {caveat}")));
    }
    lines.push(format!("replay: {replay}"));
    lines.join("\n")
}

/// Returns a line for each reason to stop checking properties, such as a fault outside Raft's model.
fn waived(outcome: &Outcome) -> Vec<String> {
    let mut reasons: IndexMap<&str, Vec<&str>> = IndexMap::new();
    // A property can be violated before it is waived.
    let is_violated =
        |property: &Property| outcome.violations.iter().any(|found| found.property == *property);
    for (property, because) in outcome.voided.iter().filter(|(property, _)| !is_violated(property)) {
        reasons.entry(because).or_default().push(property.name());
    }
    let line = |(because, names): (&str, Vec<&str>)| {
        format!("  not checked, because {}: {}", clipped(because), names.join(", "))
    };
    reasons.into_iter().map(line).collect()
}

fn failure(scenario: &Scenario, outcome: &Outcome, violation: &Violation) -> Vec<String> {
    let Violation { property, record, at, cause, .. } = violation;
    let (name, seed) = (escaped(&title(scenario)), Seed(outcome.seed));
    let mut lines = vec![format!("FAIL {property}  in {name}  seed {seed}  t={at}  record #{record}")];
    lines.extend(finding(violation));
    lines.extend(cause.as_ref().map(|cause| format!("  cause: {}", clipped(cause))));
    let others: Vec<&str> =
        outcome.violations[1..].iter().take(4).map(|other| other.property.name()).collect();
    if !others.is_empty() {
        lines.push(format!("  also: {}", others.join(", ")));
    }
    lines.push(format!("  digest {:016x} after {} records", outcome.digest, outcome.records));
    lines
}

/// The most lines of a violation's text in a report.
const DETAILS_MAX: usize = 5;

/// Returns what is wrong as indented lines: the headline if it says more, and the details.
pub(crate) fn finding(violation: &Violation) -> Vec<String> {
    let (headline, details) = (violation.headline(), violation.details());
    let mut lines: Vec<&str> = details.lines().map(str::trim_start).collect();
    if lines.len() > DETAILS_MAX {
        lines.splice(DETAILS_MAX - 2..lines.len() - 1, ["(`explain` prints all lines)"]);
    }
    let letters = |text: &str| text.to_lowercase().replace(|c: char| !c.is_alphanumeric(), "");
    let says_more = lines.first().is_some_and(|first| letters(first) != letters(&headline));
    let headline = says_more.then(|| format!("  {}:", clipped(&headline)));
    headline.into_iter().chain(lines.iter().map(|line| format!("  {}", clipped(line)))).collect()
}

/// Returns a text as one line of at most 400 characters that is safe to print.
fn clipped(text: &str) -> String {
    let clean = escaped(text.trim_end());
    match clean.char_indices().nth(400) {
        Some((end, _)) => format!("{}…", &clean[..end]),
        None => clean,
    }
}

/// Returns a run as JSON. Seeds and digests are strings, because JSON readers round large numbers.
#[must_use]
pub fn run_json(scenario: &Scenario, outcome: &Outcome, replay: &str) -> Value {
    let traffic = outcome.stats.traffic(None, None);
    let voided =
        outcome.voided.iter().map(|(property, because)| json!({ "property": property, "because": because }));
    json!({
        "name": scenario.name,
        "implementation": scenario.implementation,
        "seed": Seed(outcome.seed).to_string(),
        "verdict": outcome.verdict.word(),
        "expected": scenario.expect,
        "violations": outcome.violations,
        "voided": voided.collect::<Vec<_>>(),
        "ended_ns": outcome.at,
        "liveness_excused": outcome.excused,
        "caveats": outcome.caveats(scenario),
        "records": outcome.records,
        "digest": format!("{:016x}", outcome.digest),
        "events": outcome.stats.events,
        "messages_sent": traffic.messages,
        "messages_delivered": outcome.stats.delivered,
        "service": service_json(outcome),
        "replay": replay,
    })
}

/// Returns the service figures of a whole run. A figure is null if there was nothing to measure.
fn service_json(outcome: &Outcome) -> Value {
    let (stats, service) = (&outcome.happened, &outcome.happened.service);
    let (mut messages, mut bytes) = (0, 0);
    for (kind, _) in (0u8..).zip(MESSAGE_KINDS).filter(|(_, name)| !name.starts_with("Client")) {
        let traffic = outcome.stats.traffic(None, Some(kind));
        messages += traffic.messages;
        bytes += traffic.bytes;
    }
    let if_called = |span: Span| (stats.calls > 0).then_some(span.nanos());
    json!({
        "calls": stats.calls,
        "calls_served": stats.answers,
        "without_service_longest_ns": if_called(service.longest_gap),
        "without_service_total_ns": if_called(service.outages),
        "call_p50_ns": service.latencies.percentile(50).map(Span::nanos),
        "call_p99_ns": service.latencies.percentile(99).map(Span::nanos),
        "elections": stats.elections,
        "commits": stats.committed_at_end,
        "messages_per_1000_commits": (messages * 1_000).checked_div(stats.committed_at_end),
        "bytes_per_commit": bytes.checked_div(stats.committed_at_end),
    })
}

/// Returns the JSON document around runs.
#[must_use]
pub fn document(runs: Vec<Value>, extra: Value) -> Value {
    let mut document = json!({
        "schema_version": SCHEMA_VERSION,
        "tool_version": env!("CARGO_PKG_VERSION"),
        "sim_version": SIM_VERSION,
    });
    if let (Value::Object(document), Value::Object(extra)) = (&mut document, extra) {
        document.extend(extra);
        document.insert("runs".to_string(), Value::Array(runs));
    }
    document
}

#[cfg(test)]
mod tests {
    use super::quoted;

    #[test]
    fn a_word_is_quoted_for_a_shell_and_safe_to_print() {
        let cases = [
            ("a/b-1.json", "a/b-1.json"),
            ("", "''"),
            ("two words", "'two words'"),
            ("it's", "'it'\\''s'"),
            ("naïve", "'naïve'"),
            ("a\n\u{1b}[31m'\\", "$'a\\x0a\\x1b[31m\\'\\\\'"),
            ("\u{202e}x", "$'\\xe2\\x80\\xaex'"),
        ];
        for (word, expected) in cases {
            assert_eq!(quoted(word), expected, "{word:?}");
        }
    }
}
