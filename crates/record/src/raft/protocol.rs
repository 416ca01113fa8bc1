//! The variant of Raft that a node follows, as far as the rules of its steps depend on it.

use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The options and features of a node. An option counts only if the node declares its feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Protocol {
    /// What the records show of the node.
    pub shown: Shown,
    /// The interval between its heartbeats.
    pub heartbeat: Span,
    /// Its shortest and its longest election timeout.
    pub election_timeout: (Span, Span),
    /// The longest time from the end of a write until the node learns of it.
    pub write_notice: Span,
    /// Whether it asks for pre-votes before an election.
    pub pre_vote: bool,
    /// What it does as a leader that hears from no quorum.
    pub without_quorum: WithoutQuorum,
    /// Whether it refuses votes after a message of its leader.
    pub is_sticky: bool,
    /// Whether it may serve reads under a lease.
    pub lease_reads: bool,
    /// Whether its priority in elections differs from 0.
    pub has_priority: bool,
    /// The most bytes of uncommitted commands that it holds as a leader.
    pub uncommitted_bytes: Option<u64>,
    /// The most messages with entries that it sends to a silent follower, unless its flow control is checked
    /// in full.
    pub in_flight_messages: Option<u32>,
    /// Whether it starts an election as a silent voter, whatever timers it uses.
    pub starts_elections: bool,
    /// The time within which it stops its heartbeats after a step-down or a removal, if it declares that.
    pub heartbeats_end: Option<Span>,
}

/// How much the records show of a node. Each level includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shown {
    /// Its messages. All else is inferred from them, and may be late.
    Messages,
    /// Its term and its role, after each step.
    Roles,
    /// Each change of its state, when it happens.
    State,
}

/// What a leader does when it hears from no quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WithoutQuorum {
    /// The node does not say.
    Unknown,
    /// It steps down.
    StepsDown,
    /// It stays the leader.
    Leads,
}
