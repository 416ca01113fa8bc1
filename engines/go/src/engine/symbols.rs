//! Finds the source code of a program counter in Go's own tables (`pclntab`).
//!
//! It reads the memory as it was before the program ran, so each answer is a function of the module.

use seaworthy_linux::go_names::without_package;
use seaworthy_linux::pclntab::Table;
use sim_core::program::Frame;
use std::sync::OnceLock;

/// Addresses, offsets and constants that differ between programs and versions of Go. `simInit` reports them.
#[derive(Clone, Copy)]
pub(super) struct Layout {
    table: Table,
    text: u64,
    /// What one unit of a function's offset in the text adds to its program counter.
    text_unit: u64,
    /// The kind of the functions that the compiler generates.
    wrapper: u64,
    /// The address of the slice of all goroutines.
    pub(super) goroutines: u64,
    /// The offsets of the id, the status, the program counter and the stack pointer in a goroutine.
    pub(super) fields: [u64; 4],
    /// The status of a parked goroutine.
    pub(super) waiting: u64,
    /// The address of `simShared`.
    pub(super) shared: u64,
    /// The offset of the number of its locks in a goroutine.
    pub(super) locks: u64,
    /// The program counter of `simInterrupted`.
    pub(super) interrupted: u64,
}

/// A function on a stack.
pub(super) struct Call {
    /// Its name with its package.
    pub(super) name: String,
    /// Its frame, if it is the program's own code.
    pub(super) own: Option<Frame>,
}

impl Call {
    /// Returns whether a goroutine may pause inside the function, or `None` if that depends on the caller.
    fn allows_pause(&self) -> Option<bool> {
        const UNINTERRUPTED: [&str; 6] = ["internal", "reflect", "runtime", "seaworthy", "sync", "syscall"];

        let path = self.name.split('[').next().unwrap_or_default();
        if self.own.is_some() || path.split_once('/').is_some_and(|(host, _)| host.contains('.')) {
            return Some(true);
        }
        path.split(['/', '.']).next().is_some_and(|root| UNINTERRUPTED.contains(&root)).then_some(false)
    }
}

/// What a program counter stands for.
pub(super) struct Location {
    /// The distance from the stack pointer to the return address. The outermost function has none.
    pub(super) frame_size: Option<u32>,
    /// The function and those that are inlined there, innermost first, without generated wrappers.
    pub(super) calls: Vec<Call>,
    /// Whether a goroutine may pause here, or `None` if that depends on the caller.
    pub(super) allows_pause: Option<bool>,
}

/// The tables of one module.
pub(super) struct Symbols {
    /// The start of the memory before the program runs. The rest is zero.
    pub(super) data: Box<[u8]>,
    own: Vec<String>,
    layout: OnceLock<Layout>,
}

impl Symbols {
    pub(super) fn new(data: Box<[u8]>, own: Vec<String>) -> Self {
        Self { data, own, layout: OnceLock::new() }
    }

    /// Accepts the report of `simInit`, which comes before any code of the user runs. Returns `None` if the
    /// format is unknown.
    pub(super) fn describe(&self, report: [u64; 14]) -> Option<()> {
        let narrow = |word: u64| u64::from(word as u32);
        let [report @ .., shared, locks, interrupted] = report;
        let [header, function_data, text, text_unit, wrapper, goroutines, fields @ .., waiting] =
            report.map(narrow);
        // The table has offsets in the text, which `place` converts.
        let table = Table::at(&*self.data, header, 0, function_data)?;

        let layout = Layout {
            table,
            text,
            text_unit,
            wrapper,
            goroutines,
            fields,
            waiting,
            shared: narrow(shared),
            locks: narrow(locks),
            interrupted,
        };

        if text_unit == 0 {
            return None;
        }
        _ = self.layout.set(layout);
        Some(())
    }

    pub(super) fn layout(&self) -> Option<&Layout> {
        self.layout.get()
    }

    /// Looks up a program counter: the number of a function, and in the lowest 16 bits a position in it.
    /// A return address stands for the call before it.
    pub(super) fn place(&self, pc: u64, is_return: bool) -> Option<Location> {
        let layout = self.layout()?;
        let offset = (pc & !0xffff).checked_sub(layout.text)? / layout.text_unit;
        let mut function =
            layout.table.nearest(&*self.data, offset).filter(|it| it.addresses.start == offset)?;
        // In WebAssembly, each function counts its positions from 0, and the next one does not limit them.
        function.addresses = 0..u64::MAX;
        let position = pc & 0xffff;

        let mut calls = Vec::new();
        for call in function.calls(position.saturating_sub(is_return.into())) {
            if u64::from(call.kind) != layout.wrapper {
                let own = function
                    .line(call.address)
                    .and_then(|(path, line)| self.own_frame(call.name, path, line));
                calls.push(Call { name: call.name.to_string(), own });
            }
        }

        let frame_size = function.frame_size(position);
        // A loop may begin with an inlined call, such as `Lock`. Only the function around it counts.
        let allows_pause = calls.last().and_then(Call::allows_pause);
        Some(Location { frame_size, calls, allows_pause })
    }

    fn own_frame(&self, name: &str, path: &str, line: u32) -> Option<Frame> {
        let (_, file) = path.rsplit_once('/')?;

        let is_below = |own: &String| path.strip_prefix(own).is_some_and(|rest| rest.starts_with(['/', '@']));
        if !self.own.iter().any(is_below) || file.starts_with("seaworthy_generated") {
            return None;
        }

        Some(Frame { function: without_package(name), file: crate::guest::original_name(file), line })
    }
}

/// Returns the name of a function without package and receiver. A closure has that of the function around it.
pub(super) fn short_name(name: &str) -> String {
    let name = without_package(name);
    let is_closure = |part: &&str| part.trim_start_matches("func").bytes().all(|byte| byte.is_ascii_digit());
    name.rsplit('.').find(|part| !is_closure(part)).unwrap_or(&name).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_lose_their_package_and_their_type_arguments() {
        for (name, function, short) in [
            ("main.run", "run", "run"),
            ("example.com/a/b%2ev2.(*Raft).run.func1.2", "(*Raft).run.func1.2", "run"),
            ("a/b.(*List[go.shape.struct { a/c.x []int }]).Add", "(*List).Add", "Add"),
            ("a.Point.function", "Point.function", "function"),
        ] {
            assert_eq!(without_package(name), function);
            assert_eq!(short_name(name), short);
        }
    }
}
