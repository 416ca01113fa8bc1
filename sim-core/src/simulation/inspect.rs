//! The state of a simulation: processes, links, disks, timers and pending events. Reading it is not recorded.

pub use crate::simulation::pending::{Due, EventKind, PendingEvent};
pub use crate::simulation::timer_control::TimerControl;
pub use crate::stats::{Stats, Traffic};

use crate::disk::tree::Tree;
use crate::disk::{Sync, SyncOutcome};
use crate::order;
use crate::queue::Key;
use crate::simulation::Simulation;
use crate::simulation::inject::{age, matching};
use crate::simulation::world::{Scheduled, Stage, World};
use crate::{
    CrashMode, CrashPoint, DiskQuality, FileId, LinkQuality, LocalTime, MessageId, Observer, Process,
    ProcessId, TimerId, VirtualTime,
};

/// The current state of the link from one process to another ([`Simulation::link_status`]).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LinkStatus {
    /// Whether it carries messages: it is not cut, neither end is isolated, and no partition separates them.
    pub is_open: bool,
    /// Whether it holds messages back ([`Fault::Hold`](crate::Fault::Hold)).
    pub is_held: bool,
    /// The messages held back, oldest first.
    pub held: Vec<MessageId>,
    /// Its latency, loss and other properties.
    pub quality: LinkQuality,
}

/// The current state of a disk ([`Simulation::disk_status`]).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskStatus {
    /// Its latencies.
    pub quality: DiskQuality,
    /// What survives a crash of data that is not durable.
    pub crash_mode: CrashMode,
    /// The total size of its files in bytes.
    pub bytes: u64,
    /// The limit on `bytes`, if there is one ([`Fault::LimitDisk`](crate::Fault::LimitDisk)).
    pub capacity: Option<u64>,
    /// The number of storage operations so far: appends, replacements, syncs issued and syncs completed. An
    /// operation's number is this count right after it.
    pub operations: u64,
    /// The number of syncs in progress.
    pub syncs: usize,
    /// Whether it is stalled ([`Fault::StallDisk`](crate::Fault::StallDisk)).
    pub is_stalled: bool,
    /// The storage operation at which the process will crash, if one is set
    /// ([`Fault::CrashAt`](crate::Fault::CrashAt)).
    pub crash_point: Option<(u64, CrashPoint)>,
}

