//! The overview of a run: a lane for each node, and a sentence for each election, fault and commit. It fits
//! one screen.
//!
//! `reader.rs` turns records into rows, `row.rs` merges and words them, this module selects those that fit,
//! and `canvas.rs` draws them.

mod canvas;
mod last_events;
mod reader;
mod row;

use crate::TableOptions;
use crate::records::Records;
use crate::selection::Rank;
use crate::text::many;
use canvas::Canvas;
use row::{Row, merged};

impl Records<'_> {
    /// Returns the overview of the run in at most `lines_max` lines: its elections, faults and commits, its
    /// steps if there is room, and the last events before the violation. One row counts what is left out.
    /// `options.detail` is not used.
    #[must_use]
    pub fn overview(self, options: &TableOptions, lines_max: usize) -> String {
        let violation = options.violation.map(|record| self.showing(record));
        let (words, mut rows) = reader::read(self, options.ascii, violation);
        if let Some(window) = &options.window {
            rows.retain(|row| window.contains(&self.lines[row.position].0.number));
        }

        let canvas = Canvas::new(self, options, &words, &rows);
        let omitted = |shown: &[Row]| self.left_out(&rows, shown);
        let fits = |lines: &Vec<String>| lines.len() <= lines_max;

        // Leave out the least important rows first, and then the middle of the run.
        let from = |rank: Rank| merged(rows.iter().filter(|row| row.rank >= rank));
        let mut whole =
            Rank::ALL.into_iter().map(from).filter(|shown| shown.len() <= lines_max).map(|shown| {
                let gap = if self.dropped().number > 0 { 0 } else { shown.len() };
                canvas.draw(&shown, &canvas.marks(&shown), omitted(&shown).map(|text| (gap, text)))
            });

        let without_middle = || {
            let mut shown = from(Rank::Major);
            if shown.len() / 2 > lines_max {
                shown.drain(lines_max..shown.len() - lines_max);
            }
            let marks = canvas.marks(&shown);
            let ends = |count: usize| {
                // The end of a run says more than its beginning.
                let first = count / 4;
                let rest = shown.len() - (count - count / 4);
                let shown = [&shown[..first], &shown[rest..]].concat();
                let marks = [&marks[..first], &marks[rest..]].concat();
                canvas.draw(&shown, &marks, omitted(&shown).map(|text| (first, text)))
            };
            (0..=shown.len().min(lines_max)).rev().map(ends).find(fits).unwrap_or_default()
        };

        let lines = whole.find(fits).unwrap_or_else(without_middle);
        lines.into_iter().map(|line| line + "\n").collect()
    }

    /// Counts the rows that are not shown, in words.
    fn left_out(self, all: &[Row], shown: &[Row]) -> Option<String> {
        let count = |rows: &[Row], steps: bool| -> u64 {
            rows.iter().filter(|row| (row.rank <= Rank::Step) == steps).map(|row| row.count).sum()
        };
        let counts = [
            (self.dropped().number, "early record"),
            (count(all, false) - count(shown, false), "event"),
            (count(all, true) - count(shown, true), "step"),
        ];
        let parts: Vec<String> =
            counts.iter().filter(|it| it.0 > 0).map(|(count, what)| many(*count, what)).collect();
        (!parts.is_empty()).then(|| format!("left out: {}", parts.join(", ")))
    }
}
