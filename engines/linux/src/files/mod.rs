//! The files of a program: answers its system calls from the tree of its disk, and records those that change
//! or sync it.
//!
//! [`sim_core::disk::tree`] decides what is durable and what a crash keeps. This module adds what Linux puts
//! on top: paths, open files, and the error of each call. Every change and every sync is one storage
//! operation, so a crash can fall between any two. Permissions and times are durable at once.
//!
//! | file | contents |
//! |---|---|
//! | `calls.rs`, `answers.rs` | the calls, and what they return |
//! | `freeing.rs` | when a removed file is freed |
//! | `lookups.rs` | which calls want a file that a crash has lost or damaged |
//! | `paths.rs` | what a path names |
//! | `stalls.rs` | before which calls a thread stalls |
//! | `queries.rs`, `updates.rs`, `syncs.rs` | the rules of the three kinds of call |

mod answers;
mod calls;
mod freeing;
mod lookups;
mod paths;
mod queries;
mod stalls;
mod syncs;
mod updates;

pub use answers::{DirectoryEntry, FileAnswer, FileKind, FileResult, Status};
pub use calls::{Access, FileCall, Flags, Handle, Query, SyncCall, Update, Whence, WriteSync};

use crate::errno::Errno;
use crate::host::{FileRecord, Fx, Host};
use crate::memory::{MemoryFiles, View, is_in_memory};
use crate::pending::{self, Effect, PendingOperations};
use core::marker::PhantomData;
use freeing::Holders;
use sim_core::disk::tree::{Attributes, Change, ErrorCursor, Inode, Tree};
use sim_core::program::{FileAction, FileOperation, Frame};
use sim_core::small_map::SmallMap;
use sim_core::{CrashPoint, DiskError, FileId, WriteId};
use std::collections::BTreeMap;
use syncs::RunningSync;

/// A program may give up with less free space than this, or less than one of this many parts of its data.
const LITTLE_SPACE: u64 = 16 << 20;
const LITTLE_SPACE_PARTS: u64 = 8;

/// What a [`Handle`] stands for.
#[derive(Clone, Debug)]
struct OpenFile {
    inode: Inode,
    flags: Flags,
    position: u64,
    /// The entries that a directory had when it was first read.
    listing: Vec<DirectoryEntry>,
    /// The failed syncs that it has reported: those of its file, and for `syncfs` those of all files.
    errors: ErrorCursor,
    disk_errors: ErrorCursor,
}

impl OpenFile {
    fn new(inode: Inode, flags: Flags, tree: &Tree) -> Self {
        let errors = tree.error_cursor(inode);
        let disk_errors = tree.error_cursor(Inode::ALL);
        Self { inode, flags, position: 0, listing: Vec::new(), errors, disk_errors }
    }
}

/// The files of a running program.
#[derive(Clone, Debug)]
pub struct Files<H> {
    is_strict: bool,
    open: BTreeMap<Handle, OpenFile>,
    holders: Holders,
    stamps_names: bool,
    syncs: SmallMap<WriteId, RunningSync>,
    /// The time on the program's wall clock at its last update.
    time: i64,
    /// The line that makes the current call, or has made the last one. The engine sets it for the records.
    pub at: Option<Frame>,
    has_failed: bool,
    /// How often the program has got an error, or has asked for the free space and found little.
    excuses: u64,
    /// How many of those came before the beginning of a sync that has succeeded.
    excuses_before_sync: u64,
    /// The directory of the disk that the files in memory hide.
    mount_point: Option<Inode>,
    /// Those files, during a call. Between calls, the run state holds them.
    memory: MemoryFiles,
    host: PhantomData<H>,
}

impl<H: Host> Files<H> {
    /// Mounts the disk of a program that starts. Also returns whether the disk is new, and has only `/tmp`.
    ///
    /// In faults and records, all its files count as `file`. With `is_strict`, a sync of a new file does not
    /// make its name durable, as POSIX allows.
    pub fn mount(file: FileId, is_strict: bool, fx: Fx<'_, '_, H>) -> (Self, bool) {
        let is_new = fx.mount(file, &["tmp"]);
        if is_new {
            let id = fx.id();
            H::notebook(fx).losses.remove(&id);
        }

        let root = OpenFile::new(Inode::ROOT, Flags::default(), fx.tree());
        let files = Self {
            is_strict,
            open: BTreeMap::from([(Handle::ROOT, root)]),
            holders: Holders::default(),
            stamps_names: false,
            syncs: SmallMap::new(),
            time: 0,
            at: None,
            has_failed: false,
            excuses: 0,
            excuses_before_sync: 0,
            mount_point: None,
            memory: MemoryFiles::default(),
            host: PhantomData,
        };
        (files, is_new)
    }

