//! Draws when a client of the workload calls, and which node it asks. The data models draw its calls.
//!
//! A client stays with a node that serves it, and moves to the next one after a refusal. After an unknown
//! outcome it may do either. Each draw is keyed by the number of the operation.

use crate::server::ConnectedServer;
use crate::state::{clients, state};
use crate::task::{Job, Reply, Task};
use crate::workload::{Draw, Memory, offered_workload, with_turn};
use seaworthy_kv::{ServerWork, Workload};
use seaworthy_runner::adapter::program::Fx;
use sim_core::{Span, VirtualTime};

/// A client moves to the next node after one of this many successes.
const MOVE_ONE_IN: u64 = 16;

/// It moves after one of this many unknown outcomes. So some clients stay with a node that is cut off or
/// paused, and see what it answers afterwards.
const MOVE_AFTER_UNKNOWN_ONE_IN: u64 = 2;

/// The shortest pause after an error, in nanoseconds. An error may take no time.
const PAUSE_MIN: u64 = 5_000_000;

#[derive(Clone, Debug)]
pub(super) struct Worker {
    id: u16,
    workload: Workload,
    /// The number of operations that it has begun.
    begun: u64,
    /// Chooses among the members.
    turn: usize,
    /// When it first started.
    started: Option<VirtualTime>,
    pub(super) is_running: bool,
    /// When its next operation begins.
    pub(super) due: u64,
}

impl Worker {
    /// Creates a client that gets its workload when it first starts.
    pub(super) fn new(id: u16) -> Self {
        Self {
            id,
            workload: Workload::default(),
            begun: 0,
            turn: id.into(),
            started: None,
            is_running: false,
            due: 0,
        }
    }

    pub(super) fn start(&mut self, now: u64, is_busy: bool, server: &ConnectedServer, fx: Fx<'_, '_>) {
        if self.started.is_none() {
            self.workload = offered_workload(clients(fx).workload.clone().unwrap_or_default(), &server.offer);
        }
        if !self.is_running {
            let delay = if self.started.is_some() { 0 } else { self.workload.start.nanos() };
            let due = now.saturating_add(delay + self.pause(fx));
            // A slow consumer may still hold its message.
            self.due = if is_busy { self.due.max(due) } else { due };
        }
        self.started.get_or_insert_with(|| fx.now());
        self.is_running = true;
    }

    /// Returns what it does besides the calls of its mix.
    pub(super) const fn server_work(&self) -> ServerWork {
        self.workload.server
    }

    pub(super) const fn time_limit(&self) -> Span {
        self.workload.give_up
    }

    pub(super) fn has_more_to_do(&self) -> bool {
        self.is_running && self.begun < self.workload.operations.into()
    }

    fn pause(&self, fx: Fx<'_, '_>) -> u64 {
        let (min, max) = self.workload.think;
        (min.nanos() + fx.draw(Draw::Think as u32, self.begun, max.nanos() - min.nanos() + 1)).max(1)
    }

    /// Draws the next task.
    pub(super) fn next(&mut self, memory: &mut Memory, server: &ConnectedServer, fx: Fx<'_, '_>) -> Task {
        self.begun += 1;
        let elapsed = self.started.map_or(Span::ZERO, |started| fx.now().since(started));
        let is_purging = is_purging(elapsed, self.workload.server.purge);
        let (job, node) = with_turn(self.id, self.begun, &self.workload, server, fx, |turn, known| {
            memory.draw(turn, known, is_purging)
        });
        let node = node.unwrap_or_else(|| state(fx).endpoint(self.turn));
        Task::new(job, node, self.workload.give_up)
    }

    /// Takes the result of its open task, and draws when and where the next one begins.
    pub(super) fn learn(
        &mut self,
        job: &Job,
        reply: &Reply,
        now: u64,
        memory: &mut Memory,
        server: &ConnectedServer,
        fx: Fx<'_, '_>,
    ) {
        let (one_in, pause_min) = reaction(reply);
        self.turn += usize::from(fx.draw(Draw::Move as u32, self.begun, one_in) == 0);

        let busy = with_turn(self.id, self.begun, &self.workload, server, fx, |turn, known| {
            memory.learn(turn, known, job, reply)
        });
        self.due = now.saturating_add(self.pause(fx).max(pause_min) + busy);
    }
}

/// Returns whether a client deletes everything now. It does so in every second period of its work.
fn is_purging(elapsed: Span, period: Span) -> bool {
    elapsed.nanos().checked_div(period.nanos()).is_some_and(|periods| periods % 2 == 1)
}

/// Returns after one of how many such replies a client moves to the next node, and its shortest pause.
const fn reaction(reply: &Reply) -> (u64, u64) {
    match reply {
        Reply::Served(_) => (MOVE_ONE_IN, 0),
        Reply::Unknown(_) => (MOVE_AFTER_UNKNOWN_ONE_IN, PAUSE_MIN),
        Reply::NoEffect(_) | Reply::Unconnected(_) => (1, PAUSE_MIN),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{found, refused};

    #[test]
    fn a_client_purges_in_every_second_period() {
        for (elapsed, period, expected) in
            [(4, 5, false), (5, 5, true), (9, 5, true), (10, 5, false), (5, 0, false)]
        {
            assert_eq!(is_purging(Span::from_secs(elapsed), Span::from_secs(period)), expected);
        }
    }

    #[test]
    fn a_client_always_leaves_a_node_that_refuses_and_pauses_after_any_error() {
        for (reply, expected) in [
            (found(""), (16, 0)),
            (Reply::timeout(), (2, PAUSE_MIN)),
            (refused(), (1, PAUSE_MIN)),
            (Reply::Unconnected(String::new()), (1, PAUSE_MIN)),
        ] {
            assert_eq!(reaction(&reply), expected);
        }
    }
}
