//! Pipes. Their capacity counts bytes, where Linux counts pages that may be partly empty.
//!
//! A named pipe is an ordinary one that exists while its file is open. Only its name is on the disk.

use super::buffers::{Buffers, Source};
use super::table::kept_flags;
use super::{ANY, DescriptionId, Events, FileId, READABLE, Resource, WRITABLE, events_if};
use crate::abi;
use crate::call::{Few, OnSignal, PAGE, Result, fail_if, size};
use crate::calls::system_calls;
use crate::signals::Signal;
use crate::{Current, Kernel};
use sim_core::disk::tree::Inode;
use sim_core::small_map::SmallSet;
use std::collections::VecDeque;
use syscalls::Errno;

/// The bytes that a new pipe holds, and the most that a program can ask for.
const CAPACITY: usize = 64 << 10;
const CAPACITY_MAX: u64 = 1 << 20;

/// What the id of a named pipe adds to its inode, to differ from those of other pipes.
const NAMED: u64 = 1 << 63;

/// The number of a pipe's inode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PipeId(pub(super) u64);

#[derive(Clone, Debug)]
pub(super) struct Pipe {
    bytes: VecDeque<u8>,
    capacity: usize,
    readers: SmallSet<DescriptionId>,
    writers: SmallSet<DescriptionId>,
    /// Whether the simulation writes to it, so that it never ends.
    is_input: bool,
    /// The file of a named pipe.
    file: Option<FileId>,
    /// The ends of a named pipe that have had no opposite end since they were opened.
    unpaired: SmallSet<DescriptionId>,
    /// The ends whose `open` has not returned.
    opening: SmallSet<DescriptionId>,
}

impl Pipe {
    const fn new(is_input: bool) -> Self {
        Self {
            bytes: VecDeque::new(),
            capacity: CAPACITY,
            readers: SmallSet::new(),
            writers: SmallSet::new(),
            is_input,
            file: None,
            unpaired: SmallSet::new(),
            opening: SmallSet::new(),
        }
    }

    pub(super) fn length(&self) -> u64 {
        self.bytes.len() as u64
    }

    fn free_space(&self) -> usize {
        self.capacity.saturating_sub(self.bytes.len())
    }

    fn is_writable(&self) -> bool {
        self.free_space() >= libc::PIPE_BUF
    }

    fn has_ended(&self) -> bool {
        self.writers.is_empty() && !self.is_input
    }

    /// Returns what one of its ends is ready for.
    pub(super) fn readiness(&self, end: DescriptionId) -> Events {
        let is_paired = !self.unpaired.contains(&end);
        if self.opening.contains(&end) {
            return if is_paired { ANY } else { 0 };
        }

        let reads = self.readers.contains(&end);
        let writes = self.writers.contains(&end);
        let conditions = [
            (reads && !self.bytes.is_empty(), READABLE),
            (reads && is_paired && self.has_ended(), libc::EPOLLHUP),
            (writes && self.is_writable(), WRITABLE),
            (writes && self.readers.is_empty(), libc::EPOLLERR),
        ];
        events_if(&conditions)
    }
}

impl Kernel {
    /// Adds bytes to a pipe, whatever its capacity is. They are lost if the pipe is closed.
    pub(super) fn fill_pipe(&mut self, id: PipeId, bytes: &[u8]) {
        let Some(pipe) = self.descriptors.pipes.get_mut(&id) else { return };
        pipe.bytes.extend(bytes);
        for reader in Few::from_iter(pipe.readers.iter().copied()) {
            self.wake(reader, READABLE);
        }
    }
}

system_calls! {
    |this|
    pipe(ends: Out<Pair>) => this.open_pipe(ends, 0);
    pipe2(ends: Out<Pair>, flags: Flags) => this.open_pipe(ends, flags);
}

