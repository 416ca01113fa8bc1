//! Gives each key and value of Seaworthy a number, because those of `lin-kv` are integers.

use seaworthy_library::parts::ledger::Ledger;
use serde::de::IgnoredAny;
use serde_json::Value;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// The numbers fit a signed integer of 32 bits.
const COUNT: u64 = 1 << 31;

/// The text of each number, which all nodes share.
pub(crate) struct Numbers(Ledger<u64, String>);

impl Numbers {
    pub(crate) fn open(node: usize) -> Self {
        Self(Ledger::open::<IgnoredAny>(node).0)
    }

    /// Returns the first number from the hash of a text on that no other text has.
    pub(crate) fn number_of(&mut self, text: &String) -> u64 {
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(text) % COUNT;
        let mut numbers = (hash..COUNT).chain(0..hash);
        numbers.find(|number| self.0.first(*number, text).1 == *text).expect("a run has few texts")
    }

    /// Returns the text of a value. One that no client has written stays as it is, and fails the checks.
    pub(crate) fn text_of(&mut self, value: &Value) -> String {
        value
            .as_u64()
            .and_then(|number| self.0.get(&number))
            .map_or_else(|| value.to_string(), |(_, text)| text)
    }
}
