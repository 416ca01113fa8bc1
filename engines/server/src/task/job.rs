//! The jobs of a client, and the tables that classify them. Outside `workload/`, only this file names the
//! operations of a data model.

use super::{CallKind, Reply};
use seaworthy_node::ClientOperation;
use seaworthy_node::operations::TaskField;
use seaworthy_node::operations::recorded::{on_key, on_lease, on_permission, on_range};
use seaworthy_record::record::{Action, Bytes, Call, LeaseAction, Transaction};
use sim_core::{ProcessId, Span};

/// What a [`Task`](super::Task) does.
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
    /// Follows all changes, and reports each as an [event](super::ClientOutput::Event).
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
    /// Reads all keys with this prefix, only to choose those that need a get. No oracle checks its result.
    UncheckedRange(Bytes),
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
    /// Asks nodes, and reports a failed [assertion](super::ClientOutput::Assertion) if their answers break a
    /// rule.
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

/// The value of one field of a task. An engine encodes these, and need not know any operation.
#[derive(Clone, Debug)]
pub enum Argument<'a> {
    /// What the task acts on: a key, a prefix or a user.
    Key(Vec<u8>),
    /// The value that a swap expects, if the key must have one.
    Expected(Option<&'a Bytes>),
    /// A value, or the name of a lease.
    Value(&'a Bytes),
    /// A position or a revision.
    Number(u64),
    /// Several positions.
    Numbers(&'a [u64]),
    /// A lifetime or a pause.
    Duration(Span),
    /// Yes or no.
    Flag(bool),
    /// A command or a query, as JSON.
    Json(&'a str),
    /// The keys that a transaction reads.
    Reads(&'a [Bytes]),
    /// The values that a transaction expects.
    Conditions(&'a [(Bytes, Option<Bytes>)]),
    /// The values that a transaction writes.
    Writes(&'a [(Bytes, Bytes)]),
}

impl Job {
    /// Returns its operation. Invariants and administrative operations have none: the client names those.
    #[must_use]
    pub fn operation(&self) -> Option<ClientOperation> {
        Some(match self {
            Self::Administer { .. } | Self::Invariant { .. } => return None,
            Self::Setup => ClientOperation::Setup,
            Self::Key(call) => on_key(&call.action).expect("a run refuses the calls that no client has"),
            Self::Append(_) => ClientOperation::Append,
            Self::Publish(_) => ClientOperation::Publish,
            Self::Read { .. } => ClientOperation::Read,
            Self::Enqueue(_) => ClientOperation::Enqueue,
            Self::Dequeue { .. } => ClientOperation::Dequeue,
            Self::Acknowledge(_) => ClientOperation::Acknowledge,
            Self::Watch => ClientOperation::Watch,
            Self::WatchFrom { .. } => ClientOperation::WatchFrom,
            Self::Range { revision, .. } => on_range(*revision),
            Self::UncheckedRange(_) => ClientOperation::Range,
            Self::Transact(_) => ClientOperation::Transact,
            Self::Lease { action, .. } => on_lease(action),
            Self::Permission { call, .. } => on_permission(&call.action),
            Self::State => ClientOperation::State,
            Self::Leader => ClientOperation::Leader,
            Self::Ping => ClientOperation::Ping,
        })
    }

    /// Returns the name by which the client knows it.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Self::Administer { name, .. } | Self::Invariant { name, .. } => name,
            _ => self.operation().expect("each other job has an operation").name(),
        }
    }

    /// Returns whether it uses the key, the log or the queue of the admin client's probes, or a test's model.
    pub(crate) const fn goes_with_probes(&self) -> bool {
        match self {
            Self::Key(Call { action: Action::Execute(_) | Action::Query(_), .. }) => true,
            Self::Key(call) => call.key == Call::PROBE_KEY,
            Self::Append(_) | Self::Publish(_) | Self::Read { .. } | Self::Enqueue(_) => true,
            _ => false,
        }
    }

    /// Returns its kind, unless it neither reads nor writes the data of users.
    pub(crate) fn kind(&self) -> Option<CallKind> {
        match self {
            Self::UncheckedRange(_) => None,
            Self::Transact(transaction) if transaction.writes.is_empty() => {
                CallKind::reading(ClientOperation::Transact)
            }
            _ => CallKind::of(self.operation()?),
        }
    }

    /// Returns whether it changes nothing. Only the jobs of `call` steps need to be listed.
    pub(crate) const fn is_read(&self) -> bool {
        matches!(self, Self::Read { .. } | Self::Key(Call { action: Action::Get | Action::Query(_), .. }))
    }

    /// Returns whether a further attempt after this error cannot make it take effect twice.
    pub(crate) const fn is_safe_to_repeat(&self, error: &Reply) -> bool {
        matches!(error, Reply::NoEffect(_) | Reply::Unconnected(_)) || self.is_read()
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

    /// Returns the number of requests that the client makes for it. Each gets the whole time limit.
    pub(crate) fn requests(&self) -> u64 {
        match self {
            Self::Read { positions, .. } => positions.len().max(1) as u64,
            _ => 1,
        }
    }

    /// Returns the call by which it is recorded, if it is checked as an action on a key.
    pub(crate) const fn call_mut(&mut self) -> Option<&mut Call> {
        match self {
            Self::Key(call) | Self::Permission { call, .. } => Some(call),
            _ => None,
        }
    }

    /// Returns those of its values that may be large.
    pub(crate) fn values_mut(&mut self) -> Vec<&mut Bytes> {
        match self {
            Self::Key(Call { action: Action::Put(value), .. })
            | Self::Append(value)
            | Self::Publish(value)
            | Self::Enqueue(value)
            | Self::Acknowledge(value) => vec![value],
            Self::Key(Call { action: Action::Cas(expected, value), .. }) => {
                expected.iter_mut().chain([value]).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the value of a field in the row of its operation.
    ///
    /// # Panics
    ///
    /// If the job has no such field.
    #[must_use]
    pub fn argument(&self, field: TaskField) -> Argument<'_> {
        use TaskField::*;
        match (field, self) {
            (Key, Self::Key(call)) => Argument::Key(call.key_text().into_bytes()),
            (Key, Self::Lease { key, .. }) => Argument::Key(key.0.to_vec()),
            (Expected, Self::Key(Call { action: Action::Cas(old, _), .. })) => {
                Argument::Expected(old.as_ref())
            }
            (
                Value,
                Self::Key(Call { action: Action::Put(value) | Action::Cas(_, value), .. })
                | Self::Append(value)
                | Self::Publish(value)
                | Self::Enqueue(value)
                | Self::Acknowledge(value)
                | Self::Lease { action: LeaseAction::Grant { value, .. }, .. },
            ) => Argument::Value(value),
            (Command, Self::Key(Call { action: Action::Execute(json), .. })) => Argument::Json(json),
            (Query, Self::Key(Call { action: Action::Query(json), .. })) => Argument::Json(json),

            (Positions, Self::Read { positions, .. }) => Argument::Numbers(positions),
            (Position, Self::WatchFrom { position, .. }) => Argument::Number(*position),
            (Pause, Self::WatchFrom { pause, .. }) => Argument::Duration(*pause),

            (Prefix, Self::Range { prefix, .. } | Self::UncheckedRange(prefix)) => {
                Argument::Key(prefix.0.to_vec())
            }
            (Revision, Self::Range { revision: Some(revision), .. }) => Argument::Number(*revision),
            (Reads, Self::Transact(transaction)) => Argument::Reads(&transaction.reads),
            (Conditions, Self::Transact(transaction)) => Argument::Conditions(&transaction.expected),
            (Writes, Self::Transact(transaction)) => Argument::Writes(&transaction.writes),

            (Lifetime, Self::Lease { action: LeaseAction::Grant { lifetime, .. }, .. }) => {
                Argument::Duration(*lifetime)
            }
            (Lease, Self::Lease { lease, .. }) => Argument::Value(lease),
            (User, Self::Permission { user, .. }) => Argument::Key((*user).into()),
            (Allowed, Self::Permission { call, .. }) => Argument::Flag(call.action != Action::Delete),
            _ => panic!("a job of `{}` has no field {field:?}", self.name()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{call, put, refused};
    use crate::task::bytes;

    #[test]
    fn only_reads_are_repeated_after_an_unknown_outcome_and_only_writes_get_identifiers() {
        let writing = Transaction { writes: vec![(bytes("t0"), bytes("a"))], ..Transaction::default() };
        let on_key = |action| Job::Key(call(0, action));
        for (job, is_repeated, takes_id, large_values) in [
            (on_key(Action::Get), true, false, 0),
            (on_key(Action::Query("1".into())), true, false, 0),
            (on_key(Action::Execute("1".into())), false, false, 0),
            (on_key(put("a")), false, true, 1),
            (on_key(Action::Cas(Some(bytes("a")), bytes("b"))), false, true, 2),
            (on_key(Action::Delete), false, true, 0),
            (Job::Transact(writing), false, true, 0),
            (Job::Transact(Transaction::default()), false, false, 0),
            (Job::Read { positions: vec![1], is_complete: false }, true, false, 0),
            (Job::Append(bytes("a")), false, true, 1),
            (Job::Publish(bytes("a")), false, true, 1),
            (Job::Enqueue(bytes("a")), false, true, 1),
            (Job::Dequeue { is_final: false }, false, false, 0),
            (Job::Acknowledge(bytes("a")), false, false, 1),
        ] {
            assert!(job.is_safe_to_repeat(&refused()), "{job:?}");
            assert_eq!(job.is_safe_to_repeat(&Reply::timeout()), is_repeated, "{job:?}");
            assert_eq!(job.takes_id(), takes_id, "{job:?}");
            assert_eq!(job.clone().values_mut().len(), large_values, "{job:?}");
        }
    }

    #[test]
    fn each_position_of_a_read_gets_the_whole_time_limit() {
        let requests = |positions| Job::Read { positions, is_complete: true }.requests();
        assert_eq!([requests(vec![]), requests(vec![4, 5, 6]), Job::State.requests()], [1, 3, 1]);
    }
}
