//! Requests to a process that do not go through the network.

use core::any::Any;
use raft_node::{ChangeRequest, Payload};
use seaworthy_kv as kv;
use seaworthy_record::record::ReadKind;
use sim_core::ProcessId;
use std::sync::Arc;

/// A request of a scenario or a program to a process. It does not go through the network.
#[derive(Clone, Debug)]
pub enum Request {
    /// Propose a command.
    Propose {
        /// The command.
        command: Payload,
        /// The command as text, for the record. Without it the proposal is not recorded.
        text: Option<Box<str>>,
    },
    /// Start an election now.
    Campaign,
    /// Change the configuration.
    Change(Box<ChangeRequest>),
    /// Transfer the leadership.
    Transfer {
        /// To this node.
        to: ProcessId,
    },
    /// Choose a successor, and transfer the leadership to it.
    HandOver {
        /// The nodes that may become the leader.
        among: Vec<ProcessId>,
    },
    /// Forget the current leader.
    ForgetLeader,
    /// Read without a log entry.
    Read(Reading),
    /// Take a snapshot of the state machine now.
    Snapshot,
    /// Compact the log up to the latest snapshot.
    Compact {
        /// The number of covered entries to keep.
        keep: u64,
    },
    /// Send a snapshot even if it is not needed.
    SendSnapshot {
        /// To this node.
        to: ProcessId,
    },
    /// Treat a node as unreachable.
    Unreachable {
        /// The unreachable node.
        node: ProcessId,
    },
    /// Hold the state machine: apply nothing until released. With `false`, release it.
    HoldApplies(bool),
    /// Apply exactly one of the held entries.
    ApplyOne,
    /// Make a call, once earlier calls are done. For clients without a workload.
    Call(Box<kv::Script>),
    /// Drop the calls that a client has not begun, except this many at the front of its queue.
    ShortenQueue(usize),
    /// Start the workload of a client.
    Start,
    /// Let a client finish its current operation and begin no other.
    Stop,
    /// Let the threads of a program that stall go on now.
    EndStalls,
    /// Record what the threads of a program do.
    ShowThreads,
    /// Let a client give up its session, because a recovery may have lost it.
    ForgetSession,
    /// Send SIGTERM to a server, or let a program stop.
    Terminate,
    /// Let a program run the operation with this name.
    Administer(Box<str>),
    /// Let the admin client do this task, whose type only `seaworthy-server` knows.
    Operate(Arc<dyn Any + Send + Sync>),
}

/// A read without a log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reading {
    /// The key to read. Without it only the index of the read is recorded.
    pub key: Option<kv::Key>,
    /// The kind of read.
    pub kind: ReadKind,
}

impl Request {
    /// Returns a proposal that is recorded with its text.
    #[must_use]
    pub fn propose(command: &str) -> Self {
        Self::propose_as(command.as_bytes(), command)
    }

    /// Returns a proposal of `bytes` that is recorded as `text`.
    #[must_use]
    pub fn propose_as(bytes: &[u8], text: &str) -> Self {
        Self::Propose { command: Payload::new(bytes), text: Some(text.into()) }
    }
}
