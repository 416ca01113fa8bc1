//! The syncs of a program: what each call covers, and which errors it reports.

use super::calls::{self, Call, CallResult, Flags, SyncCall, Update};
use super::{Files, paths};
use core::ops::Range;
use seaworthy_checker::record::{FileAction, FileOperation};
use seaworthy_runner::adapter::program::Fx;
use sim_core::disk::tree::{Coverage, Inode, Scope};
use sim_core::{DiskError, WriteId};

/// The sync that a call asks for.
#[derive(Clone, Copy, Debug)]
pub(super) struct SyncRequest {
    coverage: Coverage,
    /// The descriptor that reports the failures of other syncs, if any does.
    reporter: Option<u64>,
}

/// A sync in progress.
#[derive(Clone, Debug)]
pub(super) struct RunningSync {
    request: SyncRequest,
    /// The number by which the program waits for it.
    waiter: u64,
    /// What its call returns without an error.
    returned: CallResult,
    operation: FileOperation,
}

impl Files {
    fn coverage_of(&self, inode: Inode) -> Coverage {
        Scope { inode, is_strict: self.is_strict }.into()
    }

    /// Returns what a synchronous write stores: its own pages, as `generic_write_sync` of Linux does.
    pub(super) fn coverage_of_write(&self, inode: Inode, flags: Flags, bytes: Range<u64>) -> Coverage {
        let is_data_only = !flags.has(Flags::SYNCS_METADATA);
        Coverage { start: bytes.start, end: bytes.end, is_data_only, ..self.coverage_of(inode) }
    }

    /// Returns the sync with which a call for the descriptor `number` ends, if any.
    pub(super) fn sync_after(
        &self,
        number: u64,
        call: Call<'_>,
        returned: &CallResult,
    ) -> Option<SyncRequest> {
        let (count, bytes) = returned.as_ref().ok()?;
        let inode = self.open.get(&number)?.inode;

        let coverage = match call {
            Call::Sync(SyncCall::File) => self.coverage_of(inode),
            Call::Sync(SyncCall::Data { start, end }) => {
                Coverage { start, end, is_data_only: true, ..self.coverage_of(inode) }
            }
            Call::Sync(SyncCall::FileSystem) => self.coverage_of(Inode::ALL),
            Call::Sync(SyncCall::Machine) => {
                return Some(SyncRequest { coverage: self.coverage_of(Inode::ALL), reporter: None });
            }
            Call::Update(Update::Write { flags, .. }, _) if flags.has(Flags::SYNCS) && *count > 0 => {
                let start = u64::from_le_bytes(*bytes.first_chunk().expect("a write returns its offset"));
                self.coverage_of_write(inode, flags, start..start + count)
            }
            Call::Update(..) | Call::Query(_) | Call::Close => return None,
        };
        Some(SyncRequest { coverage, reporter: Some(number) })
    }

    pub(super) fn begin_sync(
        &mut self,
        waiter: u64,
        request: SyncRequest,
        returned: CallResult,
        epoch: u64,
        fx: Fx<'_, '_>,
    ) {
        let path = paths::of_inode(fx.tree(), request.coverage.scope.inode);
        let operation = self.record(FileAction::Sync, path, fx);
        let sync = fx.sync_only(request.coverage, epoch);
        self.syncs.insert(sync, RunningSync { request, waiter, returned, operation });
    }

    /// Ends a sync if it is a file's. Returns the number by which the program waits for it, and the answer.
    pub(crate) fn end_sync(
        &mut self,
        sync: WriteId,
        mut result: Result<(), DiskError>,
        fx: Fx<'_, '_>,
    ) -> Option<(u64, Vec<u8>)> {
        let RunningSync { request, waiter, returned, operation } = self.syncs.remove(&sync)?;
        if self.take_error(request, fx) {
            result = Err(DiskError::Device);
        }

        let result = result.map_err(|error| self.fail(operation, error, fx));
        Some((waiter, calls::answer(result.and(returned))))
    }

    /// Returns whether the descriptor of a sync has a failure to report, which it then never reports again.
    fn take_error(&mut self, request: SyncRequest, fx: Fx<'_, '_>) -> bool {
        let Some(open) = request.reporter.and_then(|number| self.open.get_mut(&number)) else { return false };
        match request.coverage.scope.inode {
            Inode::ALL => fx.take_sync_error(&mut open.disk_errors),
            // The program may have closed the descriptor meanwhile, and opened another file.
            inode => inode == open.inode && fx.take_sync_error(&mut open.errors),
        }
    }
}
