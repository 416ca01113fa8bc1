//! Storage operations of processes: appends, replacements and syncs.

use crate::bits::multiply_high;
use crate::disk::tree::{Change, Coverage, Inode};
use crate::disk::{Crash, Disk, Losses, Sync, SyncOutcome, WriteKind};
use crate::queue::Key;
use crate::record::Capture;
use crate::simulation::Simulation;
use crate::simulation::world::{DynObserver, Halt, MOUNTED, SLAB, Scheduled, Status, TAG, WRITE, World};
use crate::{
    CrashPoint, DiskError, FileId, FsyncMode, Latency, Observer, Process, ProcessId, Record, Span,
    VirtualTime, WriteId,
};

/// Kinds of damage, to keep their draws apart.
pub(crate) const FLIP: u32 = 0;
const MISDIRECTION: u32 = 1;
pub(crate) const LOSS: u32 = 2;

/// What faults need to know of an operation that changes a file.
struct Modification {
    file: FileId,
    /// The room that it needs.
    bytes: u64,
    /// Whether it can be misdirected.
    can_stray: bool,
}

/// Where a misdirected write lands: at an offset, or by a draw.
struct Misdirection {
    offset: Option<u64>,
    draw: u64,
}

impl Misdirection {
    /// Returns the offset, given the number of bytes before the write.
    fn lands(self, older: u64) -> u64 {
        self.offset.unwrap_or_else(|| multiply_high(self.draw, older))
    }
}

impl<P: Process> World<P> {
    /// Stops the process whose handler is running.
    pub(crate) fn halt(&mut self, operation: Option<u64>, is_torn: bool) {
        self.halted.get_or_insert(Halt { operation, is_torn });
    }

    /// Appends to a file or replaces it.
    #[inline]
    pub(crate) fn modify_file(
        &mut self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        kind: WriteKind,
        file: FileId,
        bytes: &[u8],
    ) -> Result<(), DiskError> {
        assert!(file.index() < P::FILES.len(), "file {} has no name", file.0);
        if self.halted.is_some() {
            return Ok(());
        }

        let disk = &mut self.disks[process.index()];
        disk.operations += 1;
        disk.new_bytes = disk.new_bytes.wrapping_add(bytes.len() as u64);
        if disk.has_faults {
            let write =
                Modification { file, bytes: bytes.len() as u64, can_stray: kind == WriteKind::Append };
            return self.modify_slow(observer, process, write, |disk, stray| match kind {
                WriteKind::Replace => disk.replace(file, bytes),
                WriteKind::Append => {
                    disk.append(file, bytes);
                    if let Some(stray) = stray {
                        disk.misdirect(|older| {
                            usize::try_from(stray.lands(older as u64)).unwrap_or(usize::MAX)
                        });
                    }
                }
            });
        }

        match kind {
            WriteKind::Append => disk.append(file, bytes),
            WriteKind::Replace => disk.replace(file, bytes),
        }
        Ok(())
    }

    /// Changes a file or a directory of a process's tree.
    pub(crate) fn change_tree(
        &mut self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        inode: Inode,
        change: Change,
    ) -> Result<(), DiskError> {
        if self.halted.is_some() {
            return Ok(());
        }

        let disk = &mut self.disks[process.index()];
        disk.operations += 1;
        disk.new_bytes += change.bytes().len() as u64;

        let tree = disk.tree.as_mut().expect(MOUNTED);
        tree.advance(self.now);
        let offset = if let Change::Write { offset, .. } = change { Some(offset) } else { None };
        let write =
            Modification { file: tree.file, bytes: tree.growth(inode, &change), can_stray: offset.is_some() };
        self.modify_slow(observer, process, write, |disk, stray| {
            let landed = stray.zip(offset).map(|(stray, offset)| stray.lands(offset));
            disk.tree.as_mut().expect(MOUNTED).change(disk.operations, inode, change, landed);
        })
    }