    /// Records what the last crash has left of the operations that were not durable, unless it has kept all.
    /// Call it once at each start, after [`Self::mount`].
    pub fn report_crash(fx: Fx<'_, '_, H>) {
        let id = fx.id();
        // Only a kill leaves changes pending.
        if fx.tree().oldest_pending().is_some() {
            return Self::pending(fx).note_kill();
        }

        let pending = H::notebook(fx).pending.remove(&id).unwrap_or_default();
        let unsynced = pending.after_crash(fx.tree().last_crash());
        if !unsynced.is_empty() {
            Self::remember_losses(&unsynced, fx);
            let all = unsynced.into_iter().map(|(_, operation)| operation);
            H::record(FileRecord::Unsynced(pending::listed(all)), fx);
        }
    }

    /// Returns whether a call returned a disk error, or a write was cut short.
    #[must_use]
    pub const fn has_failed(&self) -> bool {
        self.has_failed
    }

    /// Returns whether its disk has given the program a reason to end.
    #[must_use]
    pub const fn excuses_exit(&self) -> bool {
        self.excuses > 0
    }

    /// Returns how many such reasons its disk has given it.
    #[must_use]
    pub const fn excuses(&self) -> u64 {
        self.excuses
    }

    /// Returns whether a sync has begun and succeeded after the last of those reasons.
    #[must_use]
    pub const fn has_stored_again(&self) -> bool {
        self.excuses_exit() && self.excuses_before_sync == self.excuses
    }

    /// Returns whether a call waits for a sync.
    #[must_use]
    pub fn is_syncing(&self) -> bool {
        !self.syncs.is_empty()
    }

    /// Makes a call, and returns its result. Returns `None` if the call waits for a sync: [`Self::end_sync`]
    /// then returns the result with `waiter`, which can be the number of a thread. `epoch` is the
    /// [phase of the protocol](sim_core::Label::epoch), which keys the draws of that sync, or 0.
    pub fn call(
        &mut self,
        waiter: u64,
        handle: Handle,
        call: FileCall<'_>,
        epoch: u64,
        fx: Fx<'_, '_, H>,
    ) -> Option<FileResult> {
        self.swap_memory(fx);
        Self::before_call(call, fx);
        let result = self.serve(handle, call, fx);
        self.after_call(handle, call, &result, fx);
        self.swap_memory(fx);

        let answer = match result {
            Ok(answer) => answer,
            Err(errno) => return Some(Err(errno)),
        };
        let Some(request) = self.sync_after(handle, call, &answer) else { return Some(Ok(answer)) };
        if let FileCall::Sync(_) = call
            && let Err(errno) = self.stall_before_sync(request.inode(), fx)
        {
            return Some(Err(errno));
        }
        self.begin_sync(waiter, request, answer, epoch, fx);
        None
    }

    /// Takes the in-memory files from the run state, or puts them back.
    fn swap_memory(&mut self, fx: Fx<'_, '_, H>) {
        if self.mount_point.is_some() {
            let id = fx.id();
            core::mem::swap(&mut self.memory, H::notebook(fx).memory.get_or_default(id));
        }
    }

    const fn view<'a>(&'a self, disk: &'a Tree) -> View<'a> {
        View { disk, memory: &self.memory, mount_point: self.mount_point }
    }

    const fn note_error(&mut self) {
        self.has_failed = true;
        self.excuses += 1;
    }

    fn fail(&mut self, operation: FileOperation, error: DiskError, fx: Fx<'_, '_, H>) -> Errno {
        self.note_error();
        H::record(FileRecord::Failed(operation), fx);
        error.into()
    }

    fn pending<'a>(fx: Fx<'a, '_, H>) -> &'a mut PendingOperations {
        let id = fx.id();
        H::notebook(fx).pending.get_or_default(id)
    }

    fn record(&self, inode: Inode, action: FileAction, path: String, fx: Fx<'_, '_, H>) -> FileOperation {
        let operation =
            FileOperation { at: self.at.clone(), ..FileOperation::new(fx.next_operation(), action, path) };
        let oldest = fx.tree().oldest_pending().unwrap_or(operation.number);
        Self::pending(fx).add(&operation, inode, oldest);
        H::record(FileRecord::Began(operation.clone()), fx);
        operation
    }

