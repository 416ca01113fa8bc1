//! The comparison of two runs as an HTML page without a script.

use super::{Described, Difference, Row};
use crate::page::escaped;
use seaworthy_record::text::time;

/// The template around the table. Each `{{name}}` is replaced by the value of that name.
const TEMPLATE: &str = include_str!("diff.html");

/// Returns a self-contained page that shows where two runs diverge, and what happens there in each.
#[must_use]
pub fn html(difference: &Difference) -> String {
    let [one, other] = difference.names.clone().map(|name| escaped(&name));
    let about: String = difference
        .about
        .iter()
        .map(|(what, one, other)| {
            format!(
                "<tr><th scope=\"row\">{what}</th><td>{}</td><td>{}</td></tr>\n",
                escaped(one),
                escaped(other)
            )
        })
        .collect();
    let rows: String = difference.rows.iter().map(row).collect();
    let rest = match difference.rest {
        [0, 0] => String::new(),
        [one, other] => format!("{one} and {other} more records follow."),
    };

    let sentence = difference.sentence();
    let replaced = [
        ("title", format!("{one} and {other}")),
        ("sentence", sentence),
        ("one", one),
        ("other", other),
        ("about", about),
        ("rows", rows),
        ("rest", rest),
    ];

    let mut page = String::new();
    for (index, part) in TEMPLATE.split("{{").enumerate() {
        let (name, rest) = match part.split_once("}}") {
            Some(split) if index > 0 => split,
            _ => ("", part),
        };
        let text = replaced.iter().find(|(known, _)| *known == name).map_or("", |(_, text)| text);
        page.push_str(text);
        page.push_str(rest);
    }
    page
}

fn row(row: &Row) -> String {
    let cell = |record: &Described| {
        let Described { stamp, text, .. } = record;
        format!("<td><small>{} {}</small> {}</td>", stamp.number, time(stamp.at.nanos()), escaped(text))
    };
    const NONE: &str = "<td></td>";
    let (class, word, one, other) = match row {
        Row::Same(both) => ("same", "the same", cell(both), cell(both)),
        Row::Moved(one, other) => ("moved", "at another time", cell(one), cell(other)),
        Row::Changed(one, other) => ("changed", "different", cell(one), cell(other)),
        Row::Left(one) => ("only", "only the first", cell(one), NONE.to_string()),
        Row::Right(other) => ("only", "only the second", NONE.to_string(), cell(other)),
    };
    format!("<tr class=\"{class}\"><th scope=\"row\">{word}</th>{one}{other}</tr>\n")
}
