//! Formats the screen after each move: the event in words, and a line for each node.

use super::cell::{BOLD, Cell, DIM, NEW, PLAIN, WRONG};
use super::messages::{self, Contents, Extent};
use super::perspective;
use super::recording::{NodeStates, Recording};
use anstyle::Style;
use seaworthy_failure::words::counted;
use seaworthy_record::text::{escaped, inert, pad, time, width, wrap};
use seaworthy_view::{Mark, Reach, Standing, dump, style_of};
use sim_core::ProcessId;
use sim_core::record::MarkKind;
use std::fmt::Write as _;

/// Formats output for a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Renderer {
    /// The number of columns.
    pub width: usize,
    /// Whether to use colours (ANSI escape sequences).
    pub color: bool,
    /// Whether to use ASCII characters only.
    pub ascii: bool,
}

/// The most nodes that are all listed after a move. In a larger cluster only leaders and changed nodes are.
const NODES_MAX: usize = 9;

impl Renderer {
    pub(super) fn ink(self, style: Style, text: &str) -> String {
        if self.color && style != PLAIN && !text.is_empty() {
            format!("{}{text}{}", style.render(), style.render_reset())
        } else {
            text.to_string()
        }
    }

    /// Wraps texts and indents each line by `indent` columns.
    pub(super) fn lines(self, indent: usize, style: Style, texts: &[String]) -> String {
        let mut out = String::new();
        for text in texts {
            for line in wrap(&[self.spelled(escaped(text))], self.width.saturating_sub(indent).max(20)) {
                let _ = writeln!(out, "{:indent$}{}", "", self.ink(style, &line));
            }
        }
        out
    }

    /// Returns the lines that show the bytes of a server.
    pub(super) fn bytes(self, bytes: &[u8], offset: u64) -> Vec<String> {
        self.behind_bar(dump(bytes, offset))
    }

    /// Wraps escaped lines of a user's program. A bar sets them off from our own words.
    fn behind_bar(self, lines: Vec<String>) -> Vec<String> {
        let room = self.width.saturating_sub(4).max(20);
        let lines = lines.into_iter().flat_map(|line| wrap(&[self.spelled(line)], room));
        lines.map(|line| format!("  {} {line}\n", self.ink(DIM, "|"))).collect()
    }

    /// Aligns rows of cells in columns. If they are too wide, the texts of the widest column continue in
    /// further lines.
    pub(super) fn wrapped(self, rows: &[Vec<Cell>]) -> String {
        let rows: Vec<Vec<Cell>> = rows.iter().map(|row| self.spelled_cells(row)).collect();
        let widths = widths(&rows);
        let Some(widest) = (0..widths.len()).max_by_key(|column| widths[*column]) else {
            return String::new();
        };
        let others = widths.iter().map(|wide| wide + 2).sum::<usize>() - widths[widest];
        let mut lines: Vec<Vec<Cell>> = Vec::new();
        for row in rows {
            let (style, text) = row[widest].clone();
            let blank = vec![(PLAIN, String::new()); row.len()];
            let texts = wrap(&[text], self.width.saturating_sub(others).max(20));
            for (mut line, text) in [row].into_iter().chain(core::iter::repeat(blank)).zip(texts) {
                line[widest] = (style, text);
                lines.push(line);
            }
        }
        self.columns(&lines)
    }

    /// Aligns rows of cells in columns.
    pub(super) fn columns(self, rows: &[Vec<Cell>]) -> String {
        let widths = widths(rows);
        let mut out = String::new();
        for row in rows {
            let mut line = String::new();
            let mut owed = 0;
            for ((style, text), wide) in row.iter().zip(&widths) {
                if !text.is_empty() {
                    pad(&mut line, 0, owed);
                    line.push_str(&self.ink(*style, text));
                    owed = 0;
                }
                owed += wide - width(text) + 2;
            }
            let _ = writeln!(out, "  {line}");
        }
        out
    }

    fn spelled_cells(self, cells: &[Cell]) -> Vec<Cell> {
        cells.iter().map(|(style, text)| (*style, self.spelled(text.clone()))).collect()
    }