// Single values, for callers that ask after every event, and details that only such callers need.
#[doc(hidden)]
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns the number of processes.
    pub fn count(&self) -> u16 {
        self.world.count
    }

    /// Returns the earliest time at which an event can be due.
    pub fn next_due(&self) -> Option<VirtualTime> {
        self.world.queue.peek().map(Key::due)
    }

    /// Returns whether a process is paused ([`Fault::Pause`](crate::Fault::Pause)).
    pub fn is_paused(&self, process: ProcessId) -> bool {
        self.world.status.get(process.index()).is_some_and(|status| status.paused)
    }

    /// Returns whether a process is isolated ([`Fault::Isolate`](crate::Fault::Isolate)).
    pub fn is_isolated(&self, process: ProcessId) -> bool {
        process.0 < self.world.count && self.world.network.is_isolated(process)
    }

    /// Returns the time that the clock of a process shows.
    pub fn clock(&self, process: ProcessId) -> LocalTime {
        assert!(process.0 < self.world.count, "there is no process {process}");
        self.world.clocks.reading(process, self.world.now)
    }

    /// Returns when an armed timer will fire. A timer that waits for a paused process is no longer armed.
    pub fn timer_deadline(&self, process: ProcessId, timer: TimerId) -> Option<VirtualTime> {
        let timer = &self.world.timers[World::<P>::timer_index(process, timer)];
        timer.armed.then_some(timer.deadline)
    }

    /// See [`LinkStatus::is_open`].
    pub fn is_open(&self, from: ProcessId, to: ProcessId) -> bool {
        from.0.max(to.0) < self.world.count && self.world.network.link(from, to).open
    }

    /// See [`LinkStatus::is_held`].
    pub fn is_held(&self, from: ProcessId, to: ProcessId) -> bool {
        self.world.network.link(from, to).held
    }

    /// Returns whether no cut, hold, clog or limit on sends keeps new messages from a link.
    pub fn is_clear(&self, from: ProcessId, to: ProcessId) -> bool {
        from.0.max(to.0) < self.world.count && self.world.network.is_clear(from, to, self.world.now)
    }

    /// See [`LinkStatus::quality`].
    pub fn quality(&self, from: ProcessId, to: ProcessId) -> LinkQuality {
        self.world.network.link(from, to).quality
    }

    /// See [`LinkStatus::held`].
    pub fn held_on(&self, from: ProcessId, to: ProcessId) -> impl DoubleEndedIterator<Item = MessageId> + '_ {
        self.world.network.link(from, to).waiting.iter().map(|slot| {
            let Scheduled::Message { id, .. } = &self.world.slab[*slot as usize] else {
                unreachable!("only messages are held")
            };
            *id
        })
    }

    /// Returns the number of held messages that match; `None` matches all.
    pub fn held_messages(&self, from: Option<ProcessId>, to: Option<ProcessId>, kind: Option<u8>) -> usize {
        self.find_messages(&[Stage::Held], matching(from, to, kind)).len()
    }

    /// Returns the oldest held message that matches.
    pub fn oldest_held(&self, matches: impl Fn(&MessageId) -> bool) -> Option<MessageId> {
        let held = self.find_messages(&[Stage::Held], matches);
        let oldest = held.into_iter().min_by_key(|(id, slot)| (age(&self.world.slab, *slot), *id));
        oldest.map(|(id, _)| id)
    }

    /// Returns the held messages that match, oldest first.
    pub fn all_held(&self, matches: impl Fn(&MessageId) -> bool) -> Vec<MessageId> {
        let mut held = self.find_messages(&[Stage::Held], matches);
        order::sort_by_key(&mut held, |(_, slot)| age(&self.world.slab, *slot));
        held.into_iter().map(|(id, _)| id).collect()
    }

    /// Returns the newest message in flight that matches.
    pub fn newest_in_flight(&self, matches: impl Fn(&MessageId) -> bool) -> Option<MessageId> {
        let mut newest = None;
        for pending in &self.world.slab {
            if let Scheduled::Message { id, stage: Stage::InFlight, since, .. } = pending
                && matches(id)
            {
                newest = newest.max(Some((*since, *id)));
            }
        }
        newest.map(|(_, id)| id)
    }

    /// Returns how many more messages a process can send before [`Fault::DropAfter`](crate::Fault::DropAfter)
    /// drops them, or `None` if that fault is not active.
    pub fn messages_left(&self, process: ProcessId) -> Option<u32> {
        self.world.network.send_limit(process)
    }

    /// See [`DiskStatus::quality`].
    pub fn disk_quality(&self, process: ProcessId) -> DiskQuality {
        self.world.disks[process.index()].quality
    }

    /// Returns whether a [`Fault::FailRead`](crate::Fault::FailRead) has yet to take effect.
    pub fn read_will_fail(&self, process: ProcessId) -> bool {
        self.world.disks[process.index()].faults.fail_read_in > 0
    }

    /// Returns how long the syncs in progress still take, unless the disk is stalled.
    pub fn disk_busy_for(&self, process: ProcessId) -> crate::Span {
        self.world.disks[process.index()].last_due.max(self.world.now).since(self.world.now)
    }

    /// Makes a link `fifo` and free of duplicates for the rest of the run, whatever its quality is set to. It
    /// is not recorded.
    pub fn keep_order(&mut self, from: ProcessId, to: ProcessId) {
        self.world.network.link_mut(from, to).keep_order();
    }

    /// Changes a disk's latencies without recording it, unlike [`Fault::SetDisk`](crate::Fault::SetDisk).
    pub fn set_disk_quality(&mut self, process: ProcessId, quality: DiskQuality) {
        self.world.disks[process.index()].quality = quality;
    }

    /// See [`DiskStatus::crash_mode`].
    pub fn crash_mode(&self, process: ProcessId) -> CrashMode {
        self.world.disks[process.index()].mode
    }

    /// See [`DiskStatus::bytes`].
    pub fn disk_bytes(&self, process: ProcessId) -> u64 {
        self.world.disks[process.index()].bytes_used()
    }

    /// Returns the files and directories of a process, if it has [mounted](crate::Effects::mount) any.
    pub fn tree(&self, process: ProcessId) -> Option<&Tree> {
        self.world.disks[process.index()].tree.as_deref()
    }

    /// See [`DiskStatus::capacity`].
    pub fn disk_capacity(&self, process: ProcessId) -> Option<u64> {
        self.world.disks[process.index()].faults.capacity
    }

    /// See [`DiskStatus::operations`].
    pub fn storage_operations(&self, process: ProcessId) -> u64 {
        self.world.disks[process.index()].operations
    }

    /// See [`DiskStatus::syncs`].
    pub fn syncs_under_way(&self, process: ProcessId) -> usize {
        self.world.disks[process.index()].syncs.len()
    }

    /// See [`DiskStatus::is_stalled`].
    pub fn is_stalled(&self, process: ProcessId) -> bool {
        self.world.disks[process.index()].stalled
    }

    /// Returns how many syncs a stalled disk holds up, without those that
    /// [`Fault::CompleteSync`](crate::Fault::CompleteSync) released.
    pub fn syncs_stalled(&self, process: ProcessId) -> usize {
        let disk = &self.world.disks[process.index()];
        if disk.stalled { disk.syncs.len() - disk.released } else { 0 }
    }

    /// See [`DiskStatus::crash_point`].
    pub fn crash_point(&self, process: ProcessId) -> Option<(u64, CrashPoint)> {
        self.world.disks[process.index()].faults.crash
    }

    /// Returns whether a process will be notified of a failed sync that is in progress or not yet reported.
    pub fn sync_will_fail(&self, process: ProcessId) -> bool {
        let world = &self.world;
        let present = world.status[process.index()].life;
        let fails = |sync: &Sync| matches!(sync.outcome, SyncOutcome::Failure(_));
        let reports_failure = |scheduled: &Scheduled<P>| {
            matches!(scheduled, Scheduled::Synced { process: of, life, outcome: Err(_), .. }
                if (*of, *life) == (process, present))
        };
        world.disks[process.index()].syncs.iter().any(fails) || world.slab.iter().any(reports_failure)
    }

    /// Returns how many appends to a file were written to the wrong place on disk
    /// ([`Fault::Misdirect`](crate::Fault::Misdirect)). An append counts once it is durable, or once a crash
    /// keeps a part of it.
    pub fn misdirected_appends(&self, process: ProcessId, file: FileId) -> u64 {
        self.world.disks[process.index()].misdirected(file).appends
    }

    /// Returns the generation of the file ([`Self::last_replacement`]) that the last misdirected append
    /// belongs to. If the file has a newer generation, the damage is gone.
    pub fn last_misdirected(&self, process: ProcessId, file: FileId) -> u64 {
        self.world.disks[process.index()].misdirected(file).generation
    }

    /// Returns the generation of a file: the number of the storage operation that last replaced it durably,
    /// or 0 if it was never replaced. A replacement removes earlier damage.
    pub fn last_replacement(&self, process: ProcessId, file: FileId) -> u64 {
        self.world.disks[process.index()].generation(file)
    }
}
