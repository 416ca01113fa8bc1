//! A run in sentences: one per event, and the violation at the end.
//!
//! Made for minimal reproductions. It folds heartbeats, shows a loop once, and leaves out the middle of a run that is still long.

mod loops;
mod obstacles;
mod sentences;
mod votes;

use crate::describe::{Words, many};
use crate::layout::{rounded, time};
use crate::records::Records;
use loops::Loop;
use seaworthy_checker::record::{BEGINNINGS, Hash64, MessageFacts, Record};
use seaworthy_checker::violation::{Property, Violation};
use seaworthy_text::escaped;
use sentences::{Sentence, describe, sentences};
use sim_core::{Stamp, VirtualTime};
use std::collections::BTreeMap;

/// How many lines of a long run are shown from its beginning, and from its end.
const FIRST_LINES: usize = 25;
const LAST_LINES: usize = 55;

/// The most events that are listed as exceptions from a loop.
const OTHERS_MAX: usize = 12;

/// The fewest heartbeats and acknowledgements in a row that are folded. A minimal reproduction may depend on a few.
const ROUTINE_MIN: usize = 8;

/// Returns the records of a run with `nodes` nodes, up to the first violation, as sentences on one line each; then the
/// violation, its cause if it is known, and the broken rule.
#[must_use]
pub fn narrative(nodes: u16, lines: &[(Stamp, Record)], violation: Option<&Violation>) -> String {
    Records::whole(nodes, lines).narrative(violation)
}

impl Records<'_> {
    /// See [`narrative`].
    #[must_use]
    pub fn narrative(self, violation: Option<&Violation>) -> String {
        let last = violation.map_or(u64::MAX, |violation| violation.record);
        let (words, mut sentences) = sentences(self, last);
        sentences.retain(Sentence::is_shown);
        let waited = violation
            .filter(|found| found.property.needs_live_end() || found.property == Property::Expectation);
        let repeated = waited.and_then(|violation| Loop::find(&sentences, violation.at));
        let before = repeated.as_ref().map_or(sentences.len(), |repeated| repeated.round[0]);
        let mut lines = Vec::new();
        if self.dropped().number > 0 {
            lines.push(Line::Text(format!("      … records 1 to {} …", self.dropped().number)));
        }
        lines.extend(folded(&sentences[..before]));
        if let Some(Loop { round, later, others, .. }) = &repeated {
            lines.push(Line::Text("From here on, the cluster repeats itself. One round:".to_string()));
            lines.extend(round.iter().copied().map(Line::Event));
            let alike = many((later - others.len()) as u64, "more event");
            let rest = if others.is_empty() {
                String::new()
            } else {
                format!(", and {}", many(others.len() as u64, "other"))
            };
            lines.push(Line::Text(format!("      … {alike} like these or heartbeats{rest} …")));
            lines.extend(others.iter().filter(|_| others.len() <= OTHERS_MAX).copied().map(Line::Event));
        }
        let mut text = spelled(&words, &sentences, lines);
        if let Some(violation) = waited {
            text.extend(obstacles::describe(self, violation, repeated.map(|repeated| repeated.second_half)));
        }
        text.extend(
            violation.map_or_else(|| vec!["No violation.".to_string()], |found| conclusion(self, found)),
        );
        text.push(String::new());
        text.join("\n")
    }
}

/// A line of the list of events.
enum Line {
    /// The sentence at this index.
    Event(usize),
    Text(String),
}

/// Returns the lines for sentences, without long series of heartbeats and without the middle of a long run.
fn folded(sentences: &[Sentence]) -> Vec<Line> {
    // Each line with the index of its first sentence.
    let mut lines: Vec<(usize, Line)> = Vec::new();
    let mut index = 0;
    for series in sentences.chunk_by(|one, next| one.is_routine && next.is_routine) {
        let end = index + series.len();
        if series.len() >= ROUTINE_MIN {
            // The last event of a run is shown in any case.
            let count = series.len() - usize::from(end == sentences.len());
            lines.push((
                index,
                Line::Text(format!("      … {count} events: heartbeats and acknowledgements …")),
            ));
            index += count;
        }
        lines.extend((index..end).map(|index| (index, Line::Event(index))));
        index = end;
    }
    if lines.len() > FIRST_LINES + LAST_LINES + 1 {
        let middle = FIRST_LINES..lines.len() - LAST_LINES;
        let (first, next) = (lines[middle.start].0, lines[middle.end].0);
        lines.splice(middle, [(first, Line::Text(format!("      … {} more events …", next - first)))]);
    }
    lines.into_iter().map(|(_, line)| line).collect()
}

