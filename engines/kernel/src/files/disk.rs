//! Makes the calls of `seaworthy-linux` for the disk, and lets a thread wait for a sync.

use super::node::{DiskNode, DiskPath};
use crate::Current;
use crate::abi;
use crate::call::{Event, Incomplete, OnSignal, Result, Wait, int};
use core::ops::Range;
use seaworthy_linux::{
    Access, FileAnswer, FileCall, FileKind, FileResult, Flags, Handle, Query, Status, SyncCall, Update,
    Whence, WriteSync,
};
use syscalls::Errno;

/// The bytes of a file for a mapping.
pub(super) struct Loaded {
    /// The size of the whole file.
    pub(super) size: u64,
    /// The bytes, without the zeros after the last one that was ever written.
    pub(super) bytes: Vec<u8>,
    /// Whether the file may show data of a failed sync.
    pub(super) has_failed_writes: bool,
    /// The space that a write to the whole range would take.
    pub(super) growth: u64,
    /// The free space of the disk.
    pub(super) free_space: u64,
}

/// Returns what the flags of `open` mean to the disk.
pub(super) const fn disk_flags(flags: i32) -> Flags {
    Flags {
        access: match flags & abi::O_ACCMODE {
            libc::O_RDONLY => Access::Read,
            libc::O_WRONLY => Access::Write,
            _ => Access::ReadWrite,
        },
        creates: flags & libc::O_CREAT != 0,
        is_exclusive: flags & libc::O_EXCL != 0,
        truncates: flags & libc::O_TRUNC != 0,
        appends: flags & libc::O_APPEND != 0,
        needs_directory: flags & libc::O_DIRECTORY != 0,
        refuses_link: flags & libc::O_NOFOLLOW != 0,
        // `O_SYNC` includes the bit of `O_DSYNC`.
        sync: match flags & libc::O_SYNC {
            0 => None,
            libc::O_DSYNC => Some(WriteSync::Data),
            _ => Some(WriteSync::All),
        },
    }
}

/// Turns the result of the disk into that of a system call.
pub(super) fn answer_of(result: FileResult) -> Result<FileAnswer> {
    result.map_err(|error| match error {
        seaworthy_linux::Errno::BeyondLimit => Incomplete::Unsupported(
            "the program has more data on its disk than the simulator holds; raise `disk` in the server \
             configuration"
                .into(),
        ),
        seaworthy_linux::Errno::BeyondMemory => Incomplete::lacks(format_args!(
            "needs more than {} MiB of shared memory and files in `/dev/shm`",
            seaworthy_linux::MEMORY_FILES_MAX >> 20
        )),
        seaworthy_linux::Errno::Stalls => Incomplete::Stalls,
        _ => Errno::new(int(error.number())).into(),
    })
}

/// Returns the number that a write or a sync returns.
pub(super) const fn count_of(answer: &FileAnswer) -> u64 {
    if let FileAnswer::Written { count, .. } = answer { *count } else { 0 }
}

