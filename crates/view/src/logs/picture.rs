//! Lays out the panels and writes them as SVG.
//!
//! The picture has a fixed width and grows downwards, so that a page never has to shrink its text.

use super::panels::{Cell, Panel};
use crate::About;
use crate::cluster::{Mark, Standing};
use crate::svg::escaped;
use seaworthy_record::text::{inert, wrap};
use sim_core::ProcessId;
use std::fmt::Write as _;

/// The width of a README on GitHub.
const WIDTH: usize = 830;
const MARGIN: usize = 14;
/// The space between panels, and inside their edges.
const GAP: usize = 8;
const PADDING: usize = 8;
/// The heights of a line of text, of a node's row and of an entry.
const LINE: usize = 18;
const ROW: usize = 40;
const ENTRY: usize = 26;
/// The width of the role at the end of a row.
const ROLE: usize = 52;
/// The width of a digit, and the average width of a letter, in wide fonts.
const DIGIT: usize = 9;
const LETTER: usize = 7;
/// The most lines of a text.
const LINES_MAX: usize = 10;
/// The number of colours for terms in the style sheet.
const COLOURS: u64 = 8;

const STYLE: &str = include_str!("style.css");

/// Returns the document. `left_out` has sentences about what it does not show.
pub(super) fn draw(about: &About, nodes: &[ProcessId], panels: &[Panel<'_>], left_out: &[String]) -> String {
    let mut canvas = Canvas::default();
    let mut y = MARGIN;
    let across = WIDTH - 2 * MARGIN;
    let violation = panels.last().and_then(|panel| panel.moment.violation);
    let title = match violation {
        Some(violation) => violation.headline(),
        None if about.shows.is_empty() => about.name.clone(),
        None => about.shows.clone(),
    };
    y += canvas.paragraph(if violation.is_some() { "head wrong" } else { "head" }, MARGIN, y, across, &title);
    if let Some(violation) = violation {
        let is_step = violation.property == seaworthy_record::violation::Property::Expectation;
        let text = if is_step { violation.first_line() } else { format!("Rule: {}", violation.rule()) };
        y += canvas.paragraph("", MARGIN, y, across, &text);
    }
    let seed = if about.seed.is_empty() { String::new() } else { format!(", seed {}", about.seed) };
    // The verdict and the seed matter only for a failure.
    let is_plain = !about.failed && about.violations.is_empty();
    let verdict = (!is_plain).then(|| format!("{}{seed}: {}.", about.name, about.verdict));
    let source = verdict.iter().chain(left_out).cloned().collect::<Vec<_>>().join(" ");
    y += canvas.paragraph("soft", MARGIN, y, across, &source) + 12;

    let grid = Grid::new(nodes, panels);
    // Captions such as "(a) …" have letters of their own.
    let has_letters =
        panels.iter().any(|panel| matches!(panel.moment.caption.as_bytes(), [b'(', _, b')', ..]));
    let mut letters = 'a'..='z';
    for band in panels.chunks(grid.side_by_side) {
        for (row, node) in nodes.iter().enumerate() {
            canvas.text("", MARGIN, row_top(y, row) + 18, &format!("node {node}"));
        }
        canvas.text("soft", MARGIN, y + LINE, "index");
        let mut bottom = y;
        for (position, panel) in band.iter().enumerate() {
            let x = grid.left + position * (grid.panel + GAP);
            let letter = if has_letters { None } else { letters.next() };
            bottom = bottom.max(canvas.panel(&grid, x, y, letter, panel));
        }
        y = bottom + LINE;
    }
    let height = canvas.legend(grid.left + PADDING, y, panels) + MARGIN;
    let label = escaped(&lines(&title, across / LETTER).join(" "));
    let Canvas { body } = canvas;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{WIDTH}\" height=\"{height}\" viewBox=\"0 0 \
         {WIDTH} {height}\" role=\"img\" aria-label=\"{label}\">\n<style>{STYLE}</style>\n\
         <rect class=\"paper\" width=\"{WIDTH}\" height=\"{height}\" rx=\"8\"/>\n{body}</svg>\n"
    )
}

/// The horizontal measures, which all panels share.
struct Grid {
    /// Where the first panel begins.
    left: usize,
    side_by_side: usize,
    /// The widths of a panel and of a column.
    panel: usize,
    column: usize,
}

