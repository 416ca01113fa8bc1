//! Keeps what no crash may lose in the simulator's `/dev/ledger`, which all nodes share.
//!
//! Each line is a key, a space and JSON. The key of a node's own steps is its number. That of the values
//! which all nodes must agree on is `*`.

use super::wire::to_json;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, Write};

const SHARED: &str = "*";

/// The ledger as one node uses it. All nodes should have the same `Value` for a `Subject`.
pub struct Ledger<Subject, Value> {
    file: File,
    node: usize,
    /// The first value for each subject, with the node that had it.
    first: BTreeMap<Subject, (usize, Value)>,
}

impl<Subject, Value> Ledger<Subject, Value>
where
    Subject: Ord + Serialize + DeserializeOwned,
    Value: Clone + Serialize + DeserializeOwned,
{
    /// Opens the ledger, and returns the earlier steps of this node with it.
    #[must_use]
    pub fn open<Step: DeserializeOwned>(node: usize) -> (Self, Vec<Step>) {
        let file = File::options().read(true).append(true).open("/dev/ledger");
        let mut ledger =
            Self { file: file.expect("the simulator has a ledger"), node, first: BTreeMap::new() };

        let text = ledger.read_new_lines();
        let steps = with_key(&text, &node.to_string()).map(parse).collect();
        (ledger, steps)
    }

    /// Adds a step of this node.
    pub fn add(&mut self, step: &impl Serialize) {
        self.write(&self.node.to_string(), step);
    }

    /// Returns the first value for a subject, with its node.
    pub fn get(&mut self, subject: &Subject) -> Option<(usize, Value)> {
        if !self.first.contains_key(subject) {
            self.read_new_lines();
        }
        self.first.get(subject).cloned()
    }

    /// Does the same, but makes this node's value the first if there is none.
    pub fn first(&mut self, subject: Subject, own: &Value) -> (usize, Value) {
        if let Some(first) = self.get(&subject) {
            return first;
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

fn parse<T: DeserializeOwned>(json: &str) -> T {
    serde_json::from_str(json).expect("only this module writes to the ledger")
}