impl Current<'_> {
    fn pipe(&mut self, id: PipeId) -> &mut Pipe {
        self.kernel.descriptors.pipes.get_mut(&id).expect("a pipe lasts as long as its ends")
    }

    fn open_pipe(&mut self, address: u64, flags: i32) -> Result {
        fail_if(flags & !(libc::O_CLOEXEC | libc::O_NONBLOCK | libc::O_DIRECT) != 0, Errno::EINVAL)?;
        if flags & libc::O_DIRECT != 0 {
            return Err(self.refuse("pipe2(O_DIRECT)", Errno::EINVAL));
        }

        let pipe = self.add_pipe(false);
        let modes = [libc::O_RDONLY, libc::O_WRONLY];
        let ends = modes.map(|mode| self.open_pipe_end(pipe, mode | flags & libc::O_NONBLOCK));
        self.install_pair(ends, flags, address)
    }

    /// Adds a pipe without any end.
    pub(super) fn add_pipe(&mut self, is_input: bool) -> PipeId {
        let id = PipeId(self.kernel.descriptors.next_number());
        self.kernel.descriptors.pipes.insert(id, Pipe::new(is_input));
        id
    }

    pub(super) fn open_pipe_end(&mut self, pipe: PipeId, flags: i32) -> DescriptionId {
        let end = self.kernel.descriptors.open(Resource::Pipe(pipe), flags);
        if self.description(end).can_read() {
            self.pipe(pipe).readers.insert(end);
        }
        if self.description(end).can_write() {
            self.pipe(pipe).writers.insert(end);
        }
        end
    }

    /// Opens an end of the named pipe whose file has just been opened, and takes charge of that file.
    pub(crate) fn open_named_pipe(&mut self, inode: Inode, file: FileId, flags: i32) -> Result {
        let id = PipeId(NAMED | inode.0);
        let has_reader = self.kernel.descriptors.pipes.get(&id).is_some_and(|pipe| !pipe.readers.is_empty());
        let is_invalid = flags & abi::O_ACCMODE == abi::O_ACCMODE || flags & libc::O_DIRECT != 0;
        let needs_reader = flags & abi::O_ACCMODE == libc::O_WRONLY && flags & libc::O_NONBLOCK != 0;
        fail_if(is_invalid, Errno::EINVAL)
            .and_then(|()| fail_if(needs_reader && !has_reader, Errno::ENXIO))
            .inspect_err(|_| self.release_file(file))?;

        let pipe = self.kernel.descriptors.pipes.entry(id).or_insert(Pipe::new(false));
        if let Some(earlier) = pipe.file.replace(file) {
            self.release_file(earlier);
        }

        let end = self.open_pipe_end(id, kept_flags(flags));
        let pipe = self.pipe(id);
        if pipe.readers.is_empty() || pipe.writers.is_empty() {
            pipe.unpaired.insert(end);
        } else {
            pipe.unpaired.clear();
            for waiting in pipe.opening.clone() {
                self.kernel.wake(waiting, ANY);
            }
        }
        self.finish_opening(id, end, flags)
    }

    /// Returns the result of an `open` that has waited for the opposite end of a named pipe.
    pub(crate) fn resume_opening(&mut self, flags: i32) -> Option<Result> {
        let end = self.held_description(-1).ok()?;
        let Resource::Pipe(id) = self.description(end).resource else { return None };
        self.kernel.descriptors.share(end);
        Some(self.finish_opening(id, end, flags))
    }

    /// Turns a reference to an end into a descriptor, or into a wait for an opposite end.
    fn finish_opening(&mut self, id: PipeId, end: DescriptionId, flags: i32) -> Result {
        let pipe = self.pipe(id);
        if flags & libc::O_NONBLOCK != 0 || !pipe.unpaired.contains(&end) {
            pipe.opening.remove(&end);
            return self.install(end, flags);
        }

        pipe.opening.insert(end);
        let wait = self.wait_on(end, ANY, None, OnSignal::Restarts);
        self.release(end);
        Err(wait)
    }

    /// Returns the file of a descriptor, if that is an end of a named pipe.
    pub(crate) fn file_of_pipe(&mut self, descriptor: i32) -> Option<FileId> {
        let end = self.find_description(descriptor).ok()?;
        let Resource::Pipe(id) = self.description(end).resource else { return None };
        self.pipe(id).file
    }

    pub(super) fn close_pipe_end(&mut self, id: PipeId, end: DescriptionId) {
        let pipe = self.pipe(id);
        pipe.readers.remove(&end);
        pipe.writers.remove(&end);
        pipe.unpaired.remove(&end);
        pipe.opening.remove(&end);

        let others = SmallSet::from_iter(pipe.readers.iter().chain(&pipe.writers).copied());
        if others.is_empty()
            && let Some(Pipe { file: Some(file), .. }) = self.kernel.descriptors.pipes.remove(&id)
        {
            self.release_file(file);
        }
        for other in others {
            self.kernel.wake(other, ANY);
        }
    }

    pub(super) fn read_pipe(&mut self, id: PipeId, buffers: &Buffers) -> Result {
        let bytes = self.look_at_pipe(id, size(buffers.length()))?;
        // The bytes stay in the pipe if a buffer has a bad address.
        self.scatter(buffers, &bytes)?;
        self.consume_pipe(id, bytes.len());
        Ok(bytes.len() as u64)
    }

    /// Returns the next bytes of a pipe, at most `count_max`, without removing them.
    pub(super) fn look_at_pipe(&mut self, id: PipeId, count_max: usize) -> Result<Vec<u8>> {
        let pipe = self.pipe(id);
        fail_if(pipe.bytes.is_empty() && !pipe.has_ended() && count_max > 0, Errno::EAGAIN)?;
        let count = pipe.bytes.len().min(count_max);
        Ok(pipe.bytes.make_contiguous()[..count].to_vec())
    }

    /// Removes the next bytes of a pipe.
    pub(super) fn consume_pipe(&mut self, id: PipeId, count: usize) {
        let pipe = self.pipe(id);
        let was_writable = pipe.is_writable();
        pipe.bytes.drain(..count);
        if !was_writable {
            self.wake_writers(id);
        }
    }

    /// Returns the bytes that `splice` may add to a pipe.
    pub(super) fn room_in_pipe(&mut self, id: PipeId) -> Result<usize> {
        self.check_readers(id)?;
        let pipe = self.pipe(id);
        fail_if(!pipe.is_writable(), Errno::EAGAIN)?;
        Ok(pipe.free_space())
    }

    fn check_readers(&mut self, id: PipeId) -> Result<()> {
        if self.pipe(id).readers.is_empty() {
            self.raise(Signal::PIPE);
            return Err(Errno::EPIPE.into());
        }
        Ok(())
    }

    fn wake_writers(&mut self, id: PipeId) {
        if self.pipe(id).is_writable() {
            for writer in Few::from_iter(self.pipe(id).writers.iter().copied()) {
                self.kernel.wake(writer, WRITABLE);
            }
        }
    }

    /// Writes as many bytes as fit. Up to `PIPE_BUF` bytes stay together.
    pub(super) fn write_pipe(&mut self, id: PipeId, source: Source<'_>) -> Result {
        if source.length() == 0 {
            return Ok(0);
        }
        self.check_readers(id)?;

        let free_space = self.pipe(id).free_space();
        fail_if(free_space < source.length().min(libc::PIPE_BUF), Errno::EAGAIN)?;
        let bytes = self.fetch(source, free_space)?;
        self.kernel.fill_pipe(id, &bytes);
        Ok(bytes.len() as u64)
    }

    /// Sets the capacity of a pipe to at least `wanted`, if there is one, and returns the capacity.
    pub(super) fn size_pipe(&mut self, id: PipeId, wanted: Option<i32>) -> Result {
        if let Some(wanted) = wanted {
            let capacity = u64::try_from(wanted).or(Err(Errno::EINVAL))?.max(PAGE).next_power_of_two();
            fail_if(capacity > CAPACITY_MAX, Errno::EPERM)?;
            fail_if(capacity < self.pipe(id).length(), Errno::EBUSY)?;
            self.pipe(id).capacity = size(capacity);
            self.wake_writers(id);
        }
        Ok(self.pipe(id).capacity as u64)
    }
}
