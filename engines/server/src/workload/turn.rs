//! Gives the data models all that they need to draw one call, so that they need no simulation.
//!
//! Each draw is keyed by its purpose and by the number of the operation. Drawing twice for one purpose
//! therefore gives the same number, and a new draw changes no other one.

use super::{Knowledge, knowledge};
use crate::server::ConnectedServer;
use crate::task::bytes;
use core::mem::take;
use seaworthy_kv::{Decision, Draws, Workload};
use seaworthy_node::ClientOperation;
use seaworthy_record::record::Bytes;
use seaworthy_runner::adapter::program::Fx;
use sim_core::VirtualTime;

/// The purpose of a draw. Digests depend on these numbers. The lower ones are those of
/// [`Purpose`](seaworthy_kv::Purpose).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Draw {
    Think = 32,
    Move = 33,
    Position = 34,
    Depth = 35,
    IsLarge = 36,
    Size = 37,
    IsAhead = 38,
    IsAbandoned = 39,
    Kind = 40,
    /// This and the next two are free for the call whose `Kind` was drawn.
    First = 41,
    Second = 42,
    Third = 43,
    IsHeld = 46,
    Hold = 47,
    WatchLifetime = 48,
    WatchStartKind = 49,
    WatchStart = 50,
}

/// One operation of one client of the workload.
pub(crate) struct Turn<'a> {
    pub(crate) client: u16,
    /// Counts the operations of that client from 1.
    pub(crate) operation: u64,
    pub(crate) now: VirtualTime,
    pub(crate) workload: &'a Workload,
    pub(crate) server: &'a ConnectedServer,
    /// Returns the random number for a purpose and a key, below a bound.
    pub(super) random: &'a dyn Fn(u32, u64, u64) -> u64,
}

impl Turn<'_> {
    /// Draws a number below `bound`, or 0 if there is none.
    pub(crate) fn below(&self, purpose: Draw, bound: u64) -> u64 {
        (self.random)(purpose as u32, self.operation, bound.max(1))
    }

    pub(crate) fn one_in(&self, purpose: Draw, count: u64) -> bool {
        self.below(purpose, count) == 0
    }

    /// Draws one of these choices by its weight, or `None` for a call of the workload's `mix`.
    pub(crate) fn choose_besides_mix<T: Copy>(&self, choices: &[(u32, T)]) -> Option<T> {
        let mix = self.workload.mix;
        let weights =
            choices.iter().map(|(weight, _)| *weight).chain([mix.get, mix.put, mix.cas, mix.delete]);

        let mut left = self.below(Draw::Kind, weights.map(u64::from).sum());
        for (weight, choice) in choices {
            match left.checked_sub((*weight).into()) {
                Some(rest) => left = rest,
                None => return Some(*choice),
            }
        }
        None
    }

    /// Returns the value that only this operation writes.
    pub(crate) fn value(&self) -> Bytes {
        bytes(&format!("{}.{};", self.client, self.operation))
    }

    pub(crate) fn offers(&self, operation: ClientOperation) -> bool {
        self.server.offer.offers(operation)
    }
}

impl Draws for &Turn<'_> {
    fn below(&mut self, which: Decision, bound: u64) -> u64 {
        (self.random)(which.purpose_code(), which.which(), bound)
    }
}

/// Lets `decide` make the draws of one operation in a run.
pub(crate) fn with_turn<T>(
    client: u16,
    operation: u64,
    workload: &Workload,
    server: &ConnectedServer,
    fx: Fx<'_, '_>,
    decide: impl FnOnce(&Turn<'_>, &mut Knowledge) -> T,
) -> T {
    // The knowledge and the random numbers cannot both be borrowed from `fx`.
    let mut known = take(knowledge(fx));
    let now = fx.now();
    let random = |purpose, which, bound| fx.draw(purpose, which, bound);
    let decision = decide(&Turn { client, operation, now, workload, server, random: &random }, &mut known);
    *knowledge(fx) = known;
    decision
}
