//! Writes the small shared libraries that the kernel supplies.

use core::ops::Range;

const PROGRAM_HEADERS: u64 = 0x40;

/// The tags of the dynamic section.
const DT_HASH: u64 = 4;
const DT_STRTAB: u64 = 5;
const DT_SYMTAB: u64 = 6;
const DT_STRSZ: u64 = 10;
const DT_SYMENT: u64 = 11;

const SYMBOL_SIZE: u64 = 24;
const GLOBAL_FUNCTION: u64 = 0x12;

/// A part of a library, which has the same position in the file and in memory.
pub(super) struct Segment {
    pub(super) kind: u32,
    pub(super) flags: u32,
    pub(super) range: Range<u64>,
    pub(super) alignment: u64,
}

/// A file that is written from its start to its end.
pub(super) struct Writer(pub(super) Vec<u8>);

impl Writer {
    /// Returns a file that has only its headers.
    pub(super) fn new(segments: &[Segment]) -> Self {
        let mut file = Self(b"\x7fELF\x02\x01\x01".to_vec());
        file.skip_to(16);
        file.add(2, &[libc::ET_DYN.into(), libc::EM_X86_64.into()]);
        file.add(4, &[libc::EV_CURRENT.into()]);
        file.add(8, &[0, PROGRAM_HEADERS, 0]);
        file.add(4, &[0]);
        // The size of this header, and the size and the number of the program headers.
        file.add(2, &[64, 56, segments.len() as u64]);

        file.skip_to(PROGRAM_HEADERS);
        for &Segment { kind, flags, range: Range { start, end }, alignment } in segments {
            file.add(4, &[kind.into(), flags.into()]);
            file.add(8, &[start, start, start, end - start, end - start, alignment]);
        }
        file
    }

    /// Pads it with zeros up to a position.
    pub(super) fn skip_to(&mut self, position: u64) {
        assert!(self.0.len() as u64 <= position, "each part fits before the next");
        self.0.resize(crate::call::size(position), 0);
    }

    /// Adds numbers of `width` bytes each.
    pub(super) fn add(&mut self, width: usize, numbers: &[u64]) {
        for number in numbers {
            self.0.extend(&number.to_le_bytes()[..width]);
        }
    }

    /// Adds the entries of the dynamic section that have the positions of these parts.
    pub(super) fn add_tags(&mut self, hash_table: u64, names: Range<u64>, symbols: u64) {
        self.add(8, &[DT_HASH, hash_table, DT_STRTAB, names.start, DT_STRSZ, names.end - names.start]);
        self.add(8, &[DT_SYMTAB, symbols, DT_SYMENT, SYMBOL_SIZE]);
    }

    /// Adds the symbols and the hash table for functions, each with its position. Appends to their `names`.
    pub(super) fn add_functions(
        &mut self,
        functions: &[(&str, u64)],
        symbols: u64,
        hash_table: u64,
        names: &mut String,
    ) {
        // The first symbol is empty. The others need any section but 0.
        self.skip_to(symbols + SYMBOL_SIZE);
        for (name, position) in functions {
            self.add(4, &[names.len() as u64]);
            self.add(2, &[GLOBAL_FUNCTION, 1]);
            self.add(8, &[*position, 0]);
            names.extend([name, "\0"]);
        }

        // One bucket, whose chain has all symbols.
        let count = functions.len() as u64;
        self.skip_to(hash_table);
        self.add(4, &[1, count + 1, 1, 0]);
        self.add(4, &Vec::from_iter((2..=count).chain([0])));
    }
}
