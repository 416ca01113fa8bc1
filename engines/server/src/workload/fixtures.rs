//! A client whose random numbers a test chooses.

use super::turn::{Draw, Turn};
use crate::fixtures::server;
use crate::server::ConnectedServer;
use seaworthy_kv::Workload;
use seaworthy_node::ClientOperation;
use sim_core::VirtualTime;

/// The numbers that a test chooses. Any other draw gives its highest number, and so does a choice beyond it.
pub(super) type Choices<'a> = &'a [(Draw, u64)];

pub(super) fn chosen(choices: Choices<'_>, purpose: u32, bound: u64) -> u64 {
    let choice = choices.iter().find(|(draw, _)| *draw as u32 == purpose);
    choice.map_or(u64::MAX, |(_, number)| *number).min(bound - 1)
}

pub(super) struct Client {
    pub(super) number: u16,
    pub(super) workload: Workload,
    pub(super) server: ConnectedServer,
}

impl Client {
    /// Returns client 1 of a server with these operations.
    pub(super) fn of(operations: &[ClientOperation]) -> Self {
        Self { number: 1, workload: Workload::default(), server: server(operations) }
    }

    /// Calls `decide` with the client's seventh operation.
    pub(super) fn turn<T>(&self, choices: Choices<'_>, decide: impl FnOnce(&Turn<'_>) -> T) -> T {
        decide(&Turn {
            client: self.number,
            operation: 7,
            now: VirtualTime::from_nanos(100),
            workload: &self.workload,
            server: &self.server,
            random: &|purpose, _, bound| chosen(choices, purpose, bound),
        })
    }
}
