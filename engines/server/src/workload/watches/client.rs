//! The watches of a client, which run next to its calls.
//!
//! The *main watch* lasts until the server ends it, and the next one then goes to the next node. At the end
//! of a run it must report a new write. The others each last a few election timeouts, from a position that is
//! drawn near the highest known one, long before it, or in the future. They ask the node of the main watch,
//! so that they can share its connection, and move on if they get no events there.
//!
//! The admin client watches from a position only to see whether a node serves that operation. Its watch ends
//! at the first event.

use crate::server::ConnectedServer;
use crate::state::{clients, note_success, state};
use crate::task::{Job, Outbox, Reply, Served, Task};
use crate::workload::knowledge;
use crate::workload::turn::Draw;
use core::mem::take;
use seaworthy_kv::ServerWork;
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_record::record::{ClientNote, Stream, StreamEntry};
use seaworthy_runner::adapter::program::Fx;
use sim_core::{ProcessId, Span, VirtualTime};

/// The shortest pause between two watches, in nanoseconds.
const PAUSE: u64 = 100_000_000;

/// How often that pause doubles if they end without an event.
const DOUBLINGS_MAX: u32 = 4;

const SILENCE: &str = "it delivered no event";

/// How long the main watch may take to connect.
const CONNECT_MAX: Span = Span::from_secs(5);

/// The longest time of another watch, in shortest election timeouts.
const LIFETIME_MAX: u64 = 4;

/// How far before the highest known position a recent one is at most, and how far after it a future one.
const RECENT: u64 = 4;
const FUTURE: u64 = 20;

/// The numbers of the main watch, and of the admin client's watch.
const MAIN_WATCH: usize = 0;
const ADMIN_WATCH: usize = 1;

/// The client that runs the watches.
pub(crate) struct Owner<'a> {
    pub(crate) id: u16,
    pub(crate) server: &'a ConnectedServer,
    pub(crate) outbox: &'a mut Outbox,
    /// Whether its workload has calls left.
    pub(crate) is_working: bool,
    /// The node of its open call, if it is repeating that call.
    pub(crate) repeats_at: Option<ProcessId>,
}

/// The watches of one client, by their numbers.
#[derive(Clone, Default)]
pub(crate) struct Watches {
    slots: Vec<Slot>,
    is_of_admin_client: bool,
    /// The number that its records have selected.
    selected: usize,
    /// How long those with even numbers wait after each event.
    pause: Span,
    /// How many it has begun.
    begun: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Activity {
    #[default]
    Idle,
    /// The next watch begins at this time.
    Due(u64),
    /// The client works on the task with this number.
    Running(u64),
}

/// A series of watches that share one number.
#[derive(Clone, Default)]
pub(super) struct Slot {
    pub(super) activity: Activity,
    /// When the running one ends, unless it is the main watch.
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

impl Slot {
    const fn due(&self) -> Option<u64> {
        if let Activity::Due(time) = self.activity { Some(time) } else { None }
    }

    /// Ends the running watch, and plans the next one.
    pub(super) fn end(&mut self, now: u64) {
        self.activity = Activity::Due(now.saturating_add(PAUSE << self.empty.min(DOUBLINGS_MAX)));
        self.deadline = None;
        self.is_counted = false;
        self.ended += 1;
        self.empty += 1;
    }
}

impl Watches {
    /// Returns when the next one begins or ends.
    pub(crate) fn deadline(&self) -> Option<u64> {
        self.slots.iter().filter_map(|slot| slot.due().or(slot.deadline)).min()
    }

    /// Returns the number of the watch that runs as this task.
    pub(crate) fn of_task(&self, task: u64) -> Option<usize> {
        self.slots.iter().position(|slot| slot.activity == Activity::Running(task))
    }

    /// Lets the watches of a workload begin, unless they run already.
    pub(crate) fn start(&mut self, work: ServerWork, offer: &ServerOffer, now: u64) {
        self.pause = work.watch_pause;
        self.slots.resize(1 + work.watches as usize, Slot::default());

        let first = usize::from(!offer.offers(ClientOperation::Watch));
        for slot in self.slots[first..].iter_mut().filter(|slot| slot.activity == Activity::Idle) {
            slot.activity = Activity::Due(now);
        }
    }

    /// Begins and ends the watches whose time has come.
    pub(crate) fn on_time(&mut self, owner: &mut Owner<'_>, now: u64, fx: Fx<'_, '_>) {
        for watch in 0..self.slots.len() {
            let slot = &mut self.slots[watch];
            let is_due = slot.due().is_some_and(|time| time <= now);
            // The main watch outlasts the workload, because it must report a write at the end of the run.
            let is_wanted = watch == MAIN_WATCH || owner.is_working;
            if slot.deadline.is_some_and(|time| time <= now) {
                self.end(watch, None, now, fx);
            } else if is_due && is_wanted {
                self.begin(watch, owner, now, fx);
            } else if is_due {
                slot.activity = Activity::Idle;
            }
        }
    }

    fn begin(&mut self, watch: usize, owner: &mut Owner<'_>, now: u64, fx: Fx<'_, '_>) {
        self.begun += 1;
        let turn = usize::from(owner.id) + self.slots[MAIN_WATCH].ended;
        if watch == MAIN_WATCH {
            let node = state(fx).endpoint(turn);
            let client = fx.id();
            knowledge(fx).watchers.begin(client, node);
            return self.send(watch, Task::new(Job::Watch, node, CONNECT_MAX), None, owner, fx);
        }

        let highest = knowledge(fx).highest_position;
        let below = |purpose: Draw, bound| fx.draw(purpose as u32, self.begun, bound);
        let lifetime = draw_lifetime(owner.server.election_timeout_min(), &below);
        let position = draw_first_position(highest, &below);

        let slot = &mut self.slots[watch];
        slot.deadline = Some(now.saturating_add(lifetime.nanos()));
        slot.is_from_past = position <= highest;
        let node = state(fx).endpoint(turn + slot.empty.saturating_sub(1) as usize);
        let pause = if watch.is_multiple_of(2) { self.pause } else { Span::ZERO };
        let task = Task::new(Job::WatchFrom { position, pause }, node, lifetime);
        self.send(watch, task, Some(position), owner, fx);
    }