    /// Calls `modify` for the operation that was counted last, unless a fault prevents it.
    #[cold]
    fn modify_slow(
        &mut self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        Modification { file, bytes, can_stray }: Modification,
        modify: impl FnOnce(&mut Disk, Option<Misdirection>),
    ) -> Result<(), DiskError> {
        let disk = &mut self.disks[process.index()];
        let operation = disk.operations;
        let point = disk.crash_point(operation);
        if point == Some(CrashPoint::Before) {
            self.halt(Some(operation), false);
            return Ok(());
        }

        let device_fails = disk.faults.fail_in == 1;
        disk.set_faults(|faults| faults.fail_in = faults.fail_in.saturating_sub(1));
        let error = if device_fails {
            Some(DiskError::Device)
        } else {
            (bytes > disk.room()).then_some(DiskError::NoSpace)
        };

        if let Some(error) = error {
            self.emit(observer, Record::OperationFailed { process, file, operation, error });
        } else {
            let mut stray = None;
            if let Some(index) =
                disk.faults.misdirect.iter().position(|(other, _)| can_stray && *other == file)
            {
                let draw = self.chance.damage(process, MISDIRECTION, operation).0;
                disk.set_faults(|faults| {
                    stray = Some(Misdirection { offset: faults.misdirect.remove(index).1, draw })
                });
            }
            modify(disk, stray);
        }

        if let Some(point) = point {
            self.halt(Some(operation), point == CrashPoint::Torn && error.is_none());
        }
        error.map_or(Ok(()), Err)
    }

    /// Starts a sync of one file or directory of a process's tree.
    pub(crate) fn sync_tree(
        &mut self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        coverage: Coverage,
        epoch: u64,
    ) -> WriteId {
        let disk = &mut self.disks[process.index()];
        if self.halted.is_none() {
            disk.tree.as_mut().expect(MOUNTED).syncs.insert(disk.operations + 1, coverage);
        }
        self.sync(observer, process, epoch)
    }

    /// Starts a sync of a process's files.
    #[inline]
    pub(crate) fn sync(&mut self, observer: DynObserver<'_, P>, process: ProcessId, epoch: u64) -> WriteId {
        let now = self.now;
        let disk = &mut self.disks[process.index()];
        let id = disk.take_id();
        if self.halted.is_some() {
            return id;
        }

        disk.operations += 1;
        let number = disk.operations;
        let mut outcome = SyncOutcome::Honest;
        let mut point = None;
        if disk.has_faults || disk.fsync != FsyncMode::Honest {
            point = disk.crash_point(number);
            if point.is_some_and(|point| point != CrashPoint::After) {
                self.halt(Some(number), point == Some(CrashPoint::Torn));
                return id;
            }
            outcome = disk.outcome();
        }

        let ordinal = disk.ordinals.take(epoch);
        let latency = match (&disk.quality.write, &disk.quality.sync) {
            (Latency::Constant(write), Latency::Constant(sync)) => write.plus(*sync),
            (write, sync) => {
                let block = self.chance.write(process, epoch, ordinal);
                write.sample(block.0).plus(sync.sample(block.1))
            }
        };
        let latency = if outcome == SyncOutcome::Lie && disk.fsync == FsyncMode::LiesAtOnce {
            Span::ZERO
        } else {
            latency
        };
        let notice = match &disk.quality.notice {
            Latency::Constant(span) => *span,
            drawn => drawn.sample(self.chance.notice(process, epoch, ordinal).0),
        };

        // Syncs complete in order. Two must not be due at the same time, because the tie-break could exchange
        // them.
        let mut due = now.after(latency);
        if disk.last_due > VirtualTime::ZERO {
            due = due.max(disk.last_due.after(Span::from_nanos(1)));
        }
        let bytes = core::mem::take(&mut disk.new_bytes);
        if !disk.quality.bandwidth.is_unlimited() {
            due = due.after(disk.quality.bandwidth.time_for(bytes));
        }
        disk.last_due = due;

        let key = Key::new(due, self.chance.tie(process, WRITE, due), WRITE | u32::from(process.0));
        disk.syncs.push_back(Sync { id, key, number, outcome, notice });
        self.queue.push(key);
        self.stats.writes += 1;
        self.emit(observer, Record::WriteIssued { process, write: id });

        if point.is_some() {
            self.halt(Some(number), false);
        }
        id
    }

    /// Applies a crash of a process to its disk.
    pub(crate) fn crash_disk(
        &mut self,
        observer: DynObserver<'_, P>,
        process: ProcessId,
        halt: Option<Halt>,
    ) -> Losses {
        self.capture_files(observer, process, Capture::BeforeCrash);
        let torn = halt.filter(|halt| halt.is_torn).and_then(|halt| halt.operation);
        let life = self.status[process.index()].life;
        let disk = &mut self.disks[process.index()];
        if let Some(tree) = &mut disk.tree {
            tree.advance(self.now);
        }

        let is_at_point = halt.is_some_and(|halt| halt.operation.is_some());
        let kept = if is_at_point { disk.faults.kept } else { None };
        let losses = disk.crash(&Crash { chance: &self.chance, process, life, torn, kept });
        if is_at_point {
            self.stats.lost_at_crash_point = Some(losses.unsynced);
        }
        self.stats.unsynced_lost += u64::from(losses.unsynced);
        self.capture_files(observer, process, Capture::AfterCrash);
        losses
    }

