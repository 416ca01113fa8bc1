//! Runs as JSON.

use super::conditions::Conditions;
use super::logs::log_lines;
use super::warnings::Sentences;
use crate::SIM_VERSION;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{MESSAGE_KINDS, Note, ProgramNote, Recognition, Record};
use seaworthy_record::violation::Violation;
use seaworthy_scenario::{Scenario, Seed};
use serde_json::{Value, json};
use sim_core::Span;

/// The version of the JSON documents.
pub const SCHEMA_VERSION: u32 = 1;

/// Returns a run as JSON. Seeds and digests are strings, because JSON readers round large numbers.
#[must_use]
pub fn run_json(scenario: &Scenario, outcome: &Outcome, replay: &str) -> Value {
    let traffic = outcome.stats.traffic(None, None);
    let waived = outcome
        .waived()
        .into_iter()
        .map(|(property, because)| json!({ "property": property, "because": because }));
    let lost_entry = outcome
        .lost_entry()
        .map(|lost| json!({ "index": lost.index, "acknowledged": lost.was_acknowledged }));
    let refusals =
        outcome.refusals().into_iter().map(|(node, error)| json!({ "node": node, "error": error }));

    let mut run = json!({
        "name": scenario.name,
        "implementation": scenario.implementation,
        "seed": Seed(outcome.seed).to_string(),
        "verdict": outcome.verdict.word(),
        "expected": scenario.expect,
        "violations": outcome.violations,
        "notes": outcome.notes(),
        "voided": waived.collect::<Vec<_>>(),
        "broken_after_waiver": outcome.tolerated(),
        "lost_entry": lost_entry,
        "never_started_again": refusals.collect::<Vec<_>>(),
        "idle_steps": outcome.idle_steps(),
        "ended_ns": outcome.at,
        "liveness_excused": outcome.excused(),
        "records": outcome.records,
        "digest": format!("{:016x}", outcome.digest),
        "events": outcome.stats.events,
        "messages_sent": traffic.messages,
        "messages_delivered": outcome.stats.delivered,
        "service": service_json(outcome),
        "replay": replay,
    });

    add_warnings(&mut run, Some(scenario), outcome);
    if outcome.lacks_verdict() {
        run["signature"] = json!(outcome.violation().map(Violation::signature));
        run["log"] = json!(log_lines(outcome, scenario.nodes));
    }
    if outcome.system_calls.strict_hash() != 0 {
        run["strict_hash"] = json!(format!("{:016x}", outcome.system_calls.strict_hash()));
    }
    if outcome.recognition.is_some() {
        run["program"] = program_json(outcome);
    }
    if let Some(conditions) = Conditions::of(scenario, outcome) {
        run["server"] = conditions.json();
    }
    run
}

/// Adds all warnings of a run to an object: as sentences in two lists, and as data.
pub fn add_warnings(object: &mut Value, scenario: Option<&Scenario>, outcome: &Outcome) {
    Sentences::of(&outcome.warning_lines(scenario)).add_to(object);
    object["caveat_details"] = json!(outcome.caveats);
}

/// Returns the number of stalls in the run of a program, the stack with which a node ended, and the
/// goroutines at a failure.
fn program_json(outcome: &Outcome) -> Value {
    let mut stack = None;
    let mut goroutines = Vec::new();
    for (_, record) in &outcome.run_stats.evidence {
        let Record::Noted { process, note: Note::Program(note) } = record else { continue };
        match &**note {
            ProgramNote::Stack(frames) => stack = stack.or(Some(frames)),
            ProgramNote::Threads(threads) => goroutines.extend(
                threads
                    .iter()
                    .filter(|it| !it.frames.is_empty())
                    .map(|it| json!({ "node": process, "waits_in": it.waits_in, "frames": it.frames })),
            ),
            _ => {}
        }
    }
    json!({ "stalls": outcome.run_stats.stalls, "stack": stack, "goroutines": goroutines })
}

/// Adds what was recognised in a whole program to the fields of a document.
pub fn with_recognition(mut fields: Value, recognition: Option<&Recognition>) -> Value {
    if let Some(it) = recognition {
        let unchecked = it.unchecked.iter().flat_map(|(properties, because)| {
            properties.iter().map(move |property| json!({ "property": property, "because": because }))
        });
        fields["recognition"] =
            json!({ "recognised": it.recognised, "not_checked": unchecked.collect::<Vec<_>>() });
    }
    fields
}

/// Returns the service figures of a whole run. A figure is null if there was nothing to measure.
fn service_json(outcome: &Outcome) -> Value {
    let stats = &outcome.run_stats;
    let service = &outcome.run_stats.service;
    let mut messages = 0;
    let mut bytes = 0;
    for (kind, _) in (0u8..).zip(MESSAGE_KINDS).filter(|(_, name)| !name.starts_with("Client")) {
        let traffic = outcome.stats.traffic(None, Some(kind));
        messages += traffic.messages;
        bytes += traffic.bytes;
    }

    let if_visible =
        |count: u64| (!outcome.recognition.as_ref().is_some_and(Recognition::is_opaque)).then_some(count);
    let if_called = |span: Span| (stats.calls > 0).then_some(span.nanos());
    json!({
        "calls": stats.calls,
        "calls_served": stats.answers,
        "without_service_longest_ns": if_called(service.longest_gap),
        "without_service_total_ns": if_called(service.outages),
        "call_p50_ns": service.latencies.percentile(50).map(Span::nanos),
        "call_p99_ns": service.latencies.percentile(99).map(Span::nanos),
        "elections": if_visible(stats.elections),
        "commits": if_visible(stats.committed_at_end),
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
