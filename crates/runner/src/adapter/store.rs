//! Stores the write-ahead log of a node on the simulator's disk.
//!
//! Turns writes of the node into storage operations, and finished syncs into acknowledgements. Must not
//! depend on what is written.
//!
//! Syncs may finish in any order. The node learns of each at once, but the log only of the oldest: if sync 2
//! finishes before sync 1, the log sees both when sync 1 does. After a failed operation nothing more is
//! written or synced, and the node stops.
//!
//! If recovery repairs the log after a crash, the recovered state counts as durable only once the repair is
//! durable.

use super::AnyProcess;
use super::hooks::{ChosenBug, bug_hook, recover_wal};
use super::notes::{self, process};
use raft_node::wal::{File, Persisted, Recovered, Sink, Wal};
use raft_node::{Durable, Entry, LogIndex, PersistId, Term, Write};
use seaworthy_record::record::Note;
use sim_core::small_map::SmallSet;
use sim_core::{DiskError, Effects, FileId, WriteId};

/// The file that holds every write since the last compaction.
pub const LOG: FileId = FileId(0);
/// The file that holds the latest writes again.
pub const TAIL: FileId = FileId(1);
/// The file that holds the last snapshot.
pub const SNAPSHOT: FileId = FileId(2);

/// The purpose of the draw of a new log's salt. Checksums begin with it, so that no command can look like a
/// frame of the log.
const SALT: u32 = 17;

#[derive(Clone, Debug, Hash)]
pub(super) struct Store {
    wal: Wal,
    /// The latest sync since the node started.
    issued: WriteId,
    /// The oldest unfinished sync.
    next: Option<WriteId>,
    /// Syncs that finished before an earlier one.
    early: SmallSet<WriteId>,
    /// The sync that makes the repair of the files at the start durable.
    repairing: Option<WriteId>,
    /// Whether an operation failed. Nothing is written after that until the node restarts: it would end up in
    /// the wrong place, and the file could not be trusted.
    failed: bool,
    pub(super) bug: ChosenBug,
}

/// Gives the write-ahead log access to the disk of the simulator.
struct Disk<'a, 'w> {
    fx: &'a mut Effects<'w, AnyProcess>,
    epoch: u64,
    issued: &'a mut WriteId,
    next: &'a mut Option<WriteId>,
    failed: &'a mut bool,
    bug: ChosenBug,
}

impl Disk<'_, '_> {
    #[cold]
    fn fail(&mut self, error: DiskError) {
        *self.failed = true;
        notes::rare(self.fx, Note::StorageFailed { what: format!("a write failed: {error}").into() });
        self.fx.stop();
    }
}

const fn file(file: File) -> FileId {
    match file {
        File::Log => LOG,
        File::Tail => TAIL,
        File::Snapshot => SNAPSHOT,
    }
}

impl Sink for Disk<'_, '_> {
    #[inline]
    fn append(&mut self, to: File, bytes: &[u8]) {
        if !*self.failed
            && let Err(error) = self.fx.append(file(to), bytes)
        {
            bug_hook!(self.bug => return on_failed_append());
            self.fail(error);
        }
    }

    fn replace(&mut self, to: File, bytes: &[u8]) {
        if !*self.failed
            && let Err(error) = self.fx.replace(file(to), bytes)
        {
            self.fail(error);
        }
    }

    #[inline]
    fn sync(&mut self) {
        // After a failed write, part of the data may be missing, and a sync must not make the rest durable.
        if !*self.failed {
            *self.issued = self.fx.sync(self.epoch);
            self.next.get_or_insert(*self.issued);
        }
    }
}

impl Store {
    /// Reads the files and repairs what a crash left incomplete. `bug` is the injected bug of the node.
    ///
    /// # Errors
    ///
    /// If durable data is missing or corrupt, with what and where.
    pub(super) fn recover(
        files: [&[u8]; 3],
        bug: Option<raft_node::Mutation>,
        fx: &mut Effects<'_, AnyProcess>,
    ) -> Result<(Self, Durable), String> {
        let salt = fx.draw(SALT, 0, 1 << 32);
        let salt = u32::try_from(salt).expect("the draw is below 2^32");
        let Recovered { wal, durable, repair } =
            recover_wal(bug, files, salt).map_err(|corrupt| corrupt.to_string())?;

        // At the first start there is nothing that could be lost again.
        let repairs = repair.rewrites && durable != Durable::default();
        let repairing = repairs.then(|| fx.next_sync_id());
        if let Some(write) = repairing {
            let cut_bytes = repair.cut_bytes as u64;
            let repaired_frames = repair.repaired_frames as u64;
            notes::rare(fx, Note::Mending { write, cut_bytes, repaired_frames });
        }

        let mut store = Self {
            wal,
            issued: WriteId(0),
            next: None,
            early: SmallSet::new(),
            repairing,
            failed: false,
            bug: ChosenBug::default(),
        };
        store.with_disk(durable.hard.term.0, fx, |wal, disk| wal.start(disk));
        Ok((store, durable))
    }

