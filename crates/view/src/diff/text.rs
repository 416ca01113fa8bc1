//! The comparison of two runs for a terminal.

use super::{Described, Difference, Row};
use crate::layout::wrap;
use seaworthy_record::text::{inert, pad, time, width};

/// The narrowest terminal in which the runs stand side by side. In a narrower one most records would wrap.
const BESIDE_MIN: usize = 160;

/// Returns the comparison in lines of at most `columns` columns (minimum 40): side by side if there is room,
/// and otherwise like a unified diff.
#[must_use]
pub fn text(difference: &Difference, columns: usize, ascii: bool) -> String {
    let columns = columns.max(40);
    let mut lines = vec![difference.sentence()];
    for (what, one, other) in &difference.about {
        lines.push(format!("{what}: {} | {}", inert(one, ascii), inert(other, ascii)));
    }

    if !difference.rows.is_empty() {
        lines.push(String::new());
        let names = difference.names.clone().map(|name| inert(&name, ascii));
        let draw = if columns >= BESIDE_MIN { beside } else { unified };
        lines.extend(draw(&difference.rows, &names, columns, ascii));
    }
    if difference.rest != [0, 0] {
        let [one, other] = difference.rest;
        lines.push(String::new());
        lines.push(format!("{one} and {other} more records follow (--records N shows more)."));
    }

    lines.push(String::new());
    lines.join("\n")
}

/// Returns the mark of a row, and its record in each run.
const fn parts(row: &Row) -> (char, [Option<&Described>; 2]) {
    match row {
        Row::Same(both) => (' ', [Some(both), Some(both)]),
        Row::Moved(one, other) => ('~', [Some(one), Some(other)]),
        Row::Changed(one, other) => ('|', [Some(one), Some(other)]),
        Row::Left(one) => ('<', [Some(one), None]),
        Row::Right(other) => ('>', [None, Some(other)]),
    }
}

/// Returns a record in lines of `columns` columns, with its text in one column. `rows` are all that it is
/// aligned with.
fn record_lines(rows: &[Row], columns: usize, ascii: bool) -> impl Fn(&Described) -> Vec<String> {
    let stamps = || rows.iter().flat_map(|row| parts(row).1).flatten().map(|record| record.stamp);
    let numbers = stamps().map(|stamp| stamp.number.to_string().len()).max().unwrap_or(0);
    let times = stamps().map(|stamp| time(stamp.at.nanos()).len()).max().unwrap_or(0);
    move |Described { stamp, text, .. }| {
        let start = format!("{:>numbers$} {:>times$}  ", stamp.number, time(stamp.at.nanos()));
        let starts = [start.clone()].into_iter().chain(core::iter::repeat(" ".repeat(start.len())));
        let lines = wrap(&[inert(text, ascii)], columns.saturating_sub(start.len()).max(4));
        starts.zip(lines).map(|(start, line)| start + &line).collect()
    }
}

fn unified(rows: &[Row], [one, other]: &[String; 2], columns: usize, ascii: bool) -> Vec<String> {
    let legend = [format!("< only in {one}"), format!("> only in {other}"), "~ at another time".to_string()];
    let mut lines = wrap(&legend, columns);

    let record_lines = record_lines(rows, columns - 2, ascii);
    for row in rows {
        let records = match row {
            Row::Same(both) => vec![(' ', both.clone())],
            Row::Moved(one, other) if one.stamp.at == other.stamp.at => vec![(' ', other.clone())],
            Row::Moved(one, other) => {
                let text = format!("{} (was at {})", other.text, time(one.stamp.at.nanos()));
                vec![('~', Described { text, ..other.clone() })]
            }
            Row::Changed(one, other) => vec![('<', one.clone()), ('>', other.clone())],
            Row::Left(one) => vec![('<', one.clone())],
            Row::Right(other) => vec![('>', other.clone())],
        };
        for (mark, record) in records {
            lines.extend(record_lines(&record).iter().map(|line| format!("{mark} {line}")));
        }
    }
    lines
}

fn beside(rows: &[Row], names: &[String; 2], columns: usize, ascii: bool) -> Vec<String> {
    let side = (columns - 3) / 2;
    let both = |mark: char, [left, right]: [Vec<String>; 2]| {
        (0..left.len().max(right.len())).map(move |index| {
            let mut line = left.get(index).cloned().unwrap_or_default();
            let used = width(&line);
            pad(&mut line, used, side);
            format!("{line} {mark} {}", right.get(index).map_or("", String::as_str)).trim_end().to_string()
        })
    };
    let mut lines: Vec<String> = both(' ', names.clone().map(|name| wrap(&[name], side))).collect();
    lines.push((if ascii { "-" } else { "─" }).repeat(2 * side + 3));
    let record_lines = record_lines(rows, side, ascii);
    for (mark, records) in rows.iter().map(parts) {
        lines.extend(both(mark, records.map(|record| record.map(&record_lines).unwrap_or_default())));
    }
    lines
}
