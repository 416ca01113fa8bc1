//! A run in sentences: one per event, and the violation at the end.
//!
//! `sentences.rs` words the events and `brief.rs` shortens them. `decisive.rs` finds those that are always listed, and
//! `listing.rs` fills the rest of a screen. `loops.rs` and `obstacles.rs` say why a cluster is stuck.
//! `evidence.rs` adds what only a whole program shows.

mod brief;
mod decisive;
mod evidence;
mod listing;
mod loops;
mod obstacles;
mod sentences;
mod votes;

pub(crate) use evidence::Evidence;

use crate::describe::Words;
use crate::likelihood::{PointOfNoReturn, course};
use crate::records::Records;
use decisive::Counted;
use listing::{Listing, rows};
use loops::Loop;
use seaworthy_checker::record::{BEGINNINGS, Hash64, MessageFacts, Record};
use seaworthy_checker::violation::{Property, Violation};
use seaworthy_text::{escaped, time};
use sentences::{Sentence, describe, sentences};
use sim_core::{Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The rows of 80 columns that an explanation fills: a screen of 60, without a heading and a next command.
const ROWS: usize = 54;

/// The same for a verbose explanation.
const ROWS_VERBOSE: usize = 5_000;

/// What an explanation holds besides the violation and the events that lead to it.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExplainOptions<'a> {
    /// Whether the run is a minimal reproduction. It needs all its events, so they are listed even if they overflow a screen.
    pub is_minimal: bool,
    /// Whether to list thousands of events, with all that programs print, and to chart the likelihood of the failure.
    pub is_verbose: bool,
    /// The likelihood of the failure in this run.
    pub point: Option<&'a PointOfNoReturn>,
}

/// A run in sentences. Each part ends with a line break, unless it is empty.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Explanation {
    /// The events, one on each line, and what a cluster that was waited for has come to.
    pub events: String,
    /// The headline of the violation, its details and the broken rule.
    pub finding: String,
}

/// Returns the records of a run with `nodes` nodes, up to the first violation, as sentences on one line each; then the
/// violation, its cause if it is known, and the broken rule. Of a long run it has the events that matter most.
#[must_use]
pub fn narrative(nodes: u16, lines: &[(Stamp, Record)], violation: Option<&Violation>) -> String {
    Records::whole(nodes, lines).narrative(violation)
}

