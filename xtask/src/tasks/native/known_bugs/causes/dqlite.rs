//! The causes in canonical/raft 0.15.0. It logs nothing, so they come from the messages of its nodes.
//!
//! A message begins with its type and the length of its header. Every field has 64 bits.

use crate::tasks::native::known_bugs::run::{Run, SystemCall, Violation, words};
use std::collections::BTreeMap;

const APPEND_ENTRIES: u64 = 1;
const APPEND_ENTRIES_RESULT: u64 = 2;

/// The length of the two fields before a header.
const PREAMBLE_BYTES: usize = 16;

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

/// What a node does, in the order of its system calls.
enum Step {
    Sends(Message),
    Receives(Message),
    StoresTerm(u64),
}

impl Message {
    fn parse(bytes: &[u8]) -> Option<Self> {
        match words(bytes)[..] {
            [APPEND_ENTRIES, _, term, index, previous_term, _commit, count, first_term, ..] => {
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

/// Returns the steps of all nodes.
fn steps(run: &Run) -> Vec<(u64, Step)> {
    // A node reads the type and the length of a header first, and the header with its next call.
    let mut preambles: BTreeMap<(u64, Option<&str>), Vec<u8>> = BTreeMap::new();
    let mut steps = Vec::new();
    for call in run.system_calls() {
        let step = match call.name {
            "write" | "writev" => Message::parse(&call.bytes()).map(Step::Sends),
            "pwrite64" => match words(&call.bytes())[..] {
                [METADATA_FORMAT, _version, term, _vote] => Some(Step::StoresTerm(term)),
                _ => None,
            },
            "read" if !call.result().starts_with('-') => {
                let bytes = call.bytes();
                let preamble = preambles.insert((call.node, call.descriptor()), bytes.clone());
                let preamble = preamble.filter(|preamble| preamble.len() == PREAMBLE_BYTES);
                preamble.and_then(|preamble| Message::parse(&[preamble, bytes].concat())).map(Step::Receives)
            }
            _ => None,
        };
        steps.extend(step.map(|step| (call.node, step)));
    }
    steps
}

/// 336: the series of leaders in Figure 8 of the Raft paper. A leader's log ends with an entry of an old
/// term, and the leader receives an acknowledgement of it. A later leader has a conflicting entry from a term
/// between those two.
pub(crate) fn old_term_commit(run: &Run, _: &Violation) -> bool {
    // By term. The first message of a leader names the end of its log.
    let mut ends: BTreeMap<u64, (u64, Entry)> = BTreeMap::new();
    let mut committed: BTreeMap<u64, Entry> = BTreeMap::new();

    for (node, step) in steps(run) {
        match step {
            Step::Receives(Message::Result { term, is_accepted: true, last_index }) => {
                if let Some((leader, end)) = ends.get(&term)
                    && *leader == node
                    && last_index >= end.index
                {
                    committed.insert(term, *end);
                }
            }
            Step::Sends(Message::Append { term, previous, first }) => {
                ends.entry(term).or_insert((node, previous));
                let replaces_commit = |entry: Entry| {
                    committed.range(..term).any(|(leader_term, old)| {
                        entry.index <= old.index && old.term < entry.term && entry.term < *leader_term
                    })
                };
                if replaces_commit(previous) || first.is_some_and(replaces_commit) {
                    return true;
                }
            }
            _ => {}
        }
    }
    false
}

/// 367: a node crashes at the end of a write to its log. It has stored a new term, and knows no leader of
/// that term.
pub(crate) fn write_outlasts_term(run: &Run, violation: &Violation) -> bool {
    let Some(last) = call_before_signal(run, violation) else { return false };
    // A write ends in the kernel's queue, or in another thread, which then signals an event descriptor.
    let ends_write = last.name == "io_getevents" || (last.name == "read" && words(&last.bytes()).len() == 1);

    let mut stored_term = 0;
    let mut last_term_with_leader = 0;
    for (_, step) in steps(run).into_iter().filter(|(node, _)| *node == last.node) {
        match step {
            Step::StoresTerm(term) => stored_term = term,
            Step::Sends(Message::Append { term, .. }) | Step::Receives(Message::Append { term, .. }) => {
                last_term_with_leader = last_term_with_leader.max(term);
            }
            _ => {}
        }
    }
    ends_write && stored_term > last_term_with_leader
}

/// Returns the last call of the thread that has crashed, before those of Go's signal handler.
fn call_before_signal<'a>(run: &'a Run, violation: &Violation) -> Option<SystemCall<'a>> {
    const HANDLER: [&str; 6] =
        ["rt_sigprocmask", "rt_sigaction", "sigaltstack", "gettid", "getpid", "tgkill"];

    let mut calls = run.system_calls().rev().filter(|call| Some(call.node) == violation.node);
    let thread = calls.find(|call| call.name == "tgkill")?.thread;
    calls.find(|call| call.thread == thread && !HANDLER.contains(&call.name))
}
