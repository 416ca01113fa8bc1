//! `read` and `write`, for every kind of descriptor.

use super::buffers::{Buffers, Source};
use super::{Description, DescriptionId, READABLE, Resource, WRITABLE};
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use crate::calls::system_calls;
use syscalls::Errno;

system_calls! {
    |this|
    read(descriptor: Descriptor, buffer: OutBytes, length: Size) =>
        this.read_descriptor(descriptor, &Buffers::one(buffer, length));
    write(descriptor: Descriptor, buffer: InBytes, length: Size) =>
        this.write_descriptor(descriptor, &Buffers::one(buffer, length));
    readv(descriptor: Descriptor, vectors: OutVectors, count: Size) => {
        let buffers = this.read_vectors(vectors, count)?;
        this.read_descriptor(descriptor, &buffers)
    };
    writev(descriptor: Descriptor, vectors: InVectors, count: Size) => {
        let buffers = this.read_vectors(vectors, count)?;
        this.write_descriptor(descriptor, &buffers)
    };
}

impl Current<'_> {
    /// Does what `readv` does.
    pub(crate) fn read_descriptor(&mut self, descriptor: i32, buffers: &Buffers) -> Result {
        let id = self.held_description(descriptor)?;
        fail_if(!self.description(id).can_read(), Errno::EBADF)?;

        let Description { resource, flags, .. } = *self.description(id);
        let result = match resource {
            Resource::File(file) => return self.read_file(file, flags, buffers),
            Resource::Socket => return self.read_socket(id, buffers),
            Resource::Output(_) => Ok(0),
            Resource::Pipe(pipe) => self.read_pipe(pipe, buffers),
            Resource::Counter => self.read_counter(id, buffers),
            Resource::Timer => self.read_timer(id, buffers),
            Resource::Signals => self.read_signals(id, buffers),
            Resource::Watches => self.read_events(id, buffers),
            Resource::Epoll | Resource::Process(_) => Err(Errno::EINVAL.into()),
        };
        self.or_wait(result, id, READABLE)
    }

    /// Does what `writev` does.
    pub(crate) fn write_descriptor(&mut self, descriptor: i32, buffers: &Buffers) -> Result {
        if let Some(result) = self.finished_write() {
            return result;
        }

        let id = self.held_description(descriptor)?;
        fail_if(!self.description(id).can_write(), Errno::EBADF)?;

        match self.description(id).resource {
            Resource::Pipe(_) => self.write_all(buffers, |this, rest| this.write_some(id, rest)),
            Resource::Socket => self.write_socket(id, buffers),
            _ => self.write_some(id, Source::Program(buffers)),
        }
    }

    /// Writes bytes of the kernel, as `sendfile` does. It waits only if none of them fit.
    pub(crate) fn send_bytes(&mut self, descriptor: i32, bytes: &[u8]) -> Result {
        let id = self.held_description(descriptor)?;
        fail_if(!self.description(id).can_write(), Errno::EBADF)?;
        self.write_some(id, Source::Kernel(bytes))
    }

    /// Writes as many bytes as fit, and waits if none do.
    fn write_some(&mut self, id: DescriptionId, source: Source<'_>) -> Result {
        let Description { resource, flags, .. } = *self.description(id);
        let result = match resource {
            Resource::File(file) => return self.write_file(file, flags, source),
            Resource::Output(stream) => self.print(stream, source),
            Resource::Pipe(pipe) => self.write_pipe(pipe, source),
            Resource::Counter => self.write_counter(id, source),
            Resource::Socket => self.send_plain(id, source),
            Resource::Timer
            | Resource::Signals
            | Resource::Epoll
            | Resource::Watches
            | Resource::Process(_) => Err(Errno::EINVAL.into()),
        };
        self.or_wait(result, id, WRITABLE)
    }

    /// Repeats a write until all bytes are written. An error after the first byte only ends the call.
    pub(super) fn write_all(
        &mut self,
        buffers: &Buffers,
        mut write: impl FnMut(&mut Self, Source<'_>) -> Result,
    ) -> Result {
        loop {
            let before = self.thread().attempt.progress;
            let count = match write(self, Source::Program(&buffers.after(before))) {
                Err(Incomplete::Failed(_)) if before > 0 => return Ok(before),
                other => other?,
            };

            self.thread().attempt.progress += count;
            if before + count >= buffers.whole_length() {
                return Ok(before + count);
            }
        }
    }
}
