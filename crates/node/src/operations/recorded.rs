//! Finds the operation that a recorded call or request stands for.

use super::ClientOperation;
use seaworthy_record::record::{Action, Call, LeaseAction, Request};

/// Returns the operation of a recorded call, unless no client of a server makes such calls.
#[must_use]
pub const fn operation_of_call(call: &Call) -> Option<ClientOperation> {
    if call.key >= Call::PERMISSION_KEY { Some(on_permission(&call.action)) } else { on_key(&call.action) }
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

/// Returns the operation of an action on a key, unless no client of a server has it.
#[must_use]
pub const fn on_key(action: &Action) -> Option<ClientOperation> {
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

/// Returns the operation of a read of a range, now or at a revision.
#[must_use]
pub const fn on_range(revision: Option<u64>) -> ClientOperation {
    if revision.is_some() { ClientOperation::RangeAt } else { ClientOperation::Range }
}

/// Returns the operation of an action on a lease.
#[must_use]
pub const fn on_lease(action: &LeaseAction) -> ClientOperation {
    match action {
        LeaseAction::Grant { .. } => ClientOperation::Lease,
        LeaseAction::Renew => ClientOperation::Renew,
        LeaseAction::Revoke => ClientOperation::Revoke,
        LeaseAction::Read => ClientOperation::Get,
    }
}

/// Returns the operation of an action on a permission.
#[must_use]
pub const fn on_permission(action: &Action) -> ClientOperation {
    if matches!(action, Action::Get) { ClientOperation::Access } else { ClientOperation::Permit }
}
