//! The trait that connects a Raft library on tokio.

pub(crate) mod fields;
pub(crate) mod server;

use core::convert::Infallible;
use core::fmt::Debug;
use seaworthy_node::{Event, MessageFacts, NodeId, Payload, Refusal, Term};
#[cfg(doc)]
use seaworthy_node::{Feature, Node};
use server::{Server, Status};

/// A running Raft, from its start to its crash.
///
/// Implement the methods that return a future with `async fn`. Each call of one is a task of its own on the
/// node's runtime, so it may wait as long as it needs. A panic in any task violates `no_panic`. A crash drops
/// the adapter and all tasks.
///
/// Only `start`, `serve` and `propose` are required. Most further methods switch on more checks.
pub trait Adapter: Send + Sync + Sized + 'static {
    /// What one node sends to another. Use an `Arc` of it if it is not `Clone`.
    type Request: Clone + Debug + Send + Sync + 'static;

    /// The answer to a request. Use `()` if your Raft only [sends](Server::send) messages.
    type Reply: Clone + Debug + Send + Sync + 'static;

    /// What all nodes share. Often `()`.
    type Settings: Send + Sync + 'static;

    /// Starts the Raft from what the server has stored. Events wait until this returns, and
    /// [`Adapter::status`] is not called before. So do not wait here for an election.
    fn start(settings: &Self::Settings, server: Server<Self>) -> impl Future<Output = Self> + Send;

    /// Passes a request of another node to the Raft, and returns its reply if it has one.
    fn serve(&self, from: NodeId, request: Self::Request)
    -> impl Future<Output = Option<Self::Reply>> + Send;

    /// Passes a client's command to the Raft. The client gets its result when the command is applied.
    ///
    /// # Errors
    ///
    /// Only if the command can never take effect. If its fate is unknown, as when a leader steps down before
    /// the commit, return `Ok`.
    fn propose(&self, command: Payload) -> impl Future<Output = Result<(), Refusal>> + Send;

    /// Returns what the Raft says about itself, or `None` if it cannot be asked now.
    ///
    /// This is called each time that a task yields, so it must be quick and must not wait. The status may lag
    /// behind the Raft's messages and writes, because most roles are also inferred from those. It may be
    /// [partial](Status::UNKNOWN).
    fn status(&self) -> Option<Status> {
        None
    }

    /// Describes a request in the terms of the Raft paper, as [`Node::describe`] does. For a serde type, try
    /// [`request_by_names`](crate::request_by_names). By default, requests are undescribed.
    fn describe(request: &Self::Request) -> MessageFacts {
        let _ = request;
        MessageFacts::other("Request", 0)
    }

    /// Describes a reply, given the description of its request. [`reply_facts`] does that for most replies,
    /// and [`reply_by_names`](crate::reply_by_names) for serde types. By default, replies are undescribed.
    fn describe_reply(request: MessageFacts, reply: &Self::Reply) -> MessageFacts {
        let _ = request;
        let _ = reply;
        MessageFacts::other("Reply", 0)
    }

    /// Handles any other event, such as those of the [`Feature`]s that the node declares.
    ///
    /// # Errors
    ///
    /// To refuse a read, a change, a transfer or the sending of a snapshot. Except for a read, the refusal is
    /// dropped if the call has waited for time, the disk or another node. Scenarios then take the silence
    /// for a refusal.
    fn handle(&self, event: Event<Infallible>) -> impl Future<Output = Result<(), Refusal>> + Send {
        let _ = event;
        async { Ok(()) }
    }

    /// Changes the term of an `AppendEntries`. Called only if the node declares [`Feature::SetTerm`].
    fn set_term(request: &mut Self::Request, term: Term) {
        let _ = request;
        let _ = term;
        panic!("the node declares the feature `set_term`, but does not implement `Adapter::set_term`");
    }

    /// Changes the term of a granted vote. Called only if the node declares [`Feature::SetTerm`].
    fn set_reply_term(reply: &mut Self::Reply, term: Term) {
        let _ = reply;
        let _ = term;
        panic!("the node declares the feature `set_term`, but does not implement `Adapter::set_reply_term`");
    }
}

/// Describes a reply that has a term and says yes or no, as in the Raft paper.
///
/// A successful reply to `AppendEntries` acknowledges the log up to the request's last entry.
#[must_use]
pub fn reply_facts(request: MessageFacts, term: u64, is_success: bool) -> MessageFacts {
    match request {
        MessageFacts::RequestVote { .. } => MessageFacts::RequestVoteResponse { term, granted: is_success },
        MessageFacts::PreVote { .. } => MessageFacts::PreVoteResponse { term, granted: is_success },
        MessageFacts::AppendEntries { prev_index, entries, .. } if is_success => {
            let match_index = prev_index.saturating_add(entries.into());
            MessageFacts::AppendEntriesAccepted { term, match_index }
        }
        MessageFacts::AppendEntries { prev_index, .. } => {
            MessageFacts::AppendEntriesRefused { term, prev_index, conflict_index: 0, conflict_term: None }
        }
        MessageFacts::InstallSnapshot { index, offset, bytes, done, .. } => {
            let received = if is_success { offset.saturating_add(bytes.into()) } else { 0 };
            MessageFacts::InstallSnapshotResponse { term, index, received, installed: done && is_success }
        }
        _ => MessageFacts::other("Reply", term),
    }
}
