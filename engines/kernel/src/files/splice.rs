//! The part of `splice` that reads or writes a file.
//!
//! Each function takes the address of an offset, or 0 for the position of the file.

use super::open::Description;
use crate::Current;
use crate::call::{Incomplete, Result, fail_if};
use crate::descriptors::FileId;
use syscalls::Errno;

impl Current<'_> {
    /// Returns the next bytes of a file, and leaves the offset as it is.
    pub(crate) fn look_at_file(
        &mut self,
        file: FileId,
        flags: i32,
        offset: u64,
        count: u64,
    ) -> Result<Vec<u8>> {
        fail_if(self.open_file(file).node.is_directory(), Errno::EINVAL)?;
        let start = self.start_of_copy(file, offset)?;
        self.read_at(Description { file, flags }, Some(start), count)
    }

    /// Advances the offset by a number of bytes.
    pub(crate) fn consume_file(&mut self, file: FileId, offset: u64, count: u64) -> Result<()> {
        let start = self.start_of_copy(file, offset)?;
        self.advance_copy(file, offset, start + count)
    }

    /// Writes to a file that does not sync its writes, and advances the offset.
    pub(crate) fn splice_into_file(&mut self, file: FileId, flags: i32, offset: u64, bytes: &[u8]) -> Result {
        let start = self.start_of_copy(file, offset)?;
        let written =
            self.begin_write(self.thread.word(), Description { file, flags }, Some(start), bytes)?;
        // Only a machine that has stopped gives no answer.
        let count = written.ok_or(Incomplete::Leaves)?;
        self.advance_copy(file, offset, start + count)?;
        Ok(count)
    }
}
