//! The system calls of a run, and the first one in which two runs differ.

use core::fmt;
use seaworthy_record::text::time;
use sim_core::{Digest, ProcessId, VirtualTime};
use std::sync::Arc;

/// A system call that has returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SystemCall {
    /// The monotonic time of its machine, in nanoseconds.
    pub time: u64,
    /// The id of its thread.
    pub thread: i32,
    /// Its name, such as `futex`.
    pub name: &'static str,
    /// The address after its instruction.
    pub address: u64,
    /// What it has returned. An error is negative.
    pub result: i64,
    /// The hash of the bytes that it has sent or written.
    pub bytes: u64,
}

/// The number of calls that are allocated together.
const PAGE: usize = 1_024;

/// The first system calls of a run, in order.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct CallLog {
    /// The full pages. They are shared, because a copy of a run copies its log.
    pages: Vec<Arc<Vec<CallInRun>>>,
    last_page: Vec<CallInRun>,
    count: usize,
    strict_hash: u64,
}

impl fmt::Debug for CallLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} system calls", self.count)
    }
}

impl CallLog {
    /// The number of calls after which it takes no more. They need about 72 MB.
    pub const CALLS_MAX: usize = 1_000_000;

    /// Adds the calls that a process has made at one time, unless the log is full.
    pub fn add(&mut self, process: ProcessId, at: VirtualTime, calls: &[SystemCall]) {
        if self.is_full() {
            return;
        }

        self.count += calls.len();
        for call in calls {
            self.last_page.push(CallInRun { process, at, call: *call });
            if self.last_page.len() == PAGE {
                self.pages.push(Arc::new(core::mem::replace(&mut self.last_page, Vec::with_capacity(PAGE))));
            }
        }
    }

    /// Adds the hash of some calls to the [strict hash](Self::strict_hash).
    pub const fn add_to_hash(&mut self, hash: u64) {
        let mut digest = Digest::new();
        digest.pair(self.strict_hash, hash);
        self.strict_hash = digest.value();
    }

    /// Returns the hash of all calls of the run, with their addresses and results. Unlike the run's digest,
    /// it depends on the libraries of the host.
    #[must_use]
    pub const fn strict_hash(&self) -> u64 {
        self.strict_hash
    }

    /// Frees the calls, and keeps their hash.
    pub fn forget_calls(&mut self) {
        *self = Self { strict_hash: self.strict_hash, ..Self::default() };
    }

    /// Returns whether it has no call.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns whether the run may have made more calls than it has.
    #[must_use]
    pub const fn is_full(&self) -> bool {
        self.count >= Self::CALLS_MAX
    }

    /// Returns the first call that differs in another run. Processes from `nodes` on are clients.
    #[must_use]
    pub fn first_difference(&self, other: &Self, nodes: u16) -> Option<CallDifference> {
        let mut own_calls = self.calls();
        let mut other_calls = other.calls();
        let mut number = 1;

        loop {
            match [own_calls.next(), other_calls.next()] {
                [None, None] => return None,
                [None, _] if self.is_full() => return None,
                [_, None] if other.is_full() => return None,
                [one, another] if one == another => number += 1,
                calls => return Some(CallDifference { number, nodes, calls }),
            }
        }
    }

    fn calls(&self) -> impl Iterator<Item = CallInRun> {
        self.pages.iter().flat_map(|page| page.iter()).chain(&self.last_page).copied()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CallInRun {
    process: ProcessId,
    at: VirtualTime,
    call: SystemCall,
}

/// The first system call in which two runs differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CallDifference {
    /// Its number among the calls of all processes, from 1.
    number: u64,
    nodes: u16,
    /// The call in each run, unless that has made no more.
    calls: [Option<CallInRun>; 2],
}

impl CallDifference {
    fn describe(&self, call: Option<CallInRun>) -> String {
        let Some(CallInRun { process, at, call }) = call else { return "no further call".to_string() };
        let SystemCall { thread, name, address, result, .. } = call;

        let caller = match process.0.checked_sub(self.nodes) {
            Some(client) => format!("client {client}"),
            None => format!("node {process}"),
        };
        let at = time(at.nanos());
        format!("{caller}, thread {thread}, at {at}: `{name}` from {address:#x} returned {result}")
    }

    /// Names what differs if the two descriptions do not show it.
    fn hidden_part(&self) -> Option<&'static str> {
        let [one, other] = self.calls;
        if self.describe(one) != self.describe(other) {
            return None;
        }
        let has_other_bytes = one?.call.bytes != other?.call.bytes;
        Some(if has_other_bytes { "the bytes that it sent or wrote" } else { "its exact time" })
    }
}

impl fmt::Display for CallDifference {
    /// Writes three lines, of which the later ones are indented.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "system call {} is the first that differs", self.number)?;
        if let Some(part) = self.hidden_part() {
            write!(f, ", in {part}")?;
        }

        let [one, other] = self.calls.map(|call| self.describe(call));
        write!(f, "\n    in one run:   {one}\n    in the other: {other}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WRITE: SystemCall =
        SystemCall { time: 5, thread: 101, name: "write", address: 0x1000, result: 4, bytes: 1 };

    fn log(process: u16, calls: &[SystemCall]) -> CallLog {
        let mut log = CallLog::default();
        log.add(ProcessId(0), VirtualTime::ZERO, &[WRITE]);
        log.add(ProcessId(process), VirtualTime::from_nanos(2_000_000_000), calls);
        log
    }

    fn difference(one: &CallLog, other: &CallLog) -> Vec<String> {
        let text = one.first_difference(other, 3).map(|it| it.to_string()).unwrap_or_default();
        text.lines().map(|line| line.trim().to_string()).collect()
    }

    #[test]
    fn the_first_call_that_differs_is_described_in_both_runs() {
        let failed = SystemCall { result: -11, ..WRITE };
        let at = time(2_000_000_000);
        assert_eq!(
            difference(&log(1, &[WRITE, WRITE, failed]), &log(1, &[WRITE, failed, WRITE])),
            [
                "system call 3 is the first that differs".to_string(),
                format!("in one run:   node 1, thread 101, at {at}: `write` from 0x1000 returned 4"),
                format!("in the other: node 1, thread 101, at {at}: `write` from 0x1000 returned -11"),
            ]
        );
        assert_eq!(difference(&log(1, &[WRITE]), &log(1, &[WRITE])), [""; 0]);
    }

    #[test]
    fn other_bytes_and_a_missing_call_are_named() {
        let lines = difference(&log(4, &[WRITE]), &log(4, &[SystemCall { bytes: 2, ..WRITE }]));
        assert!(lines[0].ends_with("in the bytes that it sent or wrote"), "{lines:?}");
        assert!(lines[1].contains("client 1, thread 101"), "{lines:?}");

        assert_eq!(difference(&log(1, &[WRITE]), &log(1, &[]))[2], "in the other: no further call");
    }

    #[test]
    fn a_full_log_takes_no_more_calls_and_its_end_is_no_difference() {
        let mut full = CallLog { count: CallLog::CALLS_MAX, ..log(1, &[]) };
        full.add(ProcessId(1), VirtualTime::ZERO, &[WRITE]);
        assert_eq!(full.calls().count(), 1);
        assert_eq!(full.first_difference(&log(1, &[WRITE]), 3), None);
    }
}
