//! The syncs of a program: what each call covers, and which errors it reports.
//!
//! A sync is the only call that waits. It returns `EIO` if it fails itself, or if another sync of its file
//! has failed that its handle has not reported yet. So if two handles of a file are open and a sync through
//! one fails, the next sync through the other fails too, and the one after that succeeds.

use super::answers::{FileAnswer, FileResult};
use super::calls::{FileCall, Flags, Handle, SyncCall, Update, WriteSync};
use super::{Files, paths};
use crate::host::{Fx, Host};
use crate::memory::is_in_memory;
use core::ops::Range;
use sim_core::disk::tree::{Coverage, Inode, Scope};
use sim_core::program::{FileAction, FileOperation};
use sim_core::{DiskError, WriteId};

/// The sync that a call asks for.
#[derive(Clone, Copy, Debug)]
pub(super) struct SyncRequest {
    coverage: Coverage,
    /// The handle that reports the failures of other syncs, if any does.
    reporter: Option<Handle>,
}

impl SyncRequest {
    /// Returns the file or directory that its record names.
    pub(super) const fn inode(self) -> Inode {
        self.coverage.scope.inode
    }
}

/// A sync in progress.
#[derive(Clone, Debug)]
pub(super) struct RunningSync {
    request: SyncRequest,
    /// The number by which the program waits for it.
    waiter: u64,
    /// What its call returns without an error.
    answer: FileAnswer,
    operation: FileOperation,
    /// The number of [excuses](Files::excuses) when it began.
    excuses: u64,
}

impl<H: Host> Files<H> {
    fn coverage_of(&self, inode: Inode) -> Coverage {
        Scope { inode, is_strict: self.is_strict }.into()
    }

    /// Returns what a synchronous write stores: its own pages, as `generic_write_sync` of Linux does.
    pub(super) fn coverage_of_write(&self, inode: Inode, sync: WriteSync, bytes: Range<u64>) -> Coverage {
        let is_data_only = sync == WriteSync::Data;
        Coverage { start: bytes.start, end: bytes.end, is_data_only, ..self.coverage_of(inode) }
    }

    /// Returns the sync with which a successful call ends, if any.
    pub(super) fn sync_after(
        &self,
        handle: Handle,
        call: FileCall<'_>,
        answer: &FileAnswer,
    ) -> Option<SyncRequest> {
        let inode = self.open.get(&handle)?.inode;
        if is_in_memory(inode) && !matches!(call, FileCall::Sync(SyncCall::Machine)) {
            return None;
        }

        let coverage = match call {
            FileCall::Sync(SyncCall::File) => self.coverage_of(inode),
            FileCall::Sync(SyncCall::Data { start, end }) => {
                Coverage { start, end, is_data_only: true, ..self.coverage_of(inode) }
            }
            FileCall::Sync(SyncCall::FileSystem) => self.coverage_of(Inode::ALL),
            FileCall::Sync(SyncCall::Machine) => {
                return Some(SyncRequest { coverage: self.coverage_of(Inode::ALL), reporter: None });
            }
            FileCall::Update(Update::Write { flags: Flags { sync: Some(sync), .. }, .. }, _) => {
                let FileAnswer::Written { offset, count: count @ 1.. } = *answer else { return None };
                self.coverage_of_write(inode, sync, offset..offset + count)
            }
            FileCall::Update(..) | FileCall::Query(_) | FileCall::Close => return None,
        };
        Some(SyncRequest { coverage, reporter: Some(handle) })
    }

    pub(super) fn begin_sync(
        &mut self,
        waiter: u64,
        request: SyncRequest,
        answer: FileAnswer,
        epoch: u64,
        fx: Fx<'_, '_, H>,
    ) {
        let inode = request.inode();
        let path = paths::of_inode(self.view(fx.tree()), inode);
        let operation = self.record(inode, FileAction::Sync, path, fx);
        let sync = fx.sync_only(request.coverage, epoch);
        self.syncs.insert(sync, RunningSync { request, waiter, answer, operation, excuses: self.excuses });
    }

    /// Ends a sync, and returns the `waiter` and the result of its [call](Self::call). Returns `None` if no
    /// call has begun this sync.
    pub fn end_sync(
        &mut self,
        sync: WriteId,
        mut result: Result<(), DiskError>,
        fx: Fx<'_, '_, H>,
    ) -> Option<(u64, FileResult)> {
        let RunningSync { request, waiter, answer, operation, excuses } = self.syncs.remove(&sync)?;
        if self.take_error(request, fx) {
            result = Err(DiskError::Device);
        }

        let result = result.map_err(|error| self.fail(operation, error, fx));
        if result.is_ok() {
            self.excuses_before_sync = self.excuses_before_sync.max(excuses);
        }
        Some((waiter, result.and(Ok(answer))))
    }

    /// Returns whether the handle of a sync has a failure to report, which it then never reports again.
    fn take_error(&mut self, request: SyncRequest, fx: Fx<'_, '_, H>) -> bool {
        let Some(open) = request.reporter.and_then(|handle| self.open.get_mut(&handle)) else { return false };
        match request.inode() {
            Inode::ALL => fx.take_sync_error(&mut open.disk_errors),
            // The program may have closed the handle meanwhile, and opened another file.
            inode => inode == open.inode && fx.take_sync_error(&mut open.errors),
        }
    }
}
