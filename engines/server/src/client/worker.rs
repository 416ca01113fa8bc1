//! Draws the tasks of a client of the workload, and the nodes that it asks.
//!
//! A client stays with a node that serves it, and moves to the next one after a refusal. After an unknown
//! outcome it may do either. Each draw is keyed by the number of the operation.

use super::further_calls::FurtherCalls;
use super::{large_values, records};
use crate::server::ConnectedServer;
use crate::state::{clients, state};
use crate::task::{Job, Reply, Task};
use crate::workload::queues::{self, Consumer};
use crate::workload::turn::with_turn;
use crate::workload::{knowledge, logs};
use core::mem::take;
use seaworthy_checker::record::{Action, Bytes, Call, Outcome, ReadKind};
use seaworthy_kv::{Decision, Key, LastSeen, Purpose, ServerWork, Value, Workload, choose};
use seaworthy_node::ClientOperation;
use seaworthy_runner::adapter::program::{Fx, KeyedDraws, call};
use sim_core::{Span, VirtualTime};

/// The purposes of draws. The lower numbers are those of [`Purpose`].
const THINK: u32 = 32;
const MOVE: u32 = 33;
const IS_LARGE: u32 = 36;
const SIZE: u32 = 37;

/// One of this many writes has a large value, if the workload has such values.
const LARGE_ONE_IN: u64 = 4;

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
    last_seen: LastSeen,
    further: FurtherCalls,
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
            last_seen: LastSeen::default(),
            further: FurtherCalls::default(),
            begun: 0,
            turn: id.into(),
            started: None,
            is_running: false,
            due: 0,
        }
    }

    pub(super) fn start(&mut self, now: u64, is_holding: bool, server: &ConnectedServer, fx: Fx<'_, '_>) {
        if self.started.is_none() {
            self.workload = offered(clients(fx).workload.clone().unwrap_or_default(), server);
        }
        if !self.is_running {
            let delay = if self.started.is_some() { 0 } else { self.workload.start.nanos() };
            let due = now.saturating_add(delay + self.pause(fx));
            // A slow consumer may still hold its message.
            self.due = if is_holding { self.due.max(due) } else { due };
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
        (min.nanos() + fx.draw(THINK, self.begun, max.nanos() - min.nanos() + 1)).max(1)
    }

    /// Draws the next task.
    pub(super) fn next(&mut self, server: &ConnectedServer, consumer: &mut Consumer, fx: Fx<'_, '_>) -> Task {
        self.begun += 1;
        let now = fx.now();
        let acknowledgement = with_turn(self.id, self.begun, &self.workload, server, fx, |turn, known| {
            consumer.draw_acknowledgement(turn, &mut known.queue)
        });
        if let Some((job, node)) = acknowledgement {
            return Task::new(job, node, self.workload.give_up);
        }

        let turn = super::further_calls::Turn {
            client: self.id,
            operation: self.begun,
            workload: &self.workload,
            server,
        };
        let job = self.further.draw(&turn, fx).unwrap_or_else(|| self.job_of_mix(server, fx));
        if server.is_cumulative {
            knowledge(fx).queue.begin(&job, now);
        }
        Task::new(job, state(fx).endpoint(self.turn), self.workload.give_up)
    }

    fn job_of_mix(&self, server: &ConnectedServer, fx: Fx<'_, '_>) -> Job {
        let which =
            Decision { client: self.id, operation: self.begun, purpose: Purpose::Operation, ordinal: 0 };
        let mut call = call(0, 0, choose(&self.workload, &self.last_seen, which, &mut KeyedDraws(fx)));

        if server.offer.is_log() {
            call.key = with_turn(self.id, self.begun, &self.workload, server, fx, |turn, known| {
                known.log.draw_position(turn, known.highest_position)
            });
        }
        if self.is_purging(fx.now()) {
            purge(&mut call, server, fx);
        }
        if let Action::Put(value) | Action::Cas(_, value) = &mut call.action
            && let Some(size) = self.large_size(fx)
        {
            *value = large_values::short_form(value, size);
        }
        job_of(call, server)
    }

    fn is_purging(&self, now: VirtualTime) -> bool {
        let elapsed = now.nanos() - self.started.unwrap_or(now).nanos();
        elapsed.checked_div(self.workload.server.purge.nanos()).is_some_and(|period| period % 2 == 1)
    }

    /// Draws whether a value is large, and its size. A third of those have the largest size.
    fn large_size(&self, fx: Fx<'_, '_>) -> Option<u64> {
        let most = u64::from(self.workload.server.value_size);
        if most < large_values::SIZE_MIN || fx.draw(IS_LARGE, self.begun, LARGE_ONE_IN) != 0 {
            return None;
        }

        let size = fx.draw(SIZE, self.begun, most * 3 / 2).clamp(large_values::SIZE_MIN, most);
        let total = clients(fx).large_bytes + size;
        if total > large_values::TOTAL_MAX {
            return None;
        }
        clients(fx).large_bytes = total;
        Some(size)
    }

    pub(super) fn learn(
        &mut self,
        job: &Job,
        reply: &Reply,
        now: u64,
        server: &ConnectedServer,
        consumer: &mut Consumer,
        fx: Fx<'_, '_>,
    ) {
        let (one_in, pause_min) = match reply {
            Reply::Served(_) => (MOVE_ONE_IN, 0),
            Reply::Unknown(_) => (MOVE_AFTER_UNKNOWN_ONE_IN, PAUSE_MIN),
            Reply::NoEffect(_) | Reply::Unconnected(_) => (1, PAUSE_MIN),
        };
        self.turn += usize::from(fx.draw(MOVE, self.begun, one_in) == 0);
        let hold = with_turn(self.id, self.begun, &self.workload, server, fx, |turn, _| {
            consumer.draw_hold(turn, job, reply)
        });
        self.due = now.saturating_add(self.pause(fx).max(pause_min) + hold);

        let time = fx.now();
        knowledge(fx).queue.end(job, reply, time);
        self.further.learn(job, reply);
        let Job::Key(call) = job else { return };
        let may_leave_value = match call.action {
            Action::Delete => reply.error().is_some(),
            _ => !job.is_read(),
        };
        if may_leave_value && self.workload.server.purge > Span::ZERO {
            clients(fx).unpurged.insert(call.key);
        }

        let seen = match (records::returned(call, reply).outcome, &call.action) {
            (Outcome::Read(value) | Outcome::Mismatch(value), _) => value,
            (Outcome::Done, Action::Put(value) | Action::Cas(_, value)) => Some(value.clone()),
            (Outcome::Done, _) => None,
            _ => return,
        };
        let key = Key(call.key.try_into().expect("the workload has drawn the key"));
        self.last_seen.set(key, seen.map(|Bytes(bytes)| Value::new(&bytes)));
    }
}

