//! The event loop, and starting and stopping processes.

use crate::disk::Losses;
use crate::panics::{PanicReport, catch_panic};
use crate::queue::Key;
use crate::simulation::Simulation;
use crate::simulation::world::{Condition, Halt, SLAB, Scheduled, Stage, Status, TAG, TIMER, WRITE, World};
use crate::{DiskView, DropReason, Effects, Observer, Process, ProcessId, Record, Reply, TimerId};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    pub(crate) fn handle_panic(&mut self, report: PanicReport) {
        self.world.current_request = None;
        let Some(process) = self.world.acting.take() else {
            // No process was running, so this is a bug in the simulator or the observer, not in the protocol.
            panic!("{} (at {})", report.message, report.place);
        };
        if let Some(halt) = self.world.halted.take() {
            // The process had stopped before it panicked, so the panic did not happen.
            return self.crash_process(process, halt);
        }

        let keeps_machine = core::mem::take(&mut self.world.keeps_machine);
        let Losses { synced: synced_lost, .. } = if keeps_machine {
            self.kill_on_disk(process, None)
        } else {
            self.world.crash_disk(&mut self.observer, process, None)
        };
        let report = Box::new(report);
        self.world.emit(&mut self.observer, Record::Panicked { process, report, synced_lost });
        self.stop(process);
        self.world.end_sockets(&mut self.observer, process, keeps_machine);
    }

    /// Runs a handler of a process.
    #[inline]
    pub(crate) fn run_handler(&mut self, process: ProcessId, body: impl FnOnce(&mut P, &mut Effects<'_, P>)) {
        let Some(state) = &mut self.processes[process.index()] else { return };
        self.world.acting = Some(process);
        let mut fx = Effects { world: &mut self.world, observer: &mut self.observer, process };
        body(state, &mut fx);
        self.end_handler(process);
    }

    /// Lets a process handle a request, and replies in its place if it does not.
    pub(crate) fn run_request(&mut self, process: ProcessId, number: u64, request: P::Request) {
        self.run_handler(process, |state, fx| {
            fx.world.current_request = Some(number);
            state.on_request(request, fx);
            if let Some(number) = fx.take_request() {
                fx.reply(number, Reply::Handled);
            }
        });
    }

    /// Crashes a process if it stopped during its handler.
    #[inline(always)]
    fn end_handler(&mut self, process: ProcessId) {
        self.world.acting = None;
        if let Some(halt) = self.world.halted {
            self.world.halted = None;
            self.crash_process(process, halt);
        }
    }

    pub(crate) fn boot(&mut self, process: ProcessId) {
        let status = &mut self.world.status[process.index()];
        status.up = true;
        status.paused = false;
        status.life += 1;
        let life = status.life;
        self.world.disks[process.index()].is_owner_killed = false;
        self.world.emit(&mut self.observer, Record::Booted { process, life });

        let Self { world, processes, configs, observer } = self;
        world.acting = Some(process);
        // The process may write while it boots, so it reads a copy.
        let files = world.disks[process.index()].files().to_vec();
        let disk = DiskView { files: &files };
        let mut fx = Effects { world: &mut *world, observer, process };

        match catch_panic(|| P::boot(process, life, &configs[process.index()], &disk, &mut fx)) {
            Ok(state) => {
                processes[process.index()] = Some(state);
                world.acting = None;
                if let Some(halt) = world.halted.take() {
                    self.crash_process(process, halt);
                }
            }
            Err(report) => self.handle_panic(report),
        }
    }

    /// Crashes a process, at a storage operation or not.
    pub(crate) fn crash_process(&mut self, process: ProcessId, halt: Halt) {
        let is_kill = halt.operation.is_some() && self.world.disks[process.index()].faults.is_kill;
        if core::mem::take(&mut self.world.keeps_machine) || is_kill {
            return self.kill_process(process, halt);
        }

        let Losses { writes, synced, .. } = self.world.crash_disk(&mut self.observer, process, Some(halt));
        self.stop(process);
        let operation = halt.operation;
        self.world.emit(
            &mut self.observer,
            Record::Crashed { process, writes_lost: writes, synced_lost: synced, operation },
        );
        self.world.end_sockets(&mut self.observer, process, false);
    }

    /// Takes a process down: its memory, timers, backlog and send queues are lost. The caller has already
    /// applied the crash to its disk.
    pub(crate) fn stop(&mut self, process: ProcessId) {
        self.drop_unsent(process);
        let world = &mut self.world;
        self.processes[process.index()] = None;
        let status = &mut world.status[process.index()];
        status.up = false;
        status.paused = false;
        let backlog = core::mem::take(&mut status.backlog);

        for from in ProcessId::all(world.count) {
            world.network.note_loss(from, process);
        }
        for timer in world.timers_of(process) {
            timer.armed = false;
        }
        for what in backlog {
            if what & TAG == SLAB
                && let Scheduled::Message { id, .. } = world.take(what)
            {
                world.drop_message(&mut self.observer, id, DropReason::Down);
            }
        }
    }

    /// Executes the event of a key. Returns false if the key is outdated.
    #[inline]
    pub(crate) fn execute(&mut self, key: Key) -> bool {
        let what = key.what();
        let ran = match what & TAG {
            TIMER => self.timer_due(key, (what & !TAG) as usize),
            WRITE => self.write_due(key, ProcessId((what & 0xffff) as u16)),
            _ => self.pending_due(key, what),
        };
        self.world.stats.events += u64::from(ran);
        ran
    }

    #[inline]
    fn timer_due(&mut self, key: Key, index: usize) -> bool {
        let slot = &mut self.world.timers[index];
        if slot.queued != Some(key) {
            return false;
        }
        slot.queued = None;
        if !slot.armed {
            return false;
        }
        if slot.deadline > key.due() {
            self.world.enqueue_timer(index);
            return false;
        }
        if slot.held {
            return false;
        }

        slot.armed = false;
        self.world.now = key.due();
        let (process, timer) = World::<P>::timer_at(index);
        if self.world.status[process.index()].paused {
            self.world.push_backlog(process, key.what());
            return true;
        }
        self.fire(process, timer);
        true
    }

    #[inline]
    pub(crate) fn fire(&mut self, process: ProcessId, timer: TimerId) {
        if !self.world.timers[World::<P>::timer_index(process, timer)].is_quiet {
            self.world.emit(&mut self.observer, Record::TimerFired { process, timer });
        }
        self.run_handler(process, |p, fx| p.on_timer(timer, fx));
    }

    /// Drops a corrupted message on arrival. This happens even if the receiver is paused, because its network
    /// stack verifies the checksum.
    #[cold]
    fn corrupt_due(&mut self, key: Key, slot: u32) -> bool {
        self.world.now = key.due();
        let (id, ..) = self.world.take_message(slot);
        let reason = if self.is_up(id.to) { DropReason::Corrupt } else { DropReason::Down };
        self.world.drop_message(&mut self.observer, id, reason);
        true
    }

    #[inline]
    fn pending_due(&mut self, key: Key, slot: u32) -> bool {
        let world = &mut self.world;
        // Most events are messages to a running process, so check for them first and leave the rest to a jump
        // table.
        if let Scheduled::Message {
            id, message, condition: Condition::Undecided | Condition::Intact, ..
        } = &world.slab[slot as usize]
        {
            let to = id.to;
            let Status { up, paused, .. } = world.status[to.index()];
            if up && !paused && !P::is_segment(message) {
                world.now = key.due();
                let Scheduled::Message { id, message, .. } = world.take(slot) else {
                    unreachable!("the entry is a message")
                };
                let position = P::position(&message);
                if position != 0 && !world.passes(&mut self.observer, id, position) {
                    return true;
                }

                world.stats.delivered += 1;
                // Computing the facts can panic, and this is the receiver's code.
                world.acting = Some(to);
                world.emit_delivered(&mut self.observer, id, &message);
                // `run_handler` would copy the message into its closure.
                if let Some(state) = &mut self.processes[to.index()] {
                    state.on_message(
                        id.from,
                        message,
                        &mut Effects { world, observer: &mut self.observer, process: to },
                    );
                }
                self.end_handler(to);
                return true;
            }
        }

        self.pending_due_slow(key, slot)
    }

    /// Handles all other entries of the slab.
    fn pending_due_slow(&mut self, key: Key, slot: u32) -> bool {
        let world = &mut self.world;
        let (process, room) = match &world.slab[slot as usize] {
            Scheduled::Vacant => unreachable!("the queue refers to a vacant slot"),
            Scheduled::Cancelled => {
                world.take(slot);
                return false;
            }
            Scheduled::Message { condition: Condition::Corrupt, .. } => return self.corrupt_due(key, slot),
            Scheduled::Message { id, message, .. } if P::is_segment(message) && world.takes_segment(id) => {
                world.now = key.due();
                self.segment_due(slot);
                return true;
            }
            &Scheduled::Sockets { process } => {
                world.now = key.due();
                world.take(slot);
                self.sockets_due(process);
                return true;
            }

            Scheduled::Message { id, .. } => (id.to, world.has_backlog_room(id.to)),
            Scheduled::Synced { process, .. } | Scheduled::Request { process, .. } => (*process, true),
        };

        world.now = key.due();
        let Status { up, paused, life, .. } = world.status[process.index()];
        if paused && room {
            if let Scheduled::Message { stage, .. } = &mut world.slab[slot as usize] {
                *stage = Stage::Waiting;
            }
            world.push_backlog(process, SLAB | slot);
            return true;
        }

        match world.take(slot) {
            Scheduled::Message { id, .. } => {
                let reason = if paused { DropReason::Overflow } else { DropReason::Down };
                world.drop_message(&mut self.observer, id, reason);
            }
            // A process is not notified of syncs that it issued before a crash.
            Scheduled::Synced { life: issued_in, write, outcome, .. } if up && issued_in == life => {
                self.run_sync_handler(process, write, outcome);
            }
            Scheduled::Request { number, request, .. } if up => self.run_request(process, number, request),
            Scheduled::Synced { .. } | Scheduled::Request { .. } => {}
            Scheduled::Vacant | Scheduled::Cancelled | Scheduled::Sockets { .. } => {
                unreachable!("they are handled above")
            }
        }
        true
    }
}
