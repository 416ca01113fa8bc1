//! The traits for a state machine of the user, and for its model.

use core::error::Error;
use core::fmt::Debug;
use seaworthy_record::text::{escaped, short};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// The state machine of a cluster that has none of yours: a key-value store.
#[derive(Clone, Copy, Debug)]
pub enum Store {}

/// A state machine that Raft replicates (Raft §2, Figure 1). It starts as its `Default`.
///
/// ```
/// # use seaworthy::prelude::*;
/// #[derive(Clone, Debug, Default, PartialEq)]
/// struct Counter(u64);
///
/// impl Machine for Counter {
///     type Command = u8;
///     type Query = ();
///     type Answer = u64;
///
///     fn apply(&mut self, amount: &u8) -> u64 {
///         self.0 += u64::from(*amount);
///         self.0
///     }
///
///     fn query(&self, (): &()) -> u64 {
///         self.0
///     }
///
///     fn snapshot(&self) -> Vec<u8> {
///         self.0.to_le_bytes().to_vec()
///     }
///
///     fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
///         Ok(Self(u64::from_le_bytes(snapshot.try_into()?)))
///     }
/// }
///
/// let mut cluster = Cluster::builder().machine::<Counter>().start();
/// assert_eq!(cluster.call(2), Ok(2));
/// cluster.crash("leader");
/// assert_eq!(cluster.call(3), Ok(5));
/// ```
///
/// Every node runs a replica, and replicas are compared after every command. A node that restarts calls
/// [`restore`](Self::restore), and one that has fallen behind calls [`install`](Self::install). The cluster
/// filters out the retries of clients, unless the machine [does that itself](Self::FILTERS_RETRIES).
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

    /// Whether retries reach [`apply_entry`](Self::apply_entry), as they do in most Raft libraries.
    ///
    /// A retry must not take effect again. If it repeats the last command of its client, it must get the same
    /// answer. An older one may get any answer. The machine must therefore remember every client.
    /// [`ApplyContext`] has an example.
    const FILTERS_RETRIES: bool = false;

    /// Applies a command.
    fn apply(&mut self, command: &Self::Command) -> Self::Answer;

    /// Applies a log entry. Implement this if the machine needs the index or the client of a command. The
    /// cluster calls only this method, which by default calls [`apply`](Self::apply).
    fn apply_entry(&mut self, _context: ApplyContext, command: &Self::Command) -> Self::Answer {
        self.apply(command)
    }

    /// Answers a query.
    fn query(&self, query: &Self::Query) -> Self::Answer;

    /// Returns the whole state as bytes (Raft §7).
    fn snapshot(&self) -> Vec<u8>;

    /// Restores the state from a snapshot, when a node restarts.
    ///
    /// # Errors
    ///
    /// If the bytes are not from [`Self::snapshot`].
    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>>;

    /// Replaces the state of a running replica by a snapshot from the leader. By default, it calls
    /// [`restore`](Self::restore).
    ///
    /// # Errors
    ///
    /// If the bytes are not from [`Self::snapshot`].
    fn install(&mut self, snapshot: &[u8]) -> Result<(), Box<dyn Error>> {
        *self = Self::restore(snapshot)?;
        Ok(())
    }
}

