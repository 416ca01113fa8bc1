//! Finds the operation of a job or a record, and the values for the fields in that operation's row.

use super::Job;
use seaworthy_checker::record::{Action, Bytes, Call, LeaseAction, Request};
use seaworthy_node::ClientOperation;
use seaworthy_node::operations::TaskField;
use sim_core::Span;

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

            (Prefix, Self::Range { prefix, .. }) => Argument::Key(prefix.0.to_vec()),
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

/// Returns the operation of a recorded call, unless no client of a server makes such calls.
#[must_use]
pub const fn operation_of_call(call: &Call) -> Option<ClientOperation> {
    if Job::is_on_permission(call) { Some(on_permission(&call.action)) } else { on_key(&call.action) }
}

/// Returns the operation of a recorded request, unless it is recorded as an administrative one.
///
/// `Publish` has the records of `Append`.
#[must_use]
pub const fn operation_of_request(request: &Request) -> Option<ClientOperation> {
    Some(match request {
        Request::Append(_) => ClientOperation::Append,
        Request::ReadLog { .. } | Request::ReadEntry(_) => ClientOperation::Read,
        Request::Range { revision, .. } => on_range(*revision),
        Request::Transaction(_) => ClientOperation::Transact,
        Request::Lease { action, .. } => on_lease(action),
        Request::Enqueue(_) => ClientOperation::Enqueue,
        Request::Dequeue { .. } => ClientOperation::Dequeue,
        Request::Acknowledge(_) => ClientOperation::Acknowledge,
        Request::State => ClientOperation::State,
        Request::Administer(_) => return None,
    })
}

const fn on_key(action: &Action) -> Option<ClientOperation> {
    Some(match action {
        Action::Get => ClientOperation::Get,
        Action::Put(_) => ClientOperation::Put,
        Action::Cas(..) => ClientOperation::CompareAndSwap,
        Action::Delete => ClientOperation::Delete,
        Action::Execute(_) => ClientOperation::Execute,
        Action::Query(_) => ClientOperation::Query,
        // This appends to the value of a key, not to a log.
        Action::Append(_) => return None,
    })
}

const fn on_range(revision: Option<u64>) -> ClientOperation {
    if revision.is_some() { ClientOperation::RangeAt } else { ClientOperation::Range }
}

const fn on_lease(action: &LeaseAction) -> ClientOperation {
    match action {
        LeaseAction::Grant { .. } => ClientOperation::Lease,
        LeaseAction::Renew => ClientOperation::Renew,
        LeaseAction::Revoke => ClientOperation::Revoke,
        LeaseAction::Read => ClientOperation::Get,
    }
}

const fn on_permission(action: &Action) -> ClientOperation {
    if matches!(action, Action::Get) { ClientOperation::Access } else { ClientOperation::Permit }
}
