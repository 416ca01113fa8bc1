//! The tasks that the client of a server gets, and what it answers.

mod operation;

pub use operation::{Argument, operation_of_call, operation_of_request};

use seaworthy_checker::record::{
    Action, Bytes, Call, Found, LeaseAction, ReadKind, StreamEntry, Transaction,
};
use sim_core::{ProcessId, Span};

/// The most characters of an error or an assertion.
const TEXT_MAX: usize = 300;

/// A client gets its time limit less one part in this many.
const LIMIT_MARGIN: u64 = 256;

/// The keys of transactions. No other call writes them.
pub(crate) const TRANSACTION_KEYS: [&str; 4] = ["t0", "t1", "t2", "t3"];

/// The users of a run with permissions.
pub(crate) const USERS: [&str; 2] = ["user0", "user1"];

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

/// What a [`Task`] does.
#[derive(Clone, Debug)]
pub enum Job {
    /// Prepares a new cluster.
    Setup,
    /// Reads or changes a key, or sends a command or a query of the server's own.
    Key(Call),
    /// Adds a value to the log.
    Append(Bytes),
    /// Adds a value to the log, without learning its position.
    Publish(Bytes),
    /// Reads entries of the log.
    Read {
        /// Their positions.
        positions: Vec<u64>,
        /// Whether the node must show each known entry from the first on.
        is_complete: bool,
    },
    /// Adds a message to the queue.
    Enqueue(Bytes),
    /// Takes at most one message from the queue.
    Dequeue {
        /// Whether it drains the queue at the end of the run.
        is_final: bool,
    },
    /// Acknowledges the message that the client's last dequeue has returned.
    Acknowledge(Bytes),
    /// Follows all changes, and reports each as an [event](ClientOutput::Event).
    Watch,
    /// Does the same from a position on, until the time limit.
    WatchFrom {
        /// That position.
        position: u64,
        /// How long it waits after each event.
        pause: Span,
    },
    /// Reads all keys with a prefix.
    Range {
        /// The prefix.
        prefix: Bytes,
        /// The revision whose state it reads. `None` for the current state.
        revision: Option<u64>,
    },
    /// Runs a transaction.
    Transact(Transaction),
    /// Acts on a key that expires. A grant returns the name of its lease, and a renewal whether it was alive.
    Lease {
        /// The key.
        key: Bytes,
        /// What it does.
        action: LeaseAction,
        /// The name of the lease that it renews or revokes.
        lease: Bytes,
    },
    /// Grants, withdraws or uses a permission. A use returns `true` if it was allowed.
    Permission {
        /// Whose permission it is.
        user: &'static str,
        /// The same as a put, a delete or a get of a key, which is how it is checked.
        call: Call,
    },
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
    /// The value of the key that stands for a permission, while its user has it.
    pub(crate) const ALLOWED: &str = "allowed";

    /// Returns the job for an action on the permission of the user with this index.
    pub(crate) fn on_permission(index: u64, action: Action) -> Self {
        let user = USERS[usize::try_from(index).expect("there are few users")];
        let key_name = Some(format!("permission of {user}").into());
        let call = Call {
            client: 0,
            number: 0,
            key: Call::PERMISSION_KEY + index,
            key_name,
            action,
            read: ReadKind::Log,
        };
        Self::Permission { user, call }
    }

    /// Returns whether a recorded call stands for one about a permission.
    #[must_use]
    pub const fn is_on_permission(call: &Call) -> bool {
        call.key >= Call::PERMISSION_KEY
    }

    /// Returns the transaction that only reads all keys of transactions.
    pub(crate) fn read_of_transaction_keys() -> Transaction {
        let reads = TRANSACTION_KEYS.iter().map(|key| Bytes(key.as_bytes().into())).collect();
        Transaction { reads, ..Transaction::default() }
    }

    pub(crate) const fn is_read(&self) -> bool {
        matches!(self, Self::Read { .. } | Self::Key(Call { action: Action::Get | Action::Query(_), .. }))
    }

    /// Returns whether it is a write that gets an identifier if the server deduplicates writes.
    pub(crate) fn takes_id(&self) -> bool {
        match self {
            Self::Key(call) => matches!(call.action, Action::Put(_) | Action::Cas(..) | Action::Delete),
            Self::Append(_) | Self::Publish(_) | Self::Enqueue(_) => true,
            Self::Transact(transaction) => !transaction.writes.is_empty(),
            _ => false,
        }
    }
}

impl Task {
    /// Creates a task without an identifier.
    #[must_use]
    pub const fn new(job: Job, node: ProcessId, limit: Span) -> Self {
        Self { job, node, limit, id: None }
    }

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
