//! Draws the lines of the table: columns, borders and colours, without knowledge of records.

use crate::cluster::{Mark, Reach, Standing};
use crate::layout::{Layout, wrap};
use crate::node_roles::NodeRoles;
use crate::records::Records;
use crate::{Heading, TableOptions};
use anstyle::{Ansi256Color, AnsiColor, Color, Style};
use seaworthy_record::text::{inert, pad, time, width};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, VirtualTime};
use std::fmt::Write as _;

/// The cell of one node in a row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Cell {
    /// The state of the node after it.
    pub(super) mark: Mark,
    pub(super) phrases: Vec<String>,
}

/// The place of a row or band.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) at: VirtualTime,
    /// The number of its first record.
    pub(super) number: u64,
    /// Whether to point at it.
    pub(super) violation: bool,
}

/// The cells of several nodes at one instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Row {
    pub(super) place: Position,
    /// The marks of all nodes; empty if the table has no room for them.
    pub(super) marks: Vec<Mark>,
    pub(super) cells: SmallMap<ProcessId, Cell>,
    /// Whether it contains only routine events.
    pub(super) routine: bool,
}

/// The characters of the borders.
#[derive(Clone, Copy)]
struct Borders {
    across: char,
    down: char,
    /// Left, middle and right of the first line, a middle line, and the last line.
    corners: [[char; 3]; 3],
}

const BOX: Borders =
    Borders {
        across: '─', down: '│', corners: [['┌', '┬', '┐'], ['├', '┼', '┤'], ['└', '┴', '┘']]
    };
const ASCII: Borders = Borders { across: '-', down: '|', corners: [['+'; 3]; 3] };

const PLAIN: Style = Style::new();
const DIM: Style = Style::new().dimmed();
const BOLD: Style = Style::new().bold();

/// Writes a table line by line.
pub(super) struct Pen {
    layout: Layout,
    borders: Borders,
    ascii: bool,
    color: bool,
    nodes: u16,
    roles: NodeRoles,
    out: String,
    /// The time of the previous row, which is not repeated.
    above: Option<VirtualTime>,
    seen: SmallSet<Standing>,
    has_terms: bool,
    reached: SmallSet<Reach>,
}

impl Pen {
    pub(super) fn new(layout: Layout, options: &TableOptions, run: Records<'_>) -> Self {
        Self {
            layout,
            borders: if options.ascii { ASCII } else { BOX },
            ascii: options.ascii,
            color: options.color,
            nodes: run.nodes,
            roles: run.node_roles(),
            out: String::new(),
            above: None,
            seen: SmallSet::new(),
            has_terms: true,
            reached: SmallSet::new(),
        }
    }

    /// Returns whether every node has its own lane.
    pub(super) fn own_lanes(&self) -> bool {
        self.layout.own_lanes
    }

    /// Returns whether every row has the marks of all nodes.
    pub(super) fn marks_all(&self) -> bool {
        self.layout.own_lanes || self.layout.strip > 0
    }

    pub(super) fn finish(self) -> String {
        self.out
    }

    pub(super) fn heading(&mut self, heading: &Heading, run: Records<'_>) {
        let name = format!("{} {}", heading.verdict, heading.name);
        let seed = format!("seed {}", heading.seed);
        let digest = format!("digest {}", heading.digest);
        let ended = format!("{} records, ended at {}", run.count(), time(heading.ended.nanos()));
        let dropped = run.dropped().number;
        let left_out = (dropped > 0).then(|| format!("records 1 to {dropped} are left out"));
        let parts = [name, seed, digest, ended].into_iter().chain(left_out);
        let parts: Vec<String> = parts.map(|part| inert(&part, self.ascii)).collect();
        let color = if heading.failed { AnsiColor::Red } else { AnsiColor::Green };
        let style = Style::new().bold().fg_color(Some(Color::Ansi(color)));
        for (line, style) in
            wrap(&parts, self.layout.width).iter().zip([style].into_iter().chain([PLAIN].into_iter().cycle()))
        {
            self.ink(style, line);
            self.out.push('\n');
        }
    }

    pub(super) fn top(&mut self) {
        self.rule(0);

        let Layout { pointer, number, time, .. } = self.layout;
        let mut head = String::new();
        pad(&mut head, 0, pointer);
        if number > 0 {
            let _ = write!(head, "{:>1$} ", "#", number - 1);
        }
        let room = time - pointer - number;
        let _ = write!(head, "{:>room$}", "time");
        self.border();
        self.ink(BOLD, &head);

        if self.layout.strip > 0 {
            let names: Vec<String> =
                (0..self.nodes).map(|node| format!("{node:<0$}", self.layout.mark)).collect();
            self.border();
            self.ink(BOLD, &names.join(" "));
        }
        for (node, lane) in (0..=u16::MAX).map(ProcessId).zip(0..self.layout.lanes.len()) {
            self.border();
            let name = if self.layout.own_lanes { self.roles.name(node) } else { "event".to_string() };
            self.ink(BOLD, &name);
            pad(&mut self.out, name.len(), self.layout.lanes[lane]);
        }

        self.border();
        self.out.push('\n');
        self.rule(1);
    }

