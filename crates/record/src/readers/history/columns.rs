//! Parses the events of Jepsen's `history.txt` and `jepsen.log`: process, type, operation and value,
//! separated by tabs or spaces, then the error.

use crate::json::{Field, Flaw, Json, Spanned, Within};
use crate::readers::history::edn;
use core::ops::Range;
use std::borrow::Cow;

const TYPES: [&str; 4] = ["invoke", "ok", "fail", "info"];

/// The loggers that write events to `jepsen.log`, in old and in new versions.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];

/// Returns the range of the event in a line of `jepsen.log`, if it has one.
pub(super) fn logged(text: &str, line: Range<usize>) -> Option<Range<usize>> {
    LOGGERS.iter().find_map(|logger| {
        let (_, rest) = text[line.clone()].split_once(logger)?;
        let event = line.end - rest.trim_start_matches([' ', '-', ':', '\t', ']']).len()..line.end;
        is_event(text, event.clone()).then_some(event)
    })
}

/// The levels of Java's loggers.
const LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

/// Returns whether a text is a `jepsen.log`: a line is a logged event, or it has lines of a Java log and none
/// that is an event in another format.
pub(super) fn is_log(text: &str) -> bool {
    let is_other_event = |line: &str| {
        (line.trim_start().starts_with('{') && line.contains("\"process\"")) || is_event(line, 0..line.len())
    };
    text.lines().any(|line| logged(line, 0..line.len()).is_some())
        || (text.lines().any(is_log_line) && !text.lines().any(is_other_event))
}

/// Returns whether a line has a level or a logger of Jepsen, or is part of a stack trace.
fn is_log_line(line: &str) -> bool {
    let is_frame = line.trim_start().starts_with("at ") && line.contains('(');
    let mut words = line.split(|c: char| !c.is_ascii_alphanumeric() && c != '.').filter(|it| !it.is_empty());
    let is_telling =
        |word: &str| LEVELS.contains(&word) || word.starts_with("jepsen.") || word.ends_with("Exception");
    is_frame || words.any(is_telling)
}

/// Returns whether a line is one that Jepsen logs with `--logging-json`.
pub(super) fn is_json_log(line: &str) -> bool {
    line.contains("\"logger") && line.contains("\"message\"") && !line.contains("\"process\"")
}

/// Returns the first call in a log whose events were not recognized.
pub(super) fn unknown_call(text: &str) -> Option<Range<usize>> {
    let is_call = |(at, _): &(usize, &str)| {
        let before = text[..*at].trim_end_matches([' ', '\t']);
        // The process comes first. JSON escapes the tab after it.
        before.strip_suffix("\\t").unwrap_or(before).ends_with(|c: char| c.is_ascii_digit())
    };
    text.match_indices(":invoke").find(is_call).map(|(at, word)| at..at + word.len())
}

/// Returns the next word of a line, and moves the start of `rest` behind it.
fn word(text: &str, rest: &mut Range<usize>) -> Range<usize> {
    let left = &text[rest.clone()];
    let start = rest.end - left.trim_start().len();
    let end = text[start..rest.end].find(char::is_whitespace).map_or(rest.end, |length| start + length);
    rest.start = end;
    start..end
}

/// Returns whether a line begins with a process and the type of an event.
pub(super) fn is_event(text: &str, mut rest: Range<usize>) -> bool {
    let process = &text[word(text, &mut rest)];
    let kind = &text[word(text, &mut rest)];
    let is_process = process == "nemesis"
        || process.starts_with(':')
        || (!process.is_empty() && process.bytes().all(|byte| byte.is_ascii_digit()));
    is_process && TYPES.contains(&kind.trim_start_matches(':'))
}

/// Returns the fields of the event on a line.
pub(super) fn event(text: &str, mut rest: Range<usize>) -> Result<Vec<Field<'_>>, Flaw> {
    let mut fields = Vec::new();
    for name in ["process", "type", "f"] {
        let range = word(text, &mut rest);
        let word = &text[range.clone()];
        if word.is_empty() {
            return Err(Flaw::new(range, format!("found the end of the line: expected the column `{name}`")));
        }

        let is_number = name == "process" && word.bytes().all(|byte| byte.is_ascii_digit());
        let value = if is_number { Json::Number(word) } else { Json::Text(Cow::Borrowed(word)) };
        let name_range = range.clone();
        fields.push(Field { name: Cow::Borrowed(name), name_range, value: Spanned { value, range } });
    }

    // Nothing depends on the value of a failed call or of a process that is no client. It may be an error.
    let counts = |field: &Field<'_>| match &field.value.value {
        Json::Text(word) => !["fail", "info"].contains(&word.trim_start_matches(':')),
        _ => true,
    };
    let is_client = matches!(fields[0].value.value, Json::Number(_));
    if is_client && fields.iter().all(counts) && !text[rest.clone()].trim().is_empty() {
        let value = edn::Scanner::new(text, rest.clone(), Within::Line).value(0)?;
        // Where tabs separate the columns, the value fills its column. Otherwise a part of it would be lost.
        let column = text[value.range.end..rest.end].split('\t').next().unwrap_or_default();
        if text[rest].starts_with('\t') && !column.trim().is_empty() {
            let message = "found more than one value in this column: expected one, with a text in quotes";
            return Err(Flaw::new(value.range.start..value.range.end + column.len(), message));
        }
        fields.push(Field { name: Cow::Borrowed("value"), name_range: value.range.clone(), value });
    }
    Ok(fields)
}
