//! A picture of a run as an SVG document: a lane for each node from top to bottom, and a row for each event
//! with its text.
//!
//! No text can cover another one, because every event has its own row, and all texts are to the right of the
//! lanes.

mod rows;

use crate::About;
use crate::cluster::{Cluster, Mark, Reach, Standing};
use crate::program::stalls;
use crate::records::{Records, record_to_mark};
use crate::selection::diagram::last_of;
use crate::selection::{implied_term, is_stall};
use crate::words::Words;
use crate::words::phrase;
use rows::{Row, rows};
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::text::{inert, time, wrap};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{MessageId, ProcessId, Stamp};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The column with the times.
const LEFT: u32 = 92;
/// The height of a line of text, and the space between rows.
const LINE: u32 = 17;
const GAP: u32 = 9;
/// The space between the names of the nodes and the first row. The bars begin there.
const ABOVE: u32 = 16;
/// The width of a lane's bar.
const BAR: u32 = 38;
/// The columns of a line of text, and the width of a column in most fonts.
const COLUMNS: usize = 88;
const LETTER: u32 = 7;

/// The most events in a picture: the last ones before the violation.
const EVENTS_MAX: usize = 120;

const STYLE: &str = include_str!("svg.css");

/// Returns the records within the window, up to the violation, as an SVG document: at most the last 120
/// events, without heartbeats that change nothing. Clients have no lane.
#[must_use]
pub fn svg(nodes: u16, lines: &[(Stamp, Record)], about: &About) -> String {
    Records::whole(nodes, lines).svg(about)
}

impl Records<'_> {
    /// See [`svg`].
    #[must_use]
    pub fn svg(self, about: &About) -> String {
        let wrong = about.violations.first().map(|violation| self.showing(violation.record));
        let is_in = |number: u64| {
            about.window.as_ref().is_none_or(|window| window.contains(&number))
                && wrong.is_none_or(|last| number <= last)
        };
        let (events, left_out) = last_of(self.lines, EVENTS_MAX, is_in);
        let mut picture = Picture::new(self, about);
        let is_part = about.window.is_none() && self.dropped().number > 0;
        picture.heading(about, left_out > 0 || is_part);
        let mut read = 0;
        for row in &rows(&events, self.lines) {
            let first = row.heads.first().or_else(|| row.notes.first()).copied().unwrap_or_default();
            picture.learn(read, first);
            let end = picture.row(row, first, about);
            read = end;
        }
        picture.finish(about)
    }
}

/// Escapes text for XML, which forbids two characters that HTML tolerates.
pub(crate) fn escaped(text: &str) -> String {
    crate::page::escaped(text).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

struct Picture<'a> {
    run: Records<'a>,
    words: Words,
    cluster: Cluster,
    /// The distance between lanes.
    across: u32,
    /// The top of the next row.
    y: u32,
    /// The role of each node, and since which height.
    open: Vec<(Mark, u32)>,
    /// The height at which each message in flight was sent.
    sent: BTreeMap<MessageId, u32>,
    stalls: stalls::OpenStalls,
    /// The height at which each stall in progress began, by its record.
    stalled: SmallMap<u64, u32>,
    bars: String,
    arrows: String,
    texts: String,
    /// Whether the point of no return is still to come.
    is_before: bool,
    has_cuts: bool,
}

/// Returns the colour of an arrow.
const fn class(facts: &MessageFacts) -> &'static str {
    match facts {
        MessageFacts::RequestVote { .. }
        | MessageFacts::RequestVoteResponse { .. }
        | MessageFacts::PreVote { .. }
        | MessageFacts::PreVoteResponse { .. } => " vote",
        MessageFacts::AppendEntries { entries: 0, .. } => " beat",
        _ => "",
    }
}

/// Returns the receiver of a message, and the kind.
fn message_to(record: &Record) -> Option<(ProcessId, u8)> {
    match record {
        Record::Delivered { id, .. } | Record::Dropped { id, .. } => Some((id.to, id.kind)),
        _ => None,
    }
}

impl<'a> Picture<'a> {
    fn new(run: Records<'a>, about: &About) -> Self {
        Self {
            run,
            words: run.words(false, false),
            cluster: run.cluster(),
            across: if run.nodes <= 3 {
                96
            } else if run.nodes <= 7 {
                66
            } else {
                48
            },
            y: 10,
            open: Vec::new(),
            sent: BTreeMap::new(),
            stalls: stalls::OpenStalls::default(),
            stalled: SmallMap::new(),
            bars: String::new(),
            arrows: String::new(),
            texts: String::new(),
            is_before: about.inevitable.is_some(),
            has_cuts: false,
        }
    }

