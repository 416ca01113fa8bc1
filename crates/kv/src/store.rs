//! The keys and their values, with a hash that each change updates.
//!
//! Must not know who changes them.

use crate::command::Key;
use crate::value::Value;
use sim_core::Digest;
use std::collections::BTreeMap;

/// Keys and values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Store {
    held: BTreeMap<Key, Value>,
    /// The sum of [`part`] over all keys. A sum does not depend on the order, and parts can be subtracted.
    hash: u64,
}

/// Returns the part of the hash that belongs to one key and its value.
fn part(key: Key, value: &Value) -> u64 {
    let mut digest = Digest::new();
    digest.pair(u64::from(key.0), value.hash());
    digest.value()
}

impl Store {
    pub(crate) fn get(&self, key: Key) -> Option<&Value> {
        self.held.get(&key)
    }

    pub(crate) fn set(&mut self, key: Key, value: Value) {
        self.hash = self.hash.wrapping_add(part(key, &value));
        if let Some(before) = self.held.insert(key, value) {
            self.hash = self.hash.wrapping_sub(part(key, &before));
        }
    }

    /// Appends `value` to the value of `key`, and returns the new length in bytes.
    pub(crate) fn append(&mut self, key: Key, value: Value) -> u64 {
        let Some(held) = self.held.get_mut(&key) else {
            let length = value.len();
            self.set(key, value);
            return length;
        };
        self.hash = self.hash.wrapping_sub(part(key, held));
        held.append(value.as_slice());
        self.hash = self.hash.wrapping_add(part(key, held));
        held.len()
    }

    /// Removes `key`, and returns whether it had a value.
    pub(crate) fn remove(&mut self, key: Key) -> bool {
        let removed = self.held.remove(&key);
        if let Some(value) = &removed {
            self.hash = self.hash.wrapping_sub(part(key, value));
        }
        removed.is_some()
    }

    /// Iterates in the order of keys.
    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (Key, &Value)> {
        self.held.iter().map(|(key, value)| (*key, value))
    }

    pub(crate) const fn hash(&self) -> u64 {
        self.hash
    }

    /// Computes the hash from all keys.
    pub(crate) fn hash_from_scratch(&self) -> u64 {
        self.iter().fold(0, |sum, (key, value)| sum.wrapping_add(part(key, &Value::new(value.as_slice()))))
    }
}