/// Turns a call into one that removes a message, or a key that may still exist. Once all keys are gone, reads
/// go on, and writes delete absent keys, so that the server still logs, compacts and takes snapshots.
fn purge(call: &mut Call, server: &ConnectedServer, fx: Fx<'_, '_>) {
    if server.offer.is_queue() {
        queues::purge(call);
    } else if let Some(key) = clients(fx).unpurged.pop_first() {
        call.key = key;
        call.action = Action::Delete;
    } else if call.action != Action::Get {
        call.action = Action::Delete;
    }
}

/// Returns a workload that puts in place of each operation that the server lacks.
fn offered(mut workload: Workload, server: &ConnectedServer) -> Workload {
    let mix = &mut workload.mix;
    mix.put += take(&mut mix.append) + take(&mut mix.put_empty);
    if !server.offer.offers(ClientOperation::CompareAndSwap) {
        mix.put += take(&mut mix.cas);
    }
    if !server.offer.offers(ClientOperation::Delete) {
        mix.put += take(&mut mix.delete);
    }
    workload.server = server.offered(workload.server);
    workload
}

/// Returns what a call means for a server.
pub(super) fn job_of(call: Call, server: &ConnectedServer) -> Job {
    match call.action {
        Action::Execute(_) | Action::Query(_) => Job::Key(Call { read: ReadKind::Log, ..call }),
        _ if server.offer.is_log() => logs::job_of(call, &server.offer),
        action if server.offer.is_queue() => queues::job_of(action),
        Action::Get if server.has_stale_reads => Job::Key(Call { read: ReadKind::Local, ..call }),
        _ => Job::Key(Call { read: ReadKind::Log, ..call }),
    }
}
