//! The bytes of an ELF file, by section and by address.

use crate::binary::layout::{InvalidBinary, Layout};
use core::ops::Range;
use object::LittleEndian;
use object::elf::{self, FileHeader64};
use object::read::elf::{FileHeader, ProgramHeader, SectionHeader, SectionTable};
use std::sync::Arc;

/// An ELF file whose segments are valid. Anything else in it may be damaged, and then counts as absent.
pub(crate) struct File {
    pub(crate) bytes: Arc<[u8]>,
    pub(crate) layout: Layout,
}

/// A section that has bytes.
pub(crate) struct Section {
    pub(crate) address: u64,
    /// Its positions in the file.
    pub(crate) range: Range<usize>,
}

impl File {
    pub(crate) fn parse(bytes: Vec<u8>) -> Result<Self, InvalidBinary> {
        Ok(Self { layout: Layout::parse(&bytes)?, bytes: bytes.into() })
    }

    fn header(&self) -> Option<&FileHeader64<LittleEndian>> {
        FileHeader64::parse(&*self.bytes).ok()
    }

    pub(crate) fn sections(&self) -> SectionTable<'_, FileHeader64<LittleEndian>> {
        self.header().and_then(|header| header.sections(LittleEndian, &*self.bytes).ok()).unwrap_or_default()
    }

    /// Returns the section with a name, unless it is compressed.
    pub(crate) fn section(&self, name: &str) -> Option<Section> {
        let (_, header) = self.sections().section_by_name(LittleEndian, name.as_bytes())?;
        let (offset, size) = header.file_range(LittleEndian)?;
        let range = usize::try_from(offset).ok()?..usize::try_from(offset.checked_add(size)?).ok()?;

        let is_compressed = header.sh_flags(LittleEndian).contains(elf::SHF_COMPRESSED);
        let is_readable = !is_compressed && range.end <= self.bytes.len();
        is_readable.then(|| Section { address: header.sh_addr(LittleEndian), range })
    }

    /// Returns the address of `.eh_frame_hdr`, which needs no table of sections.
    pub(crate) fn call_frame_index(&self) -> Option<u64> {
        let headers = self.header()?.program_headers(LittleEndian, &*self.bytes).ok()?;
        let index = headers.iter().find(|part| part.p_type(LittleEndian) == elf::PT_GNU_EH_FRAME)?;
        Some(index.p_vaddr(LittleEndian))
    }

    /// Returns the bytes of the segment for the dynamic loader.
    pub(crate) fn dynamic_segment(&self) -> Option<&[u8]> {
        let headers = self.header()?.program_headers(LittleEndian, &*self.bytes).ok()?;
        let segment = headers.iter().find(|part| part.p_type(LittleEndian) == elf::PT_DYNAMIC)?;
        segment.data(LittleEndian, &*self.bytes).ok()
    }

    /// Returns the addresses of all code. Some linkers put constants into the same segment.
    pub(crate) fn code(&self) -> Vec<Range<u64>> {
        let sections = self.sections();
        let with_code = sections.iter().filter(|it| it.sh_flags(LittleEndian).contains(elf::SHF_EXECINSTR));
        let mut sections: Vec<Range<u64>> = with_code
            .map(|it| {
                it.sh_addr(LittleEndian)..it.sh_addr(LittleEndian).saturating_add(it.sh_size(LittleEndian))
            })
            .collect();
        if sections.is_empty() {
            sections.push(0..u64::MAX);
        }

        let mut code = Vec::new();
        for segment in self.layout.segments.iter().filter(|segment| segment.is_executable) {
            let end = segment.address + segment.file_size;
            let parts = sections.iter().map(|it| it.start.max(segment.address)..it.end.min(end));
            code.extend(parts.filter(|part| !part.is_empty()));
        }
        code
    }

    /// Returns the bytes from an address to the end of its segment in the file.
    pub(crate) fn at(&self, address: u64) -> Option<&[u8]> {
        let segment = self.layout.segment_at(address)?;
        let start = usize::try_from(segment.offset + (address - segment.address)).ok()?;
        self.bytes.get(start..usize::try_from(segment.offset + segment.file_size).ok()?)
    }

    /// Returns the bytes of some addresses within one segment.
    pub(crate) fn within(&self, range: &Range<u64>) -> Option<&[u8]> {
        self.at(range.start)?.get(..usize::try_from(range.end.checked_sub(range.start)?).ok()?)
    }
}

/// Returns the bytes of a string that ends with a zero.
pub(crate) fn string_at(bytes: &[u8], position: usize) -> Option<&[u8]> {
    let rest = bytes.get(position..)?;
    Some(&rest[..memchr::memchr(0, rest)?])
}
