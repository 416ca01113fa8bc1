//! Counts the disk faults that took effect. A fault counts only if it affected an operation.
//!
//! Owns what each fault must do to count. Must not depend on where faults come from.

use seaworthy_outcome::DISK_FAULTS;
use seaworthy_record::record::Record;
use sim_core::{
    CrashMode, CrashPoint, DiskError, DiskQuality, Fault, FsyncMode, Interest, ProcessId, RecordKind,
    VirtualTime, WriteId,
};
use std::collections::VecDeque;

/// What is counted for each of [`DISK_FAULTS`], in the same order.
#[derive(Clone, Copy)]
enum DiskFault {
    /// A sync issued while the disk was slower or faster than at the beginning.
    Slow,
    /// A sync in progress while the disk was stalled.
    Held,
    /// A failed append or replacement.
    FailedAppend,
    /// A failed sync.
    FailedSync,
    /// An append or replacement that found the disk full, also if the disk was small from the beginning.
    Full,
    /// A flipped bit in a durable byte. The simulator refuses to flip others.
    Rot,
    /// An append whose bytes reached the disk in a wrong place. The simulator counts these, since no record
    /// shows them.
    Misdirected,
    /// A crash at a storage operation.
    CrashAt,
    /// A crash during a sync while the crash mode differed from the initial one. Does not count if the crash
    /// tore an operation: what is kept then does not depend on the crash mode.
    CrashMode,
    /// A sync that was reported as durable and was not.
    Lie,
    /// A disk that was wiped after something had become durable on it.
    Wipe,
}

/// The state of a disk, as far as the counts need it.
#[derive(Clone, Debug, Default)]
struct Disk {
    initial_quality: DiskQuality,
    initial_crash_mode: CrashMode,
    is_slow: bool,
    has_other_crash_mode: bool,
    is_stalled: bool,
    lies: bool,
    /// Whether the latest crash point tears its operation.
    tears: bool,
    /// Whether anything is durable on it.
    holds: bool,
    /// The syncs in progress, and whether each will be reported as durable without being so.
    syncs: VecDeque<(WriteId, bool)>,
}

/// Collects the counts during a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Disks {
    disks: Vec<Disk>,
    counts: [u64; DISK_FAULTS.len()],
}

impl Disks {
    pub(super) const INTEREST: Interest = Interest::of(&[
        RecordKind::Injected,
        RecordKind::Crashed,
        RecordKind::Panicked,
        RecordKind::WriteIssued,
        RecordKind::WriteDurable,
        RecordKind::WriteFailed,
        RecordKind::OperationFailed,
    ]);

    /// Creates the counts for disks with these initial settings.
    pub(super) fn new(initial: impl Iterator<Item = (DiskQuality, CrashMode)>) -> Self {
        Self {
            disks: initial
                .map(|(initial_quality, initial_crash_mode)| Disk {
                    initial_quality,
                    initial_crash_mode,
                    ..Disk::default()
                })
                .collect(),
            counts: [0; DISK_FAULTS.len()],
        }
    }

    /// Returns how often each of [`DISK_FAULTS`] took effect. `misdirected` is the number of misdirected
    /// appends.
    pub(super) fn counts(mut self, misdirected: u64) -> [u64; DISK_FAULTS.len()] {
        self.add(DiskFault::Misdirected, misdirected);
        self.counts
    }

    fn add(&mut self, counted: DiskFault, count: u64) {
        self.counts[counted as usize] += count;
    }

    #[inline]
    pub(super) fn observe(&mut self, at: VirtualTime, record: &Record) {
        match record {
            Record::WriteIssued { process, write } => {
                let Some(disk) = self.disks.get_mut(process.index()) else { return };
                disk.syncs.push_back((*write, disk.lies));
                let is_slow = disk.is_slow;
                let is_stalled = disk.is_stalled;
                self.add(DiskFault::Slow, u64::from(is_slow));
                self.add(DiskFault::Held, u64::from(is_stalled));
            }
            Record::WriteDurable { process, write } => {
                let is_lie = self.take(*process, *write);
                if let Some(disk) = self.disks.get_mut(process.index()) {
                    disk.holds |= !is_lie;
                }
                self.add(DiskFault::Lie, u64::from(is_lie));
            }
            Record::WriteFailed { process, write, .. } => {
                self.take(*process, *write);
                self.add(DiskFault::FailedSync, 1);
            }

            Record::OperationFailed { error: DiskError::Device, .. } => self.add(DiskFault::FailedAppend, 1),
            Record::OperationFailed { error: DiskError::NoSpace, .. } => self.add(DiskFault::Full, 1),
            Record::Crashed { process, operation, .. } => self.crash(*process, operation.is_some()),
            Record::Panicked { process, .. } => self.crash(*process, false),
            // Faults injected at time zero are the initial settings of disks.
            Record::Injected { fault } if at > VirtualTime::ZERO => self.inject(fault),
            _ => {}
        }
    }