    pub(super) fn metadata(&self) -> &[u8] {
        self.wal.metadata()
    }

    pub(super) fn set_metadata(&mut self, bytes: &[u8]) {
        self.wal.set_metadata(bytes);
    }

    /// Whether the repair at the start is not durable yet.
    pub(super) const fn is_repairing(&self) -> bool {
        self.repairing.is_some()
    }

    /// Notes that a sync finished. Returns whether it made the repair at the start durable.
    #[inline]
    pub(super) fn has_repaired(&mut self, write: WriteId) -> bool {
        self.repairing.take_if(|repairing| *repairing == write).is_some()
    }

    #[inline]
    fn with_disk<R>(
        &mut self,
        epoch: u64,
        fx: &mut Effects<'_, AnyProcess>,
        act: impl FnOnce(&mut Wal, &mut Disk<'_, '_>) -> R,
    ) -> R {
        let Self { wal, issued, next, failed, bug, .. } = self;
        act(wal, &mut Disk { fx, epoch, issued, next, failed, bug: *bug })
    }

    /// Issues a write of the node, or queues it until its turn. `remaining` is the log after a compaction.
    #[inline]
    pub(super) fn persist(
        &mut self,
        id: PersistId,
        write: &Write,
        remaining: ((LogIndex, Term), &[Entry]),
        epoch: u64,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        // Queued writes are issued in order with one sync each, and a snapshot has its own sync: this gives
        // the number of the sync to come. The write is recorded first, because a crash in the middle of it
        // may leave any part of it on the disk.
        let before = self.wal.waiting() + usize::from(write.snapshot.is_some());
        let sync_to_come = WriteId(fx.next_sync_id().0 + before as u64);
        let hard = write.hard.map(|hard| (hard.term.0, hard.vote.map(process)));
        let log = write.log.as_ref().map(|log| (log.first.0, log.entries.len() as u64));
        fx.note(Note::Persist { write: sync_to_come, hard, log });
        if let Some(snapshot) = &write.snapshot {
            notes::rare(fx, Note::PersistSnapshot { write: sync_to_come, index: snapshot.index.0 });
        }
        if write.compact.0 > 0 {
            notes::rare(fx, Note::PersistCompacted { write: sync_to_come, base: write.compact.0 });
        }

        self.with_disk(epoch, fx, |wal, disk| wal.persist_with_log(id, write, remaining, disk));
    }

    /// Notes that a sync finished. Returns the writes of the node that are now durable. The node may learn
    /// this out of order, the log only in order.
    #[inline]
    pub(super) fn synced(
        &mut self,
        write: WriteId,
        epoch: u64,
        fx: &mut Effects<'_, AnyProcess>,
    ) -> Persisted {
        let Some(next) = self.next.filter(|next| *next != write) else {
            let persisted = self.retire(write, epoch, fx);
            while let Some(next) = self.next.filter(|next| self.early.remove(next)) {
                self.retire(next, epoch, fx);
            }
            return persisted;
        };
        self.early.insert(write);
        self.wal.under_way(usize::try_from(write.0 - next.0).unwrap_or(usize::MAX))
    }

    #[inline]
    fn retire(&mut self, write: WriteId, epoch: u64, fx: &mut Effects<'_, AnyProcess>) -> Persisted {
        let after = WriteId(write.0 + 1);
        self.next = (after <= self.issued).then_some(after);
        self.with_disk(epoch, fx, |wal, disk| wal.synced(disk))
    }
}

/// A disk in memory that finishes every operation at once.
#[derive(Default)]
struct MemoryDisk {
    files: [Vec<u8>; 3],
    syncs: u32,
}

impl Sink for MemoryDisk {
    fn append(&mut self, to: File, bytes: &[u8]) {
        self.files[file(to).index()].extend_from_slice(bytes);
    }

    fn replace(&mut self, to: File, bytes: &[u8]) {
        self.files[file(to).index()] = bytes.to_vec();
    }

    fn sync(&mut self) {
        self.syncs += 1;
    }
}

/// Returns the files of a node that wrote this state and shut down cleanly. `salt` is the salt of its log.
#[must_use]
pub fn files(durable: &Durable, salt: u32) -> Vec<(FileId, Vec<u8>)> {
    let Recovered { mut wal, .. } = Wal::recover(&[], &[], &[], salt).expect("an empty disk is valid");
    let mut disk = MemoryDisk::default();
    wal.adopt(durable, &mut disk);
    while disk.syncs > 0 {
        disk.syncs -= 1;
        wal.synced(&mut disk).for_each(drop);
    }
    [LOG, TAIL, SNAPSHOT].into_iter().zip(disk.files).filter(|(_, bytes)| !bytes.is_empty()).collect()
}
