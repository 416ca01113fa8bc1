//! Reads files and devices. A large read moves its bytes in portions, so the kernel never holds all of them.

use super::node::{Device, DiskNode, Fixed, Node, Source};
use super::open::Description;
use crate::Current;
use crate::call::{Incomplete, PAGE, Result, TRANSFER_MAX};
use crate::descriptors::{Buffers, FileId};
use seaworthy_linux::{Handle, Query, Whence};
use syscalls::Errno;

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
        let handle = open.at.base;
        let Some(original) = self.original_of(open.inode) else {
            return self.query_bytes(handle, Query::Read { offset, count });
        };

        let start = offset.map_or_else(|| self.seek_on_disk(handle, 0, Some(Whence::Current)), Ok)?;
        // The disk decides whether the read fails.
        self.query_bytes(handle, Query::Read { offset: Some(start), count })?;
        let bytes = self.read_source(&original.source, start, count)?;
        if offset.is_none() {
            self.seek_on_disk(handle, (bytes.len() as u64).cast_signed(), Some(Whence::Current))?;
        }
        Ok(bytes)
    }

    /// Moves the position of a file of the disk. A hollow copy has the size of its original, and no hole.
    pub(super) fn seek_in_file(
        &mut self,
        file: FileId,
        handle: Handle,
        by: i64,
        whence: Option<Whence>,
    ) -> Result {
        let inode = self.open_file(file).node.identity().inode;
        let Some(original) = self.original_of(inode) else { return self.seek_on_disk(handle, by, whence) };

        let size = original.source.size().cast_signed();
        let position = match whence {
            None | Some(Whence::Start | Whence::Current) => return self.seek_on_disk(handle, by, whence),
            Some(Whence::End) => size.saturating_add(by),
            Some(Whence::Data | Whence::Hole) if !(0..size).contains(&by) => return Err(Errno::ENXIO.into()),
            Some(Whence::Data) => by,
            Some(Whence::Hole) => size,
        };
        self.seek_on_disk(handle, position, Some(Whence::Start))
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
