//! Scripts: single operations that a host gives to a client, and their outcomes.
//!
//! Must not know how a client performs them.

use crate::wire::{Asked, Returned};
use sim_core::Span;

/// One operation for a client to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The operation. A write must have a key: clients open and close their sessions themselves.
    pub asked: Asked,
    /// The only server to ask, repeatedly until it answers; `None` for any server.
    pub to: Option<u16>,
    /// The time limit for an answer, from the call on.
    pub within: Span,
    /// The name of the key, for the host's records. The client does not use it.
    pub key_name: Option<Box<str>>,
}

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
