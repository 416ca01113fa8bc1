//! Reads a simulation with held links and stalled disks, for a search that picks each event itself.

use crate::simulation::Simulation;
use crate::simulation::world::timers::Timer;
use crate::simulation::world::{SLAB, Scheduled, TAG};
use crate::{MessageId, Observer, Process, ProcessId, VirtualTime};
use core::hash::{Hash, Hasher};

#[doc(hidden)]
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns a copy of the simulation with another observer.
    #[must_use]
    pub fn watched_by<Q: Observer<P::Facts, P::Note>>(&self, observer: Q) -> Simulation<P, Q> {
        let mut world = self.world.clone();
        world.interest = observer.interest();
        Simulation { world, processes: self.processes.clone(), configs: self.configs.clone(), observer }
    }

    /// Returns the messages that a link holds back, oldest first.
    pub fn held_contents(
        &self,
        from: ProcessId,
        to: ProcessId,
    ) -> impl Iterator<Item = (MessageId, &P::Message)> {
        self.world.network.link(from, to).waiting.iter().map(|slot| {
            let Scheduled::Message { id, message, .. } = &self.world.slab[*slot as usize] else {
                unreachable!("only messages are held")
            };
            (*id, message)
        })
    }

    /// Returns when one of the first `count` processes next gets an event that nothing holds back. Syncs do
    /// not count.
    pub fn next_unheld(&self, count: u16) -> Option<VirtualTime> {
        let timers = &self.world.timers[..usize::from(count) * P::TIMERS.len()];
        let timers = timers.iter().filter(|timer| timer.armed && !timer.held).map(|timer| timer.deadline);
        let others = self.queued().filter(|(_, scheduled)| match scheduled {
            Scheduled::Vacant | Scheduled::Cancelled => false,
            Scheduled::Message { id, .. } => id.to.0 < count,
            Scheduled::Synced { process, .. }
            | Scheduled::Request { process, .. }
            | Scheduled::Sockets { process } => process.0 < count,
        });
        timers.chain(others.map(|(due, _)| due)).min()
    }

    /// Hashes what the world keeps for a process: its status, timers, disk, and notifications of syncs.
    ///
    /// The process must not be paused, its disk must be stalled with a constant delay of notifications, and
    /// its held timers must stay held. Messages, scheduled requests and the settings of its clock are not
    /// hashed.
    pub fn hash_surroundings(&self, process: ProcessId, state: &mut impl Hasher) {
        let status = &self.world.status[process.index()];
        assert!(!status.paused, "the backlog of a paused process is not hashed");
        (status.up, status.life).hash(state);

        for timer in &self.world.timers[process.index() * P::TIMERS.len()..][..P::TIMERS.len()] {
            let Timer {
                armed,
                held,
                deadline,
                delay,
                ordinals,
                pins,
                queued: _,
                range: _,
                is_pinned: _,
                is_quiet: _,
            } = timer;
            (armed, held).hash(state);
            if !held {
                (armed.then_some(deadline), delay, ordinals, pins).hash(state);
            }
        }

        self.world.disks[process.index()].hash_stalled(state);
        let notification = |(due, scheduled): (VirtualTime, &Scheduled<P>)| match *scheduled {
            Scheduled::Synced { process: of, life, write, outcome } if of == process => {
                Some((write, life, due, outcome))
            }
            _ => None,
        };
        let mut notifications: Vec<_> = self.queued().filter_map(notification).collect();
        crate::order::sort_by_key(&mut notifications, |(write, ..)| *write);
        notifications.hash(state);
    }

    /// Returns the entries of the slab that are in the queue, in arbitrary order.
    fn queued(&self) -> impl Iterator<Item = (VirtualTime, &Scheduled<P>)> {
        let keys = self.world.queue.keys().filter(|key| key.what() & TAG == SLAB);
        keys.map(|key| (key.due(), &self.world.slab[key.what() as usize]))
    }
}
