//! Lists the program's own functions, and the instructions at which a thread can enter each.
//!
//! Those are the start of each instance, and the start of each piece that is inlined elsewhere. Functions
//! with one name count as one, such as the instances of a generic. Closures and the wrappers that Go
//! generates are not listed, but the functions that are inlined in them are.
//!
//! Optimisation makes the list inexact. An inlined call that left no instruction does not count, an
//! instruction hoisted out of a branch counts even if the branch is not taken, and merged functions are
//! reached together. An `async fn` counts as soon as it is called. The C code of a Go program is not listed.

use crate::binary::dwarf::{DebugInfo, SourceCall};
use crate::binary::go::{self, GoCall};
use crate::binary::names::{Language, Name};
use crate::binary::ownership::{self, Owner};
use crate::binary::tables::Tables;
use iced_x86::{Decoder, DecoderOptions};
use seaworthy_linux::coverage::{Entry, Functions, Inlining, SourceFunction};
use seaworthy_linux::go_names;
use std::collections::BTreeMap;

/// What Go puts before the number of a closure, of the call of a `go` or `defer`, and of the body of a loop.
const GO_CLOSURES: [&str; 4] = ["func", "gowrap", "deferwrap", "range"];

/// The crates with which Rust's library prints a stack. They often lack the lines that show their owner.
const BACKTRACE_CRATES: [&str; 8] =
    ["addr2line", "adler", "adler2", "gimli", "memchr", "miniz_oxide", "object", "rustc_demangle"];

struct Collector<'a> {
    tables: &'a Tables,
    found: Functions,
    /// The index of each function, by the package or file in which its name is unique, and that name.
    indexes: BTreeMap<(String, String), usize>,
}

pub(crate) fn read(tables: &Tables) -> Functions {
    let mut collector = Collector { tables, found: Functions::default(), indexes: BTreeMap::new() };
    if tables.go_functions().next().is_some() {
        collector.add_go();
    } else if !tables.symbols().is_stripped {
        collector.add_symbols();
        if let Some(info) = tables.debug_info() {
            collector.add_inlined(info);
        }
    }

    let mut found = collector.found;
    found.entries.sort_unstable();
    found.entries.dedup();
    found
}

