//! Keys: `Put`, `Get`, `CompareAndSwap` and `Delete`. Ranges, transactions and permissions have a file each.
//!
//! The workload's `mix` draws these calls as it does for a Raft library. At the end of a run, the admin
//! client reads each key that a client has tried to write.

pub(crate) mod permissions;
pub(crate) mod ranges;
#[cfg(test)]
mod tests;
pub(crate) mod transactions;

use super::turn::Turn;
use crate::server::ConnectedServer;
use crate::task::{CallKind, Job, Reply, Served, bytes};
use seaworthy_kv::{Decision, LastSeen, Purpose, Value, choose};
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Action, Bytes, Call, Outcome, ReadKind, Return};
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::call;
use sim_core::ProcessId;
use std::collections::{BTreeMap, BTreeSet};

/// The name of the key that the admin client writes. No scenario can name it.
const PROBE_NAME: &str = "Probe";

/// The brief liveness check gives further calls to at most this many keys.
const DOUBTFUL_KEYS_MAX: usize = 3;

/// A key of the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Key {
    number: u64,
    /// The keys of the workload have none.
    name: Option<Box<str>>,
}

impl Key {
    /// Returns the key that the admin client writes.
    pub(crate) fn probe() -> Self {
        Self { number: Call::PROBE_KEY, name: Some(PROBE_NAME.into()) }
    }

    /// Returns the key that the admin client writes only through this node.
    pub(crate) fn of_node(node: ProcessId) -> Self {
        Self {
            number: Call::PROBE_KEY + 1 + u64::from(node.0),
            name: Some(format!("{PROBE_NAME}{node}").into()),
        }
    }

    fn job(&self, action: Action, read: ReadKind) -> Job {
        Job::Key(Call { client: 0, number: 0, key: self.number, key_name: self.name.clone(), action, read })
    }

    pub(crate) fn get(&self, read: ReadKind) -> Job {
        self.job(Action::Get, read)
    }

    pub(crate) fn put(&self, value: Bytes) -> Job {
        self.job(Action::Put(value), ReadKind::Log)
    }

    /// Returns a put, and a swap of its value. A server may refuse to swap another value.
    pub(crate) fn put_and_swap(&self, first: Bytes, second: Bytes) -> Vec<Job> {
        vec![self.put(first.clone()), self.job(Action::Cas(Some(first), second), ReadKind::Log)]
    }

    /// Returns a put, and a delete. A server may refuse to delete a missing key.
    pub(crate) fn put_and_delete(&self, value: Bytes) -> Vec<Job> {
        vec![self.put(value), self.job(Action::Delete, ReadKind::Log)]
    }

    /// Returns its name in reports, if the admin client's calls of this kind use it.
    pub(crate) fn name_for(&self, kind: CallKind) -> Option<String> {
        use ClientOperation::{CompareAndSwap, Delete};
        if !matches!(kind, CallKind::Write | CallKind::Read | CallKind::Further(CompareAndSwap | Delete, _)) {
            return None;
        }
        Some(self.name.as_deref().map_or_else(|| format!("k{}", self.number), |name| bytes(name).quoted()))
    }
}

/// What the clients of a run know about keys.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownKeys {
    /// The keys that the admin client reads back, with their names.
    used: BTreeMap<u64, Option<Box<str>>>,
    /// The keys that have taken a put.
    written: BTreeSet<u64>,
    /// The keys of the workload that a purge has yet to delete.
    unpurged: BTreeSet<u64>,
    /// The keys among the `used` ones whose last write has failed, in the order of those writes.
    doubtful: Vec<u64>,
}

impl KnownKeys {
    /// Notes that the final reads must include a key.
    pub(crate) fn add(&mut self, key: Key) {
        self.used.insert(key.number, key.name);
    }

    /// Notes that one of the scenario's clients begins a call. Even a write that fails may have an effect.
    pub(crate) fn note_call(&mut self, call: &Call) {
        match call.action {
            Action::Get | Action::Execute(_) | Action::Query(_) => {}
            Action::Put(_) | Action::Cas(..) | Action::Append(_) | Action::Delete => {
                self.add(Key { number: call.key, name: call.key_name.clone() });
            }
        }
    }

    pub(crate) fn note_success(&mut self, job: &Job) {
        if let Job::Key(Call { key, action: Action::Put(_), .. }) = job {
            self.written.insert(*key);
        }
    }

    /// Notes whether a write has failed. A fault may then have left its key locked, or its value undecided.
    pub(crate) fn note_doubt(&mut self, job: &Job, reply: &Reply) {
        let Job::Key(Call { key, action: Action::Put(_) | Action::Cas(..) | Action::Delete, .. }) = job
        else {
            return;
        };
        // Such a call has not reached a server.
        if matches!(reply, Reply::Unconnected(_)) {
            return;
        }

        self.doubtful.retain(|other| other != key);
        if reply.error().is_some() && self.used.contains_key(key) {
            self.doubtful.push(*key);
        }
    }

    /// Returns whether a key is one of the last few whose writes have failed.
    pub(crate) fn is_doubtful(&self, number: u64) -> bool {
        self.doubtful.iter().rev().take(DOUBTFUL_KEYS_MAX).any(|key| *key == number)
    }