impl Records<'_> {
    /// See [`narrative`].
    #[must_use]
    pub fn narrative(self, violation: Option<&Violation>) -> String {
        let Explanation { events, finding } = self.explanation(violation, ExplainOptions::default());
        events + &finding
    }

    /// Returns the parts of a [`narrative`].
    #[must_use]
    pub fn explanation(self, violation: Option<&Violation>, options: ExplainOptions<'_>) -> Explanation {
        let (words, mut sentences) = sentences(
            self,
            violation.map_or(u64::MAX, |violation| last_record(self, violation)),
            options.is_verbose,
        );
        let counted = violation.and_then(|violation| Counted::of(self, violation));
        let decisive =
            violation.map(|found| decisive::records(self, found, counted.as_ref())).unwrap_or_default();
        let evidence = violation.map(|violation| Evidence::new(self, violation, &decisive, options));
        let stalls = evidence.iter().flat_map(|evidence| &evidence.stalls);
        let stalls = stalls.flat_map(|(stall, _)| [Some(stall.begin), stall.end]).flatten();
        for record in decisive.iter().copied().chain(stalls.map(|stamp| stamp.number)) {
            let after = sentences.partition_point(|sentence| sentence.number <= record);
            sentences[..after].last_mut().into_iter().for_each(Sentence::decide);
        }
        let point = options.point.and_then(PointOfNoReturn::clear_step).and_then(|(before, since)| {
            let after = sentences.partition_point(|sentence| sentence.number <= since.after.number);
            // That the last event makes the failure certain is no news.
            let is_news = after < sentences.len();
            let sentence = sentences[..after].last_mut().filter(|it| is_news && !it.head.is_empty())?;
            sentence.decide();
            Some((sentence.number, before, since))
        });
        sentences.retain(Sentence::is_shown);

        let waited =
            violation.filter(|it| it.property.needs_live_end() || it.property == Property::Expectation);
        let repeated = waited.and_then(|violation| Loop::find(&sentences, violation.at));
        let since = repeated.as_ref().map(|repeated| repeated.second_half);
        let mut below =
            waited.map(|violation| obstacles::describe(self, violation, since)).unwrap_or_default();
        if let Some(point) = options.point.filter(|_| options.is_verbose) {
            below.extend(course(self.nodes, self.lines, point).lines().map(ToString::to_string));
        } else if let Some((record, before, since)) = point {
            below.push(format!(
                "Point of no return: event {}. From there, {} of {} random continuations fail; before it, {} of {}.",
                sentences.partition_point(|sentence| sentence.number <= record),
                since.failed,
                since.of,
                before.failed,
                before.of
            ));
        }
        let mut finding = match violation {
            Some(violation) => finding(self, violation, counted.map(|counted| counted.describe(&words))),
            None => vec!["No violation.".to_string()],
        };
        let used: usize = below.iter().chain(&finding).map(|line| rows(line, 0, 4)).sum();
        let room = if options.is_verbose { ROWS_VERBOSE } else { ROWS }.saturating_sub(used);
        let listing = Listing { words: &words, sentences: &sentences, repeated: repeated.as_ref() };
        let events = listing.lines(self.dropped(), room, options.is_minimal);
        // The evidence of a program takes no room from its events.
        if let Some(evidence) = evidence {
            let event = |record| sentences.partition_point(|sentence| sentence.number <= record) as u64;
            below.extend(evidence.lines("event", event));
            let rule = finding.len() - 1;
            finding.splice(rule..rule, evidence.stack());
        }
        let text = |lines: Vec<String>| lines.into_iter().map(|line| line + "\n").collect();
        Explanation { events: text([events, below].concat()), finding: text(finding) }
    }
}

/// Returns the last record of an explanation. The notes of a program come before the message from which they are inferred, so
/// that message is included.
fn last_record(run: Records<'_>, violation: &Violation) -> u64 {
    let later = &run.lines[run.up_to(violation.record).len()..];
    let is_note =
        |record: &Record| matches!(record, Record::Noted { process, .. } if Some(*process) == violation.node);
    match later.iter().find(|(_, record)| !is_note(record)) {
        Some((stamp, Record::Sent { id, .. }))
            if run.recognition().is_some() && Some(id.from) == violation.node =>
        {
            stamp.number
        }
        _ => violation.record,
    }
}

fn finding(run: Records<'_>, violation: &Violation, counted: Option<String>) -> Vec<String> {
    let (at, details) = (time(violation.at.nanos()), run.details(violation));
    let mut text: Vec<String> =
        details.trim_end().lines().map(|line| format!("  {}", escaped(line.trim_start()))).collect();
    match text.as_mut_slice() {
        [line] => *line = format!("Violation at {at}: {}.", line.trim_start()),
        _ => text.insert(0, format!("Violation at {at}:")),
    }
    text.insert(0, format!("{}.", escaped(&violation.headline())));
    text.extend(violation.cause.iter().map(|cause| format!("Cause: {}.", escaped(cause))));
    text.extend(counted);
    text.push(format!("Broken rule of {}: {}", violation.property, violation.rule()));
    text
}

/// Returns times as texts of the same width.
pub(crate) fn aligned(times: impl Iterator<Item = VirtualTime>) -> Vec<String> {
    let texts: Vec<String> = times.map(|at| time(at.nanos())).collect();
    let width = texts.iter().map(String::len).max().unwrap_or_default();
    texts.iter().map(|text| format!("{text:>width$}")).collect()
}

/// Returns the event that starts with this record as a sentence, without its full stop.
#[must_use]
pub fn sentence(nodes: u16, lines: &[(Stamp, Record)], number: u64) -> Option<String> {
    let after =
        lines.iter().find(|(stamp, record)| stamp.number > number && BEGINNINGS.contains(&record.kind()));
    let last = after.map_or(u64::MAX, |(stamp, _)| stamp.number - 1);
    let (words, sentences) = sentences(Records::whole(nodes, lines), last, false);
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