impl Current<'_> {
    /// Makes a call. Returns `None` if it waits for a sync, whose result then comes with `waiter`.
    pub(super) fn begin_on_disk(
        &mut self,
        waiter: u64,
        handle: Handle,
        call: FileCall<'_>,
    ) -> Result<Option<FileAnswer>> {
        // The call that has stopped the machine may have returned a file that does not exist.
        if self.world.has_stopped() {
            return Err(Incomplete::Leaves);
        }

        let has_record = match call {
            FileCall::Update(Update::Open { flags, .. }, _) => flags.creates || flags.truncates,
            FileCall::Update(
                Update::ProvideDirectory(_) | Update::KeepInMemory(_) | Update::StampNames,
                _,
            ) => false,
            FileCall::Update(Update::Provide { .. } | Update::Fill { .. } | Update::WriteBack(_), _) => false,
            FileCall::Query(_) | FileCall::Close => false,
            FileCall::Update(Update::MountMemory(_) | Update::OpenHidden | Update::OpenUnnamed(_), _) => {
                false
            }
            FileCall::Update(..) | FileCall::Sync(_) => true,
        };
        if has_record {
            let place = self.innermost_frame();
            self.world.set_place(place);
        }
        self.world.file(waiter, handle, call).map(answer_of).transpose()
    }

    fn call_disk(&mut self, handle: Handle, call: FileCall<'_>) -> Result<FileAnswer> {
        match self.begin_on_disk(self.thread.word(), handle, call)? {
            Some(answer) => Ok(answer),
            None => self.await_sync(),
        }
    }

    /// Returns the answer of the sync that this call has begun, or waits for it.
    pub(super) fn await_sync(&mut self) -> Result<FileAnswer> {
        let wait = Wait { event: Event::Wake, until: None, on_signal: OnSignal::Continues };
        answer_of(self.thread().attempt.synced.take().ok_or(Incomplete::Waits(wait))?)
    }

    /// Returns the result of a call that has begun a sync in an earlier attempt, and so must not act again.
    pub(super) fn resume_sync(&mut self) -> Option<Result> {
        self.thread().attempt.is_repeated.then(|| self.await_sync().map(|answer| count_of(&answer)))
    }

    /// Returns the result of a write whose sync has ended. Its descriptor may name something else by now.
    pub(crate) fn finished_write(&mut self) -> Option<Result> {
        self.thread().attempt.synced.as_ref()?;
        self.resume_sync()
    }

    pub(super) fn query(&mut self, handle: Handle, query: Query<'_>) -> Result<FileAnswer> {
        self.call_disk(handle, FileCall::Query(query))
    }

    pub(super) fn query_bytes(&mut self, handle: Handle, query: Query<'_>) -> Result<Vec<u8>> {
        let FileAnswer::Bytes(bytes) = self.query(handle, query)? else { unreachable!("it asks for bytes") };
        Ok(bytes)
    }

    /// Returns the call for an update at this time.
    pub(super) const fn stamped<'a>(&self, update: Update<'a>) -> FileCall<'a> {
        FileCall::Update(update, self.wall_time().cast_signed())
    }

    pub(super) fn update(&mut self, handle: Handle, update: Update<'_>) -> Result {
        self.call_disk(handle, self.stamped(update)).map(|answer| count_of(&answer))
    }

    pub(super) fn sync_disk(&mut self, handle: Handle, sync: SyncCall) -> Result {
        self.call_disk(handle, FileCall::Sync(sync))?;
        Ok(0)
    }

    /// Opens a path with the flags of `open`. The base of the result is the new handle.
    pub(super) fn open_on_disk(&mut self, at: &DiskPath, flags: i32, mode: u16) -> Result<DiskNode> {
        self.open_with(at.base, Update::Open { path: &at.path, flags: disk_flags(flags), mode })
    }

    /// Makes an update that returns a new handle.
    pub(super) fn open_with(&mut self, base: Handle, update: Update<'_>) -> Result<DiskNode> {
        let open = self.stamped(update);
        let FileAnswer::Opened { handle, inode, is_directory } = self.call_disk(base, open)? else {
            unreachable!("`Open` returns a handle")
        };
        let kind = if is_directory { FileKind::Directory } else { FileKind::Regular };
        Ok(DiskNode { at: DiskPath::of(handle), inode, kind })
    }

    pub(super) fn close_on_disk(&mut self, handle: Handle) {
        if handle != Handle::ROOT {
            // It fails only on a machine that has stopped.
            let _ = self.call_disk(handle, FileCall::Close);
        }
    }

    /// Returns the node at a path, and its permissions.
    pub(super) fn find_on_disk(&mut self, at: &DiskPath) -> Result<(DiskNode, u16)> {
        let FileAnswer::Found { inode, kind, permissions } = self.query(at.base, Query::Find(&at.path))?
        else {
            unreachable!("`Find` returns a node")
        };
        Ok((DiskNode { at: at.clone(), inode, kind }, permissions))
    }

    pub(super) fn status_on_disk(&mut self, at: &DiskPath) -> Result<Status> {
        let query = Query::Status { path: &at.path, follows: false };
        let FileAnswer::Status(status) = self.query(at.base, query)? else {
            unreachable!("`Status` returns a status")
        };
        Ok(status)
    }

    pub(super) fn seek_on_disk(&mut self, handle: Handle, by: i64, whence: Option<Whence>) -> Result {
        let FileAnswer::Position(position) = self.query(handle, Query::Seek { by, whence })? else {
            unreachable!("`Seek` returns a position")
        };
        Ok(position)
    }

    /// Reads at most 64 MiB of a file, whatever faults the disk has.
    pub(super) fn load_from_disk(&mut self, handle: Handle, range: Range<u64>) -> Result<Loaded> {
        let query = Query::Load { offset: range.start, count: range.end - range.start };
        let FileAnswer::Loaded { size, bytes, has_failed_writes, growth, free_space } =
            self.query(handle, query)?
        else {
            unreachable!("`Load` returns bytes")
        };
        Ok(Loaded { size, bytes, has_failed_writes, growth, free_space })
    }
}
