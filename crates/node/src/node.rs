//! The trait that a Raft implementation implements.

use crate::{Event, Host, MessageFacts, NodeId, Start, Term};
use core::fmt::Debug;

/// The Raft state machine of one server, from its start to its crash.
///
/// # Rules
///
/// - **Be deterministic.** The same events must cause the same actions. Take the time from [`Host::now`],
///   timeouts from [`Host::set_timer`] and other randomness from [`Start::seed`]. Use no threads, and do not
///   let the order of a hash map decide the order of actions.
/// - **Keep all state in the node.** A crash drops it, and [`Node::start`] makes a new one from the disk.
/// - **Wait for the disk.** [`Host::persist`] only begins a write. Hold back every message that promises
///   something until [`Event::Durable`] arrives, or declare
///   [`BlockingStorage`](crate::Convention::BlockingStorage).
/// - **Act in the order in which things happen.** The checks run after every action: report that you lead
///   before you send as the leader, and persist or report an entry before you commit it.
///
/// A panic crashes this node only, and violates the property `no_panic`. That event's actions are lost.
/// An endless loop or an abort violates it too, but may end the whole process, with a replay line.
pub trait Node: Send + Sized + 'static {
    /// A message between nodes. The simulator delays, drops and duplicates it, but never changes or
    /// serializes it. Reports show its `Debug` text.
    type Message: Clone + Debug + Send + Sync + 'static;

    /// What all nodes of an [`Implementation`](crate::Implementation) share. Often `()`.
    type Settings: Send + Sync + 'static;

    /// Starts a node from its durable state. The state machine already holds the snapshot, if there is one.
    fn start(settings: &Self::Settings, start: &Start, host: &mut impl Host<Self::Message>) -> Self;

    /// Handles one event. Ignore those that you have no use for.
    fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>);

    /// Returns the leader that this node knows of, which may be itself. Clients are sent there.
    fn leader(&self) -> Option<NodeId>;

    /// Describes a message in the terms of the Raft paper, for checks, views and scenario steps that select
    /// messages.
    ///
    /// A heartbeat without a log position is an `AppendEntries` with `prev_index` 0, and its response has
    /// `match_index` 0. If a request or response for a vote, entries or a snapshot has no term, give 0: the
    /// host fills in the sender's. [`MessageFacts::other`] describes a kind that the paper lacks.
    fn describe(message: &Self::Message) -> MessageFacts;

    /// Returns a message's size on the wire in bytes, for scenarios that count traffic. The default is 64.
    fn size(message: &Self::Message) -> u32 {
        let _ = message;
        64
    }

    /// Changes the term in a granted vote or an `AppendEntries`, for the injected bugs that make a node
    /// accept stale messages. Called only if the node declares [`Feature::SetTerm`](crate::Feature::SetTerm).
    fn set_term(message: &mut Self::Message, term: Term) {
        let _ = message;
        let _ = term;
        panic!("the node declares the feature `set_term`, but does not implement `Node::set_term`");
    }

    /// Returns a copy of the node, if it can be cloned. The debugger and some searches need copies.
    /// A copy must share no mutable state with the node, as a cloned `Arc<Mutex<_>>` would.
    ///
    /// By default there is none: the simulator then starts a new node and replays the events, when it first
    /// uses a copy.
    fn duplicate(&self) -> Option<Self> {
        None
    }
}
