//! Disk and clock faults.

use crate::simulation::Simulation;
use crate::simulation::world::storage::{FLIP, LOSS};
use crate::{ClockChange, CrashPoint, FileId, Observer, Process, ProcessId, TimerId};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Completes the next sync that a stalled disk holds up.
    pub(super) fn complete_sync(&mut self, process: ProcessId) {
        let disk = &mut self.world.disks[process.index()];
        disk.released += 1;
        let last = disk.released;
        self.world.complete_syncs_now(process, last - 1, last);
    }

    /// Replaces an earlier misdirection of the same file.
    pub(super) fn misdirect(&mut self, process: ProcessId, file: FileId, offset: Option<u64>) {
        self.world.disks[process.index()].set_faults(|faults| {
            faults.misdirect.retain(|(other, _)| *other != file);
            faults.misdirect.push((file, offset));
        });
    }

    pub(super) fn arm_crash(&mut self, process: ProcessId, crash: Option<(u64, CrashPoint)>) {
        if crash.is_some() {
            self.world.stats.lost_at_crash_point = None;
        }
        self.world.disks[process.index()].set_faults(|faults| {
            faults.crash = crash;
            faults.kept = None;
            faults.is_kill = false;
        });
    }

    /// Ends a stall. Syncs that are overdue complete now, in order and before any other event that is due
    /// now.
    pub(super) fn unstall(&mut self, process: ProcessId) {
        let now = self.world.now;
        let disk = &mut self.world.disks[process.index()];
        if !core::mem::replace(&mut disk.stalled, false) {
            return;
        }
        disk.released = 0;
        let overdue = disk.syncs.iter().take_while(|sync| sync.key.due() <= now).count();
        self.world.complete_syncs_now(process, 0, overdue);
    }

    pub(super) fn flip(
        &mut self,
        process: ProcessId,
        location: (Option<FileId>, Option<u64>),
        bits: Option<u8>,
    ) {
        let durable = self.world.durable_files(process);
        let disk = &mut self.world.disks[process.index()];
        disk.flips += 1;
        let block = self.world.chance.damage(process, FLIP, disk.flips);
        disk.flip(&durable, location, bits, (block.0, block.1));
        if !self.world.status[process.index()].up {
            disk.apply_damage();
        }
    }

    pub(super) fn lose_file(&mut self, process: ProcessId, file: FileId) {
        let block = self.world.chance.damage(process, LOSS, self.world.now.nanos());
        self.world.disks[process.index()].lose_file(file, block.0, block.1);
    }

    pub(super) fn set_clock(&mut self, process: ProcessId, change: ClockChange) {
        let world = &mut self.world;
        let now = world.now;
        let timers = P::TIMERS.len();
        let deadlines = world.timers.iter().map(|timer| timer.deadline);
        world.clocks.change(process, world.count, change, now, timers, deadlines);
        let ids = (0..=u8::MAX).take(timers).map(TimerId);
        for timer in ids.filter(|timer| world.is_armed(process, *timer)).collect::<Vec<_>>() {
            let due = world.clocks.due(process, timer.0).max(now);
            world.arm(process, timer, due);
        }
    }
}
