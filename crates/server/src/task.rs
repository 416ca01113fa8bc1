//! The tasks that the client of a server gets, and what it answers.

use seaworthy_checker::record::{Action, Bytes, Call, StreamEntry};
use seaworthy_node::ClientOperation;
use sim_core::{ProcessId, Span};

/// The most characters of an error or an assertion.
const TEXT_MAX: usize = 300;

/// A client gets its time limit less one part in this many.
const LIMIT_MARGIN: u64 = 256;

/// An operation for the client of a server.
#[derive(Clone, Debug)]
pub struct Task {
    /// What to do.
    pub job: Job,
    /// The node to ask.
    pub node: ProcessId,
    /// The time limit; for a read of the log, that of each position.
    pub limit: Span,
}

/// What a [`Task`] does.
#[derive(Clone, Debug)]
pub enum Job {
    /// Prepares a new cluster.
    Setup,
    /// Reads or changes a key, or sends a command or a query of the server's own.
    Key(Call),
    /// Adds a value to the log.
    Append(Bytes),
    /// Reads entries of the log.
    Read {
        /// Their positions.
        positions: Vec<u64>,
        /// Whether the node must show each known entry from the first on.
        is_complete: bool,
    },
    /// Follows all changes, and reports each as an [event](ClientOutput::Event).
    Watch,
    /// Reads the state of one replica.
    State,
    /// Asks the node whether it leads. It does if the value is `true`.
    Leader,
    /// Sees whether the cluster serves through the node.
    Ping,
    /// Asks nodes, and reports a failed [assertion](ClientOutput::Assertion) if their answers break a rule.
    Invariant {
        /// The name of the rule.
        name: String,
        /// The nodes.
        nodes: Vec<ProcessId>,
    },
    /// Runs an administrative operation.
    Administer {
        /// Its name.
        name: String,
        /// The node that joins or is removed.
        subject: Option<ProcessId>,
    },
}

impl Job {
    /// Returns the name by which the client knows it.
    #[must_use]
    pub fn name(&self) -> &str {
        let operation = match self {
            Self::Administer { name, .. } | Self::Invariant { name, .. } => return name,
            Self::Setup => ClientOperation::Setup,
            Self::Key(call) => match call.action {
                Action::Get => ClientOperation::Get,
                Action::Put(_) => ClientOperation::Put,
                Action::Cas(..) => ClientOperation::CompareAndSwap,
                Action::Delete => ClientOperation::Delete,
                Action::Execute(_) => ClientOperation::Execute,
                Action::Query(_) => ClientOperation::Query,
                Action::Append(_) => unreachable!("a run refuses the calls that no client of a server has"),
            },
            Self::Append(_) => ClientOperation::Append,
            Self::Read { .. } => ClientOperation::Read,
            Self::Watch => ClientOperation::Watch,
            Self::State => ClientOperation::State,
            Self::Leader => ClientOperation::Leader,
            Self::Ping => ClientOperation::Ping,
        };
        operation.name()
    }

    pub(crate) const fn is_read(&self) -> bool {
        matches!(self, Self::Read { .. } | Self::Key(Call { action: Action::Get | Action::Query(_), .. }))
    }
}

impl Task {
    /// Returns the time after which the task has an unknown outcome.
    pub(crate) fn duration_max(&self) -> Span {
        match &self.job {
            Job::Read { positions, .. } => self.limit.times(positions.len().max(1) as u64),
            _ => self.limit,
        }
    }

    /// Returns the time limit that the client gets. It ends a little earlier than the task, so that the
    /// client's library can say why it has failed.
    #[must_use]
    pub const fn client_limit(&self) -> Span {
        Span::from_nanos(self.limit.nanos() - self.limit.nanos() / LIMIT_MARGIN)
    }
}

/// The result of a [`Task`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// It has succeeded.
    Served(Served),
    /// It has certainly had no effect, with this error.
    NoEffect(String),
    /// It has had no effect, because the client cannot connect.
    Unconnected(String),
    /// It may have an effect, now or later, despite this error.
    Unknown(String),
}

impl Reply {
    pub(crate) fn timeout() -> Self {
        Self::Unknown("no answer in time".into())
    }

    pub(crate) fn error(&self) -> Option<&str> {
        match self {
            Self::Served(_) => None,
            Self::NoEffect(error) | Self::Unconnected(error) | Self::Unknown(error) => Some(error),
        }
    }
}

/// What a task has returned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Served {
    /// The value that it has found, or its answer as JSON; for a read of the log, one for each position.
    pub values: Vec<Option<Bytes>>,
    /// The position in the log, or the revision of the store.
    pub position: Option<u64>,
}

impl Served {
    pub(crate) fn value(&self) -> Option<Bytes> {
        self.values.first()?.clone()
    }
}

/// What the client of a server reports. The numbers are those of tasks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientOutput {
    /// A task has ended.
    Result(u64, Reply),
    /// A watch has seen a change.
    Event(u64, StreamEntry),
    /// An assertion of the client has failed.
    Assertion {
        /// What was asserted.
        name: String,
        /// What was found.
        details: String,
    },
}

impl ClientOutput {
    /// Returns it with each error and assertion as one short line, which records and reports can show.
    pub(crate) fn shortened(self) -> Self {
        match self {
            Self::Result(number, Reply::NoEffect(error)) => {
                Self::Result(number, Reply::NoEffect(line(&error)))
            }
            Self::Result(number, Reply::Unconnected(error)) => {
                Self::Result(number, Reply::Unconnected(line(&error)))
            }
            Self::Result(number, Reply::Unknown(error)) => Self::Result(number, Reply::Unknown(line(&error))),
            Self::Assertion { name, details } => {
                Self::Assertion { name: line(&name), details: line(&details) }
            }
            Self::Result(_, Reply::Served(_)) | Self::Event(..) => self,
        }
    }
}

fn line(text: &str) -> String {
    text.trim().chars().take(TEXT_MAX).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