    pub(super) fn bottom(&mut self) {
        self.rule(2);

        let mut legend: Vec<String> = Vec::new();
        for standing in core::mem::take(&mut self.seen) {
            if standing != Standing::Absent {
                legend.push(format!("{} {}", standing.letter(), standing.name()));
            }
        }
        if !legend.is_empty() && self.has_terms {
            legend.push("the number is the term".to_string());
        }

        let mut sides = Vec::new();
        for reach in core::mem::take(&mut self.reached) {
            let glyph = self.glyph(reach);
            match reach {
                Reach::Everybody => {}
                Reach::Side(_) => sides.push(glyph.to_string()),
                Reach::Partly => legend.push(format!("{glyph} some links cut")),
                Reach::Isolated => legend.push(format!("{glyph} cut off")),
            }
        }
        if !sides.is_empty() {
            legend.push(format!("{} sides of a partition", sides.join(" ")));
        }
        legend.extend(self.roles.legend());

        for line in wrap(&legend, self.layout.width) {
            self.ink(DIM, &line);
            self.out.push('\n');
        }
    }

    /// Writes a band across all lanes.
    pub(super) fn band(&mut self, place: Position, text: &str) {
        let [left, _, right] = self.borders.corners[1];
        self.across(place, text, [left, self.borders.across, right], BOLD);
    }

    /// Writes what a client does. Clients have no lanes.
    pub(super) fn client_row(&mut self, place: Position, text: &str) {
        self.across(place, text, [self.borders.down, ' ', self.borders.down], PLAIN);
    }

    fn across(&mut self, place: Position, text: &str, [left, fill, right]: [char; 3], style: Style) {
        let inner = self.layout.inner();
        let text = [text.to_string()];
        for (index, line) in wrap(&text, inner.saturating_sub(4)).iter().enumerate() {
            let time = self.time(place, index == 0);
            let across = |count: usize| -> String { core::iter::repeat_n(fill, count).collect() };
            let rest = across(inner.saturating_sub(3 + width(line)));
            let begin = format!("{left}{} ", across(1));
            let end = format!(" {rest}{right}");
            let style = if place.violation { PLAIN.invert() } else { style };
            let dim = if place.violation { PLAIN.invert() } else { DIM };

            self.border_in(dim);
            self.ink(style, &time);
            self.ink(dim, &begin);
            self.ink(style, line);
            self.ink(dim, &end);
            self.out.push('\n');
        }
        self.above = Some(place.at);
    }

    pub(super) fn row(&mut self, row: &Row) {
        if self.layout.own_lanes {
            self.lanes_row(row);
        } else {
            for (node, cell) in &row.cells {
                self.shared_row(row, *node, cell);
            }
        }
    }

    fn lanes_row(&mut self, row: &Row) {
        let texts: Vec<Vec<String>> = (0..self.nodes)
            .map(|node| match row.cells.get(&ProcessId(node)) {
                Some(cell) => wrap(&cell.phrases, self.layout.text(usize::from(node))),
                None => Vec::new(),
            })
            .collect();
        let height = texts.iter().map(Vec::len).max().unwrap_or(0).max(1);

        for index in 0..height {
            self.begin(row.place, index == 0);
            for (node, text) in texts.iter().enumerate() {
                let mark = row.marks.get(node).copied().unwrap_or_default();
                let text = text.get(index).map_or("", String::as_str);
                let acts = !row.routine
                    && row.cells.contains_key(&ProcessId(u16::try_from(node).unwrap_or(u16::MAX)));
                self.lane(row.place, node, (index == 0).then_some(mark), acts, "", text);
            }
            self.end(row.place);
        }

        self.above = Some(row.place.at);
    }

    fn shared_row(&mut self, row: &Row, node: ProcessId, cell: &Cell) {
        let with_role = format!("{} ", self.roles.name(node));
        let name = if with_role.len() <= self.layout.name { with_role } else { format!("node {node} ") };
        for (index, text) in wrap(&cell.phrases, self.layout.text(0)).iter().enumerate() {
            self.begin(row.place, index == 0);
            let name = if index == 0 { name.as_str() } else { "" };
            let has_strip = self.layout.strip > 0;
            if has_strip {
                self.strip(row, node, index == 0);
            }

            self.lane(
                row.place,
                0,
                (index == 0 && !has_strip).then_some(cell.mark),
                !row.routine,
                name,
                text,
            );
            self.end(row.place);
        }

        self.above = Some(row.place.at);
    }

    /// Writes the marks of all nodes, or blanks in further lines of a row.
    fn strip(&mut self, row: &Row, actor: ProcessId, first: bool) {
        self.border_in(if row.place.violation { PLAIN } else { DIM });
        for (node, mark) in row.marks.iter().enumerate() {
            pad(&mut self.out, 0, usize::from(node > 0));
            let badge = if first { self.badge(*mark) } else { String::new() };
            let acts = !row.routine && node == actor.index();
            self.ink(if row.place.violation { PLAIN } else { style_of(*mark, acts) }, &badge);
            pad(&mut self.out, width(&badge), self.layout.mark);
        }
    }

