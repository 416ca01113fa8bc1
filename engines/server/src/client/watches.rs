//! The watches of a client, which run next to its calls.
//!
//! Watch 0 lasts until the server ends it, and the next one then goes to the next node. At the end of a run
//! it must report a new write. The others each last a few election timeouts, from a position that is drawn
//! near the highest known one, long before it, or in the future. They ask the node of watch 0, so that they
//! can share its connection, and move on if they get no events there.
//!
//! The admin client watches from a position only to see whether a node serves that operation. Its watch ends
//! at the first event.

use super::worker::member;
use super::{Attempt, Caller, RETRY, Source, large_values};
use crate::state::{clients, note_success};
use crate::task::{Job, Reply, Served, Task};
use crate::workload::knowledge;
use seaworthy_checker::record::{ClientNote, Stream, StreamEntry};
use seaworthy_node::ClientOperation;
use seaworthy_runner::adapter::program::Fx;
use sim_core::{Span, VirtualTime};

/// The purposes of draws, after those of the worker.
const LIFETIME: u32 = 48;
const START_KIND: u32 = 49;
const START: u32 = 50;

/// How often the pause between two watches doubles if they end without an event.
const DOUBLINGS_MAX: u32 = 4;

const SILENCE: &str = "it delivered no event";

/// How long watch 0 may take to connect.
const CONNECT_MAX: Span = Span::from_secs(5);

/// The longest time of another watch, in shortest election timeouts.
const LIFETIME_MAX: u64 = 4;

/// How far before the highest known position a recent one is at most, and how far after it a future one.
const RECENT: u64 = 4;
const FUTURE: u64 = 20;

/// The number of the admin client's watch.
const ADMIN_WATCH: usize = 1;

/// The watches of one client, by their numbers.
#[derive(Clone, Default)]
pub(super) struct Watches {
    slots: Vec<Slot>,
    /// The number that its records have selected.
    selected: usize,
    /// How long those with even numbers wait after each event.
    pause: Span,
    /// How many it has begun.
    begun: u64,
}

/// A series of watches that share one number.
#[derive(Clone, Default)]
struct Slot {
    attempt: Attempt,
    /// When the running one ends, unless it is watch 0.
    deadline: Option<u64>,
    ended: usize,
    /// How many have ended since the last event.
    empty: u32,
    /// Whether the running one is in the tallies.
    is_counted: bool,
    /// Whether it has asked for a position that a client had seen.
    is_from_past: bool,
    /// Its task and its beginning, until its first event.
    unserved: Option<(Task, VirtualTime)>,
}

impl Watches {
    /// Returns when the next one begins or ends.
    pub(super) fn deadline(&self) -> Option<u64> {
        self.slots.iter().filter_map(|slot| slot.attempt.due().or(slot.deadline)).min()
    }

    /// Returns the number of the watch that runs as this task.
    pub(super) fn of_task(&self, task: u64) -> Option<usize> {
        self.slots.iter().position(|slot| slot.attempt == Attempt::Running(task))
    }

    fn count(&mut self, watch: usize, error: Option<&str>, fx: Fx<'_, '_>) {
        if !core::mem::replace(&mut self.slots[watch].is_counted, true) {
            let operation = if watch == 0 { ClientOperation::Watch } else { ClientOperation::WatchFrom };
            clients(fx).tallies.count_watch(operation, error);
        }
    }

    fn note(&mut self, watch: usize, note: ClientNote, fx: Fx<'_, '_>) {
        if core::mem::replace(&mut self.selected, watch) != watch {
            fx.note(ClientNote::SelectsWatch(watch.try_into().expect("a client has few watches")).into());
        }
        fx.note(note.into());
    }
}

impl Caller {
    /// Lets the watches of a workload begin, unless they run already.
    pub(super) fn start_watches(&mut self, now: u64) {
        let Source::Workload(worker) = &self.source else { return };
        let work = worker.server_work();
        let count = 1 + work.watches as usize;
        self.watches.pause = work.watch_pause;
        self.watches.slots.resize(count, Slot::default());

        let first = usize::from(!self.server.offer.offers(ClientOperation::Watch));
        for slot in self.watches.slots[first..].iter_mut().filter(|slot| slot.attempt == Attempt::None) {
            slot.attempt = Attempt::Due(now);
        }
    }

    /// Begins and ends the watches whose time has come.
    pub(super) fn tend_watches(&mut self, now: u64, fx: Fx<'_, '_>) {
        let is_working = matches!(&self.source, Source::Workload(worker) if worker.has_more_to_do());
        for watch in 0..self.watches.slots.len() {
            let slot = &mut self.watches.slots[watch];
            let is_due = slot.attempt.due().is_some_and(|time| time <= now);
            if slot.deadline.is_some_and(|time| time <= now) {
                self.end_watch(watch, None, now, fx);
            } else if is_due && (watch == 0 || is_working) {
                self.begin_watch(watch, now, fx);
            } else if is_due {
                slot.attempt = Attempt::None;
            }
        }
    }

