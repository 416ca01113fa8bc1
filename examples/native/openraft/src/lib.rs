//! The types that a client of the store sends and receives. Bodies are JSON, except those of errors.
//!
//! | request | response |
//! |---|---|
//! | `POST /write` with a [`Command`] | its [`Answer`] |
//! | `GET /keys/KEY` | the value, or `null`; linearizable |
//! | `GET /locks/NAME` | the [`Holder`], or `null`; linearizable |
//! | `GET /node/replica` | the [`Replica`] of this node, which may be behind |
//! | `GET /node/status` | the [`Status`] of this node |
//! | `POST /node/snapshot` | `null`; starts a snapshot, after which the node purges its log |
//!
//! Only the leader serves the first three. The status 421 says that a write has had no effect. After 503 its
//! outcome is unknown.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// A change of one key or lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Command {
    /// Sets `key` to `value`.
    Put { key: String, value: String },
    /// Removes `key`.
    Delete { key: String },
    /// Sets `key` to `value` if its value is `expected`.
    CompareAndSwap { key: String, expected: Option<String>, value: String },
    /// Gives the lock `name` to `owner` if it is free. A lock does not expire.
    Acquire { name: String, owner: String },
    /// Frees the lock `name` if `owner` holds it.
    Release { name: String, owner: String },
}

impl fmt::Display for Command {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{self:?}")
    }
}

/// The result of a [`Command`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The value that the key had before the command.
    Previous(Option<String>),
    /// `Acquire` got the lock, with this fencing token. The tokens of each lock count from 1.
    Granted(u64),
    /// `Acquire` found the lock held, possibly by the same owner.
    Held(Holder),
    /// Whether `Release` freed the lock.
    Released(bool),
}

/// The holder of a lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Holder {
    /// The owner in its `Acquire`.
    pub owner: String,
    /// The fencing token that it got.
    pub token: u64,
}

/// A lock. It remains after its release, so that its token never falls.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Lock {
    /// The owner, unless the lock is free.
    pub owner: Option<String>,
    /// The last fencing token that was granted.
    pub token: u64,
}

impl Lock {
    /// Returns the holder, unless the lock is free.
    pub fn holder(&self) -> Option<Holder> {
        self.owner.clone().map(|owner| Holder { owner, token: self.token })
    }
}

/// All that the store replicates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct State {
    /// The value of each key.
    pub keys: BTreeMap<String, String>,
    /// Each lock that was ever granted, by its name.
    pub locks: BTreeMap<String, Lock>,
}

/// The state of one node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Replica {
    /// The index of the last entry that it has applied.
    pub applied: Option<u64>,
    /// The state after that entry.
    pub state: State,
}

/// What one node knows about itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Status {
    /// Its id, from 1.
    pub id: u64,
    /// Its term. In openraft, a node with a higher id can replace a leader within one term.
    pub term: u64,
    /// Whether it believes that it leads.
    pub leads: bool,
}