    /// Returns the middle of a lane.
    fn x(&self, node: ProcessId) -> u32 {
        LEFT + u32::from(node.0) * self.across + self.across / 2
    }

    /// Returns where the texts begin.
    fn right(&self) -> u32 {
        LEFT + u32::from(self.run.nodes) * self.across + 12
    }

    /// Writes a text in lines from `x` on, and returns its height.
    fn text(&mut self, class: &str, x: u32, y: u32, columns: usize, text: &str) -> u32 {
        let lines = wrap(&[inert(text, false)], columns);
        let mut below = y;
        for line in &lines {
            below += LINE;
            let line = escaped(line.trim_start());
            let _ =
                writeln!(self.texts, "<text class=\"{class}\" x=\"{x}\" y=\"{}\">{line}</text>", below - 4);
        }
        below - y
    }

    /// Writes the verdict in words, what went wrong, the rule, and the names of the nodes.
    fn heading(&mut self, about: &About, is_part: bool) {
        let columns = (usize::try_from(self.right() / LETTER).unwrap_or_default() + COLUMNS).min(120);
        let is_wrong = about.failed || !about.violations.is_empty();
        let head = match about.violations.first() {
            Some(violation) => violation.headline(),
            None => format!("{}: {}", about.name, about.verdict),
        };
        self.y +=
            6 + self.text(if is_wrong { "head wrong" } else { "head" }, 8, self.y, columns * 2 / 3, &head);

        let texts = match about.violations.first() {
            Some(violation) => vec![
                ("", violation.details().trim_end().to_string()),
                ("soft", format!("Rule: {}", violation.rule())),
            ],
            None => vec![("soft", about.shows.clone())],
        };
        for (class, text) in texts.iter().filter(|(_, text)| !text.is_empty()) {
            self.y += self.text(class, 8, self.y, columns, text);
        }

        self.y += 10;
        for node in ProcessId::all(self.run.nodes) {
            let x = self.x(node);
            let y = self.y + LINE - 4;
            let name = if self.across > 50 { format!("node {node}") } else { node.to_string() };
            let _ = writeln!(self.texts, "<text class=\"name\" x=\"{x}\" y=\"{y}\">{name}</text>");
        }
        self.y += LINE + ABOVE;
        if is_part {
            self.y += self.text("soft", self.right(), self.y, COLUMNS, "… earlier events are left out") + GAP;
        }
    }

    /// Takes the records between two events: messages that are sent, and changes that no event shows.
    fn learn(&mut self, first: usize, end: usize) {
        let y = self.y.saturating_sub(GAP / 2);
        for index in first..end {
            self.record(index, y);
        }
    }

    fn record(&mut self, index: usize, y: u32) {
        let (stamp, record) = &self.run.lines[index];
        if is_stall(record) {
            self.stalled.insert(stamp.number, y);
        }
        for stall in &self.stalls.take(*stamp, record) {
            self.stall(stall, y);
        }
        self.words.learn(record);
        self.cluster.apply(record);
        if let Record::Sent { id, .. } = record {
            self.sent.insert(id.original(), y);
        }
    }

    /// Draws a stall that ends at a height next to its lane, unless it is over before the first row.
    fn stall(&mut self, stall: &stalls::Stalled, y: u32) {
        let Some(since) = self.stalled.remove(&stall.begin.number).filter(|since| *since < y) else { return };
        let x = self.x(stall.node) + BAR / 2 + 3;
        let title = escaped(&stall.sentence());
        let _ =
            writeln!(self.bars, "<path class=\"stall\" d=\"M{x},{since}V{y}\"><title>{title}</title></path>");
    }

