//! Draws the rows of an overview: time, lanes and sentence.

use super::row::Row;
use crate::TableOptions;
use crate::cluster::{Mark, Reach, Standing};
use crate::layout::{WIDTH_MIN, wrap};
use crate::records::Records;
use crate::selection::Rank;
use crate::table_writer::style_of;
use crate::words::Words;
use anstyle::{AnsiColor, Color, Style};
use seaworthy_record::record::{Note, Record};
use seaworthy_record::text::{pad, time, width};
use sim_core::ProcessId;
use sim_core::small_map::SmallSet;

/// The narrowest sentences. If all lanes would leave less, some nodes get none.
const TEXT_MIN: usize = 34;

/// The most lines of one sentence.
const ROW_LINES: usize = 3;

const PLAIN: Style = Style::new();
const DIM: Style = Style::new().dimmed();
const WRONG: Style = Style::new().bold().fg_color(Some(Color::Ansi(AnsiColor::Red)));

/// A lane after a row: the mark of its node, and whether the node is cut off from most others.
type Lane = (Mark, bool);

/// The columns of an overview.
pub(super) struct Canvas<'a> {
    run: Records<'a>,
    options: &'a TableOptions,
    words: &'a Words,
    /// The nodes that have a lane.
    nodes: Vec<ProcessId>,
    width: usize,
    time: usize,
    /// The width of a lane, with the space after it.
    lane: usize,
}

impl<'a> Canvas<'a> {
    pub(super) fn new(run: Records<'a>, options: &'a TableOptions, words: &'a Words, rows: &[Row]) -> Self {
        let time =
            rows.iter().map(|row| row.at).max().map_or(0, |at| time(at.nanos()).len()).max("node".len());
        let terms = run.lines.iter().filter_map(|(_, record)| match record {
            Record::Noted {
                note: Note::Term { term } | Note::Role { term, .. } | Note::Recovered { term, .. },
                ..
            } => Some(*term),
            _ => None,
        });
        let term = terms.chain(run.cluster().marks().filter_map(|mark| mark.term)).max().unwrap_or(0);
        let lane = (term.to_string().len() + 1).max(run.nodes.saturating_sub(1).to_string().len()) + 1;
        let width = options.width.max(WIDTH_MIN);
        let room = width.saturating_sub(time + 3 + TEXT_MIN) / lane;

        // Of too many nodes, those of the last rows get a lane.
        let actors = rows.iter().rev().filter(|row| row.rank == Rank::Major);
        let actors = actors.filter_map(|row| run.lines[row.position].1.process());
        let mut nodes = SmallSet::new();
        for node in actors.chain(ProcessId::all(run.nodes)) {
            if node.0 < run.nodes && nodes.len() < room {
                nodes.insert(node);
            }
        }

        Self { run, options, words, nodes: nodes.into_iter().collect(), width, time, lane }
    }

    /// Returns the lanes after each row.
    pub(super) fn marks(&self, rows: &[Row]) -> Vec<Vec<Lane>> {
        let mut cluster = self.run.cluster();
        let mut read = 0;
        let lanes = |row: &Row| {
            for (_, record) in &self.run.lines[read..=row.position] {
                cluster.apply(record);
            }
            read = row.position + 1;

            let is_cut_off = |reach| match reach {
                Reach::Isolated => true,
                Reach::Side(_) => {
                    2 * cluster.marks().filter(|it| it.reach == reach).count() <= self.run.nodes.into()
                }
                Reach::Everybody | Reach::Partly => false,
            };
            self.nodes
                .iter()
                .map(|node| cluster.mark(*node))
                .map(|mark| (mark, is_cut_off(mark.reach)))
                .collect()
        };

        rows.iter().map(lanes).collect()
    }

    /// Returns all lines. `gap` says before which row something is left out, and what.
    pub(super) fn draw(
        &self,
        rows: &[Row],
        lanes: &[Vec<Lane>],
        gap: Option<(usize, String)>,
    ) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.nodes.is_empty() {
            let numbers: String =
                self.nodes.iter().map(|node| format!("{:<1$}", node.0, self.lane)).collect();
            lines.push(self.ink(DIM, format!("{:>1$}  {numbers}", "node", self.time).trim_end()));
        }

        let mut above: Option<(&Row, &[Lane])> = None;
        for index in 0..=rows.len() {
            if let Some((_, text)) = gap.as_ref().filter(|(before, _)| *before == index) {
                let dots = if self.options.ascii { "..." } else { "…" };
                let text = format!("{dots} {text}");
                let indent = self.width.saturating_sub(width(&text)).min(self.time + 2);
                lines.extend(
                    wrap(&[text], self.width)
                        .iter()
                        .map(|line| format!("{:indent$}{}", "", self.ink(DIM, line))),
                );
                above = None;
            }
            if let Some((row, lanes)) = rows.get(index).zip(lanes.get(index)) {
                lines.extend(self.row(row, lanes, above));
                above = Some((row, lanes));
            }
        }

