//! Parses the arguments of commands.

use super::recording::Recording;
use core::str::FromStr;
use seaworthy_record::text::escaped;
use seaworthy_scenario::{Assert, Family, Predicate, Scenario, Step, document};
use serde_json::json;
use sim_core::{ProcessId, Span, VirtualTime};

/// The most characters of the input that an error repeats.
const SAID_MAX: usize = 60;

/// Quotes what was typed, escaped and shortened.
pub(super) fn said(text: &str) -> String {
    let short: String = text.chars().take(SAID_MAX).collect();
    let rest = if short.len() < text.len() { "…" } else { "" };
    format!("`{}{rest}`", escaped(&short))
}

/// Parses a positive number. An empty text gives the default.
pub(super) fn count(text: &str, usual: usize) -> Result<usize, String> {
    match text {
        "" => Ok(usual),
        text => {
            text.parse().ok().filter(|count| *count > 0).ok_or_else(|| expected("a positive number", text))
        }
    }
}

pub(super) fn expected(what: &str, text: &str) -> String {
    match text {
        "" => format!("expected {what}"),
        text => format!("expected {what}, found {}", said(text)),
    }
}

/// Parses the number of a node.
pub(super) fn node(recording: &Recording, text: &str) -> Result<ProcessId, String> {
    let nodes = recording.scenario.nodes;
    let number = text.parse().ok().filter(|number| *number < nodes);
    number.map(ProcessId).ok_or_else(|| expected(&format!("a node from 0 to {}", nodes - 1), text))
}

/// Parses the number of a record, with or without `#`.
pub(super) fn record(recording: &Recording, text: &str) -> Result<u64, String> {
    let last = recording.outcome.records;
    let number = text.strip_prefix('#').unwrap_or(text).parse().ok();
    let is_there = |number: &u64| (1..=last).contains(number);
    number.filter(is_there).ok_or_else(|| expected(&format!("a record from 1 to {last}"), text))
}

/// Splits a path from the offset after it, which is decimal or begins with `0x`.
pub(super) fn with_offset(text: &str) -> Option<(&str, u64)> {
    let (path, number) = text.rsplit_once(char::is_whitespace)?;
    let offset = match number.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16),
        None => number.parse(),
    };
    Some((path.trim_end(), offset.ok()?))
}

/// A place in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Position {
    Record(u64),
    Time(VirtualTime),
}

/// Parses a place: a record, a time, `start` or `end`.
pub(super) fn place(recording: &Recording, text: &str) -> Result<Position, String> {
    match text {
        "start" => Ok(Position::Record(1)),
        "end" => Ok(Position::Record(recording.outcome.records)),
        text => match Span::from_str(text.strip_prefix("t=").unwrap_or(text)) {
            Ok(span) => Ok(Position::Time(VirtualTime::from_nanos(span.nanos()))),
            Err(_) if text.starts_with(|c: char| c.is_ascii_digit() || c == '#') => {
                record(recording, text).map(Position::Record)
            }
            Err(_) => Err(expected("a record such as 31, a time such as 12.5ms, `start` or `end`", text)),
        },
    }
}

/// Parses a predicate: `2 leader`, `0 commit 3`, a single word, or JSON as in a scenario.
pub(super) fn predicate(scenario: &Scenario, text: &str) -> Result<Predicate, String> {
    const EXPECTED: &str = "`2 leader`, `0 term 3`, `0 commit 3`, `0 last 3`, a word such as `no_leader`, \
                            or JSON such as {\"committed\": {\"command\": \"x\", \"on\": 3}}";
    let parse: Vec<&str> = text.split_whitespace().collect();
    let target = |text: &str| match text.parse::<u16>() {
        Ok(number) => serde_json::Value::from(number),
        Err(_) => serde_json::Value::from(text),
    };
    let number = |text: &str| text.parse::<u64>().map_err(|_| expected("a number", text));

    let json = match parse[..] {
        [] => return Err(expected(EXPECTED, text)),
        [of, role @ ("follower" | "candidate" | "leader" | "pre_candidate")] => {
            json!({ "role": { "of": target(of), "is": role } }).to_string()
        }
        [of, "term", term] => json!({ "term": { "of": target(of), "at_least": number(term)? } }).to_string(),
        [of, "commit", index] => {
            json!({ "commit_index": { "of": target(of), "at_least": number(index)? } }).to_string()
        }
        [of, "last", index] => {
            json!({ "last_index": { "of": target(of), "at_least": number(index)? } }).to_string()
        }
        [word] if word.chars().all(|c| c.is_ascii_lowercase() || c == '_') => format!("\"{word}\""),
        _ => text.to_string(),
    };
    let predicate: Predicate = document(&json)
        .map_err(|error| format!("{}: {}: expected {EXPECTED}", said(text), escaped(&error)))?;

    // The predicate may use names that the scenario's steps bind, so check it together with them.
    let asked = Step::Assert(Assert { that: predicate.clone(), bind: None });
    let scenario = scenario.clone().steps([asked]);
    match scenario.check() {
        Ok(()) => Ok(predicate),
        Err(wrong) => Err(escaped(&wrong.join("; "))),
    }
}

/// Returns the step for `stall NODE TIME [FRAME]` as JSON.
fn stall(rest: &str) -> Result<String, String> {
    let words: Vec<&str> = rest.split_whitespace().collect();
    let [node, span, frames @ ..] = &words[..] else {
        return Err(expected(
            "a node, a time and perhaps a line or a function, such as `stall 1 420ms raft.go:312`",
            rest,
        ));
    };
    let nodes = node.parse::<u16>().map_or_else(|_| json!(node), |number| json!(number));
    let mut stall = json!({ "nodes": nodes, "for": span });
    if !frames.is_empty() {
        stall["at"] = json!(frames);
    }
    Ok(json!({ "stall": stall }).to_string())
}

/// Parses a step: JSON as in a scenario, or a verb and its argument.
pub(super) fn step(verb: &str, rest: &str) -> Result<Step, String> {
    let json = match (verb, rest) {
        ("do", rest) if rest.starts_with(['{', '"']) => rest.to_string(),
        ("do", rest) => {
            let (verb, rest) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
            if verb.is_empty() || verb == "do" {
                return Err(expected("a step, such as `crash 2` or {\"crash\": 2}", rest));
            }
            return step(verb, rest.trim());
        }
        ("stall", rest) if !rest.starts_with('{') => stall(rest)?,
        (verb, "") => format!("\"{verb}\""),
        (verb, rest) if rest.starts_with(['{', '[', '"']) || rest.parse::<u64>().is_ok() => {
            format!("{{\"{verb}\": {rest}}}")
        }
        (verb, rest) => format!("{{\"{verb}\": {}}}", serde_json::Value::from(rest)),
    };

    let step: Step = document(&json).map_err(|error| escaped(&error))?;
    if step.family() == Family::Flow && !matches!(step, Step::Stop(_) | Step::Sleep(_)) {
        return Err(format!("expected a step that takes no time, found `{}`", step.verb()));
    }
    Ok(step)
}
