//! Reads files and devices. A large read moves its bytes in portions, so the kernel never holds all of them.

use super::node::{Device, DiskNode, Fixed, Node, Source};
use super::open::Description;
use crate::Current;
use crate::call::{Incomplete, PAGE, Result, TRANSFER_MAX};
use crate::descriptors::{Buffers, FileId};
use seaworthy_linux::{Query, Whence};

impl Current<'_> {
    /// Returns the most bytes that are read from a file at once.
    pub(super) fn portion_of(&mut self, file: FileId) -> u64 {
        match self.open_file(file).node {
            // Random bytes are slow to draw, and the buffer may turn out to be invalid.
            Node::Fixed(Fixed {
                source: Source::Device(Device::Random | Device::UnlimitedRandom), ..
            }) => PAGE,
            _ => TRANSFER_MAX,
        }
    }

    /// Reads an open file of the disk at an offset, or without one at the position, which it advances.
    pub(super) fn read_from_disk(
        &mut self,
        open: &DiskNode,
        offset: Option<u64>,
        count: u64,
    ) -> Result<Vec<u8>> {
        let bytes = self.query_bytes(open.at.base, Query::Read { offset, count })?;
        let Some(original) = self.original_of(open.inode) else { return Ok(bytes) };

        let count = bytes.len() as u64;
        let position = self.seek_on_disk(open.at.base, 0, Some(Whence::Current))?;
        self.read_source(&original.source, offset.unwrap_or_else(|| position - count), count)
    }

    /// Fills buffers up to the end of a file. An error after the first portion only ends the call.
    pub(super) fn read_portions(
        &mut self,
        from: Description,
        offset: Option<u64>,
        buffers: &Buffers,
    ) -> Result {
        let portion = self.portion_of(from.file);
        let wanted = buffers.whole_length();
        let mut done = 0;
        loop {
            let start = offset.map(|offset| offset + done);
            let count = match self.read_portion(from, start, wanted - done, &buffers.after(done)) {
                Err(Incomplete::Failed(_)) if done > 0 => 0,
                other => other?,
            };
            done += count;
            if count < portion || done == wanted {
                return Ok(done);
            }
        }
    }

    fn read_portion(
        &mut self,
        from: Description,
        offset: Option<u64>,
        count: u64,
        buffers: &Buffers,
    ) -> Result {
        let bytes = self.read_at(from, offset, count)?;
        let result = self.scatter(buffers, &bytes);
        if result.is_err() && offset.is_none() {
            // The next read gets the bytes that a bad address has kept from this one.
            self.seek(from.file, -(bytes.len() as u64).cast_signed(), Some(Whence::Current))?;
        }
        result
    }
}