    fn begin_watch(&mut self, watch: usize, now: u64, fx: Fx<'_, '_>) {
        self.watches.begun += 1;
        let failures =
            if watch == 0 { 0 } else { self.watches.slots[watch].empty.saturating_sub(1) as usize };
        let node = member(usize::from(self.id) + self.watches.slots[0].ended + failures, fx);

        let (task, from) = if watch == 0 {
            let client = fx.id();
            clients(fx).begin_watch(client, node);
            (Task::new(Job::Watch, node, CONNECT_MAX), None)
        } else {
            let timeout = self.server.election_timeout_min().nanos();
            let lifetime =
                timeout / 2 + fx.draw(LIFETIME, self.watches.begun, timeout * LIFETIME_MAX - timeout / 2);
            self.watches.slots[watch].deadline = Some(now.saturating_add(lifetime));

            let position = first_position(self.watches.begun, fx);
            self.watches.slots[watch].is_from_past = position <= knowledge(fx).highest_position;
            let pause = if watch.is_multiple_of(2) { self.watches.pause } else { Span::ZERO };
            (Task::new(Job::WatchFrom { position, pause }, node, Span::from_nanos(lifetime)), Some(position))
        };

        self.send_watch(watch, task, from, fx);
    }

    /// Begins the admin client's watch.
    pub(super) fn begin_admin_watch(&mut self, task: Task, position: u64, now: u64, fx: Fx<'_, '_>) {
        let deadline = Some(now.saturating_add(task.limit.nanos()));
        self.watches.slots = vec![Slot::default(); ADMIN_WATCH + 1];
        self.watches.slots[ADMIN_WATCH] = Slot { deadline, is_counted: true, ..Slot::default() };
        self.send_watch(ADMIN_WATCH, task, Some(position), fx);
    }

    /// Ends the admin client's watch, if there is one.
    pub(super) fn end_admin_watch(&mut self, error: Option<&str>, fx: Fx<'_, '_>) {
        let slots = core::mem::take(&mut self.watches.slots);
        let Some(slot) = slots.get(ADMIN_WATCH) else { return };
        self.watches.note(ADMIN_WATCH, ClientNote::WatchEnds(error.map(Into::into)), fx);

        clients(fx).reply = Some(match slot.unserved {
            Some(_) => Reply::Unknown(error.unwrap_or(SILENCE).into()),
            None => Reply::Served(Served::default()),
        });
    }

    fn send_watch(&mut self, watch: usize, task: Task, from: Option<u64>, fx: Fx<'_, '_>) {
        let stream = if self.server.offer.is_log() { Stream::Log } else { Stream::Keys };
        let is_dense = self.server.is_consecutive;
        let may_repeat = self.server.redelivers;
        fx.note(ClientNote::Asks(task.node).into());
        self.watches.note(watch, ClientNote::WatchBegins { stream, from, is_dense, may_repeat }, fx);
        self.watches.slots[watch].attempt = Attempt::Running(self.send(&task));
        self.watches.slots[watch].unserved = Some((task, fx.now()));

        // The watch has used the note that says where the open call has moved.
        if let Some(open) = self.open.as_ref().filter(|open| open.retries > 0) {
            fx.note(ClientNote::Asks(open.task.node).into());
        }
    }

    pub(super) fn end_watch(&mut self, watch: usize, error: Option<&str>, now: u64, fx: Fx<'_, '_>) {
        if let Source::AdminClient = self.source {
            return self.end_admin_watch(error, fx);
        }
        if watch == 0 {
            let client = fx.id();
            clients(fx).end_watch(client, error);
        }
        self.watches.note(watch, ClientNote::WatchEnds(error.map(Into::into)), fx);
        // A watch from a known position has not answered unless it has delivered something.
        let silence = self.watches.slots[watch].is_from_past.then_some(SILENCE);
        self.watches.count(watch, error.or(silence), fx);

        let slot = &mut self.watches.slots[watch];
        slot.attempt = Attempt::Due(now.saturating_add(RETRY << slot.empty.min(DOUBLINGS_MAX)));
        slot.deadline = None;
        slot.is_counted = false;
        slot.ended += 1;
        slot.empty += 1;
    }

    /// Takes an entry that a watch delivers.
    pub(super) fn on_event(&mut self, watch: usize, mut entry: StreamEntry, fx: Fx<'_, '_>) {
        if self.surroundings.has_large_values {
            entry.value.iter_mut().for_each(large_values::shorten);
        }
        self.watches.slots[watch].empty = 0;
        self.watches.count(watch, None, fx);

        let client = fx.id();
        let known = knowledge(fx);
        known.note_position(entry.position);
        if self.server.offer.is_log() {
            known.log.positions.insert(entry.position);
        }
        if watch == 0 {
            clients(fx).add_event(client, &entry);
        }
        self.watches.note(watch, ClientNote::Watched(entry), fx);

        if let Some((task, began)) = self.watches.slots[watch].unserved.take() {
            note_success(&task.job, task.node, began, fx);
        }
        if let Source::AdminClient = self.source {
            self.end_admin_watch(None, fx);
        }
    }

    /// Takes the claim of a watch that it has delivered all up to a position.
    pub(super) fn on_progress(&mut self, watch: usize, position: u64, fx: Fx<'_, '_>) {
        self.watches.note(watch, ClientNote::WatchReaches(position), fx);
    }
}

/// Draws the position from which the watch with this ordinal begins. It is at least 1.
fn first_position(ordinal: u64, fx: Fx<'_, '_>) -> u64 {
    let highest = knowledge(fx).highest_position;
    let position = match fx.draw(START_KIND, ordinal, 3) {
        0 => highest.saturating_add(1).saturating_sub(fx.draw(START, ordinal, RECENT + 1)),
        1 => fx.draw(START, ordinal, highest.max(1)),
        _ => highest.saturating_add(2 + fx.draw(START, ordinal, FUTURE)),
    };
    position.max(1)
}