    /// Notes whether the next purge must delete the key of a call of the workload.
    pub(crate) fn note_for_purge(&mut self, job: &Job, reply: &Reply) {
        let Job::Key(call) = job else { return };
        let may_leave_value = match call.action {
            Action::Delete => reply.error().is_some(),
            _ => !job.is_read(),
        };
        if may_leave_value {
            self.unpurged.insert(call.key);
        }
    }

    /// Turns a call into the delete of a key that may still exist. Once all keys are gone, reads go on, and
    /// writes delete absent keys, so that the server still logs, compacts and takes snapshots.
    pub(crate) fn purge(&mut self, call: &mut Call) {
        if let Some(key) = self.unpurged.pop_first() {
            call.key = key;
            call.action = Action::Delete;
        } else if call.action != Action::Get {
            call.action = Action::Delete;
        }
    }

    fn all(&self) -> impl Iterator<Item = Key> {
        self.used.iter().map(|(number, name)| Key { number: *number, name: name.clone() })
    }

    pub(crate) fn final_reads(&self, read: ReadKind) -> Vec<Job> {
        self.all().map(|key| key.get(read)).collect()
    }

    /// Returns the keys of the workload, and the others that have taken a put: a server may reject a name
    /// that a scenario has chosen. A run without any uses the admin client's key.
    pub(crate) fn writable(&self) -> Vec<Key> {
        let keys =
            Vec::from_iter(self.all().filter(|key| key.name.is_none() || self.written.contains(&key.number)));
        if keys.is_empty() { vec![Key::probe()] } else { keys }
    }

    /// Returns those of the writable keys that are doubtful, or else the first.
    pub(crate) fn few_writable(&self) -> Vec<Key> {
        let (doubtful, mut others): (Vec<_>, Vec<_>) =
            self.writable().into_iter().partition(|key| self.is_doubtful(key.number));
        others.truncate(1);
        if doubtful.is_empty() { others } else { doubtful }
    }
}

/// The values that one client of the workload has last seen. Its swaps expect them.
#[derive(Clone, Debug, Default)]
pub(crate) struct SeenValues(LastSeen);

impl SeenValues {
    /// Draws a call of the workload's `mix`. Logs and queues translate that call.
    pub(crate) fn draw(&self, mut turn: &Turn<'_>) -> Call {
        let which = Decision {
            client: turn.client,
            operation: turn.operation,
            purpose: Purpose::Operation,
            ordinal: 0,
        };
        call(0, 0, choose(turn.workload, &self.0, which, &mut turn))
    }

    /// Remembers the result of a call.
    pub(crate) fn learn(&mut self, job: &Job, reply: &Reply) {
        let Job::Key(call) = job else { return };
        let seen = match (returned(call, reply).outcome, &call.action) {
            (Outcome::Read(value) | Outcome::Mismatch(value), _) => value,
            (Outcome::Done, Action::Put(value) | Action::Cas(_, value)) => Some(value.clone()),
            (Outcome::Done, _) => None,
            _ => return,
        };
        let key = seaworthy_kv::Key(call.key.try_into().expect("the workload has drawn the key"));
        self.0.set(key, seen.map(|Bytes(bytes)| Value::new(&bytes)));
    }
}

/// Returns how a get is checked if its node has not shown that it is up to date.
pub(crate) const fn read_kind(server: &ConnectedServer) -> ReadKind {
    if server.has_stale_reads { ReadKind::Local } else { ReadKind::Log }
}

/// Returns the job for a call of a workload or a `call` step. A server chooses its own way to read.
pub(crate) fn job_of(call: Call, server: &ConnectedServer) -> Job {
    let read = if call.action == Action::Get { read_kind(server) } else { ReadKind::Log };
    Job::Key(Call { read, ..call })
}

/// Returns the record that ends a call.
pub(crate) fn returned(call: &Call, reply: &Reply) -> Return {
    let outcome = match (reply, &call.action) {
        (Reply::NoEffect(_) | Reply::Unconnected(_), _) => Outcome::Refused,
        (Reply::Unknown(_), _) => Outcome::Unknown,
        (Reply::Served(served), Action::Get) => Outcome::Read(served.value()),
        (Reply::Served(served), Action::Cas(expected, _)) if served.value() != *expected => {
            Outcome::Mismatch(served.value())
        }
        (Reply::Served(served), Action::Execute(_) | Action::Query(_)) => {
            let json = served.value().unwrap_or_default().0;
            // No record shows how many commands a server has executed.
            Outcome::Answer { answer: String::from_utf8_lossy(&json).into(), commands: 0 }
        }
        (Reply::Served(_), _) => Outcome::Done,
    };
    let index = if let Reply::Served(served) = reply { served.position } else { None };
    Return { client: call.client, number: call.number, outcome, index }
}

/// Returns whether a stale get shows a value that an acknowledged write has replaced.
pub(crate) fn misses_write(sim: &Cluster<'_>, call: &Call, served: &Served) -> bool {
    sim.observer().judge.is_replaced(&(bytes(&call.key_text()), served.value()))
}