    /// Replaces characters that are not ASCII, if the terminal needs that.
    pub(super) fn spelled(self, text: String) -> String {
        if !self.ascii || text.is_ascii() {
            return text;
        }
        let spelled = |c: char| match c {
            '→' => "->".to_string(),
            '…' => "...".to_string(),
            '←' => "<-".to_string(),
            '×' | '✗' => "x".to_string(),
            '►' => ">".to_string(),
            '±' => "+-".to_string(),
            c if c.is_ascii() => c.to_string(),
            c => c.escape_unicode().to_string(),
        };
        text.chars().map(spelled).collect()
    }
}

/// Returns the width of each column.
fn widths(rows: &[Vec<Cell>]) -> Vec<usize> {
    let count = rows.iter().map(Vec::len).max().unwrap_or(0);
    let wide =
        |column: usize| rows.iter().filter_map(|row| row.get(column)).map(|(_, text)| width(text)).max();
    (0..count).map(|column| wide(column).unwrap_or(0)).collect()
}

/// Returns the state of a node as cells.
fn row(picture: &NodeStates, node: ProcessId) -> Vec<Cell> {
    let mark = picture.cluster.mark(node);
    let reach = match mark.reach {
        Reach::Everybody => String::new(),
        Reach::Side(side) => format!("side {}", char::from(b'a' + side.min(25))),
        Reach::Partly => "some links cut".to_string(),
        Reach::Isolated => "cut off".to_string(),
    };

    let name =
        picture.cluster.role_of(node).map_or_else(|| node.to_string(), |role| format!("{node} ({role})"));
    let mut cells = vec![(PLAIN, name), (plain(mark), mark.standing.name().to_string())];
    let columns = perspective::of(picture).columns(picture, node);
    cells.extend(columns.into_iter().map(|text| (PLAIN, text)));
    cells.push((PLAIN, reach));
    cells
}

/// Uses the background colour of the role's letter as text colour: a filled word would be too loud.
fn plain(mark: Mark) -> Style {
    let style = style_of(mark, false);
    match style.get_bg_color() {
        Some(color) => PLAIN.fg_color(Some(color)),
        None => style,
    }
}

impl Renderer {
    /// Lists the nodes. Marks what has changed since `before`.
    pub(super) fn nodes(self, now: &NodeStates, before: Option<&NodeStates>, all: bool) -> String {
        let nodes = 0..u16::try_from(now.mirror.nodes.len()).unwrap_or(u16::MAX);
        let heading = |line: &&[&str]| line.iter().map(|word| (DIM, word.to_string())).collect();
        let mut rows: Vec<Vec<Cell>> = perspective::of(now).headings().iter().map(heading).collect();

        let mut others = 0;
        let is_many = !all && nodes.len() > NODES_MAX;

        for node in nodes.map(ProcessId) {
            let mut cells = row(now, node);
            let mut has_changed = false;
            for (cell, old) in
                cells.iter_mut().zip(before.map(|before| row(before, node)).unwrap_or_default())
            {
                if cell.1 != old.1 {
                    let old = if old.1.is_empty() { "ok" } else { &old.1 };
                    let new = if cell.1.is_empty() { "ok" } else { &cell.1 };
                    *cell = (NEW, format!("{old}→{new}"));
                    has_changed = true;
                }
            }

            if is_many && !has_changed && now.cluster.mark(node).standing != Standing::Leader {
                others += 1;
            } else {
                rows.push(self.spelled_cells(&cells));
            }
        }

        // The last column, about cut links, becomes a line of its own if the table is too wide with it.
        let is_wide = widths(&rows).iter().map(|wide| wide + 2).sum::<usize>() > self.width;
        let mut links = Vec::new();
        if is_wide {
            for row in &mut rows {
                let last = row.pop();
                if let Some((_, cut)) = last
                    && !cut.is_empty()
                {
                    links.push(format!("node {}: {cut}", row[0].1));
                }
            }
        }

        let mut out = self.columns(&rows) + &self.lines(2, PLAIN, &links);
        if others > 0 {
            let _ =
                writeln!(out, "  {}", self.ink(DIM, &format!("{others} other nodes are unchanged: `nodes`")));
        }
        out
    }