    /// Begins a task of the admin client if it is a watch. Returns any other task.
    pub(crate) fn begin_for_admin_client(
        &mut self,
        task: Task,
        owner: &mut Owner<'_>,
        now: u64,
        fx: Fx<'_, '_>,
    ) -> Option<Task> {
        let Job::WatchFrom { position, .. } = task.job else { return Some(task) };
        let deadline = Some(now.saturating_add(task.limit.nanos()));
        self.is_of_admin_client = true;
        self.slots = vec![Slot::default(); ADMIN_WATCH + 1];
        self.slots[ADMIN_WATCH] = Slot { deadline, is_counted: true, ..Slot::default() };
        self.send(ADMIN_WATCH, task, Some(position), owner, fx);
        None
    }

    /// Ends the admin client's watch, if there is one.
    pub(crate) fn end_for_admin_client(&mut self, error: Option<&str>, fx: Fx<'_, '_>) {
        let slots = take(&mut self.slots);
        let Some(slot) = slots.get(ADMIN_WATCH) else { return };
        self.note(ADMIN_WATCH, ClientNote::WatchEnds(error.map(Into::into)), fx);

        clients(fx).reply = Some(match slot.unserved {
            Some(_) => Reply::Unknown(error.unwrap_or(SILENCE).into()),
            None => Reply::Served(Served::default()),
        });
    }

    fn send(&mut self, watch: usize, task: Task, from: Option<u64>, owner: &mut Owner<'_>, fx: Fx<'_, '_>) {
        let stream = if owner.server.offer.is_log() { Stream::Log } else { Stream::Keys };
        let is_dense = owner.server.is_consecutive;
        let may_repeat = owner.server.redelivers;
        fx.note(ClientNote::Asks(task.node).into());
        self.note(watch, ClientNote::WatchBegins { stream, from, is_dense, may_repeat }, fx);
        self.slots[watch].activity = Activity::Running(owner.outbox.send(task.clone()));
        self.slots[watch].unserved = Some((task, fx.now()));

        // The watch has used the note that says where the open call has moved.
        if let Some(node) = owner.repeats_at {
            fx.note(ClientNote::Asks(node).into());
        }
    }

    pub(crate) fn end(&mut self, watch: usize, error: Option<&str>, now: u64, fx: Fx<'_, '_>) {
        if self.is_of_admin_client {
            return self.end_for_admin_client(error, fx);
        }
        if watch == MAIN_WATCH {
            let client = fx.id();
            knowledge(fx).watchers.end(client, error);
        }

        self.note(watch, ClientNote::WatchEnds(error.map(Into::into)), fx);
        // A watch from a known position has not answered unless it has delivered something.
        let silence = self.slots[watch].is_from_past.then_some(SILENCE);
        self.count(watch, error.or(silence), fx);
        self.slots[watch].end(now);
    }

    /// Takes an entry that a watch delivers.
    pub(crate) fn on_event(&mut self, watch: usize, entry: StreamEntry, offer: &ServerOffer, fx: Fx<'_, '_>) {
        self.slots[watch].empty = 0;
        self.count(watch, None, fx);

        let client = fx.id();
        let known = knowledge(fx);
        known.note_position(entry.position);
        if offer.is_log() {
            known.log.positions.insert(entry.position);
        }
        if watch == MAIN_WATCH {
            known.watchers.add_event(client, &entry);
        }
        self.note(watch, ClientNote::Watched(entry), fx);

        if let Some((task, began)) = self.slots[watch].unserved.take() {
            note_success(&task.job, task.node, began, fx);
        }
        if self.is_of_admin_client {
            self.end_for_admin_client(None, fx);
        }
    }

    /// Takes the claim of a watch that it has delivered all up to a position.
    pub(crate) fn on_progress(&mut self, watch: usize, position: u64, fx: Fx<'_, '_>) {
        self.note(watch, ClientNote::WatchReaches(position), fx);
    }

    fn count(&mut self, watch: usize, error: Option<&str>, fx: Fx<'_, '_>) {
        if !core::mem::replace(&mut self.slots[watch].is_counted, true) {
            let operation =
                if watch == MAIN_WATCH { ClientOperation::Watch } else { ClientOperation::WatchFrom };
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

/// Draws how long a watch from a position runs. `below` draws a number below a bound.
pub(super) fn draw_lifetime(election_timeout: Span, below: &dyn Fn(Draw, u64) -> u64) -> Span {
    let shortest = election_timeout.nanos() / 2;
    Span::from_nanos(
        shortest + below(Draw::WatchLifetime, election_timeout.nanos() * LIFETIME_MAX - shortest),
    )
}

/// Draws the position from which a watch begins: a recent, an old or a future one. It is at least 1.
pub(super) fn draw_first_position(highest: u64, below: &dyn Fn(Draw, u64) -> u64) -> u64 {
    let position = match below(Draw::WatchStartKind, 3) {
        0 => highest.saturating_add(1).saturating_sub(below(Draw::WatchStart, RECENT + 1)),
        1 => below(Draw::WatchStart, highest.max(1)),
        _ => highest.saturating_add(2 + below(Draw::WatchStart, FUTURE)),
    };
    position.max(1)
}
