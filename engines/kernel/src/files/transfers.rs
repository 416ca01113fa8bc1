//! Reads, writes, resizes and syncs files.
//!
//! `O_DIRECT` only checks that offsets and buffers are aligned. As on a disk with a cache, its writes need a
//! sync. `sync_file_range` makes nothing durable, because Linux promises nothing for it.

use super::disk::{count_of, disk_flags};
use super::node::{Device, DiskNode, Node, Source, unreadable};
use super::open::Description;
use super::paths::Subject;
use crate::Current;
use crate::abi;
use crate::call::{Incomplete, Result, TRANSFER_MAX, fail_if, int, size};
use crate::calls::system_calls;
use crate::descriptors::{self, Buffers, FileId};
use crate::world::Report;
use seaworthy_linux::{FileKind, Handle, SyncCall, Update, Whence};
use sim_core::tcp::WINDOW;
use std::os::unix::fs::FileExt;
use syscalls::Errno;

/// What `O_DIRECT` demands of offsets, and of the addresses and lengths of buffers.
const SECTOR: u64 = 512;

/// The most bytes that `sendfile` offers a socket or a pipe at once. It rereads those that did not fit.
const SEND_MAX: u64 = WINDOW as u64;

/// The three flags of `sync_file_range`.
const RANGE_FLAGS: i32 = 0b111;

/// What `fdatasync` asks for.
pub(super) const DATA_SYNC: SyncCall = SyncCall::Data { start: 0, end: u64::MAX };

/// Returns the flags of `open` that those of `preadv2` and `pwritev2` stand for.
pub(super) fn added_flags(flags: i32) -> Result<i32> {
    let meanings = [
        (libc::RWF_HIPRI, 0),
        (libc::RWF_NOWAIT, 0),
        (libc::RWF_DSYNC, libc::O_DSYNC),
        (libc::RWF_SYNC, libc::O_SYNC),
        (libc::RWF_APPEND, libc::O_APPEND),
    ];
    fail_if(meanings.iter().fold(flags, |unknown, (flag, _)| unknown & !flag) != 0, Errno::EOPNOTSUPP)?;
    Ok(meanings.iter().filter(|(flag, _)| flags & flag != 0).fold(0, |all, (_, meaning)| all | meaning))
}

/// Checks that an argument is an offset.
pub(super) fn offset_of(argument: i64) -> Result {
    Ok(argument.try_into().or(Err(Errno::EINVAL))?)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Read,
    Write,
}

/// How a call names the memory of a transfer.
#[derive(Clone, Copy)]
enum Memory {
    Buffer { buffer: u64, length: u64 },
    Vectors { vectors: u64, count: u64 },
}