    /// Shows the contents of the messages that an event delivers, sends or loses.
    pub(super) fn messages(self, recording: &Recording, event: usize, extent: Extent) -> String {
        let mut messages = messages::of(recording, event);
        let mut out = String::new();
        let mut has_more_lines = false;
        let mut has_more_bytes = false;
        let mut unit = "bytes";

        for message in messages.by_ref().take(extent.messages_max()) {
            let from = recording.name(message.id.from);
            let to = recording.name(message.id.to);
            let (size, lines) = match message.contents {
                Contents::Bytes { first, length } => {
                    has_more_bytes |= first.len() < length;
                    (format!(", {}", counted(length, "byte")), self.bytes(first, 0))
                }
                Contents::Text(text) => {
                    unit = "text";
                    (String::new(), self.behind_bar(vec![inert(text, false)]))
                }
            };
            out.push_str(&self.lines(2, DIM, &[format!("#{} {from} → {to}{size}:", message.record)]));
            has_more_lines |= lines.len() > extent.lines_max();
            out.extend(lines.into_iter().take(extent.lines_max()));
        }

        if has_more_lines || messages.next().is_some() {
            let _ = writeln!(out, "  … more {unit}: `records`");
        } else if has_more_bytes {
            out.push_str("  … all bytes: `export FOLDER`\n");
        }
        out
    }

    /// Shows an event and the state of all nodes after it.
    pub(super) fn event(self, recording: &Recording, event: usize, name: &str) -> String {
        let head = recording.head(event);
        let place = format!("#{} at {}", head.number, time(head.at.nanos()));
        let which = format!("event {} of {}{name}", event + 1, recording.count());
        let gap = self.width.saturating_sub(width(&place) + width(&which)).max(2);
        let mut out = format!("{}{:gap$}{}\n", self.ink(BOLD, &place), "", self.ink(DIM, &which));

        let mut sentences = recording.describe(event);
        // The mark of a failed step says the same as its violation.
        if recording.violations(event).next().is_some()
            && let Some(index) = recording.failure_sentence(event)
        {
            sentences.remove(index);
        }
        out.push_str(&self.lines(0, PLAIN, &sentences));
        out.push_str(&self.messages(recording, event, Extent::Beginning));
        for violation in recording.violations(event) {
            let sentences = format!(
                "✗ {}: {}",
                violation.property,
                violation.details().lines().next().unwrap_or_default().trim()
            );
            out.push_str(&self.lines(0, WRONG, &[sentences]));
        }

        let before = event.checked_sub(1).map(|before| recording.picture(before));
        out.push_str(&self.nodes(&recording.picture(event), before.as_ref(), false));
        out
    }
}

/// The most sentences for one event: a leader of hundreds of nodes can do a lot at once.
const SENTENCES_MAX: usize = 12;

impl Recording {
    /// Describes an event in sentences.
    #[must_use]
    pub fn describe(&self, event: usize) -> Vec<String> {
        let mut sentences = self.sentences(event);
        let more = sentences.len().saturating_sub(SENTENCES_MAX);
        if more > 0 {
            sentences.truncate(SENTENCES_MAX);
            sentences.push(format!("… {more} more: `records`"));
        }
        sentences
    }

    fn sentences(&self, event: usize) -> Vec<String> {
        let mut sentences = self.narrator.describe(self.records(event));
        if event == 0 && *self.range().start() == 1 {
            sentences.insert(0, "the nodes start".to_string());
        } else if sentences.is_empty() {
            sentences.push("no visible change".to_string());
        }
        sentences
    }

    /// Returns the index in [`Self::describe`] of the sentence for the mark of a failure, if there is one.
    fn failure_sentence(&self, event: usize) -> Option<usize> {
        let is_failure = |kind| matches!(kind, MarkKind::Failure | MarkKind::FailedExpectation);
        let records = self.records(event);
        let mark = records.iter().position(|(_, record)| record.mark_kind().is_some_and(is_failure))?;

        let index = self.sentences(event).len() - self.narrator.describe(&records[mark..]).len();
        (index < SENTENCES_MAX).then_some(index)
    }
}
