//! The comparison of two runs for a terminal.

use super::{Described, Difference, Row};
use seaworthy_text::{inert, pad, width, wrap};

/// Returns the comparison in lines of at most `columns` columns (minimum 40).
#[must_use]
pub fn text(difference: &Difference, columns: usize, ascii: bool) -> String {
    let side = (columns.max(40) - 3) / 2;
    let mut lines = vec![difference.sentence()];
    for (what, one, other) in &difference.about {
        lines.push(format!("{what}: {} | {}", inert(one, ascii), inert(other, ascii)));
    }
    if !difference.rows.is_empty() {
        lines.push(String::new());
        let names = difference.names.clone().map(|name| inert(&name, ascii));
        beside(&mut lines, side, ' ', &names[0], &names[1]);
        lines.push((if ascii { "-" } else { "─" }).repeat(2 * side + 3));
    }
    for row in &difference.rows {
        let shown = |shown: &Described| {
            inert(&format!("{:>6} {} {}", shown.stamp.number, shown.stamp.at, shown.text), ascii)
        };
        match row {
            Row::Same(both) => beside(&mut lines, side, ' ', &shown(both), &shown(both)),
            Row::Moved(one, other) => beside(&mut lines, side, '~', &shown(one), &shown(other)),
            Row::Changed(one, other) => beside(&mut lines, side, '|', &shown(one), &shown(other)),
            Row::Left(one) => beside(&mut lines, side, '<', &shown(one), ""),
            Row::Right(other) => beside(&mut lines, side, '>', "", &shown(other)),
        }
    }
    if difference.rest != [0, 0] {
        let [one, other] = difference.rest;
        lines.push(String::new());
        lines.push(format!("{one} and {other} more records follow (--records N shows more)."));
    }
    lines.push(String::new());
    lines.join("\n")
}

/// Returns two texts side by side, on as many lines as they need.
fn beside(lines: &mut Vec<String>, side: usize, mark: char, one: &str, other: &str) {
    let broken = |text: &str| if text.is_empty() { Vec::new() } else { wrap(&[text.to_string()], side) };
    let (left, right) = (broken(one), broken(other));
    for index in 0..left.len().max(right.len()) {
        let mut line = left.get(index).cloned().unwrap_or_default();
        let used = width(&line);
        pad(&mut line, used, side);
        line.push_str(&format!(" {mark} "));
        line.push_str(right.get(index).map_or("", String::as_str));
        lines.push(line.trim_end().to_string());
    }
}