    /// Ends a sync. Returns whether it was a lie.
    fn take(&mut self, process: ProcessId, write: WriteId) -> bool {
        let Some(disk) = self.disks.get_mut(process.index()) else { return false };
        let index = disk.syncs.iter().position(|(other, _)| *other == write);
        index.and_then(|index| disk.syncs.remove(index)).is_some_and(|(_, is_lie)| is_lie)
    }

    fn crash(&mut self, process: ProcessId, is_at_operation: bool) {
        let Some(disk) = self.disks.get_mut(process.index()) else { return };
        let had_syncs = !disk.syncs.is_empty();
        disk.syncs.clear();
        let by_mode = disk.has_other_crash_mode && had_syncs && !(is_at_operation && disk.tears);
        self.add(DiskFault::CrashAt, u64::from(is_at_operation));
        self.add(DiskFault::CrashMode, u64::from(by_mode));
    }

    pub(super) fn note_crash_point(&mut self, process: ProcessId, when: CrashPoint) {
        if let Some(disk) = self.disks.get_mut(process.index()) {
            disk.tears = when == CrashPoint::Torn;
        }
    }

    fn inject(&mut self, fault: &Fault) {
        let disk = |process: &ProcessId| process.index();

        match fault {
            Fault::SetDisk { process, quality } => {
                if let Some(disk) = self.disks.get_mut(disk(process)) {
                    disk.is_slow = **quality != disk.initial_quality;
                }
            }
            Fault::SetCrashMode { process, mode } => {
                if let Some(disk) = self.disks.get_mut(disk(process)) {
                    disk.has_other_crash_mode = *mode != disk.initial_crash_mode;
                }
            }
            Fault::StallDisk { process } => {
                let Some(disk) = self.disks.get_mut(disk(process)) else { return };
                let held = if disk.is_stalled { 0 } else { disk.syncs.len() as u64 };
                disk.is_stalled = true;
                self.add(DiskFault::Held, held);
            }
            Fault::UnstallDisk { process } => {
                if let Some(disk) = self.disks.get_mut(disk(process)) {
                    disk.is_stalled = false;
                }
            }
            Fault::SetHonesty { process, honesty } => {
                if let Some(disk) = self.disks.get_mut(disk(process)) {
                    disk.lies = *honesty != FsyncMode::Honest;
                }
            }
            Fault::HealDisk { process } => {
                if let Some(disk) = self.disks.get_mut(disk(process)) {
                    disk.is_stalled = false;
                    disk.lies = false;
                }
            }
            Fault::WipeDisk { process } => {
                let Some(disk) = self.disks.get_mut(disk(process)) else { return };
                let held = core::mem::take(&mut disk.holds);
                self.add(DiskFault::Wipe, u64::from(held));
            }

            Fault::FlipBits { .. } => self.add(DiskFault::Rot, 1),
            Fault::CrashAt { process, when, .. } | Fault::CrashAtComing { process, when, .. } => {
                self.note_crash_point(*process, *when);
            }

            // Other records show whether these take effect.
            Fault::FailOperation { .. }
            | Fault::FailSync { .. }
            | Fault::LimitDisk { .. }
            | Fault::Misdirect { .. }
            | Fault::CompleteSync { .. }
            | Fault::DisarmCrash { .. }
            | Fault::KeepAtCrash { .. }
            | Fault::FailRead { .. }
            | Fault::LoseFile { .. }
            // These are not disk faults.
            | Fault::Redirect { .. }
            | Fault::Cut { .. }
            | Fault::Restore { .. }
            | Fault::Isolate { .. }
            | Fault::Reconnect { .. }
            | Fault::Partition { .. }
            | Fault::Heal
            | Fault::Hold { .. }
            | Fault::Release { .. }
            | Fault::DeliverOne { .. }
            | Fault::DeliverThis { .. }
            | Fault::DropPending { .. }
            | Fault::DeliverAll { .. }
            | Fault::DuplicatePending { .. }
            | Fault::HoldPending { .. }
            | Fault::Shuffle { .. }
            | Fault::DropAfter { .. }
            | Fault::StopDropping { .. }
            | Fault::Clog { .. }
            | Fault::ResetConnections { .. }
            | Fault::SetQuality { .. }
            | Fault::Crash { .. }
            | Fault::Kill { .. }
            | Fault::KillInstead { .. }
            | Fault::Restart { .. }
            | Fault::Pause { .. }
            | Fault::Resume { .. }
            | Fault::SetClock { .. } => {}
        }
    }
}

#[cfg(test)]
mod tests;
