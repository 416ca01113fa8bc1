//! The list of events that have yet to happen. Reading it changes nothing and is not recorded.

use crate::order;
use crate::queue::Key;
use crate::simulation::world::{SLAB, Scheduled, TAG, TIMER, World};
use crate::{MessageId, Process, ProcessId, TimerId, VirtualTime, WriteId};

/// An event that will happen unless something prevents it.
/// [`Simulation::pending_events`](crate::Simulation::pending_events) returns a list of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingEvent<F> {
    /// When it will happen.
    pub when: Due,
    /// What will happen.
    pub what: EventKind<F>,
}

/// When a pending event happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// At this time.
    At(VirtualTime),
    /// Once the link, timer or disk that holds it back is released.
    Released,
    /// Once the paused process is resumed.
    Resumed,
}

/// The kind of a pending event, with its details.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind<F> {
    /// A message arrives.
    Message {
        /// The message's ID.
        id: MessageId,
        /// Its contents ([`Process::facts`]).
        facts: F,
    },
    /// A timer fires.
    Timer {
        /// The process that it belongs to.
        process: ProcessId,
        /// The timer.
        timer: TimerId,
    },
    /// A disk completes a sync.
    Sync {
        /// The process that the disk belongs to.
        process: ProcessId,
        /// The write.
        write: WriteId,
    },
    /// A process is notified of a sync that its disk has completed.
    News {
        /// The process.
        process: ProcessId,
        /// The write.
        write: WriteId,
    },
    /// A process receives a request.
    Request {
        /// The process.
        process: ProcessId,
    },
}

impl<P: Process> World<P> {
    /// Returns every pending event, in the order that
    /// [`Simulation::pending_events`](crate::Simulation::pending_events) documents.
    pub(crate) fn pending_events(&self) -> Vec<PendingEvent<P::Facts>> {
        let mut scheduled: Vec<(Key, EventKind<P::Facts>)> = Vec::new();
        let mut others = Vec::new();
        for key in self.queue.keys().filter(|key| key.what() & TAG == SLAB) {
            scheduled.extend(self.event_kind(key.what()).map(|what| (key, what)));
        }

        for (index, slot) in (0..).zip(&self.timers).filter(|(_, slot)| slot.armed) {
            let (process, timer) = Self::timer_at(index as usize);
            let what = EventKind::Timer { process, timer };
            if slot.held {
                others.push(PendingEvent { when: Due::Released, what });
                continue;
            }
            // A timer that was re-armed may still have its old key in the queue. The key moves when it comes
            // up.
            let queued = slot.queued.filter(|key| key.due() == slot.deadline);
            let tie = || self.chance.tie(process, TIMER | index, slot.deadline);
            scheduled.push((queued.unwrap_or_else(|| Key::new(slot.deadline, tie(), TIMER | index)), what));
        }

        for (process, disk) in ProcessId::all(self.count).zip(&self.disks) {
            for (position, sync) in disk.syncs.iter().enumerate() {
                let what = EventKind::Sync { process, write: sync.id };
                if disk.stalled && position >= disk.released {
                    others.push(PendingEvent { when: Due::Released, what });
                } else {
                    scheduled.push((sync.key, what));
                }
            }
        }

        for (from, to) in self.network.held() {
            let held = self.network.link(from, to).waiting.iter().filter_map(|slot| self.event_kind(*slot));
            others.extend(held.map(|what| PendingEvent { when: Due::Released, what }));
        }
        for status in &self.status {
            let waiting = status.backlog.iter().filter_map(|what| match what & TAG {
                TIMER => {
                    let (process, timer) = Self::timer_at((what & !TAG) as usize);
                    Some(EventKind::Timer { process, timer })
                }
                _ => self.event_kind(*what),
            });
            others.extend(waiting.map(|what| PendingEvent { when: Due::Resumed, what }));
        }

        order::sort_by_key(&mut scheduled, |(key, _)| *key);
        let scheduled =
            scheduled.into_iter().map(|(key, what)| PendingEvent { when: Due::At(key.due()), what });
        scheduled.chain(others).collect()
    }

    /// Returns what a slab entry stands for, or `None` if it will not happen.
    fn event_kind(&self, slot: u32) -> Option<EventKind<P::Facts>> {
        match &self.slab[slot as usize] {
            Scheduled::Vacant | Scheduled::Cancelled | Scheduled::Sockets { .. } => None,
            Scheduled::Message { id, message, .. } => {
                Some(EventKind::Message { id: *id, facts: P::facts(message) })
            }
            // A process is not notified of syncs that it issued before a crash.
            Scheduled::Synced { process, life, write, .. } => {
                let status = &self.status[process.index()];
                let is_current = status.up && status.life == *life;
                is_current.then_some(EventKind::News { process: *process, write: *write })
            }
            Scheduled::Request { process, .. } => Some(EventKind::Request { process: *process }),
        }
    }
}
