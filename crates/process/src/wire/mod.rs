//! The lines of the protocol. Nothing here does I/O.

mod answer;
mod event;
mod hello;
mod message;
#[cfg(test)]
mod tests;
mod values;

pub(crate) use answer::Answer;
pub(crate) use event::{event, start};
pub(crate) use hello::{declaration, hello};
pub(crate) use message::Message;

use seaworthy_text::escaped;
use serde::de::DeserializeOwned;

/// The most characters of a child's text that a message quotes.
const QUOTED_MAX: usize = 300;

/// Returns the beginning of a child's text, as one line that is safe to print.
pub(crate) fn excerpt(text: &str) -> String {
    match text.char_indices().nth(QUOTED_MAX) {
        Some((end, _)) => format!("{}…", escaped(&text[..end])),
        None => escaped(text),
    }
}

/// Reads a line. An error continues the sentence "the program …".
///
/// It never quotes a stray line, which may hold a time or an address: the text of a finding enters the digest.
fn parse<T: DeserializeOwned>(line: &[u8]) -> Result<T, String> {
    let line = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line).trim_ascii();
    let text = str::from_utf8(line).map_err(|_| "wrote a line that is not UTF-8")?;
    let stray = "wrote a line that is not a JSON object; write each answer on one line, and debug output to standard error";
    if !text.starts_with('{') {
        return Err(stray.into());
    }
    serde_json::from_str(text).map_err(|error| match serde_json::from_str::<serde::de::IgnoredAny>(text) {
        Err(_) => stray.into(),
        Ok(_) if error.is_data() => {
            format!("wrote an invalid answer: column {}: {}", error.column(), excerpt(&reason(&error)))
        }
        // `serde_json` calls it a syntax error if an enum has the wrong shape.
        Ok(_) => format!(
            "wrote an invalid answer: column {}: {}; a name is a string, and an action is an object with one field",
            error.column(),
            reason(&error)
        ),
    })
}

/// Returns an error without its position.
fn reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    text.rsplit_once(" at line ").map_or(text.as_str(), |(reason, _)| reason).to_string()
}