    /// Draws a row that begins with the record at `first`. Returns the index after its last record.
    fn row(&mut self, row: &Row, first: usize, about: &About) -> usize {
        let last = row.notes.last().or_else(|| row.heads.last()).copied().unwrap_or(first).max(first);
        let begin = self.run.lines[first].0;
        let end = self.run.lines[last].0;
        if self.open.is_empty() {
            self.open = self.cluster.marks().map(|mark| (mark, self.y - ABOVE)).collect();
        }

        if let Some((record, text)) = &about.inevitable
            && self.is_before
            && *record <= end.number
        {
            self.is_before = false;
            let y = self.y;
            let right = self.right();
            let height = self.text("sooner", right, y, COLUMNS, text);
            let line = y + height / 2;
            let _ = writeln!(self.arrows, "<path class=\"sooner\" d=\"M{LEFT},{line}H{}\"/>", right - 8);
            self.y += height + GAP;
        }

        let top = self.y;
        let middle = top + LINE / 2 + 1;
        // The words need what the event itself reports.
        for index in first..=last {
            self.record(index, middle + 3);
        }
        let is_wrong =
            about.violations.first().is_some_and(|it| self.run.showing(record_to_mark(it)) <= end.number);

        let time = time(begin.at.nanos());
        let _ = writeln!(self.texts, "<text class=\"soft\" x=\"8\" y=\"{}\">{time}</text>", top + LINE - 4);
        let mut drawn = SmallSet::new();
        for index in &row.heads {
            // Of the lost messages, the first one to each node is enough.
            if drawn.insert(message_to(&self.run.lines[*index].1)) {
                self.head(*index, middle);
            }
        }

        let right = self.right();
        for (class, text) in self.texts(row) {
            let class = if is_wrong && class.is_empty() { "wrong" } else { class };
            self.y += self.text(class, right, self.y, COLUMNS, &text);
        }
        if is_wrong {
            let violation = &about.violations[0];
            let text = if violation.hindrance().is_some() {
                "✗ The run ends here without a verdict.".to_string()
            } else {
                format!("✗ This violates {}.", violation.property.name())
            };
            self.y += self.text("wrong", right, self.y, COLUMNS, &text);
            let width = self.width();
            let height = self.y - top + 4;
            let _ = writeln!(
                self.bars,
                "<rect class=\"wrong\" y=\"{}\" width=\"{width}\" height=\"{height}\"/>",
                top - 2
            );
        }

        for node in ProcessId::all(self.run.nodes) {
            let mark = self.cluster.mark(node);
            if mark != self.open[node.index()].0 {
                self.close(node, mark, middle);
            }
        }
        self.y += GAP;
        last + 1
    }

    /// Describes messages that a node loses.
    fn losses(&self, from: ProcessId, indexes: &[usize]) -> String {
        let mut phrases = Vec::new();
        let mut texts = SmallSet::new();
        for index in indexes {
            let (stamp, record) = &self.run.lines[*index];
            if texts.insert(message_to(record)) {
                phrase::add(&mut phrases, self.words.phrase(*stamp, record));
            }
        }
        let phrases: Vec<String> = phrases.iter().map(|phrase| phrase.spell(&self.words)).collect();
        let count = if texts.len() < indexes.len() {
            format!(" ({} messages)", indexes.len())
        } else {
            String::new()
        };
        format!("{} {}{count}", self.words.name(from), phrases.join(", "))
    }

    /// Returns the texts of a row: what happens, and what its node does then.
    fn texts(&self, row: &Row) -> Vec<(&'static str, String)> {
        let mut texts = Vec::new();
        if let Some(index) = row.heads.first() {
            let (stamp, record) = &self.run.lines[*index];
            texts.push(match record {
                Record::Delivered { id, facts } => {
                    let from = self.words.name(id.from);
                    let to = self.words.name(id.to);
                    ("soft", format!("{from} → {to}: {}", self.words.facts(facts)))
                }
                Record::Dropped { id, .. } => ("soft", self.losses(id.from, &row.heads)),
                Record::Marked { text } | Record::Captioned { text, .. } => ("step", text.clone()),
                record if is_stall(record) => ("stall", self.words.sentence(*stamp, record)),
                record => ("", self.words.sentence(*stamp, record)),
            });
        }

        let notes: Vec<&Note> = row.notes.iter().filter_map(|index| self.note(*index)).collect();
        let is_named = |term: u64| notes.iter().any(|note| implied_term(note) == Some(term));
        if let Some(actor) = row.actor {
            let is_shown =
                |index: &&usize| !matches!(self.note(**index), Some(Note::Term { term }) if is_named(*term));
            let records = row.notes.iter().filter(is_shown).map(|index| &self.run.lines[*index]);
            let phrases: Vec<String> =
                records.map(|(stamp, record)| self.words.phrase(*stamp, record).spell(&self.words)).collect();
            if !phrases.is_empty() {
                texts.push(("", format!("{} {}", self.words.name(actor), phrases.join(", "))));
            }
        }
        texts
    }

