//! Finds the addresses at which a source line or a function begins.
//!
//! A line has one in each function that contains it, and in each place where that is inlined: the lowest with
//! an instruction of the line itself. A line that only calls inlined functions has none, and neither has a
//! function that is always inlined.

use crate::binary::names::Name;
use crate::binary::ownership::Owner;
use crate::binary::place::{self, file_name};
use crate::binary::tables::Tables;
use iced_x86::{Decoder, DecoderOptions};
use memchr::memmem;
use seaworthy_linux::go_names;
use sim_core::program::Frame;
use sim_core::small_map::{SmallMap, SmallSet};

/// The most addresses of one name.
const ADDRESSES_MAX: usize = 256;

/// The lines of one owner that have code, in the order of their files' names and their numbers.
pub(crate) struct Lines {
    files: Vec<String>,
    lines: Vec<Line>,
}

struct Line {
    file: usize,
    number: u32,
    /// The addresses at which its pieces begin, in ascending order.
    pieces: Vec<u64>,
}

impl Lines {
    pub(crate) fn read(tables: &Tables, owner: Owner) -> Self {
        let mut by_file: SmallMap<String, Vec<(u32, u64)>> = SmallMap::new();
        let mut add = |address, path: &str, line| match by_file.get_mut(file_name(path)) {
            Some(pieces) => pieces.push((line, address)),
            None => drop(by_file.insert(file_name(path).into(), vec![(line, address)])),
        };
        go_lines(tables, owner, &mut add);
        if let Some(info) = tables.debug_info() {
            // The debug information of Go repeats its table.
            info.lines(|path| !path.ends_with(".go") && is_source_of(path, owner), &mut add);
        }

        let mut lines = Vec::new();
        for (file, pieces) in by_file.values_mut().enumerate() {
            pieces.sort_unstable();
            for alike in pieces.chunk_by(|one, next| one.0 == next.0) {
                lines.push(Line { file, number: alike[0].0, pieces: alike.iter().map(|it| it.1).collect() });
            }
        }
        Self { files: by_file.into_keys().collect(), lines }
    }

    pub(crate) const fn count(&self) -> usize {
        self.lines.len()
    }

    /// Returns the name of a line, such as `store.rs:88`.
    pub(crate) fn name(&self, index: usize) -> Option<String> {
        self.lines.get(index).map(|line| format!("{}:{}", self.files[line.file], line.number))
    }

    /// Returns the addresses of a line, or `None` if its owner has no such line.
    pub(crate) fn starts(&self, tables: &Tables, file: &str, number: u32) -> Option<Vec<u64>> {
        let index = self.lines.binary_search_by_key(&(file, number), |it| (&self.files[it.file], it.number));
        let mut copies = SmallSet::new();
        let mut starts = Vec::new();

        for address in self.lines[index.ok()?].pieces.iter().copied().filter(|it| can_stop(tables, *it)) {
            // Several lines can claim one address. A stack shows only one of them.
            let calls = place::calls(tables, address);
            let frames: Vec<Frame> = calls.into_iter().map(|call| call.frame).collect();
            let is_shown = frames.first().is_some_and(|it| it.file == file && it.line == number);
            if is_shown && copies.insert((tables.function(address).map(|it| it.start), frames)) {
                starts.push(address);
            }
            if starts.len() == ADDRESSES_MAX {
                break;
            }
        }
        Some(starts)
    }
}

/// Returns whether a file has the source of an owner. Hand-written assembly may have data on its lines.
fn is_source_of(path: &str, owner: Owner) -> bool {
    let is_assembly = [".s", ".S", ".asm"].iter().any(|end| path.ends_with(end));
    !is_assembly && Owner::of_source(path) == owner
}

fn go_lines(tables: &Tables, owner: Owner, mut add: impl FnMut(u64, &str, u32)) {
    let functions =
        tables.go_functions().filter(|it| it.name().is_some_and(|it| tables.go_owner(it) == owner));
    let functions: Vec<_> = functions.collect();

    // The lines in other files are inlined from other owners.
    let paths = functions.iter().filter_map(|function| function.own_path());
    let paths: SmallSet<&str> = paths.filter(|path| path.ends_with(".go")).collect();
    for (address, path, line) in functions.iter().flat_map(|function| function.lines()) {
        if paths.contains(path) {
            add(address, path, line);
        }
    }
}

/// Returns the first address of each function with a [name](Frame::is), apart from those of the system.
pub(crate) fn function_starts(tables: &Tables, name: &str) -> Vec<u64> {
    let is_named = |function: String| Frame::without_line(function).is(name);
    // Every mangling keeps the last word, and few symbols have it.
    let last_word = memmem::Finder::new(name.rsplit(['.', ':']).next().unwrap_or_default());

    let mut starts = SmallSet::new();
    for function in tables.go_functions() {
        let full = function.name().filter(|full| last_word.find(full.as_bytes()).is_some());
        if full.map(go_names::without_package).is_some_and(is_named) {
            starts.insert(function.addresses.start);
        }
    }
    for symbol in tables.symbols().all() {
        let mangled = symbol.name(&tables.file);
        // The cold part of a function is no start of it.
        let is_candidate = last_word.find(mangled).is_some() && memmem::find(mangled, b".cold").is_none();
        if is_candidate && is_named(Name::of_symbol(&String::from_utf8_lossy(mangled)).path) {
            starts.insert(symbol.addresses.start);
        }
    }

    let is_shown = |address: &u64| {
        let calls = place::calls(tables, *address);
        calls.last().is_some_and(|call| call.owner != Owner::System && call.frame.is(name))
    };
    starts.into_iter().filter(|it| can_stop(tables, *it)).filter(is_shown).take(ADDRESSES_MAX).collect()
}

/// Returns whether an address has an instruction that one single step finishes. A repeated one takes many.
fn can_stop(tables: &Tables, address: u64) -> bool {
    let is_code = tables.file.layout.segment_at(address).is_some_and(|segment| segment.is_executable);
    let code = tables.file.at(address).unwrap_or_default();
    let instruction = Decoder::new(64, code, DecoderOptions::NONE).decode();
    is_code && !instruction.is_invalid() && !instruction.has_rep_prefix() && !instruction.has_repne_prefix()
}
