//! The tasks that the client of a server gets, and what it answers.

mod job;
mod kind;

pub use job::{Argument, Job};
pub(crate) use kind::{CallKind, Form};

use seaworthy_record::record::{Bytes, Found, StreamEntry};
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
    /// The identifier of a write, if the server deduplicates writes. Each attempt has the same.
    pub id: Option<String>,
}

impl Task {
    /// Creates a task without an identifier.
    #[must_use]
    pub const fn new(job: Job, node: ProcessId, limit: Span) -> Self {
        Self { job, node, limit, id: None }
    }

    /// Returns the time after which the task has an unknown outcome.
    pub(crate) fn duration_max(&self) -> Span {
        self.limit.times(self.job.requests())
    }

    /// Returns the time limit that the client gets. It ends a little earlier than the task, so that the
    /// client's library can say why it has failed.
    #[must_use]
    pub const fn client_limit(&self) -> Span {
        Span::from_nanos(self.limit.nanos() - self.limit.nanos() / LIMIT_MARGIN)
    }
}

/// The tasks for the next step of a client's program.
#[derive(Clone, Default)]
pub(crate) struct Outbox {
    pub(crate) last_number: u64,
    /// Each has its number.
    pub(crate) tasks: Vec<(u64, Task)>,
}

impl Outbox {
    /// Adds a task, and returns its number.
    pub(crate) fn send(&mut self, task: Task) -> u64 {
        self.last_number += 1;
        self.tasks.push((self.last_number, task));
        self.last_number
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

    /// Returns whether it answers a question with yes.
    pub(crate) fn is_yes(&self) -> bool {
        matches!(self, Self::Served(served) if served.is_true())
    }

    pub(crate) fn error(&self) -> Option<&str> {
        match self {
            Self::Served(_) => None,
            Self::NoEffect(error) | Self::Unconnected(error) | Self::Unknown(error) => Some(error),
        }
    }
}

/// What a task has returned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Served {
    /// The value that it has found, or its answer as JSON; for a read of the log, one for each position.
    pub values: Vec<Option<Bytes>>,
    /// The position in the log, or the revision of the store.
    pub position: Option<u64>,
    /// The keys that a range or a transaction has found, with their values.
    pub pairs: Vec<(Bytes, Bytes)>,
}

impl Served {
    pub(crate) fn value(&self) -> Option<Bytes> {
        self.values.first()?.clone()
    }

    /// Returns the answer to a question.
    pub(crate) fn is_true(&self) -> bool {
        self.value().is_some_and(|value| *value.0 == *b"true")
    }

    /// Returns the keys that it has found. An empty value stands for none.
    pub(crate) fn found(&self) -> Found {
        // The pairs mostly arrive in order, so this is as fast as a sort, and much less code.
        let mut pairs: Vec<(Bytes, Bytes)> = Vec::new();
        for pair in self.pairs.iter().filter(|(_, value)| !value.0.is_empty()) {
            pairs.insert(pairs.partition_point(|other| other <= pair), pair.clone());
        }
        Found { pairs, revision: self.position }
    }
}

/// What the client of a server reports. The numbers are those of tasks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientOutput {
    /// A task has ended.
    Result(u64, Reply),
    /// A watch has seen a change.
    Event(u64, StreamEntry),
    /// A watch claims that it has reported all changes up to this position.
    Progress(u64, u64),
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
            Self::Result(_, Reply::Served(_)) | Self::Event(..) | Self::Progress(..) => self,
        }
    }
}

/// Returns a text as one short line.
pub(crate) fn line(text: &str) -> String {
    text.trim().chars().take(TEXT_MAX).map(|it| if it.is_control() { ' ' } else { it }).collect()
}

pub(crate) fn bytes(text: &str) -> Bytes {
    Bytes(text.as_bytes().into())
}

/// Tells the admin client that its program restarts.
pub(crate) struct Reconnect;
