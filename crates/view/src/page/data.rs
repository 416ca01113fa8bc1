//! The data of the report's script: the run in flat lists of whole numbers, and texts by their index in one
//! list.
//!
//! `run.js` reads the lists with these widths. A list of numbers costs a browser a tenth of as many objects.

use super::About;
use super::bands::Bands;
use super::calls::Calls;
use super::captions::Captions;
use super::explanation::ExplanationData;
use super::kinds::kind;
use super::messages::{Messages, debug_texts, payloads};
use super::programs::Program;
use super::states::States;
use super::timers;
use super::values::{Texts, number, process};
use crate::marks::begins_check;
use crate::records::Records;
use crate::selection::is_timer_of_node;
use crate::words::Words;
use seaworthy_record::record::{MESSAGE_KINDS, Note, ProgramNote, Record};
use seaworthy_record::text::escaped;
use serde::Serialize;
use sim_core::Stamp;
use sim_core::small_map::SmallSet;

/// A violation.
#[derive(Serialize)]
struct ViolationData<'a> {
    record: u64,
    /// Nanoseconds.
    at: u64,
    node: Option<u16>,
    property: &'static str,
    rule: &'static str,
    headline: String,
    what: String,
    cause: Option<&'a str>,
    /// The first records of the calls that are not linearizable.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    calls: Vec<u64>,
}

/// All data of the script.
#[derive(Serialize)]
pub(super) struct Data<'a> {
    name: &'a str,
    shows: &'a str,
    warnings: &'a [String],
    #[serde(rename = "caveats", skip_serializing_if = "<[_]>::is_empty")]
    minor_warnings: &'a [String],
    verdict: &'a str,
    failed: bool,
    seed: &'a str,
    digest: &'a str,
    replay: &'a str,
    options: &'a [String],
    scenario: &'a str,
    nodes: u16,
    /// The role of each node, in a cluster of servers that has roles.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    roles: Vec<String>,
    /// The active processes beyond the nodes.
    clients: Vec<u16>,
    violations: Vec<ViolationData<'a>>,
    explanation: Option<ExplanationData>,
    inevitable: Option<(u64, &'a str)>,
    likelihood: &'a [(u64, u32, u32)],
    window: Option<(u64, u64)>,
    /// The record with which the liveness check begins.
    check: Option<u64>,
    message_kinds: &'static [&'static str],
    /// The number of the first record.
    first: u64,
    /// Four per record: nanoseconds since the previous one, kind, process or -1, text or -1 if its message
    /// has the words.
    records: Vec<i64>,
    /// Eight per message, see `messages.rs`.
    messages: Vec<i64>,
    /// Four per message whose bytes are known, see `messages.rs`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    payloads: Vec<i64>,
    /// Two per message of a user's node, see `messages.rs`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    debug_texts: Vec<i64>,
    /// Changes of the nodes' state, see `states.rs`.
    changes: Vec<i64>,
    /// Five per call, see `calls.rs`.
    calls: Vec<i64>,
    /// Two per change of an election timer, see `timers.rs`.
    timers: Vec<i64>,
    /// Five per partition or cut, see `bands.rs`.
    bands: Vec<i64>,
    /// Two per caption: record, text.
    captions: Vec<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    program: Option<Program>,
    /// Two per text that has a short form: the text, its short form.
    short_forms: Vec<i64>,
    texts: Vec<String>,
}

impl<'a> Data<'a> {
    pub(super) fn of(run: Records<'_>, about: &'a About) -> Self {
        let Records { nodes, lines, .. } = run;
        let mut words = run.words(true, false);
        let mut texts = Texts::of(lines.len());
        let mut messages = Messages::default();
        let mut states = States::new(run, &about.disks, &words, &mut texts);
        let mut bands = Bands::default();
        for (cut, fault) in run.past().into_iter().flat_map(|past| &past.cuts) {
            bands.begin(*cut, 0, fault, &words, &mut texts);
        }
        let mut captions = Captions::new(&about.captions);
        let mut records = Vec::with_capacity(4 * lines.len());
        let mut calls = Calls::default();
        let mut clients = SmallSet::new();
        let mut before = 0;

        for (index, (stamp, record)) in lines.iter().enumerate() {
            words.learn(record);
            let acts = record.process();
            if let Some(client) = acts.filter(|process| process.0 >= nodes) {
                clients.insert(client.0);
            }

            let is_message = messages.take(index, record, &words, &mut texts);
            let text =
                if is_message { -1 } else { texts.index_of(words.phrase(*stamp, record).spell(&words)) };
            texts.shorten(text, short_form(*stamp, record, &words));
            records.extend([
                number(stamp.at.nanos().saturating_sub(before)),
                kind(record, words.owns_timers && is_timer_of_node(record, nodes)),
                acts.map_or(-1, process),
                text,
            ]);
            before = stamp.at.nanos();

            states.take(index, *stamp, record, &words, &mut texts);
            bands.take(index, record, &words, &mut texts);
            calls.take(index, record);
            captions.take(index, record, &mut texts);
        }

        let broken = about.violations.iter().map(|violation| ViolationData {
            record: run.showing(violation.record),
            at: violation.at.nanos(),
            node: violation.node.map(|node| node.0),
            property: violation.label(),
            rule: violation.rule(),
            headline: violation.headline(),
            what: run.details(violation).trim_end().to_string(),
            cause: violation.cause.as_deref(),
            calls: violation.conflicting_calls(),
        });

        Self {
            name: &about.name,
            shows: &about.shows,
            warnings: &about.warnings,
            minor_warnings: &about.minor_warnings,
            verdict: &about.verdict,
            failed: about.failed,
            seed: &about.seed,
            digest: &about.digest,
            replay: &about.replay,
            options: &about.options,
            scenario: &about.scenario,
            nodes,
            roles: run.node_roles().all().to_vec(),
            clients: clients.into_iter().collect(),
            violations: broken.collect(),
            explanation: about
                .violations
                .first()
                .map(|first| ExplanationData::of(run, first, about.is_minimal)),
            inevitable: about.inevitable.as_ref().map(|(record, text)| (*record, text.as_str())),
            likelihood: &about.likelihood,
            window: about.window.as_ref().map(|window| (*window.start(), *window.end())),
            check: lines.iter().find(|(_, record)| begins_check(record)).map(|(stamp, _)| stamp.number),
            message_kinds: MESSAGE_KINDS,
            first: lines.first().map_or(1, |(stamp, _)| stamp.number),
            records,
            messages: messages.rows,
            payloads: payloads(run, &mut texts),
            debug_texts: debug_texts(run, &mut texts),
            changes: states.changes,
            calls: calls.rows,
            timers: timers::rows(lines),
            bands: bands.finish(),
            captions: captions.rows,
            program: Program::of(run, about.violations.first(), &mut texts),
            short_forms: texts.short_forms.into_iter().flat_map(<[i64; 2]>::from).collect(),
            texts: texts.all.into_iter().collect(),
        }
    }
}

/// Returns the label of a call, a result, or a line of a server's log.
fn short_form(stamp: Stamp, record: &Record, words: &Words) -> Option<String> {
    if let Some(call) = words.exchanges.at(stamp.number) {
        return Some(if call.begin == stamp { call.operation() } else { call.result() });
    }

    match (record, ProgramNote::of(record)) {
        (Record::Noted { note: Note::Call(call), .. }, _) => Some(call.describe(false)),
        (Record::Noted { note: Note::Return(back), .. }, _) => Some(back.outcome.describe(false)),
        (_, Some((_, ProgramNote::Printed(line)))) => words.reader.log_line(line).map(|text| escaped(&text)),
        _ => None,
    }
}
