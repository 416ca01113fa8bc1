//! The files of a program: answers its system calls from the tree of its disk, and records those that change
//! or sync it.

mod calls;
mod paths;
mod queries;
mod syncs;
mod unsynced;
mod updates;

pub(crate) use calls::Call;

use calls::{CallResult, DONE, Errno, Flags, Query};
use seaworthy_checker::record::{FileAction, FileOperation, Frame, ProgramNote};
use seaworthy_runner::adapter::LOG;
use seaworthy_runner::adapter::program::{Fx, page};
use sim_core::disk::tree::{Attributes, Change, ErrorCursor, Inode, Tree};
use sim_core::{DiskError, ProcessId, WriteId};
use std::collections::BTreeMap;
use syncs::RunningSync;
use unsynced::Operations;

/// The descriptor of the root directory. A program has its own numbers, which lead to these.
const ROOT: u64 = 0;

/// An open description. The descriptors that `dup` makes of it are one to the simulator.
#[derive(Clone, Debug)]
struct Descriptor {
    inode: Inode,
    flags: Flags,
    position: u64,
    /// The entries that a directory had when it was first read.
    listing: Vec<Vec<u8>>,
    /// The failed syncs that it has reported: those of its file, and for `syncfs` those of all files.
    errors: ErrorCursor,
    disk_errors: ErrorCursor,
}

impl Descriptor {
    fn new(inode: Inode, flags: Flags, tree: &Tree) -> Self {
        let errors = tree.error_cursor(inode);
        let disk_errors = tree.error_cursor(Inode::ALL);
        Self { inode, flags, position: 0, listing: Vec::new(), errors, disk_errors }
    }
}

/// What a running program has of its files.
#[derive(Clone, Debug)]
pub(crate) struct Files {
    is_strict: bool,
    open: BTreeMap<u64, Descriptor>,
    syncs: BTreeMap<WriteId, RunningSync>,
    /// The time on the program's wall clock at its last update.
    time: i64,
    /// The line that makes the current call, or has made the last one.
    pub(crate) at: Option<Frame>,
    /// Whether a call has returned an error of the disk.
    pub(crate) has_failed: bool,
    /// Whether the program has asked for the free space of a disk that a fault limits.
    has_seen_limit: bool,
}

/// Returns the operations of each process that are not durable yet.
fn operations<'a>(fx: Fx<'a, '_>) -> &'a mut BTreeMap<ProcessId, Operations> {
    page(fx)
}

impl Files {
    /// Notes among the process's file operations that it sends something.
    pub(crate) fn note_message(fx: Fx<'_, '_>) {
        let id = fx.id();
        if let Some(operations) = operations(fx).get_mut(&id) {
            operations.note_message();
        }
    }

    /// Mounts the files of a node that starts. Also returns whether the disk is new.
    pub(crate) fn mount(is_strict: bool, fx: Fx<'_, '_>) -> (Self, bool) {
        let is_new = fx.mount(LOG, &["tmp"]);
        let open = BTreeMap::from([(ROOT, Descriptor::new(Inode::ROOT, Flags(Flags::DIRECTORY), fx.tree()))]);
        (
            Self {
                is_strict,
                open,
                syncs: BTreeMap::new(),
                time: 0,
                at: None,
                has_failed: false,
                has_seen_limit: false,
            },
            is_new,
        )
    }

    /// Records what the last crash has left of the operations that were not durable, unless it has kept all.
    pub(crate) fn report_crash(fx: Fx<'_, '_>) {
        let id = fx.id();
        if fx.tree().oldest_pending().is_some() {
            return operations(fx).entry(id).or_default().note_kill();
        }

        let operations = operations(fx).remove(&id).unwrap_or_default();
        let unsynced = operations.after_crash(fx.tree().last_crash());
        if !unsynced.is_empty() {
            fx.note(ProgramNote::Unsynced(unsynced).into());
        }
    }

    /// Returns whether its disk has given the program a reason to end.
    pub(crate) const fn excuses_exit(&self) -> bool {
        self.has_failed || self.has_seen_limit
    }

    pub(crate) fn is_syncing(&self) -> bool {
        !self.syncs.is_empty()
    }

