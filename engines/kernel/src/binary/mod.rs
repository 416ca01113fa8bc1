//! Reads Linux programs for x86-64: their segments, their functions and source lines, and their stacks. It
//! must not know how a program runs.
//!
//! Every answer is a function of the file's bytes. It is computed on first use, and then kept. A part that is
//! damaged counts as absent. Addresses are those in the file, wherever it is loaded.
//!
//! | module | job |
//! |---|---|
//! | `layout`, `file` | segments and sections |
//! | `dependencies` | the shared libraries that a file needs |
//! | `symbols`, `call_frames`, `dwarf`, `go` | one table each; `tables` has them all |
//! | `names`, `ownership` | what a function is called, and whose code it is |
//! | `place`, `rule`, `inference` | what an address stands for, and the way to its caller |
//! | `cpuid`, `breakpoints` | the instructions to patch |
//! | `functions` | the program's own functions and their entries, for coverage |

mod breakpoints;
mod call_frames;
mod cpuid;
mod dependencies;
mod dwarf;
mod file;
mod functions;
mod go;
mod inference;
mod layout;
mod names;
mod ownership;
mod place;
mod rule;
mod symbols;
mod tables;

pub use dependencies::Dependencies;
pub use layout::{InvalidBinary, Layout, Segment};
pub use ownership::Owner;
pub use place::{Call, Place};
pub use rule::{Cursor, Rule};

use breakpoints::Lines;
use file::File;
use seaworthy_linux::coverage::Functions;
use sim_core::program::Frame;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use tables::Tables;

/// The answers to one kind of question.
struct Cache<K, V>(RwLock<BTreeMap<K, Arc<V>>>);

impl<K: Ord, V> Cache<K, V> {
    const fn new() -> Self {
        Self(RwLock::new(BTreeMap::new()))
    }

    fn get(&self, key: K, compute: impl FnOnce() -> V) -> Arc<V> {
        if let Some(known) = self.0.read().unwrap_or_else(PoisonError::into_inner).get(&key) {
            return known.clone();
        }
        let value = Arc::new(compute());
        self.0.write().unwrap_or_else(PoisonError::into_inner).entry(key).or_insert(value).clone()
    }
}

/// A program or a shared library.
pub struct Binary {
    tables: Tables,
    cpuid_offsets: OnceLock<Vec<u64>>,
    own_lines: OnceLock<Lines>,
    lines_of_dependencies: OnceLock<Lines>,
    places: Cache<(u64, bool), Place>,
    starts: Cache<String, Vec<u64>>,
}

impl Binary {
    /// Reads the headers of an ELF file. All else is read on first use.
    ///
    /// # Errors
    ///
    /// If it is no program or library for Linux on x86-64.
    pub fn parse(bytes: Vec<u8>) -> Result<Self, InvalidBinary> {
        Ok(Self {
            tables: Tables::new(File::parse(bytes)?),
            cpuid_offsets: OnceLock::new(),
            own_lines: OnceLock::new(),
            lines_of_dependencies: OnceLock::new(),
            places: Cache::new(),
            starts: Cache::new(),
        })
    }

    /// Returns the whole file.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.tables.file.bytes
    }

    /// Returns what a loader needs.
    #[must_use]
    pub const fn layout(&self) -> &Layout {
        &self.tables.file.layout
    }

    /// Reads which shared libraries it needs.
    #[must_use]
    pub fn dependencies(&self) -> Dependencies {
        Dependencies::read(&self.tables.file).unwrap_or_default()
    }

    /// Returns the position in the file of each `cpuid` instruction, in ascending order.
    #[must_use]
    pub fn cpuid_offsets(&self) -> &[u64] {
        let function = |address| self.tables.function(address);
        self.cpuid_offsets.get_or_init(|| cpuid::offsets(&self.tables.file, function))
    }

    /// Returns what an address of code stands for: the first byte of an instruction, or the last one of a
    /// call that is [in progress](Cursor::is_in_call).
    #[must_use]
    pub fn place(&self, address: u64, is_in_call: bool) -> Arc<Place> {
        self.places.get((address, is_in_call), || Place::look_up(&self.tables, address, is_in_call))
    }

    /// Returns whether it lacks a symbol table. Otherwise only small pieces of its code have no name.
    #[must_use]
    pub fn is_stripped(&self) -> bool {
        self.tables.symbols().is_stripped
    }

    /// Returns whether it defines a function with this symbol.
    #[must_use]
    pub fn has_symbol(&self, name: &str) -> bool {
        self.tables.symbols().all().iter().any(|symbol| symbol.name(&self.tables.file) == name.as_bytes())
    }

    /// Reads the program's own functions. A stripped program has none, unless it is in Go.
    #[must_use]
    pub fn functions(&self) -> Functions {
        functions::read(&self.tables)
    }

    fn own_lines(&self) -> &Lines {
        self.own_lines.get_or_init(|| Lines::read(&self.tables, Owner::Program))
    }

    /// Returns the number of the program's own source lines that have code.
    #[must_use]
    pub fn line_count(&self) -> usize {
        self.own_lines().count()
    }

    /// Returns the name of one of those, such as `store.rs:88`.
    #[must_use]
    pub fn line_name(&self, index: usize) -> Option<String> {
        self.own_lines().name(index)
    }

    /// Returns the addresses at which the line or the functions with a [name](Frame::is) begin, in ascending
    /// order. A line of the program hides one of a dependency with the same name.
    #[must_use]
    pub fn starts(&self, name: &str) -> Arc<Vec<u64>> {
        self.starts.get(name.into(), || {
            let Some((file, line)) = Frame::line_named(name) else {
                return breakpoints::function_starts(&self.tables, name);
            };
            let others =
                || self.lines_of_dependencies.get_or_init(|| Lines::read(&self.tables, Owner::Dependency));
            let own = self.own_lines().starts(&self.tables, file, line);
            own.or_else(|| others().starts(&self.tables, file, line)).unwrap_or_default()
        })
    }
}
