//! Keeps the threads that may be able to run apart from those that wait, so that a turn looks at few.
//!
//! A thread is *parked* when a choice finds that it cannot run. Its time or a change then rouses it. Whatever
//! else lets a thread run, or adds one, must call [`Kernel::rouse`].

use crate::call::{Event, OnSignal, Wait};
use crate::stalls::UNTIL_RELEASED;
use crate::{Kernel, State, TaskId, Thread};
use sim_core::small_map::SmallSet;

/// The threads of a machine, by what they wait for. Each set may still have threads that have ended.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    /// The threads that are not parked.
    awake: SmallSet<TaskId>,
    /// The parked threads that wait for a time.
    sleepers: SmallSet<(u64, TaskId)>,
    /// Those that wait for a change, and the number of changes that they have seen.
    watchers: SmallSet<TaskId>,
    changes: u64,
    /// The threads of the last choice. It only saves an allocation.
    ready: Vec<TaskId>,
}

impl Queue {
    pub(super) fn new(first: TaskId) -> Self {
        Self { awake: SmallSet::from([first]), ..Self::default() }
    }
}

impl Kernel {
    /// Lets the next choice look at a thread.
    pub(crate) fn rouse(&mut self, id: TaskId) {
        let Some(thread) = self.threads.get_mut(&id) else { return };
        let queue = &mut self.scheduler.queue;
        if let Some(time) = thread.parked_until.take() {
            queue.sleepers.remove(&(time, id));
        }
        queue.awake.insert(id);
    }

    /// Does the same for all threads.
    pub(crate) fn rouse_all(&mut self) {
        for id in Vec::from_iter(self.threads.keys().copied()) {
            self.rouse(id);
        }
    }

    /// Lets a thread make its call again, if it waits.
    pub(crate) fn wake_thread(&mut self, id: TaskId) {
        if let Some(thread) = self.threads.get_mut(&id)
            && let State::Waits(_) = thread.state
        {
            thread.state = State::Calls;
            self.rouse(id);
        }
    }

    /// Rouses the threads whose time or change has come.
    fn rouse_due(&mut self) {
        while let Some(&(time, id)) = self.scheduler.queue.sleepers.first()
            && time <= self.now
        {
            self.scheduler.queue.sleepers.pop_first();
            self.rouse(id);
        }

        let changes = self.scheduler.changes;
        if core::mem::replace(&mut self.scheduler.queue.changes, changes) != changes {
            let mut watchers = core::mem::take(&mut self.scheduler.queue.watchers);
            for id in watchers.iter() {
                self.rouse(*id);
            }
            watchers.clear();
            self.scheduler.queue.watchers = watchers;
        }
    }

    fn can_run(&self, thread: &Thread) -> bool {
        if thread.paused_until > self.now {
            return false;
        }
        let State::Waits(Wait { event, until, on_signal }) = thread.state else { return true };

        matches!(event, Event::Change(seen) if seen != self.scheduler.changes)
            || until.is_some_and(|until| until <= self.now)
            || (on_signal != OnSignal::Continues && self.next_signal(thread).is_some())
    }

    /// Chooses the thread of the next turn.
    pub(super) fn choose(&mut self) -> Option<TaskId> {
        self.rouse_due();

        let last = self.scheduler.last;
        if let Some(thread) = self.threads.get(&last)
            && self.can_run(thread)
            && (thread.is_starting() || !self.random.one_in(self.scheduler.switch_one_in))
        {
            return Some(last);
        }

        let mut awake = core::mem::take(&mut self.scheduler.queue.awake);
        self.scheduler.queue.ready.clear();
        awake.retain(|id| self.sort_thread(*id));
        self.scheduler.queue.awake = awake;

        if self.scheduler.queue.ready.is_empty() {
            return None;
        }
        self.scheduler.last = *self.random.pick(&self.scheduler.queue.ready);
        Some(self.scheduler.last)
    }

    /// Counts a thread as ready, or parks it. Returns whether it stays awake.
    fn sort_thread(&mut self, id: TaskId) -> bool {
        let Some(thread) = self.threads.get(&id) else { return false };
        if self.can_run(thread) {
            self.scheduler.queue.ready.push(id);
            return true;
        }
        // What other threads do decides whether this one gets such a signal.
        if self.has_unblocked_signals(thread) {
            return true;
        }

        let time = next_time_of(thread, self.now);
        let queue = &mut self.scheduler.queue;
        if let State::Waits(Wait { event: Event::Change(_), .. }) = thread.state {
            queue.watchers.insert(id);
        }
        queue.sleepers.extend(time.map(|time| (time, id)));
        self.threads.get_mut(&id).expect("it was found above").parked_until = time;
        false
    }

    /// Returns the next time at which a thread may be able to run, after a choice has found none.
    pub(super) fn next_time_of_threads(&self) -> Option<u64> {
        let queue = &self.scheduler.queue;
        let is_current = |(time, id): &&(u64, TaskId)| {
            self.threads.get(id).is_some_and(|thread| thread.parked_until == Some(*time))
        };
        let of_parked = queue.sleepers.iter().find(is_current).map(|(time, _)| *time);
        let of_awake = queue.awake.iter().filter_map(|id| next_time_of(&self.threads[id], self.now));
        of_awake.chain(of_parked).min()
    }
}

/// Returns the time at which the pause or the wait of a thread ends.
const fn next_time_of(thread: &Thread, now: u64) -> Option<u64> {
    match thread.state {
        _ if thread.paused_until == UNTIL_RELEASED => None,
        _ if thread.paused_until > now => Some(thread.paused_until),
        State::Waits(wait) => wait.until,
        State::Computes | State::Calls => None,
    }
}
