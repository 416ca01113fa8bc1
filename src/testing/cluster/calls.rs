//! Proposes commands to nodes, and makes calls through a client.

use super::Cluster;
use crate::testing::machine::to_json;
use crate::testing::replicas::ReplicasOf;
use crate::testing::{IntoNodes, Machine};
use core::fmt;
use seaworthy_node::Feature;
use seaworthy_record::record::Outcome;
use seaworthy_runner::build;
use seaworthy_scenario::{Answer, Call, KeyValue, Keyed, Operation, Propose, ReadKind, Step};
use serde_json::json;

/// A call that has no answer after the [timeout](Cluster::set_timeout).
///
/// ```
/// # use seaworthy::prelude::*;
/// let mut cluster = Cluster::new(3);
/// cluster.put("x", "1").unwrap();
/// cluster.crash("followers");
/// assert_eq!(cluster.put("x", "2"), Err(CallError::Unknown));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CallError {
    /// The call has not taken effect, and never will.
    Refused,
    /// The call may have taken effect, or may do so later.
    Unknown,
}

impl fmt::Display for CallError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Refused => "no node has accepted the call",
            Self::Unknown => "the call has no answer, and may or may not take effect",
        })
    }
}

impl core::error::Error for CallError {}

impl<M> Cluster<M> {
    /// Proposes a text to nodes that must accept it, and does not wait.
    /// It enters their logs, and no state machine reads it.
    #[track_caller]
    pub fn propose(&mut self, nodes: impl IntoNodes, command: &str) {
        let to = self.target(nodes);
        self.step(Step::Propose(Propose { to, expect: Answer::Accepted, ..Propose::to_leader(command) }));
    }

    /// Waits for a leader, proposes a text to it, and waits until at least `count` nodes have applied it.
    ///
    /// Proposes it only once, so it fails if a new leader drops the entry.
    #[track_caller]
    pub fn commit(&mut self, command: &str, count: u16) {
        let leader = self.wait_for_leader();
        self.propose(leader, command);
        let index = self.node(leader).last_index();

        let is_applied = json!({ "committed": { "command": command, "on": { "at_least": count } } });
        self.step(json!({ "until": { "that": is_applied, "within": self.timeout } }));

        // An earlier entry may have the same text.
        self.wait_until(|view| {
            view.nodes().filter(|node| node.applied_index() >= index).count() >= count.into()
        });
    }

    /// Adds a client, so that a fault can name it as `"client NAME"` before its first call. The default
    /// client is `caller`. With servers, add the other clients first.
    #[track_caller]
    pub fn add_client(&mut self, name: &str) {
        let name = self.accept(name.parse());
        let validated = self.validator.add_client(&name);
        self.accept(validated);

        let _watched = self.watch();
        if self.recorder_mut().add_client(&name).is_err() {
            self.conclude();
        }
    }

    /// Makes a call through a client that looks for the leader and retries.
    #[track_caller]
    pub(super) fn ask(&mut self, operation: Operation, kind: Option<ReadKind>) -> Result<Outcome, CallError> {
        self.step(Step::Call(Call { kind, within: self.timeout, ..Call::of(operation) }));
        match self.recorder().last_call().expect("the step has waited for its call") {
            Outcome::Refused => Err(CallError::Refused),
            Outcome::Unknown => Err(CallError::Unknown),
            outcome => Ok(outcome),
        }
    }

    /// Lets a client execute a command, which is in JSON, and does not wait.
    #[track_caller]
    pub(super) fn execute_later(&mut self, client: &str, command: String) {
        let client = self.accept(client.parse());
        let call = Call::of(Operation::Execute(command));
        self.step(Step::Call(Call { client, wait: false, within: self.timeout, ..call }));
    }

    /// Returns ReadIndex if the nodes have it and commit an entry in each term, without which it waits for
    /// the next command.
    #[track_caller]
    fn read_kind(&self) -> Option<ReadKind> {
        let scenario = self.recorder().scenario();
        let has_reads = build::node_of(scenario).is_none_or(|node| node.declaration().has(Feature::Reads));
        (has_reads && scenario.raft.noop_on_election).then_some(ReadKind::ReadIndex)
    }
}

impl Cluster {
    /// Writes to the key-value store, through a client that looks for the leader and retries.
    ///
    /// # Errors
    ///
    /// If there is no answer in time.
    #[track_caller]
    pub fn put(&mut self, key: &str, value: &str) -> Result<(), CallError> {
        let key = self.accept(key.parse());
        self.ask(Operation::Put(KeyValue { key, value: value.to_string() }), None).map(drop)
    }

    /// Reads from the key-value store: by ReadIndex if the nodes have that and `noop_on_election`, or else
    /// through the log.
    ///
    /// # Errors
    ///
    /// If there is no answer in time.
    #[track_caller]
    pub fn get(&mut self, key: &str) -> Result<Option<String>, CallError> {
        let key = self.accept(key.parse());
        match self.ask(Operation::Get(Keyed { key }), self.read_kind())? {
            Outcome::Read(value) => Ok(value.map(|value| String::from_utf8_lossy(&value.0).into_owned())),
            other => {
                self.fail(format!("a read got the answer to another call: it {}", other.describe(false)))
            }
        }
    }
}

impl<M: Machine> Cluster<M> {
    /// Executes a command on your state machine, through a client that looks for the leader and retries.
    ///
    /// # Errors
    ///
    /// If there is no answer in time.
    #[track_caller]
    pub fn call(&mut self, command: M::Command) -> Result<M::Answer, CallError> {
        self.ask_machine(Operation::Execute(to_json(&command)), None)
    }

    /// Reads from your state machine: by ReadIndex if the nodes have that and `noop_on_election`, or else
    /// through the log.
    ///
    /// # Errors
    ///
    /// If there is no answer in time.
    #[track_caller]
    pub fn query(&mut self, query: M::Query) -> Result<M::Answer, CallError> {
        self.ask_machine(Operation::Query(to_json(&query)), self.read_kind())
    }

    /// Lets the named client execute a command after its earlier ones, and does not wait.
    /// The answer is still checked.
    #[track_caller]
    pub fn send(&mut self, client: &str, command: M::Command) {
        self.execute_later(client, to_json(&command));
    }

    #[track_caller]
    fn ask_machine(&mut self, operation: Operation, kind: Option<ReadKind>) -> Result<M::Answer, CallError> {
        let outcome = self.ask(operation, kind)?;

        // The step has ended with the event in which its client received the answer.
        if let Outcome::Answer { .. } = outcome
            && let Some(replicas) = ReplicasOf::<M>::of(self.recorder().evaluator())
            && let Some(answer) = replicas.last_answer()
        {
            return Ok(answer.clone());
        }
        self.fail(format!("a call got the answer to another one: it {}", outcome.describe(false)))
    }
}
