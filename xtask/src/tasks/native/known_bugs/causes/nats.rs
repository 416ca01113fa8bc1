//! The cause in NATS 2.11.3, from what it writes to the files of a stream's Raft group.
//!
//! With the setting `encrypted`, these writes show nothing.

use crate::tasks::native::known_bugs::run::{Run, Violation, words};
use std::collections::BTreeMap;

/// The directories of the groups of streams begin with this.
const GROUPS: &str = "/data/jetstream/$SYS/_js_/S-";

/// 6951: a node stores a new term, and then an older entry that the leader of the new term does not have.
pub(crate) fn old_entry_after_vote(run: &Run, _: &Violation) -> bool {
    let mut paths: BTreeMap<(u64, &str), String> = BTreeMap::new();
    let mut stored_terms: BTreeMap<(u64, String), u64> = BTreeMap::new();
    // By group and term: the index of the term's first entry, and the last one that an older entry has got.
    let mut first_entries: BTreeMap<(String, u64), u64> = BTreeMap::new();
    let mut old_entries: BTreeMap<(String, u64), u64> = BTreeMap::new();

    for call in run.system_calls() {
        if call.name == "openat" {
            paths.insert((call.node, call.result()), String::from_utf8_lossy(&call.bytes()).into_owned());
        }
        if !matches!(call.name, "write" | "pwrite64") {
            continue;
        }
        let path = call.descriptor().and_then(|descriptor| paths.get(&(call.node, descriptor)));
        let Some((group, file)) = path.and_then(|path| path.strip_prefix(GROUPS)?.split_once('/')) else {
            continue;
        };

        let bytes = call.bytes();
        let stored_term = stored_terms.entry((call.node, group.to_string())).or_default();
        if file == "tav.idx" {
            *stored_term = words(&bytes).first().copied().unwrap_or(*stored_term);
        } else if file.starts_with("msgs/")
            && file.ends_with(".blk")
            && let Some((index, term)) = entry_in(&bytes)
        {
            first_entries.entry((group.to_string(), term)).or_insert(index);
            if term < *stored_term {
                old_entries.insert((group.to_string(), *stored_term), index);
            }
        }
    }
    old_entries.iter().any(|(key, index)| first_entries.get(key).is_some_and(|first| first <= index))
}

/// Returns the index and the term of the entry in a record of the log. Other records are shorter.
fn entry_in(record: &[u8]) -> Option<(u64, u64)> {
    /// The index follows the record's length.
    const INDEX: usize = 4;
    /// The term follows the rest of the record's header, and the name of the leader.
    const TERM: usize = 30;

    let word = |offset: usize| words(record.get(offset..)?).first().copied();
    word(INDEX).zip(word(TERM))
}
