//! The phase of a client, and its current request.
//!
//! Must not know how answers are handled.

use crate::wire::{RequestId, Script};

/// The request in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Exchange {
    pub(super) id: RequestId,
    pub(super) server: u16,
    /// The number of leader hints followed since the last wait.
    pub(super) hints_followed: u32,
    /// Whether the client waits before the next attempt, because the last one was refused.
    pub(super) is_waiting: bool,
}

impl Exchange {
    /// Returns whether the first attempt is the only one, and the client did not have to wait after it.
    pub(super) const fn is_fresh(&self) -> bool {
        self.id.attempt == 0 && !self.is_waiting
    }
}

/// The state of an operation that needs a new session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Not called yet. It is called once the session is open.
    Planned,
    /// Called, but not sent to any server.
    Called,
    /// Sent in a session that has since expired.
    Sent,
}

/// What a client is doing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// Not started, or without a script to run.
    Idle,
    /// Pausing before the next operation.
    Thinking,
    /// Opening a session for an operation.
    Opening { script: Script, stage: Stage, exchange: Exchange },
    /// Waiting for the answer to an operation.
    Asking { script: Script, exchange: Exchange },
    /// Finished, until it is started again.
    Done,
}

impl Phase {
    /// Returns whether an operation was called and has not ended.
    pub(super) const fn has_called(&self) -> bool {
        match self {
            Self::Asking { .. } => true,
            Self::Opening { stage, .. } => !matches!(stage, Stage::Planned),
            Self::Idle | Self::Thinking | Self::Done => false,
        }
    }

    /// Returns whether a server may have received the operation.
    pub(super) const fn has_sent(&self) -> bool {
        match self {
            Self::Asking { .. } => true,
            Self::Opening { stage, .. } => matches!(stage, Stage::Sent),
            Self::Idle | Self::Thinking | Self::Done => false,
        }
    }

    /// Returns the only server to ask, if the script names one.
    pub(super) const fn only(&self) -> Option<u16> {
        match self {
            Self::Opening { script, .. } | Self::Asking { script, .. } => script.to,
            Self::Idle | Self::Thinking | Self::Done => None,
        }
    }

    pub(super) const fn exchange_mut(&mut self) -> Option<&mut Exchange> {
        match self {
            Self::Opening { exchange, .. } | Self::Asking { exchange, .. } => Some(exchange),
            Self::Idle | Self::Thinking | Self::Done => None,
        }
    }
}
