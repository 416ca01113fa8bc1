//! What a client exchanges with its host and with servers.
//!
//! Defines inputs, outputs, requests and answers. Must not know how a client handles them.

use crate::command::{Command, Key, Operation};
use crate::response::Response;
use crate::value::Value;
use sim_core::Span;

/// How a get is performed.
// Separate from the checker's `record::ReadKind`, so that the store and the checker can each be used without
// the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReadKind {
    /// As a command through the log.
    Log,
    /// By the leader, after a majority has confirmed that it leads (Ongaro §6.4).
    ReadIndex,
    /// By the leader while its lease is valid, which relies on the clocks (Ongaro §6.4.1).
    Lease,
    /// By any server, after it got a read index from the leader (Ongaro §6.4).
    Follower,
    /// By any server at once, from its applied state. Not linearizable: the value may be stale.
    Local,
}

impl ReadKind {
    /// Returns whether any server can answer, not only the leader.
    pub(crate) const fn is_by_any_server(self) -> bool {
        match self {
            Self::Log | Self::ReadIndex | Self::Lease => false,
            Self::Follower | Self::Local => true,
        }
    }
}

/// An operation that a client calls, as the history records it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Asked {
    /// A get.
    Read {
        /// The key.
        key: Key,
        /// How it is performed.
        by: ReadKind,
    },
    /// A put, compare-and-set, append or delete, or what the host's application gets through the log.
    Write(Operation),
    /// A query of the host's application outside the log.
    Query {
        /// The query, in the application's encoding.
        query: Value,
        /// How to read; never [`ReadKind::Log`].
        by: ReadKind,
    },
}

impl Asked {
    /// Returns how the operation is served.
    pub(crate) const fn by(&self) -> ReadKind {
        match self {
            Self::Read { by, .. } | Self::Query { by, .. } => *by,
            Self::Write(_) => ReadKind::Log,
        }
    }

    /// Returns whether the operation goes through the log, and so needs a session.
    pub(crate) const fn is_logged(&self) -> bool {
        matches!(self.by(), ReadKind::Log)
    }
}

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

/// Identifies a request among those of one client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId {
    /// The number of the request, from 1. Retries keep it.
    pub request: u64,
    /// The number of earlier attempts. A result counts for any attempt.
    pub attempt: u32,
}

/// A request from a client to a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    /// Identifies the request. The answer repeats it.
    pub id: RequestId,
    /// What the client asks for.
    pub body: Body,
}

/// What a request asks for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Body {
    /// Append a command to the log, and answer with the response of the state machine: [`Answer::Done`].
    Log(Command),
    /// Read outside the log: [`Answer::Read`].
    Read {
        /// The key.
        key: Key,
        /// How to read; never [`ReadKind::Log`].
        by: ReadKind,
    },
    /// Ask the host's application outside the log: [`Answer::Read`].
    Query {
        /// The query, in the application's encoding.
        query: Value,
        /// How to read; never [`ReadKind::Log`].
        by: ReadKind,
    },
}

/// A server's answer to a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// The command was applied, with this response.
    Done(Response),
    /// The result of a read outside the log.
    Read {
        /// The value; `None` if the key is absent.
        value: Option<Value>,
        /// The last log index that the answering machine had applied.
        index: u64,
    },
    /// The server does not lead, and did not accept this copy of the request. A server that accepted it and
    /// then lost its leadership answers [`Answer::Unavailable`].
    NotLeader {
        /// The leader, as far as the server knows.
        hint: Option<u16>,
    },
    /// The server cannot answer now. The request may still take effect later.
    Unavailable,
    /// The command's session does not exist; the same as [`Response::SessionExpired`].
    SessionExpired,
}

/// A client's timers. Setting a timer again replaces it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ClientTimer {
    /// The time between two operations.
    Think,
    /// The time until the client asks again.
    Timeout,
    /// The time until the client gives up an operation.
    GiveUp,
}

/// An input to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Start, or continue after a stop.
    Start,
    /// Perform a script, after all that are waiting. Only for clients of scripts. A stopped client performs
    /// it after its next start.
    Do(Script),
    /// A timer fired.
    Fired(ClientTimer),
    /// A server answered.
    Reply {
        /// The request.
        id: RequestId,
        /// The answer.
        answer: Answer,
    },
    /// Finish the operation that was sent, and start no other. One that was called but not sent is refused.
    Stop,
    /// The cluster was recovered from an earlier state, and may give the id of the session to another client.
    /// Treat the session as expired.
    SessionLost,
    /// Drop the waiting scripts, except this many at the front of the queue.
    ShortenQueue(usize),
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Returned {
    /// The response of the state machine: [`Response::Value`] for every read, and never [`Response::Stale`]
    /// or [`Response::SessionExpired`].
    pub response: Response,
    /// For a read outside the log, the last log index that the answering machine had applied.
    pub served: Option<u64>,
}

/// An output of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a request.
    Send {
        /// The server.
        server: u16,
        /// The request.
        request: Request,
    },
    /// Set a timer. The host draws the time.
    SetTimer {
        /// The timer.
        timer: ClientTimer,
        /// The shortest time.
        min: Span,
        /// The longest time.
        max: Span,
        /// The number of the operation that the timer is for, as a key for the draw.
        epoch: u64,
    },
    /// Cancel a timer. If it fires anyway, the client ignores it.
    CancelTimer(ClientTimer),
    /// For the history: an operation starts.
    Call {
        /// The calling process. A process has one operation at a time.
        process: u32,
        /// The number of the operation, unique within the client across all its processes.
        number: u64,
        /// The operation.
        asked: Asked,
    },
    /// For the history: an operation has a result.
    Return {
        /// The calling process.
        process: u32,
        /// The number of the operation.
        number: u64,
        /// The result.
        returned: Returned,
    },
    /// For the history: the outcome of an operation is unknown. It may have taken effect or still do so, but
    /// at most once. The process makes no more calls.
    Unknown {
        /// The calling process.
        process: u32,
        /// The number of the operation.
        number: u64,
    },
    /// For the history: the operation did not take effect and never will. The process can make more calls.
    /// Clients of workloads never report this.
    Refused {
        /// The calling process.
        process: u32,
        /// The number of the operation.
        number: u64,
        /// The leader according to the server that refused, valid or not; `None` if that server named none,
        /// or if no server refused.
        leader: Option<u16>,
    },
    /// The client has finished. This is its last output, unless it is started again.
    Done,
}