system_calls! {
    |this|
    pread64(descriptor: Descriptor, buffer: OutBytes, length: Size, offset: Long) =>
        this.transfer_at(Direction::Read, descriptor, Memory::Buffer { buffer, length }, offset, None);
    preadv(descriptor: Descriptor, vectors: OutVectors, count: Size, offset: Long) =>
        this.transfer_at(Direction::Read, descriptor, Memory::Vectors { vectors, count }, offset, None);
    preadv2(
        descriptor: Descriptor,
        vectors: OutVectors,
        count: Size,
        offset: Long,
        offset_high: Word,
        flags: Flags,
    ) => {
        let memory = Memory::Vectors { vectors, count };
        this.transfer_at(Direction::Read, descriptor, memory, offset, Some(flags))
    };
    pwrite64(descriptor: Descriptor, buffer: InBytes, length: Size, offset: Long) =>
        this.transfer_at(Direction::Write, descriptor, Memory::Buffer { buffer, length }, offset, None);
    pwritev(descriptor: Descriptor, vectors: InVectors, count: Size, offset: Long) =>
        this.transfer_at(Direction::Write, descriptor, Memory::Vectors { vectors, count }, offset, None);
    pwritev2(
        descriptor: Descriptor,
        vectors: InVectors,
        count: Size,
        offset: Long,
        offset_high: Word,
        flags: Flags,
    ) => {
        let memory = Memory::Vectors { vectors, count };
        this.transfer_at(Direction::Write, descriptor, memory, offset, Some(flags))
    };
    sendfile(target: Descriptor, source: Descriptor, offset: Address, count: Size) =>
        this.send_file(target, source, offset, count);
    copy_file_range(
        source: Descriptor,
        source_offset: Address,
        target: Descriptor,
        target_offset: Address,
        length: Size,
        flags: Flags,
    ) => this.copy_range(source, source_offset, target, target_offset, length, flags);

    fsync(descriptor: Descriptor) => this.sync_file(descriptor, SyncCall::File);
    fdatasync(descriptor: Descriptor) => this.sync_file(descriptor, DATA_SYNC);
    syncfs(descriptor: Descriptor) => this.sync_file(descriptor, SyncCall::FileSystem);
    sync() => this.sync_machine();
    sync_file_range(descriptor: Descriptor, offset: Long, length: Long, flags: Flags) => {
        this.file_of(descriptor, Errno::ESPIPE)?;
        let end = offset_of(offset)? + offset_of(length)?;
        fail_if(flags & !RANGE_FLAGS != 0 || end.cast_signed() < 0, Errno::EINVAL)?;
        Ok(0)
    };
    fadvise64(descriptor: Descriptor, offset: Long, length: Size, advice: Int) => {
        this.file_of(descriptor, Errno::ESPIPE)?;
        offset_of(length.cast_signed())?;
        fail_if(!(0..=libc::POSIX_FADV_NOREUSE).contains(&advice), Errno::EINVAL)?;
        Ok(0)
    };
    readahead(descriptor: Descriptor, offset: Long, length: Size) => {
        this.file_of(descriptor, Errno::EINVAL)?;
        Ok(0)
    };

    truncate(path: Text, length: Long) => this.truncate_path(Subject::followed(path), length);
    ftruncate(descriptor: Descriptor, length: Long) => this.truncate_file(descriptor, length);
    fallocate(descriptor: Descriptor, flags: Flags, offset: Long, length: Long) =>
        this.allocate(descriptor, flags, offset, length);
}

