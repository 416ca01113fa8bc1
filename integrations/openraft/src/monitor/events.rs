//! Prints the Raft events of a node, which Seaworthy checks against Raft's rules.
//!
//! They do not say what is durable, because the contract checks that. The format counts entries from 1,
//! whereas openraft counts them from 0.

use crate::facts::{Configuration, Entry, Leadership, LogId, Position, StoredLog, Vote, next_index};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Write;

pub(crate) const PREFIX: &str = "RAFT EVENT ";
pub(crate) const KINDS: [&str; 6] = ["role", "append", "truncate", "install", "commit", "config"];

/// Returns the term to report. openraft's default leader id allows several leaders in one term, and orders
/// them by their ids. So each such pair counts as a term of its own. The first entry has no term.
fn term(Leadership { term, leader }: Leadership) -> u64 {
    (term * 100 + leader.map_or(0, |number| number as u64 + 1)).max(1)
}

fn print(event: &Value) {
    // One write, so that no other thread prints into the line.
    _ = std::io::stderr().write_all(format!("{PREFIX}{event}\n").as_bytes());
}

fn print_append(id: LogId, hash: u64) {
    let command = format!("{hash:x}");
    print(
        &json!({ "event": "append", "index": id.index + 1, "term": term(id.leadership), "command": command }),
    );
}

/// What a node has reported since its start.
pub(super) struct Events {
    node: usize,
    /// The index after the last entry.
    end: u64,
    /// The memberships that the node may use or return to, by their indexes.
    configurations: BTreeMap<u64, Configuration>,
    /// The membership of the last snapshot that the state machine has got.
    incoming: Option<Configuration>,
}

impl Events {
    pub(super) const fn new(node: usize) -> Self {
        Self { node, end: 0, configurations: BTreeMap::new(), incoming: None }
    }

    /// Reports what a node has found. `recovered` is where its state machine goes on, and `replacement` is
    /// the end of a snapshot that replaces its log.
    ///
    /// Seaworthy assumes that a node has kept its log, until the first `append` after a restart. So the
    /// `corrections` repeat entries, by their ids and hashes, to show what the crash has undone.
    pub(super) fn start(
        &mut self,
        log: &StoredLog,
        recovered: &Position,
        replacement: Option<LogId>,
        corrections: &[(LogId, u64)],
    ) {
        self.end = next_index(log.last);
        let in_log = log.entries.iter().filter_map(|entry| entry.configuration.clone());
        self.configurations = recovered.configuration.clone().into_iter().chain(in_log).map(keyed).collect();

        if let Some(last) = replacement {
            self.install(last, recovered.configuration.clone());
        }
        for (id, hash) in corrections {
            print_append(*id, *hash);
        }
        self.print_configuration();
    }

    pub(super) fn vote(&self, vote: &Vote) {
        let role = match (vote.candidate == Some(self.node), vote.is_committed) {
            (true, true) => "leader",
            (true, false) => "candidate",
            (false, _) => "follower",
        };
        print(&json!({ "event": "role", "role": role, "term": term(vote.leadership) }));
    }

    pub(super) fn append(&mut self, Entry { id, sample, configuration }: &Entry) {
        self.end = id.index + 1;
        print_append(*id, sample.hash);

        if let Some(configuration) = configuration {
            self.configurations.insert(id.index, configuration.clone());
            self.print_configuration();
        }
    }

    pub(super) fn truncate(&mut self, from: u64) {
        self.end = self.end.min(from);
        print(&json!({ "event": "truncate", "from": from + 1 }));

        if !self.configurations.split_off(&from).is_empty() {
            self.print_configuration();
        }
    }

    /// Notes a snapshot. The state machine has a task of its own, so only the purge that follows is in order
    /// with the other events.
    pub(super) fn expect_purge(&mut self, snapshot: &Position) {
        self.incoming.clone_from(&snapshot.configuration);
    }

    /// Reports a purge if it goes beyond the log, which a snapshot then replaces.
    pub(super) fn purge(&mut self, last: LogId) {
        if last.index >= self.end {
            let configuration = self.incoming.take();
            self.install(last, configuration);
            self.print_configuration();
        }
    }

    fn install(&mut self, last: LogId, configuration: Option<Configuration>) {
        self.end = last.index + 1;
        self.configurations = configuration.into_iter().map(keyed).collect();
        print(&json!({ "event": "install", "index": self.end, "term": term(last.leadership) }));
    }

    pub(super) fn commit(&self, last: Option<LogId>) {
        print(&json!({ "event": "commit", "index": next_index(last) }));
    }

    fn print_configuration(&self) {
        let Some((index, members)) = self.configurations.last_key_value() else { return };
        let names = |numbers: &[usize]| Vec::from_iter(numbers.iter().map(ToString::to_string));
        print(&json!({
            "event": "config",
            "index": index + 1,
            "voters": names(&members.voters),
            "outgoing": names(&members.outgoing),
            "learners": names(&members.learners),
        }));
    }
}

fn keyed(configuration: Configuration) -> (u64, Configuration) {
    (configuration.index, configuration)
}
