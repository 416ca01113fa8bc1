//! Writes a scorecard as text.

use super::figures::{Cell, Figures, HEADINGS};
use super::{Contender, Scorecard};
use seaworthy_outcome::ServiceFigures;
use seaworthy_record::text::{inert, width, wrap};

const WIDTH: usize = 80;
const CELL: usize = 7;
const LABEL: usize = WIDTH - CELL * HEADINGS.len();

/// Returns the scorecard as lines that are safe to print. Below 80 `columns`, it has several tables.
#[must_use]
pub fn table(card: &Scorecard, columns: usize, ascii: bool) -> Vec<String> {
    let columns = columns.clamp(LABEL + CELL, WIDTH);
    let figures: Vec<usize> = (0..HEADINGS.len()).collect();
    let mut lines = Vec::new();
    let mut notes = Vec::new();
    for shown in figures.chunks((columns - LABEL) / CELL) {
        let rows;
        (rows, notes) = part(card, shown, columns, ascii);
        lines.extend(rows);
        lines.push(String::new());
    }
    lines.extend(notes.iter().flat_map(|note| wrap(&[inert(note, ascii)], columns)));
    lines
}

/// Returns a table with some of the figures, and the notes for all of them.
fn part(card: &Scorecard, shown: &[usize], columns: usize, ascii: bool) -> (Vec<String>, Vec<String>) {
    let row = |cells: [String; HEADINGS.len()]| {
        shown.iter().map(|at| format!("{:>CELL$}", cells[*at])).collect::<String>()
    };
    let wrapped = |text: &str, width| wrap(&[inert(text, ascii)], width);
    let heading = |line: usize| format!("{:LABEL$}{}", "", row(HEADINGS.map(|heading| heading[line].into())));

    let mut lines = vec![heading(0), heading(1)];
    let mut notes = Vec::new();
    for situation in card.situations.iter().map(|situation| &situation.name) {
        lines.extend(wrapped(situation, columns));
        for contender in &card.contenders {
            if card.contenders.len() > 1 {
                lines.extend(wrapped(&contender.label, columns - 2).iter().map(|line| format!("  {line}")));
            }

            let parts = match contender.figures(situation) {
                Ok(figures) => {
                    if let runs @ 1.. = figures.runs_not_caught_up {
                        notes.push(format!(
                            "{}, {situation}: no catch-up in {runs} of the runs.",
                            contender.label
                        ));
                    }
                    let first = card.contenders[0]
                        .figures(situation)
                        .map_or_else(|_| figures.cells(), Figures::cells);
                    let mut first = first.into_iter();
                    let mark = |cell: Cell| {
                        if first.next().is_some_and(|first| cell.differs_from(first)) { "*" } else { "" }
                    };
                    let marks = figures.cells().map(mark);
                    vec![row(core::array::from_fn(|at| {
                        format!("{}{}", marks[at], figures.cells()[at].text())
                    }))]
                }
                Err(why) => {
                    wrapped(&why, columns - LABEL - 1).iter().map(|line| format!(" {line}")).collect()
                }
            };

            for part in parts {
                // A long label keeps a line of its own.
                let label = lines.pop_if(|line| width(line) <= LABEL).unwrap_or_default();
                lines.push(format!("{label}{}{part}", " ".repeat(LABEL - width(&label))));
            }
        }
    }

    notes.extend(card.contenders.iter().filter_map(Contender::warning));
    let subject =
        if let [only] = &card.contenders[..] { format!("{}: seeds", only.label) } else { "Seeds".into() };
    notes.push(format!("{subject} {}, virtual time. Lower is better, except for calls.", card.seed_range()));
    notes.push(format!(
        "gap: longest wait for service. outage: sum of gaps of {} or more, per run.",
        ServiceFigures::OUTAGE_MIN
    ));
    if let [first, _, ..] = &card.contenders[..] {
        notes.push(format!("*: differs from {} by more than a fifth.", first.label));
    }
    (lines, notes)
}