    fn note(&self, index: usize) -> Option<&'a Note> {
        match &self.run.lines[index].1 {
            Record::Noted { note, .. } => Some(note),
            _ => None,
        }
    }

    /// Draws the arrow of a message, or the cross of a crash.
    fn head(&mut self, index: usize, y: u32) {
        let (id, class, is_lost) = match &self.run.lines[index].1 {
            Record::Delivered { id, facts } => (*id, class(facts), false),
            Record::Dropped { id, .. } => (*id, " lost", true),
            Record::Crashed { process, .. } | Record::Panicked { process, .. }
                if process.0 < self.run.nodes =>
            {
                let x = self.x(*process) - 6;
                let y = y - 6;
                let _ = writeln!(self.arrows, "<path class=\"cross\" d=\"M{x},{y}l12,12m0,-12l-12,12\"/>");
                return;
            }
            _ => return,
        };

        if id.from.0 >= self.run.nodes || id.to.0 >= self.run.nodes || id.from == id.to {
            return;
        }
        let begin = self.sent.get(&id.original()).copied().unwrap_or(y).min(y);
        let from = self.x(id.from);
        let to = self.x(id.to);
        let edge = |own: u32, other: u32| if other > own { own + BAR / 2 } else { own - BAR / 2 };
        let x1 = edge(from, to);
        let x2 = edge(to, from);

        if is_lost {
            let x = (x1 + x2) / 2;
            let middle = (begin + y) / 2;
            let _ = writeln!(self.arrows, "<path class=\"arrow{class}\" d=\"M{x1},{begin}L{x},{middle}\"/>");
            let x = x - 4;
            let y = middle - 4;
            let _ = writeln!(self.arrows, "<path class=\"cross\" d=\"M{x},{y}l8,8m0,-8l-8,8\"/>");
        } else {
            let _ = writeln!(
                self.arrows,
                "<path class=\"arrow{class}\" d=\"M{x1},{begin}L{x2},{y}\" marker-end=\"url(#head)\"/>"
            );
        }
    }

    /// Changes the role of a node from a height on.
    fn close(&mut self, node: ProcessId, next: Mark, y: u32) {
        let (was, since) = core::mem::replace(&mut self.open[node.index()], (next, y));
        if was.standing == Standing::Absent || since >= y {
            return;
        }

        let x = self.x(node) - BAR / 2;
        let height = y - since - 1;
        // Both are grey.
        let class = if was.standing == Standing::Up { Standing::Follower } else { was.standing }.name();
        let _ = writeln!(
            self.bars,
            "<rect class=\"{class}\" x=\"{x}\" y=\"{since}\" width=\"{BAR}\" height=\"{height}\"/>"
        );
        if was.reach != Reach::Everybody {
            self.has_cuts = true;
            let _ = writeln!(
                self.bars,
                "<path class=\"cut\" d=\"M{},{since}v{height}\"><title>cut off, or in a \
                 partition</title></path>",
                x - 3
            );
        }

        if height < LINE - 4 {
            return;
        }
        let text = was.badge();
        let _ = writeln!(
            self.texts,
            "<text class=\"on\" x=\"{}\" y=\"{}\">{text}</text>",
            self.x(node),
            since + height.min(22) / 2 + 4
        );
    }

    fn width(&self) -> u32 {
        self.right() + u32::try_from(COLUMNS).unwrap_or_default() * LETTER
    }

    fn finish(mut self, about: &About) -> String {
        for stall in &core::mem::take(&mut self.stalls.0) {
            self.stall(stall, self.y);
        }
        if !self.open.is_empty() {
            for node in ProcessId::all(self.run.nodes) {
                self.close(node, Mark::default(), self.y);
            }
        }

        let cuts = if self.has_cuts { " An orange line: cut off." } else { "" };
        let roles = self.words.reader.legend();
        let legend = format!("{roles}.{cuts} Messages that change nothing are left out.");
        self.y += GAP;
        self.y += self.text("soft", 8, self.y, 120, &legend);

        let width = self.width();
        let height = self.y + GAP;
        let label = escaped(&format!("{}: {}", about.name, about.verdict));
        let Self { bars, arrows, texts, .. } = self;
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" role=\"img\" \
             aria-label=\"{label}\">\n\
             <style>{STYLE}</style>\n\
             <defs><marker id=\"head\" viewBox=\"0 0 8 8\" refX=\"7\" refY=\"4\" markerWidth=\"8\" \
             markerHeight=\"8\" orient=\"auto\" markerUnits=\"userSpaceOnUse\"><path d=\"M0,0L8,4L0,8z\" \
             class=\"soft\"/></marker></defs>\n\
             <rect class=\"paper\" width=\"{width}\" height=\"{height}\"/>\n\
             {bars}{arrows}{texts}</svg>\n"
        )
    }
}

#[cfg(test)]
mod tests;
