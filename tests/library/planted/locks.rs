//! A lock service with waiting lists, whose fencing tokens are log indexes. It filters retries itself.

use std::collections::BTreeMap;
use std::error::Error;

use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};

use super::bugs::{Bug, has};

/// `Acquire` takes a lock or waits for it. `Release` passes the lock on or stops waiting.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Acquire { lock: u8, owner: u8 },
    Release { lock: u8, owner: u8 },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Holder {
    owner: u8,
    /// The index of the entry that gave the lock to this owner.
    token: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Lock {
    holder: Holder,
    waiters: Vec<u8>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Locks {
    held: BTreeMap<u8, Lock>,
    /// The last sequence number and answer of each client.
    sessions: BTreeMap<u64, (u64, Option<Holder>)>,
    applied_index: u64,
}

impl Machine for Locks {
    type Command = Command;
    type Query = u8;
    /// The holder of the lock after the call.
    type Answer = Option<Holder>;

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, command: &Command) -> Option<Holder> {
        if has(Bug::IndexCountsCommands) && self.applied_index > 0 {
            self.applied_index += 1;
        } else {
            self.applied_index = context.index;
        }
        if let Some(&(sequence, answer)) = self.sessions.get(&context.client)
            && context.sequence <= sequence
        {
            return answer;
        }

        let answer = self.apply(command);
        if has(Bug::RefusalNotRecorded)
            && let Command::Acquire { owner, .. } = *command
            && answer.is_some_and(|holder| holder.owner != owner)
        {
            return answer;
        }
        if has(Bug::SessionEvicted)
            && self.sessions.len() == 4
            && !self.sessions.contains_key(&context.client)
        {
            self.sessions.pop_first();
        }
        self.sessions.insert(context.client, (context.sequence, answer));
        answer
    }

    fn apply(&mut self, command: &Command) -> Option<Holder> {
        let token = self.applied_index;
        match *command {
            Command::Acquire { lock, owner } => {
                let new = Lock { holder: Holder { owner, token }, waiters: Vec::new() };
                let state = self.held.entry(lock).or_insert(new);
                if state.holder.owner != owner && !state.waiters.contains(&owner) {
                    state.waiters.push(owner);
                }
                Some(state.holder)
            }
            Command::Release { lock, owner } => {
                let state = self.held.get_mut(&lock)?;
                if state.holder.owner != owner {
                    state.waiters.retain(|waiter| *waiter != owner);
                } else if state.waiters.is_empty() {
                    self.held.remove(&lock);
                } else {
                    state.holder = Holder { owner: state.waiters.remove(0), token };
                }
                self.query(&lock)
            }
        }
    }

    fn query(&self, lock: &u8) -> Option<Holder> {
        self.held.get(lock).map(|state| state.holder)
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        let mut locks: Self = serde_json::from_slice(snapshot)?;
        if has(Bug::TokensFromSnapshotIndex) {
            for lock in locks.held.values_mut() {
                lock.holder.token = locks.applied_index;
            }
        }
        Ok(locks)
    }
}

/// The open requests as pairs of a lock and an owner, oldest first. The oldest request holds its lock.
#[derive(Clone, Default)]
struct LocksModel {
    requests: Vec<(u8, u8)>,
    tokens: BTreeMap<u8, u64>,
}

impl Model<Locks> for LocksModel {
    fn apply_entry(&mut self, context: ApplyContext, command: &Command) -> Option<Holder> {
        let (Command::Acquire { lock, owner } | Command::Release { lock, owner }) = *command;
        let before = self.requests.iter().find(|it| it.0 == lock).copied();
        if matches!(command, Command::Release { .. }) {
            self.requests.retain(|it| *it != (lock, owner));
        } else if !self.requests.contains(&(lock, owner)) {
            self.requests.push((lock, owner));
        }
        if self.requests.iter().find(|it| it.0 == lock).copied() != before {
            self.tokens.insert(lock, context.index);
        }
        self.query(&lock)
    }

    fn apply(&mut self, _: &Command) -> Option<Holder> {
        unreachable!("the tokens need the log index")
    }

    fn query(&self, lock: &u8) -> Option<Holder> {
        let &(_, owner) = self.requests.iter().find(|it| it.0 == *lock)?;
        Some(Holder { owner, token: self.tokens[lock] })
    }
}

pub(super) fn cluster() -> Builder<Locks> {
    Cluster::builder().machine::<Locks>().model::<LocksModel>().invariant("no holder waits", |view| {
        view.machines().flat_map(|it| it.held.values()).all(|lock| !lock.waiters.contains(&lock.holder.owner))
    })
}

pub(super) fn commands() -> impl Strategy<Value = Command> {
    prop_oneof![
        (0..3_u8, 0..4_u8).prop_map(|(lock, owner)| Command::Acquire { lock, owner }),
        (0..3_u8, 0..4_u8).prop_map(|(lock, owner)| Command::Release { lock, owner }),
    ]
}

pub(super) fn queries() -> impl Strategy<Value = u8> {
    0..3_u8
}