    fn begin(&mut self, place: Position, first: bool) {
        let time = self.time(place, first);
        if place.violation {
            if self.color {
                let _ = write!(self.out, "{}", PLAIN.invert().render());
            }
            self.out.push(self.borders.down);
            self.out.push_str(&time);
        } else {
            self.border();
            self.ink(PLAIN, &time);
        }
    }

    fn lane(&mut self, place: Position, lane: usize, mark: Option<Mark>, acts: bool, name: &str, text: &str) {
        // An inverted row has no other colours.
        let styled = |style: Style| if place.violation { PLAIN } else { style };
        if place.violation {
            self.out.push(self.borders.down);
        } else {
            self.border();
        }
        let badge = mark.map(|mark| self.badge(mark)).unwrap_or_default();
        let used = width(&badge);
        self.ink(styled(mark.map_or(PLAIN, |mark| style_of(mark, acts))), &badge);
        pad(&mut self.out, used, self.layout.badge());
        self.out.push_str(name);
        pad(&mut self.out, name.len(), self.layout.name);
        self.ink(styled(if acts { PLAIN } else { DIM }), text);
        let used = self.layout.name + self.layout.badge() + width(text);
        pad(&mut self.out, used, self.layout.lanes[lane]);
    }

    fn end(&mut self, place: Position) {
        if place.violation {
            self.out.push(self.borders.down);
            if self.color {
                let _ = write!(self.out, "{}", PLAIN.invert().render_reset());
            }
        } else {
            self.border();
        }
        self.out.push('\n');
    }

    fn time(&self, place: Position, first: bool) -> String {
        let Layout { pointer, number, time: columns, .. } = self.layout;
        let mut cell = String::with_capacity(columns);
        if !first {
            pad(&mut cell, 0, columns);
            return cell;
        }
        if pointer > 0 {
            cell.push_str(if place.violation { ">>> " } else { "    " });
        }
        if number > 0 {
            let _ = write!(cell, "{:>1$} ", place.number, number - 1);
        }
        let room = columns - pointer - number;
        let text = if self.above == Some(place.at) { String::new() } else { time(place.at.nanos()) };
        let _ = write!(cell, "{text:>room$}");
        cell
    }

    fn badge(&mut self, mark: Mark) -> String {
        self.seen.insert(mark.standing);
        self.has_terms &= mark.term.is_some();
        let mut badge = String::from(mark.standing.letter());
        match mark.standing {
            Standing::Absent | Standing::Down => {}
            Standing::Leader
            | Standing::Candidate
            | Standing::PreCandidate
            | Standing::Follower
            | Standing::Up
            | Standing::Paused => badge = mark.badge(),
        }
        if mark.reach != Reach::Everybody {
            self.reached.insert(mark.reach);
            badge.push(self.glyph(mark.reach));
        }
        badge
    }

    fn glyph(&self, reach: Reach) -> char {
        match reach {
            Reach::Everybody => ' ',
            Reach::Side(side) => char::from(b'a'.saturating_add(side)),
            Reach::Partly => {
                if self.ascii {
                    '/'
                } else {
                    '╱'
                }
            }
            Reach::Isolated => {
                if self.ascii {
                    '%'
                } else {
                    '╳'
                }
            }
        }
    }

    fn rule(&mut self, which: usize) {
        let [left, middle, right] = self.borders.corners[which];
        let mut line = String::from(left);
        line.extend(core::iter::repeat_n(self.borders.across, self.layout.time));
        for lane in self.layout.strip.checked_sub(1).iter().chain(&self.layout.lanes) {
            line.push(middle);
            line.extend(core::iter::repeat_n(self.borders.across, *lane));
        }
        line.push(right);
        self.ink(DIM, &line);
        self.out.push('\n');
    }

    fn border(&mut self) {
        self.border_in(DIM);
    }

    fn border_in(&mut self, style: Style) {
        let mut buffer = [0; 4];
        let down = self.borders.down.encode_utf8(&mut buffer);
        self.ink(style, down);
    }

    /// Writes `text` in a style, if colours are on.
    fn ink(&mut self, style: Style, text: &str) {
        if self.color && style != PLAIN && !text.is_empty() {
            let _ = write!(self.out, "{}{text}{}", style.render(), style.render_reset());
        } else {
            self.out.push_str(text);
        }
    }
}

/// Returns the colour of a mark: of the 256 terminal colours, the one nearest to that in the HTML report. Its
/// letter says the same without colours.
pub fn style_of(mark: Mark, acts: bool) -> Style {
    let white_on = |background: u8| Ansi256Color(231).on(Ansi256Color(background));
    let style = match mark.standing {
        Standing::Absent => PLAIN,
        Standing::Leader => white_on(25),
        Standing::Candidate | Standing::PreCandidate => white_on(130),
        Standing::Follower | Standing::Up | Standing::Paused => white_on(241),
        Standing::Down => white_on(124),
    };
    if acts { style.bold() } else { style }
}
