//! What a loader needs to know about an ELF file.

use core::fmt;
use object::LittleEndian;
use object::elf::{self, FileHeader64};
use object::read::elf::{FileHeader, ProgramHeader};

const PAGE: u64 = 4_096;

/// The end of the addresses that a segment may have.
const ADDRESS_MAX: u64 = 1 << 46;

/// Why a file cannot run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvalidBinary {
    /// It does not begin like an ELF file.
    NoElf,
    /// It is for another processor, or for 32 bits.
    OtherProcessor,
    /// It is neither a program nor a shared library.
    NoProgram,
    /// It is cut off, or its headers contradict each other.
    Damaged,
}

impl fmt::Display for InvalidBinary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoElf => "is neither a Linux program nor a script that begins with `#!`",
            Self::OtherProcessor => "is a program for another processor than x86-64",
            Self::NoProgram => "is an object file or a core dump, not a program",
            Self::Damaged => "is cut off or damaged",
        })
    }
}

/// How a file lies in memory. The addresses of a movable one count from where it is loaded.
#[derive(Clone, Debug)]
pub struct Layout {
    /// Whether it runs at any address.
    pub is_movable: bool,
    /// The address of its first instruction.
    pub entry: u64,
    /// The address of its program headers.
    pub headers: u64,
    /// Their number.
    pub header_count: u64,
    /// The path of the dynamic loader, if it needs one.
    pub interpreter: Option<Vec<u8>>,
    /// Its segments in ascending order. There is at least one.
    pub segments: Vec<Segment>,
}

/// A part of a file that is loaded. Its address and its offset are at the same position within a page.
#[derive(Clone, Copy, Debug)]
pub struct Segment {
    /// Its first address.
    pub address: u64,
    /// Its size in memory. Zeros follow the bytes of the file.
    pub memory_size: u64,
    /// Its position in the file.
    pub offset: u64,
    /// Its size in the file.
    pub file_size: u64,
    /// Whether the program may write it.
    pub is_writable: bool,
    /// Whether it has code.
    pub is_executable: bool,
}

impl Segment {
    fn is_valid(&self, file_size: u64) -> bool {
        let is_in_file = self.offset.checked_add(self.file_size).is_some_and(|end| end <= file_size);
        let is_in_memory = self.address.checked_add(self.memory_size).is_some_and(|end| end <= ADDRESS_MAX);
        let is_aligned = self.address % PAGE == self.offset % PAGE;
        is_in_memory
            && self.file_size <= self.memory_size
            && (self.file_size == 0 || (is_in_file && is_aligned))
    }
}

impl Layout {
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, InvalidBinary> {
        let header = header(bytes)?;
        let headers = header.program_headers(LittleEndian, bytes).or(Err(InvalidBinary::Damaged))?;

        let mut interpreter = None;
        let mut segments = Vec::new();
        for part in headers {
            if let Some(path) = part.interpreter(LittleEndian, bytes).or(Err(InvalidBinary::Damaged))? {
                interpreter = Some(path.to_vec());
            }
            if part.p_type(LittleEndian) == elf::PT_LOAD && part.p_memsz(LittleEndian) > 0 {
                segments.push(Segment {
                    address: part.p_vaddr(LittleEndian),
                    memory_size: part.p_memsz(LittleEndian),
                    offset: part.p_offset(LittleEndian),
                    file_size: part.p_filesz(LittleEndian),
                    is_writable: part.p_flags(LittleEndian).contains(elf::PF_W),
                    is_executable: part.p_flags(LittleEndian).contains(elf::PF_X),
                });
            }
        }

        let are_valid = segments.iter().all(|segment| segment.is_valid(bytes.len() as u64));
        if segments.is_empty() || !are_valid || !segments.is_sorted_by_key(|segment| segment.address) {
            return Err(InvalidBinary::Damaged);
        }

        let position = header.e_phoff(LittleEndian);
        let has_headers = |it: &&Segment| it.offset <= position && position - it.offset < it.file_size;
        Ok(Self {
            is_movable: header.e_type(LittleEndian) == elf::ET_DYN,
            entry: header.e_entry(LittleEndian),
            headers: segments.iter().find(has_headers).map_or(0, |it| it.address + (position - it.offset)),
            header_count: headers.len() as u64,
            interpreter,
            segments,
        })
    }

    /// Returns the segment that has an address, unless the file has no byte for it.
    pub(crate) fn segment_at(&self, address: u64) -> Option<&Segment> {
        self.segments.iter().find(|it| it.address <= address && address - it.address < it.file_size)
    }

    /// Returns the position in the file of the byte at an address.
    #[must_use]
    pub fn offset_of(&self, address: u64) -> Option<u64> {
        self.segment_at(address).map(|segment| segment.offset + (address - segment.address))
    }

    /// Returns the address of the code at a position in the file.
    #[must_use]
    pub fn address_of_code(&self, offset: u64) -> Option<u64> {
        let has_it = |it: &&Segment| it.offset <= offset && offset - it.offset < it.file_size;
        let segment = self.segments.iter().filter(|it| it.is_executable).find(has_it)?;
        Some(segment.address + (offset - segment.offset))
    }

    /// Returns the address after its last segment.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.segments.iter().map(|segment| segment.address + segment.memory_size).max().unwrap_or(0)
    }
}

fn header(bytes: &[u8]) -> Result<&FileHeader64<LittleEndian>, InvalidBinary> {
    const LITTLE_ENDIAN_64: [u8; 2] = [2, 1];

    let rest = bytes.strip_prefix(&elf::ELFMAG).ok_or(InvalidBinary::NoElf)?;
    if *rest.first_chunk().ok_or(InvalidBinary::Damaged)? != LITTLE_ENDIAN_64 {
        return Err(InvalidBinary::OtherProcessor);
    }

    let header = FileHeader64::parse(bytes).or(Err(InvalidBinary::Damaged))?;
    if header.e_machine(LittleEndian) != elf::EM_X86_64 {
        return Err(InvalidBinary::OtherProcessor);
    }
    if ![elf::ET_EXEC, elf::ET_DYN].contains(&header.e_type(LittleEndian)) {
        return Err(InvalidBinary::NoProgram);
    }
    Ok(header)
}
