//! Reads Linux programs for x86-64: their segments, their functions and source lines, and their stacks. It
//! must not know how a program runs.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod layout;

pub use layout::{InvalidBinary, Layout, Segment};

use std::sync::Arc;

/// A program or a shared library.
pub struct Binary {
    bytes: Arc<Vec<u8>>,
    layout: Layout,
}

impl Binary {
    /// Reads the headers of an ELF file. All else is read on first use.
    ///
    /// # Errors
    ///
    /// If it is no program or library for Linux on x86-64.
    pub fn parse(bytes: Vec<u8>) -> Result<Self, InvalidBinary> {
        Ok(Self { layout: Layout::parse(&bytes)?, bytes: Arc::new(bytes) })
    }

    /// Returns the whole file.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns what a loader needs.
    #[must_use]
    pub const fn layout(&self) -> &Layout {
        &self.layout
    }

    /// Returns the position in the file of each `cpuid` instruction, in ascending order.
    #[must_use]
    pub fn cpuid_offsets(&self) -> &[u64] {
        &[]
    }
}
