//! Compares values of the application's types across processes, by their hashes.

mod order;
#[cfg(test)]
mod tests;

use order::Order;
use seaworthy_library::parts::wire::to_json;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The most characters that a report shows of a value.
const TEXT_MAX: usize = 200;

/// How often a value is copied to see whether its order is random. A hash set of two items keeps its order in
/// half of all copies.
const COPIES: usize = 24;

/// A value of any type, for comparisons and reports. `==` ignores the order within it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Sample {
    /// The hash of its JSON, in which no order counts.
    pub(crate) hash: u64,
    order: Order,
    /// The beginning of its JSON.
    pub(crate) text: String,
}

/// How two values differ. The order within a hash set or a map is no difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Difference {
    Contents,
    /// Only in the order within a list, a tuple or a byte string.
    Order,
    /// Only in the order within a collection that may have none.
    DoubtfulOrder,
}

impl Sample {
    pub(crate) fn of(value: &impl Serialize) -> Self {
        let json = to_json(value);
        let text = match json.char_indices().nth(TEXT_MAX) {
            Some((end, _)) => format!("{}…", &json[..end]),
            None => json.clone(),
        };
        let order = Order::of(value).expect("the value has a JSON form");
        // JSON that is nested too deeply for a `Value` is compared as a text.
        let parsed = serde_json::from_str(&json).unwrap_or_else(|_| Value::from(json));
        Self { hash: hash(&parsed), order, text }
    }

    pub(crate) fn difference(&self, other: &Self) -> Option<Difference> {
        if self != other {
            Some(Difference::Contents)
        } else if self.order.certain != other.order.certain {
            Some(Difference::Order)
        } else {
            (self.order.presumed != other.order.presumed).then_some(Difference::DoubtfulOrder)
        }
    }
}

impl PartialEq for Sample {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash
    }
}

/// Returns whether copies of a value have its order. A type may serialise its hash set as a `Vec`.
pub(crate) fn keeps_order<T: Serialize + DeserializeOwned>(value: &T) -> bool {
    let json = to_json(value);
    let sample = Sample::of(value);
    let is_same = |copy: T| Sample::of(&copy).difference(&sample) != Some(Difference::Order);
    (0..COPIES).all(|_| serde_json::from_str(&json).is_ok_and(is_same))
}

fn hash(value: &Value) -> u64 {
    match value {
        Value::Array(items) => hash_of(("list", items.iter().map(hash).fold(0, u64::wrapping_add))),
        Value::Object(fields) => {
            let hashes = fields.iter().map(|(name, value)| hash_of((name, hash(value))));
            hash_of(("map", hashes.fold(0, u64::wrapping_add)))
        }
        other => hash_of(other.to_string()),
    }
}

fn hash_of(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