impl Grid {
    fn new(nodes: &[ProcessId], panels: &[Panel<'_>]) -> Self {
        let left = MARGIN + 44 + nodes.last().map_or(0, |node| width_of(node.0.into()));
        let terms = cells(panels).filter_map(|cell| match cell {
            Cell::Entry { term, overwrote, .. } => overwrote.max(Some(term)),
            Cell::Removed { term } => Some(term),
            Cell::Empty | Cell::Gap | Cell::Compacted => None,
        });
        let indexes = panels.iter().flat_map(|panel| panel.columns.iter().flatten().copied());
        let narrowest = (width_of(terms.chain(indexes).max().unwrap_or(0)) + 7).max(25);
        let columns = panels.iter().map(|panel| panel.columns.len()).max().unwrap_or(0).max(1);
        let room = WIDTH - MARGIN - left + GAP;
        let frame = ROLE + 2 * PADDING;
        let fitting = (room / (columns * narrowest + frame + GAP)).clamp(1, 4);
        // Five panels are three and two, not four and one.
        let count = panels.len().max(1);
        let side_by_side = count.div_ceil(count.div_ceil(fitting));
        let panel = room / side_by_side - GAP;
        Self { left, side_by_side, panel, column: ((panel - frame) / columns).min(narrowest + 14) }
    }
}

fn cells(panels: &[Panel<'_>]) -> impl Iterator<Item = Cell> {
    panels.iter().flat_map(|panel| &panel.rows).flat_map(|(_, cells)| cells).copied()
}

/// Returns the top of the entries in a row of the panel that begins at `top`.
const fn row_top(top: usize, row: usize) -> usize {
    top + 32 + row * ROW
}

/// Returns a number, or its last digits if no column is wide enough for it.
fn short(number: u64) -> String {
    if number < 100_000 { number.to_string() } else { format!("…{:03}", number % 1_000) }
}

fn width_of(number: u64) -> usize {
    number.to_string().len().min(5) * DIGIT
}

/// Breaks a text from outside into at most [`LINES_MAX`] lines.
fn lines(text: &str, columns: usize) -> Vec<String> {
    let all = wrap(&[inert(text, false)], columns);
    let mut lines: Vec<String> =
        all.iter().take(LINES_MAX).map(|line| line.trim_start().to_string()).collect();
    if all.len() > LINES_MAX
        && let Some(last) = lines.last_mut()
    {
        last.pop();
        last.push('…');
    }
    lines
}

#[derive(Default)]
struct Canvas {
    body: String,
}

impl Canvas {
    fn text(&mut self, class: &str, x: usize, y: usize, text: &str) {
        let _ = writeln!(self.body, "<text class=\"{class}\" x=\"{x}\" y=\"{y}\">{}</text>", escaped(text));
    }

    fn rectangle(&mut self, class: &str, x: usize, y: usize, width: usize, height: usize) {
        let _ = writeln!(
            self.body,
            "<rect class=\"{class}\" x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" rx=\"4\"/>"
        );
    }

    /// Writes a text in lines and returns its height. The font is unknown, so a viewport clips lines of very
    /// wide letters.
    fn paragraph(&mut self, class: &str, x: usize, y: usize, width: usize, text: &str) -> usize {
        let (letter, line) = if class.starts_with("head") { (10, 22) } else { (LETTER, LINE) };
        let lines = lines(text, width / letter);
        let width = width + GAP;
        let height = lines.len() * line;
        let _ = writeln!(self.body, "<svg x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\">");
        for (number, text) in (1..).zip(&lines) {
            self.text(class, 0, number * line - 5, text);
        }
        self.body.push_str("</svg>\n");
        height
    }

    /// Draws a panel with its caption, and returns where it ends.
    fn panel(&mut self, grid: &Grid, x: usize, top: usize, letter: Option<char>, panel: &Panel<'_>) -> usize {
        let violation = panel.moment.violation;
        let mut y = row_top(top, panel.rows.len());
        self.rectangle(
            if violation.is_some() { "panel failed" } else { "panel" },
            x,
            top,
            grid.panel,
            y - top - 2,
        );

        let left = x + PADDING;
        let width = grid.column - 3;
        for (column, index) in panel.columns.iter().enumerate() {
            let index = index.map_or_else(|| "…".to_string(), short);
            self.text("soft middle", left + column * grid.column + width / 2, top + LINE, &index);
        }
        for (row, (mark, cells)) in panel.rows.iter().enumerate() {
            self.role(x, row_top(top, row), grid.panel, *mark);
            // From the right, so that the tag of an overwritten entry lies above the next entry.
            for (column, cell) in cells.iter().enumerate().rev() {
                self.cell(left + column * grid.column, row_top(top, row), width, *cell);
            }
        }

        y += LINE;
        let left = x + 4;
        let width = grid.panel - 4;
        if let Some(letter) = letter {
            self.text("letter", left, y, &format!("({letter})"));
        }
        let when = format!("at {}", seaworthy_record::text::time(panel.stamp.at.nanos()));
        self.text("soft", left + letter.map_or(0, |_| 30), y, &when);
        y += 6;

        let caption = &panel.moment.caption;
        if !caption.is_empty() {
            y += self.paragraph("", left, y, width, caption);
        }
        if let Some(violation) = violation {
            let details = violation.details();
            y += self.paragraph(
                "wrong",
                left,
                y,
                width,
                &format!("✗ {}", details.lines().next().unwrap_or_default()),
            );
        }
        y
    }

    /// Frames and names the row of a node that leads or does not run.
    fn role(&mut self, x: usize, y: usize, width: usize, mark: Mark) {
        let right = x + width - PADDING;
        match mark.standing {
            Standing::Leader => {
                self.rectangle("leader", x + 3, y - 5, width - 6, ENTRY + 11);
                self.text("role leads", right, y + 10, "leader");
                let term = mark.term.unwrap_or(0);
                let word = if term < 100 { "term " } else { "t" };
                self.text("role", right, y + 25, &format!("{word}{}", short(term)));
            }
            Standing::Down | Standing::Paused => {
                self.rectangle("down", x + 3, y - 5, width - 6, ENTRY + 11);
                self.text("role soft", right, y + 17, mark.standing.name());
            }
            Standing::Absent => self.text("role soft", right, y + 17, "absent"),
            Standing::Candidate | Standing::PreCandidate | Standing::Follower | Standing::Up => {}
        }
    }

    fn cell(&mut self, x: usize, y: usize, width: usize, cell: Cell) {
        let middle = x + width / 2;
        let baseline = y + 18;

        match cell {
            Cell::Empty => {}
            Cell::Gap => self.text("soft middle", middle, baseline, "…"),
            Cell::Compacted => {
                self.rectangle("compacted", x, y, width, ENTRY);
                self.text("soft middle", middle, baseline, "S");
            }
            Cell::Removed { term } => {
                self.rectangle("removed", x, y, width, ENTRY);
                self.text("wrong middle", middle, baseline, &short(term));
            }
            Cell::Entry { term, is_committed, overwrote } => {
                let class = if overwrote.is_some() { "overwritten" } else { "entry" };
                self.rectangle(&format!("{class} t{}", term % COLOURS), x, y, width, ENTRY);
                if is_committed {
                    self.rectangle("committed", x, y + ENTRY - 2, width, 6);
                }
                self.text("term", middle, baseline, &short(term));

                if let Some(old) = overwrote {
                    let tag = width_of(old) + 6;
                    let left = (x + width + 5).saturating_sub(tag);
                    self.rectangle(&format!("old t{}", old % COLOURS), left, y - 9, tag, 15);
                    self.text("term small", left + tag / 2, y + 3, &short(old));
                }
            }
        }
    }

    /// Explains each kind of cell with its first example in the panels, and returns where the legend ends.
    fn legend(&mut self, left: usize, mut y: usize, panels: &[Panel<'_>]) -> usize {
        let mut kinds = [const { None }; 5];
        for cell in cells(panels) {
            let (kind, term, text) = match cell {
                Cell::Entry { term, overwrote: Some(old), .. } => {
                    (2, term.max(old), format!("overwrote an entry of term {old}"))
                }
                Cell::Entry { term, is_committed: true, .. } => (1, term, "committed".to_string()),
                Cell::Entry { term, .. } => (0, term, format!("entry of term {term}")),
                Cell::Removed { term } => (3, term, "removed".to_string()),
                Cell::Compacted => (4, 0, "in a snapshot".to_string()),
                Cell::Empty | Cell::Gap => continue,
            };
            kinds[kind].get_or_insert_with(|| (cell, width_of(term) + 22, text));
        }

        let mut x = left;
        for (cell, width, text) in kinds.into_iter().flatten() {
            let whole = width + 10 + text.len() * LETTER;
            if x + whole > WIDTH - MARGIN {
                x = left;
                y += ROW;
            }
            self.cell(x, y, width, cell);
            self.text("soft", x + width + 10, y + 17, &text);
            x += whole + 20;
        }

        if x == left {
            self.text(
                "soft",
                x,
                y + 17,
                if panels.is_empty() { "There are no records." } else { "All logs are empty." },
            );
        }
        y + ENTRY
    }
}
