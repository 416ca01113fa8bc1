//! Writes the system calls of nodes to a file, like `strace`.
//!
//! The log is no part of a simulation: it has no records, and no copy of a run has it. It belongs to the
//! thread that makes the run, and only for the time of [`record`]. So it changes no digest, and the replays
//! that confirm or analyse a failure write nothing.

use core::cell::Cell;
use sim_core::{ProcessId, VirtualTime};
use std::fs::File;
use std::io::{self, Write};

thread_local! {
    /// The open log, or the error that has ended it. It has no buffer, so that Ctrl-C loses no line.
    static LOG: Cell<Option<io::Result<File>>> = const { Cell::new(None) };
}

/// Calls `run`, and logs the calls that nodes make meanwhile. Also returns the first error of the file.
pub fn record<T>(file: File, run: impl FnOnce() -> T) -> (T, Option<io::Error>) {
    LOG.set(Some(Ok(file)));
    let result = run();
    (result, LOG.take().and_then(Result::err))
}

/// Calls `run`, and logs nothing meanwhile.
pub fn suspend(run: impl FnOnce()) {
    let log = LOG.take();
    run();
    LOG.set(log);
}

/// Returns whether an engine must [add] the calls of its nodes.
#[must_use]
pub fn is_open() -> bool {
    let log = LOG.take();
    let is_open = matches!(log, Some(Ok(_)));
    LOG.set(log);
    is_open
}

/// Writes a call that has ended, such as `1.250031 node0 [100:102] fsync(descriptor=3) = 0`.
pub fn add(at: VirtualTime, node: ProcessId, call: &str) {
    let micros = at.nanos() / 1_000;
    let line = format!("{}.{:06} node{} {call}\n", micros / 1_000_000, micros % 1_000_000, node.0);
    let write = |mut file: File| file.write_all(line.as_bytes()).map(|()| file);
    LOG.set(LOG.take().map(|log| log.and_then(write)));
}