impl Current<'_> {
    /// Reads at the position of a file that is open for reading.
    pub(crate) fn read_file(&mut self, file: FileId, flags: i32, buffers: &Buffers) -> Result {
        self.read_to_buffers(Description { file, flags }, None, buffers)
    }

    /// Writes at the position of a file that is open for writing.
    pub(crate) fn write_file(&mut self, file: FileId, flags: i32, source: descriptors::Source<'_>) -> Result {
        let to = Description { file, flags };
        let bytes = match source {
            descriptors::Source::Program(buffers) => &self.bytes_to_write(to, buffers)?,
            descriptors::Source::Kernel(bytes) => bytes,
        };
        self.write_at(to, None, bytes)
    }

    /// Does the same as [`Self::read_at`] for the memory of the program.
    pub(super) fn read_to_buffers(
        &mut self,
        from: Description,
        offset: Option<u64>,
        buffers: &Buffers,
    ) -> Result {
        if self.is_direct(from) && buffers.length() > 0 {
            let start = offset.map_or_else(|| self.position(from.file), Ok)?;
            let is_aligned = start.is_multiple_of(SECTOR) && buffers.is_aligned(SECTOR);
            fail_if(!is_aligned && start < self.size_of_file(from.file)?, Errno::EINVAL)?;
        }
        self.read_portions(from, offset, buffers)
    }

    /// Returns the bytes that the program writes to a file.
    pub(super) fn bytes_to_write(&mut self, to: Description, buffers: &Buffers) -> Result<Vec<u8>> {
        fail_if(self.is_direct(to) && !buffers.is_aligned(SECTOR), Errno::EINVAL)?;
        let bytes = self.gather(buffers)?;
        if buffers.whole_length() > TRANSFER_MAX {
            // The write is short. Linux may do that too, but not without a reason such as a full disk.
            self.world.report(Report::Refused("a write of more than 64 MiB to a file"));
        }
        Ok(bytes)
    }

    fn is_direct(&mut self, description: Description) -> bool {
        description.flags & libc::O_DIRECT != 0
            && matches!(self.open_file(description.file).node, Node::Disk(_))
    }

    /// Serves `pread`, `pwrite` and their forms with vectors. In a form with flags, the offset -1 means the
    /// position.
    fn transfer_at(
        &mut self,
        direction: Direction,
        number: i32,
        memory: Memory,
        offset: i64,
        flags: Option<i32>,
    ) -> Result {
        if let Some(result) = self.finished_write() {
            return result;
        }

        let is_write = direction == Direction::Write;
        let added = added_flags(flags.unwrap_or(0))?;
        let offset = if flags.is_some() && offset == -1 { None } else { Some(offset_of(offset)?) };
        let buffers = match memory {
            Memory::Buffer { buffer, length } => Buffers::one(buffer, length),
            Memory::Vectors { vectors, count } => self.read_vectors(vectors, count)?,
        };

        if offset.is_none() && self.entry(number)?.file.is_none() {
            if flags.unwrap_or(0) & libc::RWF_NOWAIT != 0 {
                return Err(self.refuse("RWF_NOWAIT for a pipe or a socket", Errno::EOPNOTSUPP));
            }
            let transfer = if is_write { Self::write_descriptor } else { Self::read_descriptor };
            return transfer(self, number, &buffers);
        }

        let mut description = self.file_of(number, Errno::ESPIPE)?;
        description.flags |= added;
        fail_if(!if is_write { description.writes() } else { description.reads() }, Errno::EBADF)?;
        if is_write {
            let bytes = self.bytes_to_write(description, &buffers)?;
            self.write_at(description, offset, &bytes)
        } else {
            self.read_to_buffers(description, offset, &buffers)
        }
    }

    pub(super) fn position(&mut self, file: FileId) -> Result {
        self.seek(file, 0, Some(Whence::Current))
    }

    /// Reads at an offset, or without one at the position, which it advances.
    pub(super) fn read_at(&mut self, from: Description, offset: Option<u64>, count: u64) -> Result<Vec<u8>> {
        let count = count.min(self.portion_of(from.file));
        let open = self.open_file(from.file);
        let position = open.position;
        match open.node.clone() {
            Node::Disk(node) => {
                let bytes = self.read_from_disk(&node, offset, count)?;
                if !bytes.is_empty() {
                    self.announce(&node.at, libc::IN_ACCESS);
                }
                Ok(bytes)
            }
            Node::Fixed(fixed) => {
                let start = offset.unwrap_or(position);
                let live = self.read_live(from.file, start, count);
                let bytes = live.map_or_else(|| self.read_source(&fixed.source, start, count), Ok)?;
                if offset.is_none() && fixed.has_position() {
                    self.open_file(from.file).position += bytes.len() as u64;
                }
                Ok(bytes)
            }
        }
    }

    pub(super) fn read_source(&mut self, source: &Source, offset: u64, count: u64) -> Result<Vec<u8>> {
        fail_if(source.kind() == FileKind::Directory, Errno::EISDIR)?;
        let start = offset.min(source.size());
        let length = size(count.min(source.size() - start));
        Ok(match source {
            Source::Real(real) if length > 0 => {
                let mut bytes = vec![0; length];
                let file = self.kernel.setup.library.open(&real.path, &real.status);
                file.and_then(|file| file.read_exact_at(&mut bytes, start))
                    .map_err(|error| unreadable(&real.path, &error))?;
                bytes
            }
            Source::Text { bytes, .. } => bytes[size(start)..][..length].to_vec(),
            Source::Memory(space) => self.read_memory_file(*space, offset, count)?,
            Source::Device(Device::Zero | Device::Full) => vec![0; size(count)],
            Source::Device(Device::Random | Device::UnlimitedRandom) => self.random_bytes(count),
            Source::Device(Device::Ledger) => self.read_ledger(size(offset), size(count))?,
            _ => Vec::new(),
        })
    }

    fn write_at(&mut self, to: Description, offset: Option<u64>, bytes: &[u8]) -> Result {
        if let Some(result) = self.resume_sync() {
            return result;
        }
        match self.begin_write(self.thread.word(), to, offset, bytes)? {
            Some(count) => Ok(count),
            None => self.await_sync().map(|answer| count_of(&answer)),
        }
    }

    /// Writes at an offset or the position. Returns `None` if a sync follows, which ends with `waiter`.
    pub(super) fn begin_write(
        &mut self,
        waiter: u64,
        to: Description,
        offset: Option<u64>,
        bytes: &[u8],
    ) -> Result<Option<u64>> {
        let count = bytes.len() as u64;
        let node = match self.open_file(to.file).node.clone() {
            Node::Disk(node) => node,
            Node::Fixed(fixed) => return self.write_fixed(&fixed, bytes).map(Some),
        };

        let is_direct = to.flags & libc::O_DIRECT != 0 && count > 0;
        let mut written = 0..0;
        if is_direct || self.kernel.files.mapped.contains_key(&node.inode) {
            let start = match offset {
                _ if to.flags & libc::O_APPEND != 0 => self.size_of_file(to.file)?,
                Some(offset) => offset,
                None => self.position(to.file)?,
            };
            fail_if(is_direct && !(start | count).is_multiple_of(SECTOR), Errno::EINVAL)?;
            written = start..start + count;
        }

        self.copy_assertions(to.file, bytes);
        let write = self.stamped(Update::Write { offset, flags: disk_flags(to.flags), bytes });
        let answer = self.begin_on_disk(waiter, node.at.base, write)?;
        self.show_in_mappings(node.inode, written)?;
        if count > 0 {
            self.announce(&node.at, libc::IN_MODIFY);
        }
        Ok(answer.as_ref().map(count_of))
    }

    /// Returns the offset at an address, or the position of the file if the address is null.
    pub(super) fn start_of_copy(&mut self, file: FileId, address: u64) -> Result {
        if address == 0 {
            return self.position(file);
        }
        offset_of(self.read(address)?)
    }

    /// Sets the offset at an address, or the position of the file if the address is null.
    pub(super) fn advance_copy(&mut self, file: FileId, address: u64, to: u64) -> Result<()> {
        if address == 0 {
            self.seek(file, to.cast_signed(), Some(Whence::Start)).map(drop)
        } else {
            self.write::<u64>(address, to)
        }
    }

    fn send_file(&mut self, target: i32, source: i32, offset: u64, count: u64) -> Result {
        let from = self.file_of(source, Errno::EINVAL)?;
        let to = self.entry(target)?;
        fail_if(!from.reads() || to.flags & abi::O_ACCMODE == libc::O_RDONLY, Errno::EBADF)?;
        fail_if(
            to.flags & libc::O_APPEND != 0 || self.open_file(from.file).node.is_directory(),
            Errno::EINVAL,
        )?;

        if to.file.is_some() || to.flags & libc::O_NONBLOCK != 0 {
            let count = if to.file.is_some() { count } else { count.min(SEND_MAX) };
            return self.send_piece(target, from, offset, count);
        }

        // A stream that blocks takes all bytes, as in `write`.
        let count = count.min(TRANSFER_MAX);
        loop {
            let before = self.thread().attempt.progress;
            let sent = match self.send_piece(target, from, offset, SEND_MAX.min(count - before)) {
                Err(Incomplete::Failed(_)) if before > 0 => 0,
                other => other?,
            };
            if sent == 0 || before + sent == count {
                return Ok(before + sent);
            }
            self.thread().attempt.progress += sent;
        }
    }

    /// Sends as many of `count` bytes as fit, and advances the offset at an address or the position.
    fn send_piece(&mut self, target: i32, from: Description, offset: u64, count: u64) -> Result {
        let start = self.start_of_copy(from.file, offset)?;
        let bytes = self.read_at(from, Some(start), count)?;
        if bytes.is_empty() {
            return Ok(0);
        }

        let sent = self.send_bytes(target, &bytes)?;
        self.advance_copy(from.file, offset, start + sent)?;
        Ok(sent)
    }

    /// Serves `copy_file_range`.
    fn copy_range(
        &mut self,
        from: i32,
        from_offset: u64,
        to: i32,
        to_offset: u64,
        length: u64,
        flags: i32,
    ) -> Result {
        let from = self.file_of(from, Errno::EINVAL)?;
        let to = self.file_of(to, Errno::EINVAL)?;
        let nodes = [from, to].map(|it| self.open_file(it.file).node.clone());
        fail_if(flags != 0, Errno::EINVAL)?;
        fail_if(nodes.iter().any(Node::is_directory), Errno::EISDIR)?;
        fail_if(nodes.iter().any(|node| node.kind() != FileKind::Regular), Errno::EINVAL)?;
        fail_if(!from.reads() || !to.writes() || to.flags & libc::O_APPEND != 0, Errno::EBADF)?;

        let source = self.start_of_copy(from.file, from_offset)?;
        let target = self.start_of_copy(to.file, to_offset)?;
        let count = match self.resume_sync() {
            Some(result) => result?,
            None => {
                let bytes = self.read_at(from, Some(source), length)?;
                let overlaps = source.abs_diff(target) < bytes.len() as u64;
                fail_if(overlaps && nodes[0].identity() == nodes[1].identity(), Errno::EINVAL)?;
                self.write_at(to, Some(target), &bytes)?
            }
        };

        self.advance_copy(from.file, from_offset, source + count)?;
        self.advance_copy(to.file, to_offset, target + count)?;
        Ok(count)
    }

    /// Returns the handle that a sync of a file needs. A mount needs none.
    pub(super) fn handle_to_sync(&mut self, file: FileId) -> Result<Option<Handle>> {
        match &self.open_file(file).node {
            Node::Disk(node) => Ok(Some(node.at.base)),
            other => {
                let is_device = other.kind() == FileKind::Device;
                fail_if(is_device && !self.takes_assertions(file), Errno::EINVAL)?;
                Ok(None)
            }
        }
    }

    fn sync_file(&mut self, number: i32, sync: SyncCall) -> Result {
        if let Some(result) = self.resume_sync() {
            return result;
        }
        let file = self.file_of(number, Errno::EINVAL)?.file;
        self.handle_to_sync(file)?.map_or(Ok(0), |handle| self.sync_disk(handle, sync))
    }

    fn sync_machine(&mut self) -> Result {
        let result = self.resume_sync().unwrap_or_else(|| self.sync_disk(Handle::ROOT, SyncCall::Machine));
        match result {
            // `sync` reports no error.
            Err(Incomplete::Failed(_)) => Ok(0),
            other => other,
        }
    }

    /// Makes an update that can change the size of an open file.
    fn resize(&mut self, node: &DiskNode, update: Update<'_>) -> Result {
        self.update(node.at.base, update)?;
        self.show_in_mappings(node.inode, 0..0)?;
        self.announce(&node.at, libc::IN_MODIFY);
        Ok(0)
    }

    fn truncate_path(&mut self, subject: Subject, length: i64) -> Result {
        offset_of(length)?;
        let node = self.find_subject(subject)?;
        let node = self.for_change(node)?;
        self.check_permissions(&node.at, libc::W_OK)?;
        self.fill(&node)?;
        let opened = self.open_on_disk(&node.at, libc::O_WRONLY, 0)?;
        let result = self.resize(&opened, Update::Resize(length));
        self.close_on_disk(opened.at.base);
        result
    }

    fn truncate_file(&mut self, number: i32, length: i64) -> Result {
        let file = self.file_of(number, Errno::EINVAL)?.file;
        if self.takes_assertions(file) {
            return Ok(0);
        }
        let node = self.open_file(file).node.clone().writable().or(Err(Errno::EINVAL))?;
        self.resize(&node, Update::Resize(length))
    }

    fn allocate(&mut self, number: i32, mode: i32, offset: i64, length: i64) -> Result {
        let description = self.file_of(number, Errno::ESPIPE)?;
        fail_if(offset < 0 || length <= 0, Errno::EINVAL)?;
        if mode & !libc::FALLOC_FL_KEEP_SIZE != 0 {
            return Err(self.refuse("fallocate with other flags than FALLOC_FL_KEEP_SIZE", Errno::EOPNOTSUPP));
        }
        fail_if(!description.writes(), Errno::EBADF)?;

        let node = self.open_file(description.file).node.clone().writable().or(Err(Errno::ENODEV))?;
        let end = offset.cast_unsigned() + length.cast_unsigned();
        self.resize(&node, Update::Allocate { end, keeps_size: mode != 0 })
    }

    /// Serves `ioctl` for a file.
    pub(crate) fn file_ioctl(&mut self, file: FileId, request: u64, address: u64) -> Result {
        let is_regular = self.open_file(file).node.kind() == FileKind::Regular;
        match request {
            abi::FIONREAD if is_regular => {
                let left = self.size_of_file(file)?.wrapping_sub(self.position(file)?);
                self.write::<i32>(address, int(left))?;
                Ok(0)
            }
            abi::TCGETS | abi::TIOCGWINSZ if self.takes_assertions(file) => {
                self.pose_as_terminal(request, address)
            }
            // ext4 cannot share blocks between files.
            abi::FICLONE | abi::FICLONERANGE => Err(Errno::EOPNOTSUPP.into()),
            _ => Err(self.refuse_request(request)),
        }
    }
}