    fn change(&mut self, inode: Inode, change: Change, fx: Fx<'_, '_, H>) -> Result<(), Errno> {
        self.stall_before_change(inode, &change, fx)?;

        let time = self.time;
        let modified = match change.entries() {
            [None, None] => [Some(inode), None],
            entries => entries.map(|entry| Some(entry?.directory)),
        };
        for inode in modified.into_iter().flatten() {
            self.touch(inode, fx, |attributes| attributes.modified = time);
        }
        if let Change::Move { .. } = change {
            self.stamp_name(inode, fx);
        }

        if is_in_memory(inode) {
            return self.memory.apply(inode, &change);
        }

        let (action, path) = describe(self.view(fx.tree()), inode, &change);
        let operation = self.record(inode, action, path, fx);
        let is_prevented = fx.has_stopped() || fx.next_crash_point() == Some(CrashPoint::Before);
        let effect = Effect::of(fx.tree(), inode, &change);
        let owner = change.owner(inode);
        let before = fx.tree().write_backs();
        if let Err(error) = fx.change(inode, change) {
            return Err(self.fail(operation, error, fx));
        }

        if !is_prevented {
            Self::on_change(inode, &operation, fx);
            Self::pending(fx).note_effect(operation.number, inode, effect);
        }
        self.report_write_back(before, owner, fx);
        Ok(())
    }

    /// Reports it if a limit has made changes of a file or directory durable, since the count was `before`.
    fn report_write_back(&self, before: u64, owner: Inode, fx: Fx<'_, '_, H>) {
        if fx.tree().write_backs() != before {
            let path = paths::of_inode(self.view(fx.tree()), owner);
            H::record(FileRecord::WrittenBack(path), fx);
        }
    }

    /// Notes the time at which an inode gets or loses a name, if the engine has asked for that.
    fn stamp_name(&mut self, inode: Inode, fx: Fx<'_, '_, H>) {
        if self.stamps_names {
            self.touch(inode, fx, |_| {});
        }
    }

    /// Edits the attributes of an inode, and notes when.
    fn touch(&mut self, inode: Inode, fx: Fx<'_, '_, H>, edit: impl FnOnce(&mut Attributes)) {
        let mut attributes =
            Attributes { changed: self.time, ..self.view(fx.tree()).attributes(inode).clone() };
        edit(&mut attributes);
        if is_in_memory(inode) {
            self.memory.node(inode).attributes = attributes;
        } else {
            fx.set_attributes(inode, attributes);
        }
    }

    fn open_file(&mut self, handle: Handle) -> Result<&mut OpenFile, Errno> {
        self.open.get_mut(&handle).ok_or(Errno::BadDescriptor)
    }

    fn inode_of(&self, handle: Handle) -> Result<Inode, Errno> {
        Ok(self.open.get(&handle).ok_or(Errno::BadDescriptor)?.inode)
    }

    fn serve(&mut self, handle: Handle, call: FileCall<'_>, fx: Fx<'_, '_, H>) -> FileResult {
        match call {
            FileCall::Query(query) => {
                if !self.inode_of(handle).is_ok_and(is_in_memory) {
                    if let Query::Read { .. } = query {
                        fx.begin_read().inspect_err(|_| self.note_error())?;
                    }
                    if let Query::Space(_) = query {
                        let little = LITTLE_SPACE.max(fx.tree().bytes_used() / LITTLE_SPACE_PARTS);
                        self.excuses += u64::from(fx.room() < little);
                    }
                }
                let tree = View { disk: fx.tree(), memory: &self.memory, mount_point: self.mount_point };
                self.open.get_mut(&handle).ok_or(Errno::BadDescriptor)?.query::<H>(query, tree, fx)
            }
            FileCall::Update(update, time) => {
                self.time = time;
                self.update(handle, update, fx)
            }

            FileCall::Close => {
                self.close(handle, fx);
                Ok(FileAnswer::Done)
            }
            FileCall::Sync(_) => self.open_file(handle).and(Ok(FileAnswer::Done)),
        }
    }
}

/// Returns the action and the path that the record of a change shows.
fn describe(tree: View<'_>, inode: Inode, change: &Change) -> (FileAction, String) {
    let of_entry = |entry| paths::of_entry(tree, entry);
    let own = || paths::of_inode(tree, inode);
    match change {
        Change::Create { entry, is_directory: true } => (FileAction::MakeDirectory, of_entry(entry)),
        Change::Create { entry, .. } => (FileAction::Create, of_entry(entry)),
        Change::Move { from: Some(from), to } => {
            (to.as_ref().map_or(FileAction::Remove, |to| FileAction::Rename(of_entry(to))), of_entry(from))
        }
        Change::Move { from: None, to } => (FileAction::Link(to.iter().map(of_entry).collect()), own()),
        Change::Write { offset, bytes } => {
            (FileAction::Write { offset: *offset, bytes: bytes.len() as u64 }, own())
        }
        Change::Resize(length) => (FileAction::Resize(*length), own()),
        Change::Allocate { end, .. } => (FileAction::Allocate(*end), own()),
    }
}
