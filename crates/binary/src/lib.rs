//! Reads Linux programs for x86-64: their segments, their functions and source lines, and their stacks. It
//! must not know how a program runs.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod call_frames;
mod cpuid;
mod file;
mod go;
mod layout;
mod rule;
mod symbols;

pub use layout::{InvalidBinary, Layout, Segment};
pub use rule::{Cursor, Rule};

use call_frames::CallFrames;
use core::ops::Range;
use file::File;
use go::GoTable;
use std::sync::OnceLock;
use symbols::Symbols;

/// A program or a shared library.
pub struct Binary {
    file: File,
    call_frames: OnceLock<Option<CallFrames>>,
    go: OnceLock<Option<GoTable>>,
    symbols: OnceLock<Symbols>,
    cpuid_offsets: OnceLock<Vec<u64>>,
}

impl Binary {
    /// Reads the headers of an ELF file. All else is read on first use.
    ///
    /// # Errors
    ///
    /// If it is no program or library for Linux on x86-64.
    pub fn parse(bytes: Vec<u8>) -> Result<Self, InvalidBinary> {
        Ok(Self {
            file: File::parse(bytes)?,
            call_frames: OnceLock::new(),
            go: OnceLock::new(),
            symbols: OnceLock::new(),
            cpuid_offsets: OnceLock::new(),
        })
    }

    /// Returns the whole file.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.file.bytes
    }

    /// Returns what a loader needs.
    #[must_use]
    pub const fn layout(&self) -> &Layout {
        &self.file.layout
    }

    /// Returns the position in the file of each `cpuid` instruction, in ascending order.
    #[must_use]
    pub fn cpuid_offsets(&self) -> &[u64] {
        self.cpuid_offsets.get_or_init(|| cpuid::offsets(&self.file, |address| self.function(address)))
    }

    fn call_frames(&self) -> Option<&CallFrames> {
        self.call_frames.get_or_init(|| CallFrames::read(&self.file)).as_ref()
    }

    fn go(&self) -> Option<&GoTable> {
        self.go.get_or_init(|| GoTable::read(&self.file)).as_ref()
    }

    fn symbols(&self) -> &Symbols {
        self.symbols.get_or_init(|| Symbols::read(&self.file))
    }

    /// Returns the addresses of the function that contains one.
    fn function(&self, address: u64) -> Option<Range<u64>> {
        let of_go = || Some(self.go()?.function(&self.file, address)?.addresses);
        let of_symbol = || Some(self.symbols().at(address)?.addresses.clone());
        self.call_frames().and_then(|it| it.function(&self.file, address)).or_else(of_go).or_else(of_symbol)
    }
}
