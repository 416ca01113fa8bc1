//! The ways in which a line of a client can break the protocol.

use super::{LINE_MAX, VERSION};
use core::fmt;

/// What is wrong with a line. The texts that come from the client are already shortened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum LineError {
    TooLong,
    /// The parser gives this reason.
    NotJson(String),
    MissingField {
        name: &'static str,
        expected: &'static str,
    },
    WrongType {
        name: &'static str,
        found: String,
        expected: &'static str,
    },
    UnknownField(String),
    /// The first message has no valid version, for this reason.
    NoDescription(Box<Self>),
    OtherVersion(u64),
    UnknownOperation {
        name: String,
        known: Vec<&'static str>,
    },
    /// No open task has this number.
    UnknownTask(u64),
    UnknownResult(String),
    /// A read of a log has not one value for each position.
    WrongLength {
        found: usize,
        expected: usize,
    },
}

impl fmt::Display for LineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLong => write!(f, "it is longer than {} MiB", LINE_MAX >> 20),
            Self::NotJson(why) => {
                write!(f, "it begins with `{{`, but is not JSON ({why}); print such logs to standard error")
            }
            Self::MissingField { name, expected } => write!(f, "`{name}` is missing, expected {expected}"),
            Self::WrongType { name, found, expected } => {
                write!(f, "`{name}` is {found}, expected {expected}")
            }
            Self::UnknownField(name) => write!(f, "this message cannot have the field `{name}`"),

            Self::NoDescription(why) => write!(f, "the first message must answer `hello`: {why}"),
            Self::OtherVersion(version) => {
                write!(f, "it has version {version} of the protocol, expected {VERSION}")
            }
            Self::UnknownOperation { name, known } => {
                write!(f, "there is no operation `{name}`, expected {}", known.join(", "))
            }

            Self::UnknownTask(number) => write!(f, "task {number} has a result already, or was never sent"),
            Self::UnknownResult(found) => {
                write!(f, "`result` is `{found}`, expected ok, no_effect, unconnected or unknown")
            }
            Self::WrongLength { found, expected } => {
                write!(f, "`values` has the length {found}, expected {expected}")
            }
        }
    }
}
