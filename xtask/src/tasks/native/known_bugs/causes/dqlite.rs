//! The causes in canonical/raft 0.15.0. It logs nothing, so they come from the messages that it writes.
//!
//! A message begins with its type and the length of its header. Every field has 64 bits.

use crate::tasks::native::known_bugs::run::{Run, SystemCall, Violation, words};
use std::collections::BTreeMap;

const APPEND_ENTRIES: u64 = 1;
const APPEND_ENTRIES_RESULT: u64 = 2;

/// The length of a result's header.
const RESULT_BYTES: u64 = 24;

/// The version of the files `metadata1` and `metadata2`, which hold the term and the vote.
const METADATA_FORMAT: u64 = 1;

#[derive(Clone, Copy)]
struct Entry {
    index: u64,
    term: u64,
}

enum Message {
    /// The entries are those of the leader's log whose terms the start of the message shows.
    Append {
        term: u64,
        previous: Entry,
        first: Option<Entry>,
    },
    Result {
        term: u64,
        is_accepted: bool,
        last_index: u64,
    },
}

impl Message {
    fn sent_by(call: &SystemCall<'_>) -> Option<Self> {
        if !matches!(call.name, "write" | "writev") {
            return None;
        }
        match words(&call.bytes())[..] {
            [APPEND_ENTRIES, _, term, index, previous_term, _commit, count, first_term] => {
                let first = (count > 0).then(|| Entry { index: index.saturating_add(1), term: first_term });
                Some(Self::Append { term, previous: Entry { index, term: previous_term }, first })
            }
            [APPEND_ENTRIES_RESULT, RESULT_BYTES, term, rejected, last_index] => {
                Some(Self::Result { term, is_accepted: rejected == 0, last_index })
            }
            _ => None,
        }
    }
}

/// 336: the series of leaders in Figure 8 of the Raft paper. A follower acknowledges the entry of an old term
/// with which a leader's log ends. A later leader has a conflicting entry from a term between those two.
pub(crate) fn old_term_commit(run: &Run, _: &Violation) -> bool {
    // The first message of a leader names the end of its log.
    let mut ends: BTreeMap<u64, Entry> = BTreeMap::new();
    let mut committed: BTreeMap<u64, Entry> = BTreeMap::new();

    for message in run.system_calls().filter_map(|call| Message::sent_by(&call)) {
        match message {
            Message::Result { term, is_accepted, last_index } => {
                if let Some(end) = ends.get(&term).filter(|end| is_accepted && last_index >= end.index) {
                    committed.insert(term, *end);
                }
            }
            Message::Append { term, previous, first } => {
                ends.entry(term).or_insert(previous);
                let replaces_commit = |entry: Entry| {
                    committed.range(..term).any(|(leader_term, old)| {
                        entry.index <= old.index && old.term < entry.term && entry.term < *leader_term
                    })
                };
                if replaces_commit(previous) || first.is_some_and(replaces_commit) {
                    return true;
                }
            }
        }
    }
    false
}

/// 367: a node crashes at the end of a write to its log. It has stored a new term, and has answered no leader
/// of that term.
pub(crate) fn write_outlasts_term(run: &Run, violation: &Violation) -> bool {
    let Some(last) = call_before_signal(run, violation) else { return false };
    // A write ends in the kernel's queue, or in another thread, which then signals an event descriptor.
    let ends_write = last.name == "io_getevents" || (last.name == "read" && words(&last.bytes()).len() == 1);

    let mut has_new_term = false;
    let mut stored_term = 0;
    for call in run.system_calls().filter(|call| call.node == last.node) {
        if call.name == "pwrite64"
            && let [METADATA_FORMAT, _version, term, _vote] = words(&call.bytes())[..]
        {
            has_new_term |= term > stored_term;
            stored_term = term;
        }
        if matches!(Message::sent_by(&call), Some(Message::Result { term, .. }) if term == stored_term) {
            has_new_term = false;
        }
    }
    ends_write && has_new_term
}

/// Returns the last call of the thread that has crashed, before those of Go's signal handler.
fn call_before_signal<'a>(run: &'a Run, violation: &Violation) -> Option<SystemCall<'a>> {
    const HANDLER: [&str; 6] =
        ["rt_sigprocmask", "rt_sigaction", "sigaltstack", "gettid", "getpid", "tgkill"];

    let mut calls = run.system_calls().rev().filter(|call| Some(call.node) == violation.node);
    let thread = calls.find(|call| call.name == "tgkill")?.thread;
    calls.find(|call| call.thread == thread && !HANDLER.contains(&call.name))
}
