//! A map to replicate, with a choice of bugs, most of which need a cluster.
#![expect(clippy::disallowed_types, reason = "one of the bugs reads the clock")]

use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::error::Error;
use std::time::{SystemTime, UNIX_EPOCH};

pub(crate) const CORRECT: u8 = 0;
/// Each change is stamped with the current second.
pub(crate) const CLOCK: u8 = 1;
/// The cached length is 0 after a restart from a snapshot.
pub(crate) const CACHE: u8 = 2;
/// A value above 1,000 causes a panic.
pub(crate) const LIMIT: u8 = 3;
/// Installing a snapshot keeps deleted keys.
pub(crate) const MERGE: u8 = 4;
/// Retries are not filtered.
pub(crate) const RETRY: u8 = 5;
/// Only a retry of a client's last command is filtered.
pub(crate) const LATE_RETRY: u8 = 6;
/// A snapshot lacks the sessions.
pub(crate) const LOST_SESSIONS: u8 = 7;
/// Installing a snapshot leaves the cached length as it was.
pub(crate) const STALE_CACHE: u8 = 8;
/// A retry causes a panic.
pub(crate) const RETRY_PANICS: u8 = 9;
/// A snapshot cannot be installed over a key.
pub(crate) const INSTALL_PANICS: u8 = 10;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Op {
    Put(u8, u64),
    Delete(u8),
}

/// A command returns the old value of its key.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Map<const BUG: u8> {
    values: BTreeMap<u8, u64>,
    sessions: BTreeMap<u64, (u64, Option<u64>)>,
    pub(crate) index: u64,
    changed_at: u64,
    cached_len: usize,
}

impl<const BUG: u8> PartialEq for Map<BUG> {
    fn eq(&self, other: &Self) -> bool {
        (&self.values, self.index, self.changed_at) == (&other.values, other.index, other.changed_at)
    }
}

impl<const BUG: u8> Machine for Map<BUG> {
    type Command = Op;
    type Query = u8;
    type Answer = Option<u64>;

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, op: &Op) -> Option<u64> {
        self.index = context.index;
        if BUG != RETRY
            && let Some(&(last, answer)) = self.sessions.get(&context.client)
            && (context.sequence == last || context.sequence < last && BUG != LATE_RETRY)
        {
            assert!(BUG != RETRY_PANICS, "applied twice");
            return answer;
        }
        let answer = self.apply(op);
        self.sessions.insert(context.client, (context.sequence, answer));
        answer
    }

    fn apply(&mut self, op: &Op) -> Option<u64> {
        if BUG == CLOCK {
            self.changed_at = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
        }
        if let (LIMIT, Op::Put(key, value)) = (BUG, op) {
            // The message changes while the values shrink.
            let name = ["north", "east", "south", "west"][usize::from(*key)];
            assert!(*value <= 1_000, "too large for {name}");
        }

        let old = change(&mut self.values, op);
        self.cached_len = self.values.len();
        old
    }

    fn query(&self, key: &u8) -> Option<u64> {
        if self.cached_len > 0 { self.values.get(key).copied() } else { None }
    }

    fn snapshot(&self) -> Vec<u8> {
        let sessions = if BUG == LOST_SESSIONS { BTreeMap::new() } else { self.sessions.clone() };
        serde_json::to_vec(&Self { sessions, ..self.clone() }).unwrap()
    }

    fn restore(bytes: &[u8]) -> Result<Self, Box<dyn Error>> {
        let map: Self = serde_json::from_slice(bytes)?;
        Ok(Self { cached_len: if BUG == CACHE { 0 } else { map.cached_len }, ..map })
    }

    fn install(&mut self, bytes: &[u8]) -> Result<(), Box<dyn Error>> {
        let old = std::mem::replace(self, serde_json::from_slice(bytes)?);
        match BUG {
            MERGE => self.values = old.values.into_iter().chain(self.values.clone()).collect(),
            STALE_CACHE => self.cached_len = old.cached_len,
            INSTALL_PANICS => assert!(old.values.is_empty(), "the table exists"),
            _ => {}
        }
        Ok(())
    }
}

fn change(values: &mut BTreeMap<u8, u64>, op: &Op) -> Option<u64> {
    match *op {
        Op::Put(key, value) => values.insert(key, value),
        Op::Delete(key) => values.remove(&key),
    }
}

#[derive(Clone, Default)]
struct Plain(BTreeMap<u8, u64>);

impl<const BUG: u8> Model<Map<BUG>> for Plain {
    fn apply(&mut self, op: &Op) -> Option<u64> {
        change(&mut self.0, op)
    }

    fn query(&self, key: &u8) -> Option<u64> {
        self.0.get(key).copied()
    }
}

pub(crate) fn ops() -> impl Strategy<Value = Op> {
    let puts = (0..4_u8, any::<u64>()).prop_map(|(key, value)| Op::Put(key, value));
    prop_oneof![puts, (0..4_u8).prop_map(Op::Delete)]
}

pub(crate) fn map<const BUG: u8>() -> Builder<Map<BUG>> {
    Cluster::builder().machine::<Map<BUG>>().model::<Plain>()
}

pub(crate) fn runs<const BUG: u8>() -> Search<Map<BUG>> {
    map().search().commands(ops()).queries(0..4_u8)
}
