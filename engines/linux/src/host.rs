//! What a machine needs from the process that contains it.

use crate::losses::Losses;
use crate::memory::MemoryFiles;
use crate::pending::PendingOperations;
use sim_core::program::{FileOperation, UnsyncedOperation};
use sim_core::small_map::SmallMap;
use sim_core::{Effects, Process, ProcessId};

pub(crate) type Fx<'a, 'w, H> = &'a mut Effects<'w, <H as Host>::Process>;

/// Connects machines to one kind of [`Process`]. Implement it for a type without data.
pub trait Host {
    /// The process whose disk, TCP and clock a machine uses.
    type Process: Process;

    /// Adds a record to the run, usually as a [note](Effects::note) of the process.
    fn record(record: FileRecord, fx: &mut Effects<'_, Self::Process>);

    /// Returns whether a thread may have to stall before a file operation.
    fn awaits_stall_site(_fx: &mut Effects<'_, Self::Process>) -> bool {
        false
    }

    /// Returns whether a thread must stall before a call that would make these operations. The call then
    /// fails with [`Errno::Stalls`](crate::Errno::Stalls).
    fn stalls_before(_operations: &[FileOperation], _fx: &mut Effects<'_, Self::Process>) -> bool {
        false
    }

    /// Returns the machines' part of the [run state](Effects::notebook).
    fn notebook<'a>(fx: &'a mut Effects<'_, Self::Process>) -> &'a mut Notebook;
}

/// What a machine reports about its files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileRecord {
    /// A change or a sync begins.
    Began(FileOperation),
    /// It returns a disk error.
    Failed(FileOperation),
    /// The last crash has lost or torn the first of these operations, and perhaps others.
    Unsynced(Vec<UnsyncedOperation>),
    /// A limit has made unsynced changes durable: those of the file, or those within the directory, with this
    /// path.
    WrittenBack(String),
}

/// What the machines of a run share, and what outlasts their crashes besides their disks.
#[derive(Clone, Debug, Default)]
pub struct Notebook {
    /// The time of day at which the run begins, in nanoseconds.
    pub(crate) beginning: Option<u64>,
    pub(crate) pending: SmallMap<ProcessId, PendingOperations>,
    /// Whether the engine asks for the lost files that programs want. Otherwise `losses` stays empty.
    pub(crate) tracks_losses: bool,
    pub(crate) losses: SmallMap<ProcessId, Losses>,
    pub(crate) memory: SmallMap<ProcessId, MemoryFiles>,
}

impl Notebook {
    /// Notes that a process sends a message, which makes a later loss of its unsynced changes suspect.
    /// [`Sockets`](crate::Sockets) does this itself; call it for a message that takes another way.
    pub fn note_message(&mut self, sender: ProcessId) {
        if let Some(pending) = self.pending.get_mut(&sender) {
            pending.note_message();
        }
    }

    /// Notes that a process prints a Raft event, which shows what its next changes store.
    pub fn note_event(&mut self, printer: ProcessId, is_commit: bool) {
        self.pending.get_or_default(printer).note_event(is_commit);
    }
}