    /// Returns the files as they would be after a crash that keeps only durable data.
    pub(crate) fn durable_files(&self, process: ProcessId) -> Vec<Vec<u8>> {
        self.disks[process.index()].durable(&Crash {
            chance: &self.chance,
            process,
            life: 0,
            torn: None,
            kept: None,
        })
    }

    /// Completes the syncs in the range from `first` to `last` now, in order. Their old keys in the queue
    /// become outdated.
    pub(crate) fn complete_syncs_now(&mut self, process: ProcessId, first: usize, last: usize) {
        let syncs = self.disks[process.index()].syncs.iter_mut();
        for (tie, sync) in (0..).zip(syncs).take(last).skip(first) {
            sync.key = Key::new(self.now, tie, sync.key.what());
            self.queue.push(sync.key);
        }
    }
}

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Completes a sync, unless its key is outdated.
    #[inline]
    pub(crate) fn write_due(&mut self, key: Key, process: ProcessId) -> bool {
        let world = &mut self.world;
        let disk = &mut world.disks[process.index()];
        let Some(sync) = disk.complete(key) else { return false };
        world.now = key.due();
        disk.operations += 1;
        if disk.has_faults || sync.outcome != SyncOutcome::Honest || disk.tree.is_some() {
            self.complete_sync_slow(process, sync);
            return true;
        }
        disk.make_durable(sync.number);
        // The disk continues while its process is paused. Only the notification waits.
        world.emit(&mut self.observer, Record::WriteDurable { process, write: sync.id });
        self.report_sync(process, &sync, Ok(()));
        true
    }

    /// The slow path of [`Self::write_due`]: a sync with a fault, or a disk with pending faults or a tree.
    #[cold]
    fn complete_sync_slow(&mut self, process: ProcessId, sync: Sync) {
        let disk = &mut self.world.disks[process.index()];
        let operation = Some(disk.operations);
        let point = disk.crash_point(disk.operations);
        if point.is_some_and(|point| point != CrashPoint::After) {
            disk.syncs.push_front(sync);
            return self.crash_process(process, Halt { operation, is_torn: point == Some(CrashPoint::Torn) });
        }

        let write = sync.id;
        let error = DiskError::Device;
        disk.end_sync(sync.number, sync.outcome);
        let (outcome, record) = match sync.outcome {
            SyncOutcome::Honest | SyncOutcome::Lie => (Ok(()), Record::WriteDurable { process, write }),
            SyncOutcome::Failure(_) => (Err(error), Record::WriteFailed { process, write, error }),
        };
        self.world.emit(&mut self.observer, record);

        if point.is_some() {
            return self.crash_process(process, Halt { operation, is_torn: false });
        }
        self.report_sync(process, &sync, outcome);
    }

    /// Notifies a process of the result of a sync, now or later.
    #[inline]
    fn report_sync(&mut self, process: ProcessId, sync: &Sync, outcome: Result<(), DiskError>) {
        let world = &mut self.world;
        let write = sync.id;
        let Status { paused, life, .. } = world.status[process.index()];
        if !paused && sync.notice == Span::ZERO {
            return self.run_sync_handler(process, write, outcome);
        }
        let slot = world.store(Scheduled::Synced { process, life, write, outcome });
        if sync.notice > Span::ZERO {
            let due = world.now.after(sync.notice);
            // Each notification has its own tie-break. Otherwise the slab index, which depends on unrelated
            // events, would order notifications that are due at the same time.
            let tie = world.chance.tie(process, TAG | crate::bits::lower(write.0), due);
            world.queue.push(Key::new(due, tie, SLAB | slot));
        } else {
            world.push_backlog(process, SLAB | slot);
        }
    }

    /// Runs a process's handler for the result of a sync.
    #[inline]
    pub(crate) fn run_sync_handler(
        &mut self,
        process: ProcessId,
        write: WriteId,
        outcome: Result<(), DiskError>,
    ) {
        self.run_handler(process, |p, fx| match outcome {
            Ok(()) => p.on_durable(write, fx),
            Err(error) => p.on_write_failed(write, error, fx),
        });
    }
}
