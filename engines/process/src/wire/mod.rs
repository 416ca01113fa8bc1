//! The lines of the protocol. Nothing here does I/O.

mod answer;
mod event;
mod hello;
mod message;
mod parse;
#[cfg(test)]
mod tests;
mod values;

pub(crate) use answer::Answer;
pub(crate) use event::{event, start};
pub(crate) use hello::{Greeting, greeting, hello};
pub(crate) use message::Message;

use parse::{parse, reason};
use seaworthy_record::text::escaped;

/// The most characters of a child's text that a message quotes.
const QUOTED_MAX: usize = 300;

/// Returns the beginning of a child's text, as one line that is safe to print.
pub(crate) fn excerpt(text: &str) -> String {
    match text.char_indices().nth(QUOTED_MAX) {
        Some((end, _)) => format!("{}…", escaped(&text[..end])),
        None => escaped(text),
    }
}
