//! Why a Go package cannot be a node.

use crate::host::description::DescriptionError;
use core::fmt;
use seaworthy_node::BUILTIN;
use seaworthy_record::text::escaped;
use seaworthy_server::ConnectError as ServerError;
use sim_core::program::Death;

/// Why a program cannot be a node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub(crate) enum ConnectError {
    /// It died before it described itself.
    Died(Death),
    /// It sent no description.
    NotRegistered,
    /// Its description cannot be read.
    Description(DescriptionError),
    /// Neither its calls nor its status show a leader.
    NoVisibleLeader,
    /// Its intervals are not in order.
    InvalidTiming,
    /// The setting with this name has no values.
    EmptySetting(String),
    /// It says that it lacks this, which is unknown.
    UnknownLack(String),
    /// Its name, its version, a feature or a difference is invalid, for this reason.
    InvalidDeclaration(String),
    /// It has the name of the built-in node.
    ReservedName,
    /// It is a server, or the client of one, and cannot be a node for this reason.
    Server(ServerError),
}

impl From<ServerError> for ConnectError {
    fn from(error: ServerError) -> Self {
        Self::Server(error)
    }
}

/// Keeps `?` working in callers whose error is a text.
impl From<ConnectError> for String {
    fn from(error: ConnectError) -> Self {
        error.to_string()
    }
}

impl ConnectError {
    pub(crate) fn invalid_declaration(reason: impl fmt::Display) -> Self {
        Self::InvalidDeclaration(reason.to_string())
    }
}

impl fmt::Display for ConnectError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Died(Death { message, stack, .. }) => {
                let location = stack.first().map(|frame| format!(" at {frame}")).unwrap_or_default();
                f.write_str(&escaped(&format!("the program ended before its start{location}: {message}")))
            }
            Self::NotRegistered => f.write_str(
                "the program registers no Raft: call `sim.Register` or `hashicorp.Register` in an `init`",
            ),
            Self::Description(error) => error.fmt(f),
            Self::NoVisibleLeader => f.write_str(
                "no method is recognised as AppendEntries, so no leader can be seen: give it that name and \
                 the field `Term`, or set `Program.Status`",
            ),
            Self::InvalidTiming => {
                f.write_str("invalid `Program.Timing`: expected 0 < Heartbeat < ElectionMin <= ElectionMax")
            }
            Self::EmptySetting(name) => write!(f, "the setting `{}` has no values", escaped(name)),
            Self::UnknownLack(name) => {
                write!(f, "`Program.Lacks` has `{}`: expected commands or persistence", escaped(name))
            }
            Self::InvalidDeclaration(reason) => f.write_str(reason),
            Self::Server(error) => error.fmt(f),
            Self::ReservedName => write!(f, "the name `{BUILTIN}` belongs to Seaworthy's own node"),
        }
    }
}

impl core::error::Error for ConnectError {}
