//! Says what an address of code stands for: its functions and lines, and the way to its caller.

use crate::binary::go::{self, GoCall, GoFunction};
use crate::binary::inference;
use crate::binary::names::Name;
use crate::binary::ownership::Owner;
use crate::binary::rule::Rule;
use crate::binary::tables::Tables;
use seaworthy_linux::go_names;
use sim_core::program::Frame;

/// The code to which a signal's handler returns: it makes the call `rt_sigreturn`.
const SIGNAL_RETURN: [u8; 9] = [0x48, 0xc7, 0xc0, 0x0f, 0, 0, 0, 0x0f, 0x05];

/// How the names of functions that take a lock begin.
const LOCKING: [&str; 8] = [
    "pthread_mutex_lock",
    "pthread_rwlock_rdlock",
    "pthread_rwlock_wrlock",
    "std::sys::sync::mutex::",
    "std::sys::sync::rwlock::",
    "parking_lot::raw_mutex::",
    "parking_lot::raw_rwlock::",
    "lll_lock_wait",
];

/// How those begin that run a task of an executor.
const POLLING: [&str; 2] = ["tokio::runtime::task::raw::poll", "async_task::raw::RawTask::run"];

/// What an address of code stands for.
#[derive(Debug, PartialEq, Eq)]
pub struct Place {
    /// Its function and those that are inlined there, innermost first. A stripped file has none.
    pub calls: Vec<Call>,
    /// The way to the caller.
    pub rule: Rule,
}

/// A function on a stack.
#[derive(Debug, PartialEq, Eq)]
pub struct Call {
    /// Its name, and its line if the file has that.
    pub frame: Frame,
    /// Whose code it is.
    pub owner: Owner,
}

impl Call {
    /// Returns whether it takes a mutex or a lock for readers and writers.
    #[must_use]
    pub fn takes_lock(&self) -> bool {
        let name = self.frame.function.trim_start_matches('_');
        LOCKING.iter().any(|start| name.starts_with(start))
    }

    /// Returns whether it runs a task of an executor. Its callers then say nothing about that task.
    #[must_use]
    pub fn runs_task(&self) -> bool {
        self.owner == Owner::System && POLLING.contains(&self.frame.function.as_str())
    }
}

pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

fn frame(function: String, path: &str, line: u32) -> Frame {
    if line == 0 {
        Frame::without_line(function)
    } else {
        Frame { function, file: file_name(path).into(), line }
    }
}

impl Place {
    /// Looks up an address. If it `is_in_call`, it is the last byte of its instruction, and else the first.
    pub(crate) fn look_up(tables: &Tables, address: u64, is_in_call: bool) -> Self {
        let next = address.saturating_add(is_in_call.into());
        if tables.file.at(next).is_some_and(|code| code.starts_with(&SIGNAL_RETURN)) {
            return Self { calls: Vec::new(), rule: Rule::Signal };
        }
        Self { calls: calls(tables, address), rule: rule(tables, address, next) }
    }
}

fn rule(tables: &Tables, address: u64, next: u64) -> Rule {
    let file = &tables.file;
    if let Some(function) = tables.go_function(address) {
        return go::rule(&function, address);
    }

    let from_table = tables.call_frames().and_then(|frames| frames.rule(file, address));
    from_table
        .or_else(|| inference::from_start(file, &tables.function(address)?, address))
        .or_else(|| inference::up_to_return(file, next))
        .unwrap_or(Rule::FRAME_POINTER)
}

/// Returns the functions at an address, innermost first.
pub(crate) fn calls(tables: &Tables, address: u64) -> Vec<Call> {
    match tables.go_function(address) {
        Some(function) => go_calls(tables, &function, address),
        None if tables.file.at(address).is_some() => other_calls(tables, address),
        None => Vec::new(),
    }
}

fn go_calls(tables: &Tables, function: &GoFunction<'_>, address: u64) -> Vec<Call> {
    let call = |GoCall { name, path, line }| Call {
        frame: frame(go_names::without_package(name), path, line),
        owner: if path == go::GENERATED { Owner::System } else { tables.go_owner(name) },
    };
    go::calls(function, address).into_iter().map(call).collect()
}

fn other_calls(tables: &Tables, address: u64) -> Vec<Call> {
    let symbol =
        tables.symbols().at(address).map(|symbol| String::from_utf8_lossy(symbol.name(&tables.file)));
    let mut lines = tables.debug_info().map(|info| info.calls(address)).unwrap_or_default();

    let Some(outermost) = lines.last_mut() else {
        let Some(name) = symbol.as_deref().map(Name::of_symbol) else { return Vec::new() };
        let owner = tables.authorship().owner(&name, address);
        return vec![Call { frame: Frame::without_line(name.path), owner }];
    };

    // Debug information with only lines has no paths of functions.
    if let Some(symbol) = symbol
        && outermost.symbol.as_ref().is_none_or(|name| !name.starts_with('_'))
    {
        outermost.symbol = Some(symbol.into_owned());
    }
    let calls = lines.into_iter().map(|call| {
        let function = Name::of_symbol(call.symbol.as_deref().unwrap_or("?")).path;
        Call { frame: frame(function, &call.path, call.line), owner: Owner::of_source(&call.path) }
    });
    calls.collect()
}
