//! The settings of a client that performs [scripts](crate::Script), and their outcomes.
//!
//! Must not know how a client performs them.

use crate::wire::Returned;
use sim_core::Span;

/// Settings of a client that performs scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScriptOptions {
    /// The total number of clients, including those of workloads (see
    /// [`Client::among`](crate::Client::among)). It keeps their processes apart.
    pub clients: u16,
    /// How long the client waits for an answer before it asks again; more than 0.
    pub timeout: Span,
    /// Whether the network may deliver a request twice. If so, the refusal of a write that was sent is never
    /// certain: a second copy may arrive after the server has become leader.
    pub doubles: bool,
}

/// The outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The operation was answered.
    Returned(Returned),
    /// It is unknown whether the operation took effect, or still will.
    Unknown,
    /// The operation did not take effect and never will.
    Refused {
        /// The leader, according to the server that refused. `None` if that server knew of none, or if no
        /// server refused: the time ran out, or the client was stopped, before the operation was sent.
        leader: Option<u16>,
    },
}

/// An operation that has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finished {
    /// Its number, unique within its client.
    pub number: u64,
    /// Its outcome.
    pub outcome: Outcome,
}
