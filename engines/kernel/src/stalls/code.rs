//! Finds the binary behind an address of a process.

use crate::binary::{Binary, Owner};
use crate::busy_waits::CodePosition;
use crate::memory::{Contents, Region};
use std::path::Path;

/// A region that has the code of a binary.
#[derive(Clone, Copy)]
pub(super) struct Code<'a> {
    pub(super) binary: &'a Binary,
    path: &'a [u8],
    real_path: Option<&'a Path>,
    region: &'a Region,
    /// The position in the file of the region's first byte.
    offset: u64,
}

pub(super) const fn is_executable(region: &Region) -> bool {
    region.protection & libc::PROT_EXEC != 0
}

impl<'a> Code<'a> {
    pub(super) fn of(region: &'a Region) -> Option<Self> {
        match &region.contents {
            Contents::File { path, image, offset } if is_executable(region) => {
                let real_path = image.real_path.as_deref();
                Some(Self { binary: image.binary.as_ref().ok()?, path, real_path, region, offset: *offset })
            }
            _ => None,
        }
    }

    /// Returns the most that any of its functions can be.
    pub(super) fn owner(self) -> Owner {
        Owner::of_binary(self.path)
    }

    /// Returns the name of its file.
    pub(super) fn name(self) -> String {
        String::from_utf8_lossy(self.path.rsplit(|byte| *byte == b'/').next().unwrap_or_default())
            .into_owned()
    }

    /// Returns where its real file has an address of the region.
    pub(super) fn position_of(self, address: u64) -> Option<CodePosition> {
        let offset = self.offset.checked_add(address - self.region.range.start)?;
        Some(CodePosition { file: self.real_path?.into(), offset })
    }

    /// Returns where the region has a position of a real file, if it does.
    pub(super) fn address_of(self, position: &CodePosition) -> Option<u64> {
        let address = self.region.range.start.checked_add(position.offset.checked_sub(self.offset)?)?;
        (self.real_path == Some(&position.file) && self.region.range.contains(&address)).then_some(address)
    }

    /// Returns what the binary calls an address of the region.
    pub(super) fn address_in_file(self, address: u64) -> Option<u64> {
        self.binary.layout().address_of_code(self.offset.checked_add(address - self.region.range.start)?)
    }

    /// Returns where the region has an address of the binary, if it does.
    pub(super) fn address_in_memory(self, address: u64) -> Option<u64> {
        let distance = self.binary.layout().offset_of(address)?.checked_sub(self.offset)?;
        Some(self.region.range.start + distance).filter(|address| self.region.range.contains(address))
    }
}
