//! Chooses the events that fit a screen, and numbers them.

use super::loops::Loop;
use super::sentences::Sentence;
use crate::selection::Weight;
use crate::text::aligned;
use crate::words::Words;
use core::cmp::Reverse;
use core::ops::RangeInclusive;
use seaworthy_record::text::{time, width};
use sim_core::order::sort_by_key;
use sim_core::record::MarkKind;
use sim_core::{Stamp, VirtualTime};

/// The width for which rows are counted.
const COLUMNS: usize = 80;

/// How many of the last events weigh as much as a fault.
const LAST_EVENTS: usize = 4;

/// How many events of a loop are always listed.
const ROUND_MIN: usize = 3;

/// The fewest heartbeats and acknowledgements in a row that are left out even if there is room.
const ROUTINE_MIN: usize = 8;

/// A minimal reproduction with more events than this has random ones that it does not need.
const MINIMAL_MAX: usize = 80;

/// An event that is listed.
pub(crate) struct ListedEvent {
    /// Its number among all events, from 1.
    pub(crate) number: usize,
    pub(crate) records: RangeInclusive<u64>,
    at: VirtualTime,
    pub(crate) text: String,
    /// The `Debug` texts of its messages that are shown, escaped.
    pub(crate) messages: Vec<String>,
    /// How much it says, from 0 to 3. The violation depends on the events with 3.
    pub(crate) weight: u8,
    /// The line before it, if it begins a loop.
    pub(crate) heading: Option<&'static str>,
}

impl ListedEvent {
    pub(super) fn explained(&self) -> super::ExplainedEvent {
        super::ExplainedEvent {
            number: self.number,
            record: *self.records.start(),
            at: self.at,
            text: self.text.clone(),
            messages: self.messages.clone(),
            is_decisive: self.weight == Weight::Decisive as u8,
        }
    }
}

/// Returns events with their numbers and times in columns.
pub(super) fn lines(events: &[ListedEvent]) -> Vec<String> {
    let digits = events.last().map_or(0, |last| last.number.to_string().len()).max(3) + 1;
    let mut lines = Vec::new();
    for (event, at) in events.iter().zip(aligned(events.iter().map(|event| event.at))) {
        lines.extend(event.heading.map(String::from));
        let start = format!("{:>digits$}. {at}  ", event.number);
        lines.push(format!("{start}{}", event.text));
        lines.extend(event.messages.iter().map(|text| format!("{:1$}| {text}", "", start.len())));
    }
    lines
}

/// The events of a run.
pub(super) struct Listing<'a> {
    pub(super) words: &'a Words,
    pub(super) sentences: &'a [Sentence],
    pub(super) repeated: Option<&'a Loop>,
    /// The line before the events of that loop.
    pub(super) heading: Option<&'static str>,
}

impl Listing<'_> {
    /// Returns lines about what is left out, and the decisive events with as many others as fit into `room`
    /// rows. `dropped` is the last record before them all.
    pub(super) fn choose(
        &self,
        dropped: Stamp,
        room: usize,
        is_minimal: bool,
    ) -> (Vec<String>, Vec<ListedEvent>) {
        let count = self.sentences.len();
        let digits = count.to_string().len().max(3) + 1;
        let indent = digits + 4 + self.sentences.last().map_or(0, |last| time(last.at.nanos()).len());
        // Lines about what is left out, and about a loop.
        let mut room =
            room.saturating_sub(1 + usize::from(dropped.number > 0) + usize::from(self.repeated.is_some()));

        let mut chosen = Vec::new();
        for (weight, index) in self.by_weight(is_minimal) {
            let text = format!("{}.", self.sentences[index].spell(self.words));
            let needed = rows(&text, indent, indent);
            if weight < Weight::Decisive && needed > room {
                break;
            }
            room = room.saturating_sub(needed);
            chosen.push((index, text));
        }
        sort_by_key(&mut chosen, |(index, _)| *index);

        let mut lines = Vec::new();
        if dropped.number > 0 {
            lines.push(format!("The events up to {} were not kept.", time(dropped.at.nanos())));
        }
        if chosen.len() < count {
            lines.push(format!("These are {} of {count} events; the numbers skip the others.", chosen.len()));
        }

        let round = self.repeated.map_or(&[][..], |repeated| &repeated.round);
        let event = |(index, text): (usize, String)| {
            let Sentence { number, last, at, weight, .. } = self.sentences[index];
            let weight =
                if round.iter().take(ROUND_MIN).any(|it| *it == index) { Weight::Decisive } else { weight };
            let heading = if round.first() == Some(&index) { self.heading } else { None };
            ListedEvent {
                number: index + 1,
                records: number..=last,
                at,
                text,
                messages: Vec::new(),
                weight: weight as u8,
                heading,
            }
        };
        (lines, chosen.into_iter().map(event).collect())
    }

    /// Returns the indexes of the events that may be listed: the heaviest first, and of those the latest.
    fn by_weight(&self, is_minimal: bool) -> Vec<(Weight, usize)> {
        let mut weights: Vec<Option<Weight>> = Vec::new();
        for series in self.sentences.chunk_by(|one, next| one.is_routine && next.is_routine) {
            weights.extend(series.iter().map(|it| (series.len() < ROUTINE_MIN).then_some(it.weight)));
        }

        let raise = |weight: &mut Option<Weight>, to: Weight| *weight = (*weight).max(Some(to));
        if let Some(Loop { round, .. }) = self.repeated {
            // The loop stands for what follows it.
            let later = weights[round[0]..].iter_mut();
            for weight in later {
                *weight = weight.filter(|weight| *weight == Weight::Decisive);
            }
            for (number, index) in round.iter().enumerate() {
                raise(
                    &mut weights[*index],
                    if number < ROUND_MIN { Weight::Decisive } else { Weight::Medium },
                );
            }
        } else {
            for weight in weights.iter_mut().rev().take(LAST_EVENTS) {
                raise(weight, Weight::Great);
            }
        }

        let steps =
            self.sentences.iter().take_while(|sentence| sentence.mark != Some(MarkKind::Liveness)).count();
        if is_minimal && steps <= MINIMAL_MAX {
            weights[..steps].fill(Some(Weight::Decisive));
        }

        let mut order: Vec<(Weight, usize)> =
            weights.into_iter().enumerate().filter_map(|(index, weight)| Some((weight?, index))).collect();
        sort_by_key(&mut order, |entry| Reverse(*entry));
        order
    }
}

/// Returns the rows of a text that starts in column `first`, and its further rows in column `indent`.
pub(super) fn rows(text: &str, first: usize, indent: usize) -> usize {
    let mut rows = 1;
    let mut used = first;
    // A number stays with the word before it.
    let words: Vec<&str> = text.split(' ').collect();
    for group in words.chunk_by(|noun, next| {
        noun.ends_with(char::is_alphabetic) && next.starts_with(|c: char| c.is_ascii_digit())
    }) {
        let word = width(&group.join(" "));
        if used + word > COLUMNS {
            rows += 1;
            used = indent;
        }
        used += word + 1;
    }
    rows
}
