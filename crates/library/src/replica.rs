//! Compares each command that a library commits with those of the other nodes, and passes it to the store.
//!
//! The ledger has the first command that any node has applied at each position. Positions count only
//! commands, so they are no log indexes.

use crate::parts::ledger::Ledger;
use crate::parts::process::has_new_disk;
use crate::parts::report::{Weight, report};
use crate::parts::wire::to_json;
use crate::store::{Answer, Command, Operation, Store};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tokio::sync::oneshot;

const RULE: &str = "all nodes apply the same commands in the same order";

/// The most bytes that a report quotes.
const QUOTED_MAX: usize = 60;

/// What a node keeps in the ledger.
#[derive(Serialize, Deserialize)]
enum Step {
    Started,
    /// Its store holds this many commands, and survives a crash.
    Kept(usize),
}

pub(crate) struct Replica {
    ledger: Ledger<usize, Command>,
    store: Store,
    /// The commands that the store has got, in order.
    applied: Vec<Command>,
    /// Whether the store survives a crash. The library may then hand over its last commands again.
    resumes: bool,
    /// The number of this node, and how often it has started before.
    node: usize,
    restarts: usize,
    /// The number of commands that this node has created since its start.
    created: u64,
    /// The clients that wait, by the ids of their commands.
    waiting: BTreeMap<String, oneshot::Sender<Answer>>,
}

impl Replica {
    /// Opens the replica of a node. The node must not have created its directory yet.
    pub(crate) fn open(node: usize, resumes: bool) -> Self {
        let (ledger, steps) = Ledger::open(node);
        let restarts = steps.iter().filter(|step| matches!(step, Step::Started)).count();
        let mut replica = Self {
            ledger,
            store: Store::default(),
            applied: Vec::new(),
            resumes,
            node,
            restarts,
            created: 0,
            waiting: BTreeMap::new(),
        };
        replica.ledger.add(&Step::Started);

        let kept = steps.iter().rev().find_map(|step| match step {
            Step::Kept(count) => Some(*count),
            Step::Started => None,
        });
        let kept = if has_new_disk() { 0 } else { kept.unwrap_or(0) };
        let commands = Vec::from_iter((1..=kept).filter_map(|position| replica.ledger.get(&position)));
        replica.replace(commands.into_iter().map(|(_, command)| command));
        replica
    }

    /// Returns a new command, and the receiver of its answer.
    pub(crate) fn create(&mut self, operation: Operation) -> (Command, oneshot::Receiver<Answer>) {
        self.created += 1;
        let id = format!("{}.{}.{}", self.node, self.restarts, self.created);
        let (sender, answer) = oneshot::channel();
        self.waiting.insert(id.clone(), sender);
        (Command { id, operation }, answer)
    }

    pub(crate) fn read(&self, key: &str) -> Answer {
        self.store.read(key)
    }

    /// Returns the number of commands that the store has got.
    pub(crate) const fn progress(&self) -> usize {
        self.applied.len()
    }

    pub(crate) fn apply(&mut self, bytes: &[u8]) {
        if bytes.is_empty() {
            return;
        }
        match serde_json::from_slice(bytes) {
            Ok(command) => self.add(command),
            Err(_) => disagree(&format!("it applies {}, which no client has proposed", quoted(bytes))),
        }
        self.keep();
    }

    pub(crate) fn snapshot(&self) -> Vec<u8> {
        to_json(&self.applied).into_bytes()
    }

    pub(crate) fn restore(&mut self, snapshot: &[u8]) {
        let snapshot: &[u8] = if snapshot.is_empty() { b"[]" } else { snapshot };
        match serde_json::from_slice::<Vec<Command>>(snapshot) {
            // A library that resumes may load an old snapshot, and then go on after its last command.
            Ok(commands) if self.resumes && self.applied.starts_with(&commands) => {}
            Ok(commands) => self.replace(commands),
            Err(_) => disagree(&format!("it restores {}, which is no snapshot of a node", quoted(snapshot))),
        }
    }

    /// Empties the store, and gives it these commands.
    fn replace(&mut self, commands: impl IntoIterator<Item = Command>) {
        self.store = Store::default();
        self.applied.clear();
        for command in commands {
            self.add(command);
        }
        self.keep();
    }

    fn add(&mut self, command: Command) {
        // Only this node may get the command again, so it cannot count as a position.
        if self.resumes && self.store.has_executed(&command) {
            return;
        }

        let position = self.applied.len() + 1;
        let (other, first) = self.ledger.first(position, &command);
        if first != command {
            let who = if other == self.node { "it".to_string() } else { format!("node {other}") };
            let advice = self.advice(position);
            disagree(&format!(
                "as command {position}, it applies {command}, but {who} applied {first}{advice}"
            ));
        }

        if let Some(answer) = self.store.execute(&command)
            && let Some(client) = self.waiting.remove(&command.id)
        {
            _ = client.send(answer);
        }
        self.applied.push(command);
    }

    /// Returns how the test, and not the library, may have caused a difference at a position.
    const fn advice(&self, position: usize) -> &'static str {
        if position == 1 && self.restarts > 0 && !self.resumes {
            "; the store is empty after a restart, so call `resumes` if the library does not apply its log \
             again, or leave crashes out of the search if it keeps nothing on its disk"
        } else {
            ""
        }
    }

    /// Lets the store survive a crash, if the library relies on that.
    fn keep(&mut self) {
        if self.resumes {
            self.ledger.add(&Step::Kept(self.applied.len()));
        }
    }
}

fn disagree(details: &str) {
    report(Weight::Disagreement, RULE, details);
}

fn quoted(bytes: &[u8]) -> String {
    let beginning = &bytes[..bytes.len().min(QUOTED_MAX)];
    format!("{} bytes that begin with `{}`", bytes.len(), beginning.escape_ascii())
}
