//! `splice`, which moves bytes between a pipe and another pipe, a stream socket or a file.
//!
//! The call looks at the bytes of its source, writes those that fit, and only then removes them. So it has
//! changed nothing if it must wait.

use super::buffers::Source;
use super::{Description, DescriptionId, Events, READABLE, Resource, WRITABLE};
use crate::Current;
use crate::call::{Incomplete, Result, TRANSFER_MAX, fail_if, size};
use crate::calls::system_calls;
use syscalls::Errno;

/// The flags that Linux knows. Only `SPLICE_F_NONBLOCK` has an effect.
const FLAGS: u32 = libc::SPLICE_F_MOVE | libc::SPLICE_F_NONBLOCK | libc::SPLICE_F_MORE | libc::SPLICE_F_GIFT;

/// The source or the target of a call.
#[derive(Clone, Copy)]
struct End {
    id: DescriptionId,
    resource: Resource,
    flags: i32,
    /// The address of the offset in a file, or 0 for its position.
    offset: u64,
}

impl End {
    const fn is_pipe(self) -> bool {
        matches!(self.resource, Resource::Pipe(_) | Resource::Output(_))
    }
}

system_calls! {
    |this|
    splice(
        source: Descriptor,
        source_offset: Address,
        target: Descriptor,
        target_offset: Address,
        length: Size,
        flags: Flags,
    ) => {
        if length == 0 {
            return Ok(0);
        }
        fail_if(flags.cast_unsigned() & !FLAGS != 0, Errno::EINVAL)?;
        let from = this.end_of_splice(source, source_offset)?;
        let to = this.end_of_splice(target, target_offset)?;
        this.splice(from, to, size(length.min(TRANSFER_MAX)), flags.cast_unsigned())
    };
    tee(source: Descriptor, target: Descriptor, length: Size, flags: Flags) =>
        this.refuse_call(Errno::EINVAL);
}

impl Current<'_> {
    fn end_of_splice(&mut self, descriptor: i32, offset: u64) -> Result<End> {
        let id = self.find_description(descriptor)?;
        let Description { resource, flags, .. } = *self.description(id);
        let end = End { id, resource, flags, offset };
        fail_if(offset != 0 && end.is_pipe(), Errno::ESPIPE)?;
        Ok(end)
    }

    fn splice(&mut self, from: End, to: End, length: usize, flags: u32) -> Result {
        fail_if(!self.description(from.id).can_read() || !self.description(to.id).can_write(), Errno::EBADF)?;
        fail_if(!(from.is_pipe() || to.is_pipe()) || from.resource == to.resource, Errno::EINVAL)?;
        let has_offset = |end: End| end.offset != 0 && !matches!(end.resource, Resource::File(_));
        let appends = to.flags & libc::O_APPEND != 0 && !to.is_pipe();
        fail_if(has_offset(from) || has_offset(to) || appends, Errno::EINVAL)?;

        // The flag is only about the pipes, and one of them that does not block has the same effect.
        let is_impatient = |end: End| end.is_pipe() && end.flags & libc::O_NONBLOCK != 0;
        let pipes_wait = flags & libc::SPLICE_F_NONBLOCK == 0 && !is_impatient(from) && !is_impatient(to);

        let mut length = length;
        if let Resource::Pipe(pipe) = to.resource {
            let room = self.room_in_pipe(pipe);
            length = length.min(self.or_wait_for_end(room, to, WRITABLE, pipes_wait)?);
        }
        let bytes = self.look_at_source(from, length);
        let bytes = self.or_wait_for_end(bytes, from, READABLE, pipes_wait)?;
        if bytes.is_empty() {
            return Ok(0);
        }

        let written = self.write_to_target(to, &bytes);
        let count = self.or_wait_for_end(written, to, WRITABLE, pipes_wait)?;
        match from.resource {
            Resource::Pipe(pipe) => self.consume_pipe(pipe, size(count)),
            Resource::File(file) => self.consume_file(file, from.offset, count)?,
            _ => self.consume_socket(from.id, size(count)),
        }
        Ok(count)
    }

    fn or_wait_for_end<T>(
        &mut self,
        result: Result<T>,
        end: End,
        events: Events,
        pipes_wait: bool,
    ) -> Result<T> {
        if end.is_pipe() && !pipes_wait { result } else { self.or_wait(result, end.id, events) }
    }

    /// Returns the next bytes of a source without removing them.
    fn look_at_source(&mut self, from: End, length: usize) -> Result<Vec<u8>> {
        match from.resource {
            Resource::Pipe(pipe) => self.look_at_pipe(pipe, length),
            Resource::Socket if self.is_stream_socket(from.id) => self.look_at_socket(from.id, length),
            Resource::File(file) if from.flags & libc::O_DIRECT == 0 => {
                self.look_at_file(file, from.flags, from.offset, length as u64)
            }
            _ => Err(self.refuse_splice()),
        }
    }

    fn write_to_target(&mut self, to: End, bytes: &[u8]) -> Result {
        match to.resource {
            Resource::Pipe(pipe) => self.write_pipe(pipe, Source::Kernel(bytes)),
            Resource::Output(stream) => self.print(stream, Source::Kernel(bytes)),
            Resource::Socket if self.is_stream_socket(to.id) => self.send_plain(to.id, Source::Kernel(bytes)),
            // A write that syncs would have to wait after it has changed the file.
            Resource::File(file) if to.flags & (libc::O_SYNC | libc::O_DIRECT) == 0 => {
                self.splice_into_file(file, to.flags, to.offset, bytes)
            }
            _ => Err(self.refuse_splice()),
        }
    }

    /// Fails the call as unsupported. Programs then copy the bytes themselves, as for a file system without
    /// it.
    fn refuse_splice(&mut self) -> Incomplete {
        self.refuse("splice", Errno::EINVAL)
    }
}
