//! What a description is ready for, and how a call waits for that.
//!
//! New bytes or new room repeat only the calls that wait for that description. Any other kind of change
//! repeats every waiting call. A [`Waiter`] keeps that cheap: while none of its descriptions is ready, the
//! call keeps waiting without reading its arguments again.
//!
//! A call that blocks on one description keeps it open, as on Linux. If another thread closes the descriptor
//! and gets its number again, the call still uses the old description.

use super::{ANY, BROKEN, DescriptionId, Events, READABLE, Resource, WRITABLE};
use crate::call::{Few, Incomplete, OnSignal, Result};
use crate::{Current, Kernel, TaskId};
use syscalls::Errno;

/// A call that waits.
#[derive(Clone, Debug)]
pub(super) struct Waiter {
    process: TaskId,
    watched: Watched,
    until: Option<u64>,
    on_signal: OnSignal,
}

/// The events that can end a wait.
#[derive(Clone, Debug)]
enum Watched {
    /// Those of one description, to which the call has a reference.
    Held(DescriptionId, Events),
    Any(Vec<(DescriptionId, Events)>),
}

impl Waiter {
    const fn held(&self) -> Option<DescriptionId> {
        if let Watched::Held(id, _) = self.watched { Some(id) } else { None }
    }

    fn watched(&self, index: usize) -> Option<(DescriptionId, Events)> {
        match &self.watched {
            Watched::Held(id, events) => (index == 0).then_some((*id, *events)),
            Watched::Any(all) => all.get(index).copied(),
        }
    }

    fn descriptions(&self) -> impl Iterator<Item = DescriptionId> {
        (0..).map_while(|index| self.watched(index)).map(|(id, _)| id)
    }
}

impl Kernel {
    /// Notes that a description may have become ready for some events.
    pub(super) fn wake(&mut self, id: DescriptionId, events: Events) {
        let waiting = self.descriptors.waited_for.range((id, TaskId(i32::MIN))..=(id, TaskId(i32::MAX)));
        for thread in Few::from_iter(waiting.map(|(_, thread)| *thread)) {
            self.wake_thread(thread);
        }
        self.tell_watchers(id, events);

        // It has been opened or closed, which calls on other descriptions may wait for.
        if events == ANY {
            self.note_change();
        }
    }
}

impl Current<'_> {
    /// Returns what a description is ready for.
    pub(super) fn readiness(&mut self, id: DescriptionId) -> Events {
        match self.description(id).resource {
            Resource::File(_) => READABLE | WRITABLE,
            Resource::Output(_) => WRITABLE,
            Resource::Pipe(pipe) => self.kernel.descriptors.pipes[&pipe].readiness(id),
            Resource::Counter => self.counter_readiness(id),
            Resource::Timer => self.timer_readiness(id),
            Resource::Signals => self.signals_readiness(id),
            Resource::Epoll => self.epoll_readiness(id),
            Resource::Socket => self.kernel.descriptors.sockets.readiness(id),
            Resource::Watches => self.kernel.descriptors.watches.readiness(id),
            Resource::Process(process) => self.process_readiness(process),
        }
    }

    /// Returns the description of a call that may block: the one that it has waited on, if it has.
    pub(super) fn held_description(&mut self, descriptor: i32) -> Result<DescriptionId> {
        let held = self.kernel.descriptors.waiters.get(&self.thread).and_then(Waiter::held);
        held.map_or_else(|| self.find_description(descriptor), Ok)
    }

    /// Turns `EAGAIN` into a wait for `events`, if the description blocks and its timeout has not passed.
    pub(super) fn or_wait<T>(&mut self, result: Result<T>, id: DescriptionId, events: Events) -> Result<T> {
        if !matches!(result, Err(Incomplete::Failed(Errno::EAGAIN))) || !self.description(id).is_blocking() {
            return result;
        }

        let span = self.kernel.descriptors.sockets.timeout(id, events);
        let until = self.timeout(span);
        if self.is_due(until) {
            return result;
        }
        let on_signal = if until.is_some() { OnSignal::Fails } else { OnSignal::Restarts };
        Err(self.wait_on(id, events, until, on_signal))
    }

    /// Waits until one description is ready or broken, and keeps it open.
    pub(super) fn wait_on(
        &mut self,
        id: DescriptionId,
        events: Events,
        until: Option<u64>,
        on_signal: OnSignal,
    ) -> Incomplete {
        self.kernel.descriptors.share(id);
        let watched = Watched::Held(id, events | BROKEN);
        self.begin_wait(Waiter { process: self.process, watched, until, on_signal })
    }

    /// Waits until any of several descriptions has one of its events.
    pub(super) fn wait_on_any(
        &mut self,
        watched: Vec<(DescriptionId, Events)>,
        until: Option<u64>,
    ) -> Incomplete {
        let on_signal = OnSignal::Fails;
        self.begin_wait(Waiter { process: self.process, watched: Watched::Any(watched), until, on_signal })
    }

    fn begin_wait(&mut self, waiter: Waiter) -> Incomplete {
        let wait = self.wait_for_change(waiter.until, waiter.on_signal);
        self.end_wait(self.thread);
        self.kernel.descriptors.waited_for.extend(waiter.descriptions().map(|id| (id, self.thread)));
        self.kernel.descriptors.waiters.insert(self.thread, waiter);
        wait
    }

    /// Returns the wait of a call that is made again, if nothing has happened that could end it.
    pub(crate) fn unchanged_wait(&mut self) -> Option<Incomplete> {
        let Waiter { until, on_signal, .. } = *self.kernel.descriptors.waiters.get(&self.thread)?;
        if self.is_due(until) || self.has_signal() {
            return None;
        }
        for index in 0.. {
            let Some((id, events)) = self.kernel.descriptors.waiters[&self.thread].watched(index) else {
                break;
            };
            if self.kernel.descriptors.descriptions.contains_key(&id) && self.readiness(id) & events != 0 {
                return None;
            }
        }
        Some(self.wait_for_change(until, on_signal))
    }

    /// Forgets the waits of the threads of this process, which end.
    pub(super) fn end_waits_of_process(&mut self) {
        let waiters = self.kernel.descriptors.waiters.iter();
        let own = waiters.filter(|(_, waiter)| waiter.process == self.process);
        for thread in Vec::from_iter(own.map(|(thread, _)| *thread)) {
            self.end_wait(thread);
        }
    }

    /// Forgets the wait of a thread whose call has ended.
    pub(crate) fn end_wait(&mut self, thread: TaskId) {
        let Some(waiter) = self.kernel.descriptors.waiters.remove(&thread) else { return };
        for id in waiter.descriptions() {
            self.kernel.descriptors.waited_for.remove(&(id, thread));
        }
        if let Some(id) = waiter.held() {
            self.release(id);
        }
    }
}