        lines.extend(wrap(&self.legend(lanes), self.width).iter().map(|line| self.ink(DIM, line)));
        lines
    }

    fn row(&self, row: &Row, lanes: &[Lane], above: Option<(&Row, &[Lane])>) -> Vec<String> {
        let gaps = if lanes.is_empty() { 2 } else { 3 };
        let room = self.width.saturating_sub(self.time + gaps + lanes.len() * self.lane).max(8);
        let (pointer, style) = match row.rank {
            _ if row.is_violation => (">>> ", WRONG),
            Rank::Check | Rank::Step => ("", DIM),
            Rank::Minor | Rank::Major => ("", PLAIN),
        };
        let texts = self.wrapped(&row.spell(self.words), room - pointer.len());

        let line = |(index, text): (usize, &String)| {
            let is_later = index == 0 && above.is_none_or(|(above, _)| above.at != row.at);
            let at = if is_later { time(row.at.nanos()) } else { String::new() };
            let mut line = format!("{at:>0$}  ", self.time);
            for (column, lane) in lanes.iter().enumerate() {
                let before = if index == 0 { above.map(|(_, lanes)| lanes[column]) } else { Some(*lane) };
                let (style, cell) = self.cell(*lane, before);
                line.push_str(&self.ink(style, &cell));
                pad(&mut line, width(&cell), self.lane);
            }

            pad(&mut line, 2, gaps);
            let text = format!("{:1$}{text}", if index == 0 { pointer } else { "" }, pointer.len());
            (line + &self.ink(style, &text)).trim_end().to_string()
        };
        texts.iter().enumerate().map(line).collect()
    }

    /// Returns the role and term of a node if they have changed, and otherwise the line of its lane.
    fn cell(&self, lane: Lane, before: Option<Lane>) -> (Style, String) {
        let (mark, is_cut_off) = lane;
        let is_same =
            before.is_some_and(|(before, _)| (before.standing, before.term) == (mark.standing, mark.term));
        let colour = style_of(mark, false).get_bg_color();
        match mark.standing {
            Standing::Absent => (PLAIN, String::new()),
            Standing::Down if is_same => (PLAIN, String::new()),
            Standing::Down => (style_of(mark, true), mark.standing.letter().to_string()),
            _ if !is_same => (style_of(mark, true), mark.badge()),
            standing => {
                (PLAIN.fg_color(colour), self.line(standing == Standing::Leader, is_cut_off).to_string())
            }
        }
    }

    const fn line(&self, leads: bool, is_cut_off: bool) -> char {
        match (self.options.ascii, leads, is_cut_off) {
            (true, _, false) => '|',
            (true, _, true) => ':',
            (false, false, false) => '│',
            (false, false, true) => '┊',
            (false, true, false) => '┃',
            (false, true, true) => '┋',
        }
    }

    fn legend(&self, lanes: &[Vec<Lane>]) -> Vec<String> {
        let all = || lanes.iter().flatten();
        let standings = SmallSet::from_iter(all().map(|(mark, _)| mark.standing));
        let standings = standings.into_iter().filter(|standing| *standing != Standing::Absent);
        let mut legend: Vec<String> = standings.map(|it| format!("{} {}", it.letter(), it.name())).collect();
        if !legend.is_empty() && all().any(|(mark, _)| mark.term.is_some()) {
            legend.push("the number is the term".to_string());
        }
        if all().any(|(_, is_cut_off)| *is_cut_off) {
            legend.push(format!("{} cut off", self.line(false, true)));
        }
        if (1..self.run.nodes.into()).contains(&self.nodes.len()) {
            legend.push(format!("lanes for {} of {} nodes", self.nodes.len(), self.run.nodes));
        }
        legend.extend(self.run.node_roles().legend());

        // A pass says so below its verdict.
        if self.options.violation.is_some() {
            legend.extend(self.words.reader.warning().map(str::to_string));
        }
        legend
    }

    /// Breaks a text into at most [`ROW_LINES`] lines. The last one ends with dots if that is not all.
    fn wrapped(&self, text: &str, room: usize) -> Vec<String> {
        let mut lines = wrap(&[text.to_string()], room);
        if lines.len() > ROW_LINES {
            lines.truncate(ROW_LINES);
            let last = &mut lines[ROW_LINES - 1];
            let dots = if self.options.ascii { "..." } else { "…" };
            while width(last) + width(dots) > room {
                last.pop();
            }
            last.push_str(dots);
        }
        lines
    }

    fn ink(&self, style: Style, text: &str) -> String {
        if self.options.color && style != PLAIN && !text.is_empty() {
            format!("{}{text}{}", style.render(), style.render_reset())
        } else {
            text.to_string()
        }
    }
}
