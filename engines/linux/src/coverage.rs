//! The functions of a Linux program, and which of them have run.
//!
//! All threads of a command share this, so the real machine decides what it holds during a run. Only a report
//! may depend on it.
//!
//! Each function carries breakpoints until it first runs. They take no virtual time, but their pages count
//! towards `memory`. Abandoned runs count as coverage, and the runs that shrink a failure do not.

use core::ops::Range;
use core::sync::atomic::{AtomicBool, Ordering};
use std::path::{Path, PathBuf};

/// What a binary says about the copies of a function within its callers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Inlining {
    /// It shows no copy.
    Absent,
    /// It shows some copies, and they have entries.
    Seen,
    /// It has no debug information for the function, so a copy could run unnoticed.
    Unknown,
}

/// A function in the source, which stands for all its instances and inlined copies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceFunction {
    /// Its name, without the arguments of generics.
    pub name: String,
    /// The path of its file, and its first line that has code.
    pub source: Option<(String, u32)>,
    /// Whether it is inlined anywhere.
    pub inlining: Inlining,
}

/// An instruction at which a thread can enter the code of a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    /// Its position in the file of the program.
    pub offset: u64,
    /// The index of the function.
    pub function: usize,
}

/// The own functions of a program.
#[derive(Debug, Default)]
pub struct Functions {
    /// Each of them, once.
    pub all: Vec<SourceFunction>,
    /// Their entries, in ascending order.
    pub entries: Vec<Entry>,
}

/// Collects the functions that run.
#[derive(Debug)]
pub struct FunctionCoverage {
    program: PathBuf,
    functions: Functions,
    reached: Vec<AtomicBool>,
}

impl FunctionCoverage {
    /// Begins with no function reached. `program` is the canonical path of their real file.
    #[must_use]
    pub fn new(program: PathBuf, functions: Functions) -> Self {
        let reached = functions.all.iter().map(|_| AtomicBool::new(false)).collect();
        Self { program, functions, reached }
    }

    /// Returns the canonical path of the program.
    #[must_use]
    pub fn program(&self) -> &Path {
        &self.program
    }

    fn entries(&self, offsets: Range<u64>) -> impl Iterator<Item = &Entry> {
        let entries = &self.functions.entries;
        let first = entries.partition_point(|entry| entry.offset < offsets.start);
        entries[first..].iter().take_while(move |entry| entry.offset < offsets.end)
    }

    /// Returns the entries of the functions that have not run, within some positions of the file. They are in
    /// ascending order, and may repeat.
    pub fn unreached(&self, offsets: Range<u64>) -> impl Iterator<Item = u64> {
        let is_unreached = |entry: &&Entry| !self.reached[entry.function].load(Ordering::Relaxed);
        self.entries(offsets).filter(is_unreached).map(|entry| entry.offset)
    }

    /// Notes that a thread has come to the instruction at a position of the file.
    pub fn reach(&self, offset: u64) {
        for entry in self.entries(offset..offset + 1) {
            self.reached[entry.function].store(true, Ordering::Relaxed);
        }
    }

    /// Returns each function, and whether it has run so far.
    #[must_use]
    pub fn snapshot(&self) -> Vec<(&SourceFunction, bool)> {
        self.functions.all.iter().zip(self.reached.iter().map(|it| it.load(Ordering::Relaxed))).collect()
    }
}
