//! Keeps what no crash may lose in the simulator's `/dev/ledger`, which all nodes share.
//!
//! Each line is a key, a space and JSON. The key of a node's own steps is its number. That of the values
//! which all replicas must agree on is `*`.

use super::contract::Step;
use crate::sample::{Sample, to_json};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Write};

const SHARED: &str = "*";

/// A value that is the same on all replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Subject {
    /// The answer for the entry at this index.
    Answer(u64),
    /// The state after this many entries.
    State(u64),
}

pub(super) struct Ledger {
    file: File,
    node: usize,
    /// The first value for each subject, with the node that had it.
    first: BTreeMap<Subject, (usize, Sample)>,
}

impl Ledger {
    /// Opens the ledger, and returns the earlier steps of this node with it.
    pub(super) fn open(node: usize) -> (Self, Vec<Step>) {
        let file = File::options().read(true).append(true).open("/dev/ledger");
        let mut ledger =
            Self { file: file.expect("the simulator has a ledger"), node, first: BTreeMap::new() };

        let text = ledger.read_new_lines();
        let steps = with_key(&text, &node.to_string()).map(parse).collect();
        (ledger, steps)
    }

    pub(super) fn add(&mut self, step: &Step) {
        self.write(&self.node.to_string(), step);
    }

    /// Returns the first value for a subject, with its node. That is this one if there was none.
    pub(super) fn first(&mut self, subject: Subject, own: &Sample) -> (usize, Sample) {
        if !self.first.contains_key(&subject) {
            self.read_new_lines();
        }
        if let Some(first) = self.first.get(&subject) {
            return first.clone();
        }

        self.write(SHARED, &(subject, (self.node, own)));
        (self.node, own.clone())
    }

    fn write(&mut self, key: &str, value: &impl Serialize) {
        let line = format!("{key} {}\n", to_json(value));
        self.file.write_all(line.as_bytes()).expect("no fault touches the ledger");
    }

    /// Reads up to the end, and notes the shared values on the way.
    fn read_new_lines(&mut self) -> String {
        let mut text = String::new();
        // Without `take`, each read would first ask for the size and the position.
        (&self.file).take(u64::MAX).read_to_string(&mut text).expect("no fault touches the ledger");

        for (subject, first) in with_key(&text, SHARED).map(parse) {
            self.first.entry(subject).or_insert(first);
        }
        text
    }
}

fn with_key<'a>(text: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    text.lines().filter_map(move |line| line.strip_prefix(key)?.strip_prefix(' '))
}

fn parse<T: for<'a> Deserialize<'a>>(json: &str) -> T {
    serde_json::from_str(json).expect("only this module writes to the ledger")
}
