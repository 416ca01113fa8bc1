//! Rewords a syntax error of `serde_json`, so that it says what was found and what was expected.
//!
//! The signature of a run whose server prints an invalid event quotes these messages.

use super::{Flaw, Within, unexpected};
use crate::text::short;
use core::ops::Range;
use serde_json::Error;

const COLON: &str = "a colon";
const NAME: &str = "a field name in quotes";
const VALUE: &str = "text in quotes, a whole number, a list or null";
const MORE_OF_EVENT: &str = "a comma or the closing brace of the event";
const MORE_OF_OBJECT: &str = "a comma or the closing brace of the object";
const MORE_OF_LIST: &str = "a comma or the closing bracket of the list";

/// How far an event is valid.
#[derive(Clone, Copy)]
pub(super) struct Progress {
    /// The number of its names and values that are complete.
    pub(super) parts: usize,
    /// Whether the text ends after those.
    pub(super) is_at_end: bool,
}

/// Converts an error in the event that `source` of `text` begins with.
pub(super) fn flaw(text: &str, source: Range<usize>, within: Within, error: &Error, valid: Progress) -> Flaw {
    let message = error.to_string();
    let reason = message.split_once(" at line ").map_or(message.as_str(), |(reason, _)| reason);
    let read = source.start + bytes_read(&text[source.clone()], error);
    // Otherwise the wrong character is the last one that was read.
    let at = if error.is_eof() { source.end } else { start_of_character(text, read - 1) };
    let found = |expected: &str| unexpected(text, at..source.end, within, expected);

    let is_in_value = valid.parts % 2 == 1;
    match reason {
        "EOF while parsing a string" => {
            let message = "found a text without an end: expected a closing `\"` on the same line";
            Flaw::new(opening_quote(&text[..at]), message)
        }
        "invalid escape" => {
            let escape = text[..at].rfind('\\').unwrap_or(at);
            let message =
                "found an escape that JSON does not have: expected one such as \\n, \\\" or \\u00e9";
            Flaw::new(opening_quote(&text[..escape]), message)
        }
        _ if reason.starts_with("control character") => control_character(text, at),

        "expected `:`" => found(COLON),
        "key must be a string" | "trailing comma" => found(NAME),
        "EOF while parsing a value" if !is_in_value => found(NAME),
        "EOF while parsing an object" if valid.parts == 0 => found(NAME),
        "EOF while parsing an object" if is_in_value && valid.is_at_end => found(COLON),
        "EOF while parsing an object" | "expected `,` or `}`" => {
            found(if is_in_value { MORE_OF_OBJECT } else { MORE_OF_EVENT })
        }
        "EOF while parsing a list" | "expected `,` or `]`" => found(MORE_OF_LIST),

        _ => match word_around(&text[..source.end], at) {
            word if word.is_empty() => found(VALUE),
            word => Flaw::new(word.clone(), format!("found `{}`: expected {VALUE}", short(&text[word]))),
        },
    }
}

/// Returns the number of bytes of `source` that were read until the error. Its column counts bytes.
fn bytes_read(source: &str, error: &Error) -> usize {
    let lines = source.split_inclusive('\n').take(error.line() - 1);
    lines.map(str::len).sum::<usize>() + error.column()
}

/// Returns the position of the character that contains the byte `at`.
fn start_of_character(text: &str, at: usize) -> usize {
    (0..=at).rfind(|start| text.is_char_boundary(*start)).unwrap_or(0)
}

/// Returns the position of the quotation mark of the string in which `before` ends.
fn opening_quote(before: &str) -> Range<usize> {
    let mut quotes = before.rmatch_indices('"').map(|(at, _)| at);
    let at = quotes.find(|at| !before[..*at].ends_with('\\')).expect("a string begins with a quotation mark");
    at..at + 1
}

/// Reports the first control character from `start` on.
fn control_character(text: &str, start: usize) -> Flaw {
    let at = start + text[start..].find(|c: char| c < ' ').expect("the parser has found one");
    let byte = text.as_bytes()[at];
    let message =
        format!("found the control character U+{byte:04X} in a text: expected it escaped, \\u{byte:04x}");
    Flaw::new(at..at + 1, message)
}

/// Returns the word or number that contains or ends at `at`, such as `None` or `01`. It may be empty.
fn word_around(text: &str, at: usize) -> Range<usize> {
    let is_in_word = |c: char| c.is_ascii_alphanumeric() || "+-._".contains(c);
    let start = text[..at].trim_end_matches(is_in_word).len();
    let end = text.len() - text[at..].trim_start_matches(is_in_word).len();
    start..end
}
