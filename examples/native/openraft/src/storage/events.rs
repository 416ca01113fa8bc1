//! Prints the changes of Raft's log and vote, so that a test can check Raft's rules.
//!
//! Each change is printed before it is stored, and `persist` follows once it is durable. The format counts
//! nodes from 0 and entries from 1, whereas this store counts them from 1 and 0.

use crate::types::{Entry, LogId, Vote};
use openraft::LogIdOptionExt;
use serde_json::{Value, json};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Write;

/// The events of one node.
#[derive(Clone, Copy)]
pub(crate) struct Events {
    /// The id of the node.
    pub(crate) id: u64,
    /// Whether anything is printed.
    pub(crate) is_on: bool,
}

/// Returns the term to report. openraft's default leader id allows several leaders in one term, and orders
/// them by their ids. So each such pair counts as a term of its own.
const fn term_of(term: u64, leader: u64) -> u64 {
    term * 100 + leader
}

fn term_of_vote(vote: &Vote) -> u64 {
    term_of(vote.leader_id.term, vote.leader_id.node_id)
}

fn term_of_entry(id: &LogId) -> u64 {
    term_of(id.leader_id.term, id.leader_id.node_id)
}

fn candidate(vote: &Vote) -> String {
    (vote.leader_id.node_id - 1).to_string()
}

impl Events {
    fn print(self, event: impl FnOnce() -> Value) {
        if self.is_on {
            // One write, so that no other thread prints into the line.
            _ = std::io::stderr().write_all(format!("EVENT {}\n", event()).as_bytes());
        }
    }

    /// Reports what the node has found on its disk. `replaced` is the last snapshot that replaced its log.
    pub(super) fn boot(self, vote: Option<Vote>, last: Option<LogId>, replaced: Option<LogId>) {
        self.print(|| {
            json!({
                "event": "boot",
                "term": vote.as_ref().map_or(0, term_of_vote),
                "vote": vote.as_ref().map(candidate),
                "last_index": last.next_index(),
                "last_term": last.as_ref().map_or(0, term_of_entry),
                "snapshot_index": replaced.map(|id| id.index + 1),
                "snapshot_term": replaced.as_ref().map(term_of_entry),
            })
        });
        // A leader that restarts goes on to lead.
        if let Some(vote) = vote {
            self.role(&vote);
        }
    }

    pub(super) fn vote(self, vote: &Vote) {
        self.print(|| json!({ "event": "term", "term": term_of_vote(vote) }));
        self.print(|| json!({ "event": "vote", "term": term_of_vote(vote), "for": candidate(vote) }));
        self.role(vote);
    }

    fn role(self, vote: &Vote) {
        let role = match (vote.leader_id.node_id == self.id, vote.committed) {
            (true, true) => "leader",
            (true, false) => "candidate",
            (false, _) => "follower",
        };
        self.print(|| json!({ "event": "role", "role": role, "term": term_of_vote(vote) }));
    }

    pub(super) fn append(self, Entry { log_id, payload }: &Entry) {
        self.print(|| {
            let mut hasher = DefaultHasher::new();
            json!(payload).to_string().hash(&mut hasher);
            let command = format!("{:x}", hasher.finish());
            let term = term_of_entry(log_id);
            json!({ "event": "append", "index": log_id.index + 1, "term": term, "command": command })
        });
    }

    pub(super) fn truncate(self, first: u64) {
        self.print(|| json!({ "event": "truncate", "from": first + 1 }));
    }

    pub(super) fn install(self, last: &LogId) {
        self.print(|| json!({ "event": "install", "index": last.index + 1, "term": term_of_entry(last) }));
    }

    pub(super) fn commit(self, last: Option<LogId>) {
        self.print(|| json!({ "event": "commit", "index": last.next_index() }));
    }

    pub(super) fn persist(self) {
        self.print(|| json!({ "event": "persist" }));
    }
}
