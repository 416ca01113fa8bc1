//! The memory from which a call takes bytes, or into which it puts them.

use crate::Current;
use crate::abi::IoVector;
use crate::call::{Few, Result, TRANSFER_MAX, fail_if, size};
use syscalls::Errno;

/// The most parts of one call: `IOV_MAX`.
pub(super) const PARTS_MAX: u64 = 1_024;

/// The most bytes that Linux moves in one call: `MAX_RW_COUNT`.
const LENGTH_MAX: u64 = 0x7fff_f000;

/// Parts of the memory of a program.
#[derive(Clone, Debug)]
pub(crate) struct Buffers(Few<IoVector>);

impl Buffers {
    pub(crate) fn one(address: u64, length: u64) -> Self {
        Self(Few::from_iter([IoVector { address, length }]))
    }

    /// Returns how many of their bytes the kernel moves at once.
    pub(crate) fn length(&self) -> u64 {
        self.whole_length().min(TRANSFER_MAX)
    }

    /// Returns how many of their bytes Linux moves in one call.
    pub(crate) fn whole_length(&self) -> u64 {
        self.0.iter().fold(0, |sum, part| part.length.saturating_add(sum)).min(LENGTH_MAX)
    }

    /// Returns whether the address and the length of each part are multiples of a size.
    pub(crate) fn is_aligned(&self, size: u64) -> bool {
        self.0.iter().all(|part| part.length == 0 || (part.address | part.length).is_multiple_of(size))
    }

    /// Returns what is left after the first `count` bytes.
    pub(crate) fn after(&self, mut count: u64) -> Self {
        let mut parts = self.0.clone();
        for part in &mut parts {
            let skipped = part.length.min(count);
            part.address = part.address.saturating_add(skipped);
            part.length -= skipped;
            count -= skipped;
        }
        Self(parts)
    }
}

/// The bytes that a call writes. A resource fetches only as many as it has room for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Source<'a> {
    Program(&'a Buffers),
    Kernel(&'a [u8]),
}

impl Source<'_> {
    pub(super) fn length(self) -> usize {
        match self {
            Self::Program(buffers) => size(buffers.length()),
            Self::Kernel(bytes) => bytes.len(),
        }
    }
}

impl Current<'_> {
    /// Reads an array of `iovec`.
    pub(crate) fn read_vectors(&mut self, address: u64, count: u64) -> Result<Buffers> {
        fail_if(count > PARTS_MAX, Errno::EINVAL)?;
        let parts: Vec<IoVector> = self.read_array(address, count)?;
        fail_if(parts.iter().any(|part| part.length.cast_signed() < 0), Errno::EINVAL)?;
        Ok(Buffers(parts.into()))
    }

    /// Returns the bytes in some buffers.
    pub(crate) fn gather(&mut self, buffers: &Buffers) -> Result<Vec<u8>> {
        self.fetch(Source::Program(buffers), usize::MAX)
    }

    /// Returns the first bytes of a source, at most `count_max`.
    pub(super) fn fetch(&mut self, source: Source<'_>, count_max: usize) -> Result<Vec<u8>> {
        let count = source.length().min(count_max);
        let buffers = match source {
            Source::Program(buffers) => buffers,
            Source::Kernel(bytes) => return Ok(bytes[..count].to_vec()),
        };

        let mut bytes = Vec::new();
        for part in &buffers.0 {
            let left = (count - bytes.len()) as u64;
            let piece = self.read_bytes(part.address, part.length.min(left))?;
            // Most calls have one part, which then needs no copy.
            if bytes.is_empty() {
                bytes = piece;
            } else {
                bytes.extend(piece);
            }
        }
        Ok(bytes)
    }

    /// Puts as many bytes into some buffers as fit, and returns their number.
    pub(crate) fn scatter(&mut self, buffers: &Buffers, bytes: &[u8]) -> Result {
        let mut rest = bytes;
        for part in &buffers.0 {
            let (piece, later) = rest.split_at(rest.len().min(size(part.length)));
            self.write_bytes(part.address, piece)?;
            rest = later;
        }
        Ok((bytes.len() - rest.len()) as u64)
    }
}
