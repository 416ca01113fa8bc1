//! A call between two library nodes, or its reply, as a message of the simulator.

use crate::host::inference::ObservedCall;
use core::any::Any;
use seaworthy_record::record::MessageFacts;
use seaworthy_runner::adapter::program::ForeignMessage;
use std::sync::Arc;

/// A request or a reply.
#[derive(Debug)]
pub(crate) struct Packet {
    /// The life of the caller, and its number for the call.
    pub(crate) call: (u32, u64),
    pub(crate) kind: PacketKind,
    pub(crate) bytes: Vec<u8>,
}

#[derive(Debug)]
pub(crate) enum PacketKind {
    /// It waits until the call `after` is answered, unless that is 0.
    Request {
        method: usize,
        after: u64,
        observed: ObservedCall,
        /// What the records show of it.
        shown: MessageFacts,
    },
    Reply {
        is_ok: bool,
        facts: MessageFacts,
    },
}

impl Packet {
    /// Returns the packet that a message between programs is.
    pub(crate) fn of(message: Arc<dyn ForeignMessage>) -> Arc<Self> {
        let message: Arc<dyn Any + Send + Sync> = message;
        message.downcast().expect("all programs of a run have the same engine")
    }
}

impl ForeignMessage for Packet {
    fn facts(&self) -> MessageFacts {
        match &self.kind {
            PacketKind::Request { shown: facts, .. } | PacketKind::Reply { facts, .. } => *facts,
        }
    }

    fn size(&self) -> u32 {
        self.bytes.len().try_into().unwrap_or(u32::MAX)
    }
}