    /// Makes a call. Returns its answer, unless it waits for a sync.
    pub(crate) fn call(
        &mut self,
        waiter: u64,
        number: u64,
        call: Call<'_>,
        epoch: u64,
        fx: Fx<'_, '_>,
    ) -> Option<Vec<u8>> {
        let returned = self.serve(number, call, fx);
        match self.sync_after(number, call, &returned) {
            Some(request) => {
                self.begin_sync(waiter, request, returned, epoch, fx);
                None
            }
            None => Some(calls::answer(returned)),
        }
    }

    fn fail(&mut self, operation: FileOperation, error: DiskError, fx: Fx<'_, '_>) -> Errno {
        self.has_failed = true;
        fx.note(ProgramNote::FileFailed(operation).into());
        error.into()
    }

    fn record(&self, action: FileAction, path: String, fx: Fx<'_, '_>) -> FileOperation {
        let operation = FileOperation { number: fx.next_operation(), action, path, at: self.at.clone() };
        let id = fx.id();
        let oldest = fx.tree().oldest_pending().unwrap_or(operation.number);
        operations(fx).entry(id).or_default().add(&operation, oldest);
        fx.note(ProgramNote::File(operation.clone()).into());
        operation
    }

    fn change(&mut self, inode: Inode, change: Change, fx: Fx<'_, '_>) -> Result<(), Errno> {
        let tree = fx.tree();
        let of_entry = |entry| paths::of_entry(tree, entry);
        let own = || paths::of_inode(tree, inode);
        let (action, path) = match &change {
            Change::Create { entry, is_directory: true } => (FileAction::MakeDirectory, of_entry(entry)),
            Change::Create { entry, .. } => (FileAction::Create, of_entry(entry)),
            Change::Move { from: Some(from), to } => (
                to.as_ref().map_or(FileAction::Remove, |to| FileAction::Rename(of_entry(to))),
                of_entry(from),
            ),
            Change::Move { from: None, to } => (FileAction::Link(to.iter().map(of_entry).collect()), own()),
            Change::Write { offset, bytes } => {
                (FileAction::Write { offset: *offset, bytes: bytes.len() as u64 }, own())
            }
            Change::Resize(length) => (FileAction::Resize(*length), own()),
            Change::Allocate { end, .. } => (FileAction::Allocate(*end), own()),
        };

        let modified = match change.entries() {
            [None, None] => [Some(inode), None],
            entries => entries.map(|entry| Some(entry?.directory)),
        };
        for inode in modified.into_iter().flatten() {
            self.touch(inode, fx, |attributes| attributes.modified = self.time);
        }

        let operation = self.record(action, path, fx);
        fx.change(inode, change).map_err(|error| self.fail(operation, error, fx))
    }

    /// Edits the attributes of an inode, and notes when.
    fn touch(&self, inode: Inode, fx: Fx<'_, '_>, edit: impl FnOnce(&mut Attributes)) {
        let mut attributes = Attributes { changed: self.time, ..fx.tree().attributes(inode).clone() };
        edit(&mut attributes);
        fx.set_attributes(inode, attributes);
    }

    fn descriptor(&mut self, number: u64) -> Result<&mut Descriptor, Errno> {
        self.open.get_mut(&number).ok_or(Errno::BadDescriptor)
    }

    fn serve(&mut self, number: u64, call: Call<'_>, fx: Fx<'_, '_>) -> CallResult {
        match call {
            Call::Query(query) => {
                if let Query::Read { .. } = query {
                    fx.begin_read().inspect_err(|_| self.has_failed = true)?;
                }
                self.has_seen_limit |= matches!(query, Query::Space(_)) && fx.room() < u64::MAX;
                self.descriptor(number)?.query(query, fx)
            }
            Call::Update(update, time) => {
                self.time = time;
                self.update(number, update, fx)
            }

            Call::Close => {
                self.open.remove(&number);
                self.free(fx);
                DONE
            }
            Call::Sync(_) => self.descriptor(number).and(DONE),
        }
    }

    fn free(&self, fx: Fx<'_, '_>) {
        fx.keep_only_open(self.open.values().map(|open| open.inode));
    }
}