impl Collector<'_> {
    /// Adds an entry of a function, unless it lies outside the code that never changes.
    fn add(&mut self, address: u64, scope: &str, new: SourceFunction) {
        let segment = self.tables.file.layout.segment_at(address);
        let Some(segment) = segment.filter(|it| it.is_executable && !it.is_writable) else { return };
        let function = *self.indexes.entry((scope.into(), new.name.clone())).or_insert(self.found.all.len());
        self.found.entries.push(Entry { offset: segment.offset + (address - segment.address), function });

        let Some(known) = self.found.all.get_mut(function) else { return self.found.all.push(new) };
        if known.inlining == Inlining::Absent {
            known.inlining = new.inlining;
        }
        if let Some(((path, line), (new_path, new_line))) = known.source.as_mut().zip(new.source)
            && *path == new_path
            && (*line == 0 || (1..*line).contains(&new_line))
        {
            *line = new_line;
        }
    }

    fn add_go(&mut self) {
        let tables = self.tables;
        let mut owners = BTreeMap::new();
        let mut is_own = |name| {
            *owners.entry(ownership::go_package(name)).or_insert_with(|| tables.go_owner(name))
                == Owner::Program
        };

        for function in tables.go_functions().filter(|function| function.is_go()) {
            if !function.name().is_some_and(&mut is_own) {
                continue;
            }

            let start = function.addresses.start;
            for address in [start].into_iter().chain(function.inlined_starts()) {
                let calls = go::calls(&function, address);
                for (depth, GoCall { name: full, path, line }) in calls.into_iter().rev().enumerate() {
                    if (depth == 0 && address != start) || path == go::GENERATED || !is_own(full) {
                        continue;
                    }

                    let name = go_names::without_package(full);
                    let inlining = if depth == 0 { Inlining::Absent } else { Inlining::Seen };
                    if !is_go_closure(&name) {
                        let source = Some((path.into(), line));
                        self.add(
                            address,
                            ownership::go_package(full),
                            SourceFunction { name, source, inlining },
                        );
                    }
                }
            }
        }
    }

    fn add_symbols(&mut self) {
        let tables = self.tables;
        for symbol in tables.symbols().all() {
            let address = symbol.addresses.start;
            let name = Name::of_symbol(&String::from_utf8_lossy(symbol.name(&tables.file)));
            if tables.file.at(address).is_none() || self.is_of_runtime(&name, address) {
                continue;
            }

            let (owner, source, inlining) = match tables.debug_info().and_then(|it| it.calls(address).pop()) {
                Some(call) => (Owner::of_source(&call.path), Some((call.path, call.line)), Inlining::Absent),
                None if name.language == Language::Rust && BACKTRACE_CRATES.contains(&name.root()) => {
                    continue;
                }
                None => (tables.authorship().owner(&name, address), None, Inlining::Unknown),
            };
            if owner == Owner::Program {
                self.add(address, "", SourceFunction { name: name.path, source, inlining });
            }
        }
    }

    /// Returns whether a name lies in a crate or namespace of the system, whatever file its line is in.
    fn is_of_runtime(&self, name: &Name, address: u64) -> bool {
        name.language != Language::C && self.tables.authorship().owner(name, address) == Owner::System
    }

    fn add_inlined(&mut self, info: &DebugInfo) {
        // Debug information with only lines calls an inlined method `apply`, not `store::Store::apply`. Such
        // a copy counts for each function of its file that it may stand for.
        let mut full_names = BTreeMap::<_, Vec<String>>::new();
        for SourceFunction { name, source, .. } in &self.found.all {
            if let Some(((path, _), (_, word))) = source.as_ref().zip(name.rsplit_once("::")) {
                full_names.entry((path.clone(), word.to_string())).or_default().push(name.clone());
            }
        }

        for address in pieces(self.tables, info) {
            for SourceCall { symbol, path, line } in info.calls(address).into_iter().rev().skip(1) {
                if !is_own_source(&path) {
                    continue;
                }
                let Some(symbol) = symbol else { continue };
                let name = Name::of_symbol(&symbol);
                if symbol.starts_with('{') || self.is_of_runtime(&name, address) {
                    continue;
                }

                let is_short = name.language == Language::C && path.ends_with(".rs");
                let (scope, names) = match full_names.get(&(path.clone(), name.path.clone())) {
                    Some(names) => ("", names.clone()),
                    None => (if is_short { path.as_str() } else { "" }, vec![name.path]),
                };
                for name in names {
                    let source = Some((path.clone(), line));
                    self.add(address, scope, SourceFunction { name, source, inlining: Inlining::Seen });
                }
            }
        }
    }
}

fn is_own_source(path: &str) -> bool {
    Owner::of_source(path) == Owner::Program
}

/// Returns the addresses at which a piece of an own line begins, or of a call that is inlined in one.
fn pieces(tables: &Tables, info: &DebugInfo) -> Vec<u64> {
    let mut claimed = info.inlined_calls(is_own_source);
    info.lines(is_own_source, |address, _, _| claimed.push(address));
    claimed.sort_unstable();

    // Debug information also describes code that the linker has discarded, at the addresses of other code. A
    // breakpoint within an instruction would change the program.
    let function = |address: &u64| tables.symbols().at(*address).map(|symbol| &symbol.addresses);
    let mut pieces = Vec::new();
    for group in claimed.chunk_by(|one, next| function(one) == function(next)) {
        let Some(range) = function(&group[0]) else { continue };
        let code = tables.file.within(range).unwrap_or_default();
        let instructions = Decoder::with_ip(64, code, range.start, DecoderOptions::NONE).into_iter();
        let starts = instructions.take_while(|it| !it.is_invalid()).map(|it| it.ip());
        pieces.extend(starts.filter(|start| group.binary_search(start).is_ok()));
    }
    pieces
}

/// Returns whether a name without its package is like `run.func1.2`, or like `T.Apply-fm` of a method value.
fn is_go_closure(name: &str) -> bool {
    let is_numbered = |part: &str| {
        let word = part.trim_end_matches(|letter: char| letter.is_ascii_digit());
        word != part && GO_CLOSURES.contains(&word)
    };
    name.ends_with("-fm") || name.split(['.', '-']).skip(1).any(is_numbered)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closures_of_go_are_known_by_their_names() {
        for name in ["run.func1", "(*T).run.func12.3", "glob..func1", "run.gowrap2", "all-range1", "T.Get-fm"]
        {
            assert!(is_go_closure(name), "{name}");
        }
        for name in ["func1", "init.0", "(*T).function1", "(*T).gowrap"] {
            assert!(!is_go_closure(name), "{name}");
        }
    }
}