/// Where a command is in the log, and which client has sent it.
///
/// This machine hands out each ticket once, although clients retry:
///
/// ```
/// # use seaworthy::prelude::*;
/// # use std::{collections::BTreeMap, error::Error};
/// #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
/// struct Tickets {
///     count: u64,
///     /// The last sequence number and answer of each client.
///     sessions: BTreeMap<u64, (u64, u64)>,
/// }
///
/// impl Machine for Tickets {
///     const FILTERS_RETRIES: bool = true;
///
///     fn apply_entry(&mut self, context: ApplyContext, command: &()) -> u64 {
///         if let Some(&(sequence, answer)) = self.sessions.get(&context.client)
///             && context.sequence <= sequence
///         {
///             return answer;
///         }
///         let answer = self.apply(command);
///         self.sessions.insert(context.client, (context.sequence, answer));
///         answer
///     }
///
///     // The types and the other methods are as usual.
/// #   type Command = ();
/// #   type Query = ();
/// #   type Answer = u64;
/// #   fn apply(&mut self, (): &()) -> u64 { self.count += 1; self.count }
/// #   fn query(&self, (): &()) -> u64 { self.count }
/// #   fn snapshot(&self) -> Vec<u8> { serde_json::to_vec(self).unwrap() }
/// #   fn restore(bytes: &[u8]) -> Result<Self, Box<dyn Error>> { Ok(serde_json::from_slice(bytes)?) }
/// }
///
/// let builder = Cluster::builder().configure(|it| it.network.duplicate = "100%".parse().unwrap());
/// let mut cluster = builder.machine::<Tickets>().start();
/// assert_eq!(cluster.call(()), Ok(1));
/// assert_eq!(cluster.call(()), Ok(2));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ApplyContext {
    /// The index of the entry. Indexes have gaps, because other entries do not reach the machine.
    pub index: u64,
    /// The id of the client's session, which reports call `session`. A client that gives up on a call goes on
    /// with a new id.
    pub client: u64,
    /// The number of the call among those of its client, which makes one call at a time. It is at least 1,
    /// and rises with gaps. A retry has the number of its command.
    pub sequence: u64,
}

impl ApplyContext {
    /// Creates a context, for a test of your machine without a cluster.
    #[must_use]
    pub const fn new(index: u64, client: u64, sequence: u64) -> Self {
        Self { index, client, sequence }
    }
}

/// The simplest program that gives the right answers for the machine `M`, one call at a time.
/// It starts as its `Default`, and its `Clone` must copy deeply. It never sees a retry.
///
/// ```
/// # use seaworthy::prelude::*;
/// # #[derive(Clone, Debug, Default, PartialEq)]
/// # struct Counter(u64);
/// # impl Machine for Counter {
/// #   type Command = u8;
/// #   type Query = ();
/// #   type Answer = u64;
/// #   fn apply(&mut self, amount: &u8) -> u64 { self.0 += u64::from(*amount); self.0 }
/// #   fn query(&self, (): &()) -> u64 { self.0 }
/// #   fn snapshot(&self) -> Vec<u8> { self.0.to_le_bytes().to_vec() }
/// #   fn restore(bytes: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
/// #       Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
/// #   }
/// # }
/// // `Counter` is the example of `Machine`.
/// #[derive(Clone, Default)]
/// struct Amounts(Vec<u8>);
///
/// impl Model<Counter> for Amounts {
///     fn apply(&mut self, amount: &u8) -> u64 {
///         self.0.push(*amount);
///         self.query(&())
///     }
///
///     fn query(&self, (): &()) -> u64 {
///         self.0.iter().copied().map(u64::from).sum()
///     }
/// }
///
/// let mut cluster = Cluster::builder().machine::<Counter>().model::<Amounts>().start();
/// assert_eq!(cluster.call(2), Ok(2));
/// ```
pub trait Model<M: Machine>: Clone + Default + Send + Sync + 'static {
    /// Applies a command.
    fn apply(&mut self, command: &M::Command) -> M::Answer;

    /// Applies a log entry. Implement this if an answer depends on the index or the client of a command. By
    /// default, it calls [`apply`](Self::apply).
    fn apply_entry(&mut self, _context: ApplyContext, command: &M::Command) -> M::Answer {
        self.apply(command)
    }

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
/// If the JSON does not fit the type.
#[track_caller]
pub(super) fn from_json<T: DeserializeOwned>(json: &[u8]) -> T {
    match try_from_json(json) {
        Ok(value) => value,
        Err(message) => panic!("{message}"),
    }
}

/// Does the same, but returns why the JSON does not fit.
pub(super) fn try_from_json<T: DeserializeOwned>(json: &[u8]) -> Result<T, String> {
    serde_json::from_slice(json).map_err(|error| {
        let json = short(&String::from_utf8_lossy(json)).to_string();
        escaped(&format!("{json} cannot be read as `{}`: {error}", core::any::type_name::<T>()))
    })
}
