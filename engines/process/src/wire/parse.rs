//! Parses a line, and words the errors of `serde_json` for authors of nodes in any language.

use super::excerpt;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Error;

const ONE_LINE: &str = "write each answer on one line, and debug output to standard error";

/// Reads a line. An error continues the sentence "the program …".
///
/// It never quotes a stray line, which may hold a time or an address: a finding's text enters the digest.
pub(super) fn parse<T: DeserializeOwned>(line: &[u8]) -> Result<T, String> {
    let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line).trim_ascii();
    let text = str::from_utf8(line).map_err(|_| "wrote a line that is not UTF-8")?;
    let stray = || format!("wrote a line that is not a JSON object; {ONE_LINE}");
    if !text.starts_with('{') {
        return Err(stray());
    }

    serde_json::from_str(text).map_err(|error| {
        let (column, cause) = match serde_json::from_str::<IgnoredAny>(text) {
            Err(syntax) if syntax.is_eof() => return stray(),
            Err(syntax) => not_json(text, &syntax),
            Ok(_) if mismatch(&error).is_some() => {
                (error.column(), in_field(text, error.column(), &reason(&error)))
            }
            Ok(_) if error.is_data() => (error.column(), reason(&error)),
            // `serde_json` calls it a syntax error if an enum has the wrong shape.
            Ok(_) => {
                let shapes = "a name is a string, and an action is an object with one field";
                (error.column(), format!("{}; {shapes}", reason(&error)))
            }
        };
        format!("wrote an invalid answer: column {column}: {}", excerpt(&cause))
    })
}

/// Returns the column and the cause of a syntax error.
fn not_json(text: &str, error: &Error) -> (usize, String) {
    // The parser stops somewhere within the word.
    let before = text.get(..error.column().saturating_sub(1)).unwrap_or_default();
    let start = before.trim_end_matches(|c: char| c.is_ascii_alphabetic() || "+-".contains(c)).len();
    let word = text[start..].split([',', '}', ']', ' ']).next().unwrap_or_default();
    let expected = match word.trim_start_matches(['+', '-']).to_ascii_lowercase().as_str() {
        "nan" | "inf" | "infinity" => "a finite number or null",
        "true" | "false" | "none" | "nil" | "undefined" if !before[start..].eq_ignore_ascii_case(word) => {
            "true, false or null"
        }
        _ => return (error.column(), format!("{}; {ONE_LINE}", reason(error))),
    };
    (start + 1, in_field(text, start, &format!("`{word}` is not JSON: expected {expected}")))
}

/// Puts the name of the innermost field around the byte at `end` before `cause`.
fn in_field(text: &str, end: usize, cause: &str) -> String {
    // The current field of each open object, and `None` for an array.
    let mut open: Vec<Option<&str>> = Vec::new();
    let mut string = "";
    let mut bytes = text.bytes().enumerate().take(end);
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'{' | b'[' => open.push(None),
            b'}' | b']' => _ = open.pop(),
            b':' => {
                if let Some(field) = open.last_mut() {
                    *field = Some(string);
                }
            }
            b'"' => {
                let mut is_escaped = false;
                let closing = bytes.find(|(_, byte)| {
                    let ends = *byte == b'"' && !is_escaped;
                    is_escaped = *byte == b'\\' && !is_escaped;
                    ends
                });
                string = closing.map_or("", |(closing, _)| &text[at + 1..closing]);
            }
            _ => {}
        }
    }

    open.iter().flatten().next_back().map_or_else(|| cause.to_string(), |field| format!("`{field}`: {cause}"))
}

/// Returns an error without its position, and without the names of Rust's types.
pub(super) fn reason(error: &Error) -> String {
    mismatch(error).unwrap_or_else(|| without_position(error))
}

fn without_position(error: &Error) -> String {
    let text = error.to_string();
    text.rsplit_once(" at line ").map_or(text.as_str(), |(reason, _)| reason).to_string()
}

/// Says what was expected and found, if the error is about a value of the wrong type or size.
fn mismatch(error: &Error) -> Option<String> {
    let text = without_position(error);
    let both = text.strip_prefix("invalid type: ").or_else(|| text.strip_prefix("invalid value: "))?;
    let (found, expected) = both.rsplit_once(", expected ")?;

    let expected = match expected {
        "u64" => "a whole number of 0 or more",
        "u32" => "a whole number from 0 to 4294967295",
        "u16" => "a whole number from 0 to 65535",
        "a boolean" => "true or false",
        "a sequence" => "an array",
        other if other.starts_with("struct ") => "an object",
        other => other,
    };

    let found = match found {
        "map" => "an object",
        "sequence" => "an array",
        other => ["floating point ", "integer ", "boolean ", "string "]
            .iter()
            .find_map(|kind| other.strip_prefix(kind))
            .unwrap_or(other),
    };
    Some(format!("expected {expected}, found {found}"))
}
