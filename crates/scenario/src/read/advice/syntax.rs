//! Fixes for texts that are not JSON at all, and the recognition of Markdown, YAML and TOML.

use super::Edit;
use super::json::{quoted, written};
use super::site::{line_around, parse};
use crate::read::{Flaw, Stage};

/// Returns the line of a flaw as JSON, if it is close to it: with other quotes, or without a comma.
pub(super) fn line(text: &str, flaw: &Flaw) -> Option<String> {
    parse(text)?;
    let range = line_around(text, &flaw.range);
    let line = text[range.clone()].trim_end_matches(',');
    let after = text[range.end..].trim_start();

    // What the line leaves open is closed for reading, and opened again.
    let closed = ["", "]", "}", "}]", "]}", "]}]"].iter().find_map(|closing| {
        let whole = format!("{line}{closing}");
        let read = |text: String| parse(&text).map(|tree| written(&tree));
        let written = read(format!("[{whole}]")).or_else(|| read(format!("{{{whole}}}")))?;
        let inner = written[1..written.len() - 1].trim();
        Some(
            closing
                .chars()
                .rev()
                .fold(inner, |rest, c| rest.strip_suffix(c).unwrap_or(rest).trim_end())
                .to_owned(),
        )
    })?;

    let is_open = closed.ends_with(['[', '{']);
    let is_last = after.is_empty() || after.starts_with(['}', ']', ',']);
    let comma = if is_open || is_last { "" } else { "," };
    (!closed.is_empty() && closed.len() < 400).then(|| format!("write {closed}{comma}"))
}

/// Returns fixes at the position where parsing ended.
pub(super) fn fixes(text: &str, flaw: &Flaw) -> Vec<Edit> {
    let mut edits = Vec::new();
    let start = flaw.range.start.min(text.len());
    let rest = &text[start..];
    let word = &rest[..rest.find(|c: char| ",:;#()]}[{\"'\n\r".contains(c)).unwrap_or(rest.len())];
    let word = word.trim_end();
    // The number before a unit is a token of its own: `5ms` ends after the 5.
    let before =
        text[..start].len() - text[..start].trim_end_matches(|c: char| c.is_ascii_digit() || c == '.').len();

    match rest.chars().next() {
        Some('=') => {
            edits.push(Edit::new(start..start + rest.len() - rest.trim_start_matches(['=', '>']).len(), ":"))
        }
        Some(';') => edits.push(Edit::new(start..start + 1, ",")),
        Some(',') => edits.push(Edit::new(start..start + 1, "")),
        Some('(') => edits.push(Edit::new(start..start + 1, "[")),
        Some(')') => edits.push(Edit::new(start..start + 1, "]")),
        Some('#') => edits.push(Edit::new(start..start + 1, "//")),
        Some(']') => edits.push(Edit::new(start..start + 1, "}")),
        Some('}') => edits.push(Edit::new(start..start + 1, "]")),
        _ => {}
    }

    if !word.is_empty() && !word.starts_with("/*") {
        let range = start - before..start + word.len();
        let written = &text[range.clone()];
        let literal = match written {
            "True" | "TRUE" | "yes" | "Yes" | "on" => Some("true"),
            "False" | "FALSE" | "no" | "No" | "off" => Some("false"),
            "None" | "nil" | "NULL" | "undefined" | "~" => Some("null"),
            _ => None,
        };
        edits.extend(literal.map(|literal| Edit::new(range.clone(), literal)));
        edits.push(Edit::new(range, quoted(written)));
    }

    if rest.starts_with(['"', '\'']) {
        // A string without an end: it ends before the punctuation at the end of its line.
        let line = line_around(text, &(start..start));
        let end = line.start + text[line].trim_end_matches([',', '}', ']', ' ']).len();
        if end > start {
            edits.push(Edit::new(end..end, &rest[..1]));
        }
    }

    if rest.trim().is_empty() {
        for closing in ["}", "]", "]}", "}]}"] {
            edits.push(Edit::new(start..start, closing));
        }
    }
    edits
}

/// Returns help if the scenario was copied from Markdown together with its fence.
pub(super) fn fence(text: &str) -> Option<String> {
    let mut lines = text.lines().map(str::trim_start);
    let fence = lines.find_map(|line| ["```", "~~~"].into_iter().find(|fence| line.starts_with(fence)))?;
    Some(format!(
        "remove the Markdown fence: the lines that begin with {fence}, and any text outside of them"
    ))
}

/// Returns help for `1,000` and `007`, which a repair would split into several numbers.
pub(super) fn split_number(text: &str, flaw: &Flaw) -> Option<String> {
    let (before, after) = text.split_at_checked(flaw.range.start)?;
    let is_digit = |c: char| c.is_ascii_digit();
    (after.starts_with(is_digit) && before.strip_suffix(',').unwrap_or(before).ends_with(is_digit))
        .then(|| "a number has no commas and no leading zeros".to_owned())
}

/// Returns help if the file is YAML or TOML: its first lines as JSON.
pub(super) fn other_format(text: &str, flaw: &Flaw) -> Option<String> {
    if flaw.stage != Stage::Syntax || text.trim_start().starts_with(['{', '[', '"']) {
        return None;
    }

    let content = |line: &&str| !line.is_empty() && !line.starts_with(['#', '-']) && !line.starts_with("//");
    let lines = text.lines().map(str::trim_end).filter(content);
    let split = |line: &str, by: char| {
        let (key, value) = line.split_once(by)?;
        let is_key =
            !key.is_empty() && key.trim().chars().all(|c| c.is_alphanumeric() || "_-$\"".contains(c));
        is_key.then(|| (key.trim().trim_matches('"').to_owned(), value.trim().to_owned()))
    };

    let first = lines.clone().next()?;
    let (name, by) = if split(first, ':').is_some() {
        ("YAML", ':')
    } else if split(first, '=').is_some() {
        ("TOML", '=')
    } else {
        return None;
    };

    let entry = |(key, value): (String, String)| {
        let value = value.split(" #").next().unwrap_or_default().trim();
        let value = match value {
            "" => return None,
            value if serde_json::from_str::<serde_json::Value>(value).is_ok() => value.to_owned(),
            value => quoted(value.trim_matches(['"', '\''])),
        };
        Some(format!("\"{key}\": {value}"))
    };
    let entries =
        lines.take_while(|line| !line.starts_with(' ')).map_while(|line| split(line, by).and_then(entry));
    let entries: Vec<String> = entries.take(4).collect();
    let written =
        if entries.is_empty() { "\"name\": …, \"nodes\": …".to_owned() } else { entries.join(", ") };
    Some(format!("this looks like {name}; a scenario is JSON: {{ {written}, \"steps\": [ … ] }}"))
}
