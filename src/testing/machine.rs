//! The traits for a state machine of the user, and for its model.

use crate::text::{escaped, short};
use core::fmt::Debug;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The state machine of a cluster that has none of yours: a key-value store.
#[derive(Clone, Copy, Debug)]
pub enum Store {}

/// A state machine that Raft replicates (Raft §2, Figure 1). It starts as its `Default`.
///
/// Every node runs a replica, loses it in a crash, and restores it from a snapshot. Replicas are compared
/// after every command. The cluster keeps the sessions of clients, so a command that a client sends again is
/// applied only once.
///
/// `Clone` must copy deeply, also what is behind an `Arc`, and `Default` must create a new state: the checks
/// keep clones of earlier states. The same commands must always give the same state and answers.
///
/// Commands and queries are stored in scenarios and capsules as JSON, of at most 65,536 bytes each. They and
/// the answers must have the same JSON in every run, so use a `BTreeSet` there, and no `HashSet`.
pub trait Machine: Clone + Debug + Default + PartialEq + Send + Sync + 'static {
    /// What changes the state.
    type Command: Debug + Serialize + DeserializeOwned;

    /// What reads the state, also outside the log. Use `()` if there is only one kind of read.
    type Query: Debug + Serialize + DeserializeOwned;

    /// What a client gets for a command or a query.
    type Answer: Clone + Debug + PartialEq + Serialize + Send + Sync;

    /// Applies a command.
    fn apply(&mut self, command: &Self::Command) -> Self::Answer;

    /// Answers a query.
    fn query(&self, query: &Self::Query) -> Self::Answer;

    /// Returns the whole state as bytes (Raft §7).
    fn snapshot(&self) -> Vec<u8>;

    /// Restores the state from a snapshot.
    ///
    /// # Errors
    ///
    /// If the bytes are not from [`Self::snapshot`].
    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn core::error::Error>>;
}

/// The simplest program that gives the right answers for the machine `M`, one call at a time.
/// It starts as its `Default`, and its `Clone` must copy deeply.
pub trait Model<M: Machine>: Clone + Default + Send + Sync + 'static {
    /// Applies a command.
    fn apply(&mut self, command: &M::Command) -> M::Answer;

    /// Answers a query.
    fn query(&self, query: &M::Query) -> M::Answer;
}

/// Writes a value as JSON, with the keys of hash maps in order.
pub(super) fn sorted_json(value: &impl Serialize) -> serde_json::Result<String> {
    // A JSON value can sort its keys, but cannot hold numbers of 128 bits.
    let Ok(mut json) = serde_json::to_value(value) else { return serde_json::to_string(value) };
    // Any dependency of the test may enable the feature `preserve_order` of serde_json.
    json.sort_all_objects();
    Ok(json.to_string())
}

/// Writes a command or a query as JSON.
///
/// # Panics
///
/// If it has no JSON form, or the machine would get another value: `Some(None)` becomes `None`, for example.
#[track_caller]
pub(crate) fn to_json<T: Serialize + DeserializeOwned + Debug>(value: &T) -> String {
    let written = format!("{value:?}");
    let json = match sorted_json(value) {
        Ok(json) => json,
        Err(error) => panic!("{} cannot be written as JSON: {error}", short(&written)),
    };

    // The type need not have `PartialEq`, and a hash map prints its entries in any order.
    let read = format!("{:?}", from_json::<T>(json.as_bytes()));
    let is_same = written == read || sorted_bytes(&written) == sorted_bytes(&read);
    assert!(is_same, "{} is read back from JSON as {}", short(&written), short(&read));
    json
}

pub(super) fn sorted_bytes(text: &str) -> Vec<u8> {
    let mut bytes = text.as_bytes().to_vec();
    bytes.sort_unstable();
    bytes
}

/// Reads a command, a query or an answer.
///
/// # Panics
///
/// If the JSON does not fit the type, which may have changed since a file was written.
#[track_caller]
pub(super) fn from_json<T: DeserializeOwned>(json: &[u8]) -> T {
    match serde_json::from_slice(json) {
        Ok(value) => value,
        Err(error) => {
            let json = escaped(&short(&String::from_utf8_lossy(json)));
            panic!("{json} cannot be read as `{}`: {error}", core::any::type_name::<T>())
        }
    }
}
