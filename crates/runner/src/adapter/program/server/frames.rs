//! The tasks that the client of a server gets, and what it answers. `go/client/serve.go` is the other end.

use crate::adapter::program::frames::ToProgram;
use crate::adapter::program::value::Value;
use seaworthy_checker::record::{Action, Bytes, Call, StreamEntry};
use seaworthy_node::ClientOperation;
use sim_core::{ProcessId, Span};

/// The most characters of an error or an assertion.
const TEXT_MAX: usize = 300;

/// An operation for the client of a server.
#[derive(Clone, Debug)]
pub struct Task {
    pub(crate) job: Job,
    /// The node to ask.
    pub(crate) node: ProcessId,
    /// The time limit; for a read of the log, that of each position.
    pub(crate) limit: Span,
}

/// What a [`Task`] does.
#[derive(Clone, Debug)]
pub(crate) enum Job {
    Setup,
    /// The client fills in its own numbers.
    Key(Call),
    Append(Bytes),
    /// Reads these positions. If `is_complete`, the node must show each known entry from the first on.
    Read {
        positions: Vec<u64>,
        is_complete: bool,
    },
    Watch,
    State,
    Leader,
    /// `subject` is the node that joins or is removed.
    Administer {
        name: String,
        subject: Option<ProcessId>,
    },
}

impl Job {
    /// Returns the name by which the client knows it.
    pub(crate) fn name(&self) -> &str {
        let operation = match self {
            Self::Administer { name, .. } => return name,
            Self::Setup => ClientOperation::Setup,
            Self::Key(call) => match call.action {
                Action::Get => ClientOperation::Get,
                Action::Put(_) => ClientOperation::Put,
                Action::Cas(..) => ClientOperation::CompareAndSwap,
                Action::Delete => ClientOperation::Delete,
                Action::Append(_) | Action::Execute(_) | Action::Query(_) => {
                    unreachable!("a run refuses the calls that no client of a server has")
                }
            },
            Self::Append(_) => ClientOperation::Append,
            Self::Read { .. } => ClientOperation::Read,
            Self::Watch => ClientOperation::Watch,
            Self::State => ClientOperation::State,
            Self::Leader => ClientOperation::Leader,
        };
        operation.name()
    }

    pub(super) const fn is_read(&self) -> bool {
        matches!(self, Self::Read { .. } | Self::Key(Call { action: Action::Get, .. }))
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

    pub(super) fn write(&self, number: u64, out: &mut Vec<u8>) {
        let key = if let Job::Key(call) = &self.job { call.key_text() } else { String::new() };
        let (expected, value) = match &self.job {
            Job::Append(value) | Job::Key(Call { action: Action::Put(value), .. }) => (None, Some(value)),
            Job::Key(Call { action: Action::Cas(expected, value), .. }) => (expected.as_ref(), Some(value)),
            _ => (None, None),
        };
        let [expected, value] = [expected, value].map(|it| it.map_or(Value::Nil, |it| Value::Bytes(&it.0)));
        let numbers = match &self.job {
            Job::Read { positions, .. } => Value::list(positions.iter().copied()),
            Job::Administer { subject, .. } => Value::list(*subject),
            _ => Value::Nil,
        };

        // The context ends a little earlier, so that the library can say why it has failed.
        let limit = self.limit.nanos() - self.limit.nanos() / 256;
        let head = [number.into(), self.job.name().into(), self.node.into(), limit.into()];
        ToProgram::Task.write(out, head.into_iter().chain([key.as_str().into(), expected, value, numbers]));
    }
}

/// The result of a [`Task`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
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
pub(crate) struct Served {
    /// The value that it has found; for a read of the log, one for each position.
    pub(crate) values: Vec<Option<Bytes>>,
    /// The position in the log, or the revision of the store.
    pub(crate) position: Option<u64>,
}

impl Served {
    pub(crate) fn value(&self) -> Option<Bytes> {
        self.values.first()?.clone()
    }
}

/// A frame that only a client sends. The numbers are those of tasks.
#[derive(Debug)]
pub(in crate::adapter::program) enum FromClient {
    Result(u64, Reply),
    Event(u64, StreamEntry),
    Assertion { name: String, details: String },
}

impl FromClient {
    pub(in crate::adapter::program) fn read(frame: &Value<'_>) -> Option<Self> {
        Some(match frame.items() {
            [Value::Number(14), number, status, values, position] => {
                let reply = match status.number() {
                    0 => Reply::Served(Served {
                        values: values.items().iter().map(value_in).collect(),
                        position: (*position != Value::Nil).then(|| position.number()),
                    }),
                    1 => Reply::NoEffect(line_in(values.at(&[0]))),
                    3 => Reply::Unconnected(line_in(values.at(&[0]))),
                    _ => Reply::Unknown(line_in(values.at(&[0]))),
                };
                Self::Result(number.number(), reply)
            }

            [Value::Number(15), number, position, key, value] => {
                let key = Bytes(key.bytes().into());
                let entry = StreamEntry { position: position.number(), key, value: value_in(value) };
                Self::Event(number.number(), entry)
            }
            [Value::Number(16), name, details] => {
                Self::Assertion { name: line_in(name), details: line_in(details) }
            }
            _ => return None,
        })
    }
}

/// Reads a value of the store. An empty one stands for none.
fn value_in(value: &Value<'_>) -> Option<Bytes> {
    Some(Bytes(value.bytes().into())).filter(|bytes| !bytes.0.is_empty())
}

fn line_in(value: &Value<'_>) -> String {
    value.text().trim().chars().take(TEXT_MAX).map(|it| if it.is_control() { ' ' } else { it }).collect()
}
