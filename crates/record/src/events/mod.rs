//! Event files: what the nodes of any Raft implementation did, one JSON object a line.
//!
//! Owns the format of one line (docs/formats.md), which a server may also print, and decides which properties
//! the events can check. Must not check an event against a property. `seaworthy-cli` reads the files.

pub mod coverage;
mod event;
mod fields;
mod header;
pub mod initial_state;
mod leaders;
mod message;
pub mod message_matching;

pub use event::{Covered, Event, FoundOnDisk, What};
pub use fields::{NUMBER_MAX, column_of};
pub use header::{FORMAT, Header, NAME_MAX, Unit, VERSION};
pub use leaders::{Leaders, Leadership};

use crate::text::escaped;
use core::fmt;

/// An events file in memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Events {
    /// The first line.
    pub header: Header,
    /// The events in the order of the file, with their line numbers, from 1.
    pub list: Vec<(u64, Event)>,
}

/// An error in an events file, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventError {
    /// The line, from 1; 0 if the message names the position, or the error is about the whole file.
    pub line: u64,
    /// The column in characters, from 1.
    pub column: usize,
    /// What was found and what was expected, without control characters.
    pub message: String,
}

impl fmt::Display for EventError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line == 0 {
            return f.write_str(&self.message);
        }
        write!(f, "line {}, column {}: {}", self.line, self.column, self.message)
    }
}

impl core::error::Error for EventError {}

/// Returns a name from outside in quotation marks, shortened and without control characters.
#[must_use]
pub fn inert_name(name: &str) -> String {
    let mut some: String = name.chars().take(NAME_MAX).collect();
    if some.len() < name.len() {
        some.push('…');
    }
    format!("\"{}\"", escaped(&some.replace('\\', "\\\\").replace('"', "\\\"")))
}