fn spelled(words: &Words, sentences: &[Sentence], lines: Vec<Line>) -> Vec<String> {
    let at =
        |line: &Line| if let Line::Event(index) = line { sentences[*index].at } else { VirtualTime::ZERO };
    let times = aligned(lines.iter().map(at));
    let spell = |(line, at)| match line {
        Line::Event(index) => format!("{:>4}. {at}  {}.", index + 1, sentences[index].spell(words)),
        Line::Text(text) => text,
    };
    lines.into_iter().zip(times).map(spell).collect()
}

fn conclusion(run: Records<'_>, violation: &Violation) -> Vec<String> {
    let (at, details) = (rounded(violation.at), run.details(violation));
    let mut text: Vec<String> =
        details.trim_end().lines().map(|line| format!("  {}", escaped(line.trim_start()))).collect();
    match text.as_mut_slice() {
        [line] => *line = format!("Violation at {at}: {}.", line.trim_start()),
        _ => text.insert(0, format!("Violation at {at}:")),
    }
    text.extend(violation.cause.iter().map(|cause| format!("Cause: {}.", escaped(cause))));
    text.push(format!("Broken rule of {}: {}", violation.property, violation.rule()));
    text
}

/// Returns times in milliseconds as texts of the same width. They have a fraction only if one of them needs it.
pub(crate) fn aligned(times: impl Iterator<Item = VirtualTime>) -> Vec<String> {
    let mut texts: Vec<String> = times.map(|at| time(at, 3).replace('+', "")).collect();
    if texts.iter().all(|text| text.ends_with(".000ms")) {
        texts.iter_mut().for_each(|text| *text = text.replace(".000", ""));
    }
    let width = texts.iter().map(String::len).max().unwrap_or_default();
    texts.iter().map(|text| format!("{text:>width$}")).collect()
}

/// Returns the event that starts with this record as a sentence, without its full stop.
#[must_use]
pub fn sentence(nodes: u16, lines: &[(Stamp, Record)], number: u64) -> Option<String> {
    let after =
        lines.iter().find(|(stamp, record)| stamp.number > number && BEGINNINGS.contains(&record.kind()));
    let last = after.map_or(u64::MAX, |(stamp, _)| stamp.number - 1);
    let (words, sentences) = sentences(Records::whole(nodes, lines), last);
    sentences.iter().find(|sentence| sentence.number == number).map(|sentence| sentence.spell(&words))
}

/// Describes the events of a run one by one.
pub struct Narrator {
    words: Words,
    /// Why votes were refused, by record.
    reasons: BTreeMap<u64, String>,
}

impl Narrator {
    /// Returns a narrator for the records of a run with `nodes` nodes.
    pub fn of(nodes: u16, lines: &[(Stamp, Record)], ascii: bool) -> Self {
        Self::of_records(Records::whole(nodes, lines), ascii)
    }

    /// Returns a narrator for these records.
    #[must_use]
    pub fn of_records(run: Records<'_>, ascii: bool) -> Self {
        let mut words = run.words(false, ascii);
        run.lines.iter().for_each(|(_, record)| words.learn(record));
        let mut votes = votes::Votes::new(run);
        let reason = |(stamp, record): &(Stamp, Record)| Some((stamp.number, votes.observe(*stamp, record)?));
        Self { words, reasons: run.lines.iter().filter_map(reason).collect() }
    }

    /// Describes adjacent records as sentences, without their full stops.
    pub fn describe(&self, lines: &[(Stamp, Record)]) -> Vec<String> {
        let mut sentences = Vec::new();
        for (stamp, record) in lines {
            describe(&self.words, *stamp, record, self.reasons.get(&stamp.number).cloned(), &mut sentences);
        }
        let described: Vec<_> = sentences
            .iter()
            .filter(|described| described.is_shown())
            .map(|described| described.spell(&self.words))
            .collect();
        if !described.is_empty() {
            return described;
        }
        sentences
            .iter()
            .filter(|described| !described.head.is_empty())
            .map(|described| described.spell(&self.words))
            .collect()
    }

    /// Describes a message.
    pub fn message(&self, facts: &MessageFacts) -> String {
        self.words.facts(facts)
    }

    /// Describes a command of the log.
    pub fn command(&self, hash: Hash64) -> String {
        self.words.command(hash)
    }
}
