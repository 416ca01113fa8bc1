//! Steps of clients: single calls, and starting, stopping and awaiting clients of a workload.

mod check;

use crate::defaults::{is_within_default, is_yes, within_default, yes};
use crate::inline::{InlineField, with_inline_field};
use crate::name::Name;
use crate::shorthand::{shorthand, tagged, written_in_full};
use crate::steps::Checker;
use crate::steps::{Key, ReadKind, StepValue, WITHIN_DEFAULT};
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// The operation of a call.
// Separate from `kv::Operation`, because files name keys by text and cannot open or close sessions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Operation {
    /// Reads the value.
    Get(Keyed),
    /// Writes a value.
    Put(KeyValue),
    /// Writes a value if the current one is as expected.
    Cas(CompareAndSwap),
    /// Appends text to the value.
    Append(KeyValue),
    /// Deletes the value.
    Delete(Keyed),
    /// Executes a command on the state machine or the server of a Rust test.
    /// The text is the command in JSON, at most 65536 bytes.
    Execute(String),
    /// Reads from the state machine or the server of a Rust test.
    /// The text is the query in JSON, at most 65536 bytes.
    Query(String),
}

impl Operation {
    /// Returns the key, unless the operation is for the state machine of a Rust test.
    #[must_use]
    pub const fn key(&self) -> Option<&Key> {
        match self {
            Self::Get(keyed) | Self::Delete(keyed) => Some(&keyed.key),
            Self::Put(written) | Self::Append(written) => Some(&written.key),
            Self::Cas(cas) => Some(&cas.key),
            Self::Execute(_) | Self::Query(_) => None,
        }
    }

    /// Returns the kind of the operation.
    #[must_use]
    pub const fn kind(&self) -> OperationKind {
        match self {
            Self::Get(_) => OperationKind::Get,
            Self::Put(_) => OperationKind::Put,
            Self::Cas(_) => OperationKind::Cas,
            Self::Append(_) => OperationKind::Append,
            Self::Delete(_) => OperationKind::Delete,
            Self::Execute(_) => OperationKind::Execute,
            Self::Query(_) => OperationKind::Query,
        }
    }
}

/// The kind of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum OperationKind {
    /// A read.
    Get,
    /// A write.
    Put,
    /// A compare-and-set.
    Cas,
    /// An append.
    Append,
    /// A delete.
    Delete,
    /// A command for the state machine of a Rust test.
    Execute,
    /// A query for the state machine of a Rust test.
    Query,
}

/// A key: as text, or an object with `key`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Keyed", transform = crate::transforms::or_key))]
pub struct Keyed {
    /// The key.
    pub key: Key,
}

shorthand!(Keyed, "a key as text, or an object with `key`", Key, |key| Keyed { key }, |full| Some(&full.key));

/// A key and the text to write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct KeyValue {
    /// The key.
    pub key: Key,
    /// The text, at most 1000 bytes.
    #[cfg_attr(test, schemars(length(max = 1_000)))]
    pub value: String,
}

/// Writes a value if the current one is as expected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CompareAndSwap {
    /// The key.
    pub key: Key,
    /// The expected current value. Absent: there must be none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(length(max = 1_000)))]
    pub expected: Option<String>,
    /// The text to write, at most 1000 bytes.
    #[cfg_attr(test, schemars(length(max = 1_000)))]
    pub value: String,
}

/// The answer that a call must get.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "CallAnswer"))]
pub enum CallAnswer {
    /// The operation was done; for a `get` or `delete`, there was a value.
    Ok,
    /// The value read, or the one that a `cas` found instead of the expected one. For `execute` and `query`,
    /// the answer in JSON, with sorted keys and without spaces.
    #[serde(deserialize_with = "expected_value")]
    #[cfg_attr(test, schemars(with = "String"))]
    Value(String),
    /// A `cas` did nothing, because the value was not the expected one.
    Mismatch,
    /// There is no value under the key.
    NotFound,
    /// No answer arrived in time.
    Timeout,
    /// The node answered that it is not the leader, or that it lost its leadership during the call.
    NotLeader,
}

tagged!(
    CallAnswer,
    "one of \"ok\", \"mismatch\", \"not_found\", \"timeout\" and \"not_leader\", or {\"value\": \"1\"}"
);

/// Reads the value that a call must get, and names the answer that null may have meant.
fn expected_value<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let advice = "found null: expected text in quotes, or \"expect\": \"not_found\" for no value";
    Option::deserialize(deserializer)?.ok_or_else(|| serde::de::Error::custom(advice))
}

/// The result of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum CallOutcome {
    /// The operation was done, or a value was read.
    Ok,
    /// A `cas` did nothing, because the value was not the expected one.
    Mismatch,
    /// There was no value under the key.
    NotFound,
    /// The client gave up. Whether the operation was or will be done is unknown.
    Unknown,
    /// No result yet.
    Pending,
    /// The call was answered: `ok`, `mismatch` or `not_found`.
    Served,
}

/// Lets a client make one call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Call"))]
pub struct Call {
    /// The client that calls. Each name is one client with its own session and one call at a time; other
    /// steps refer to it with a target such as `"client alice"`. Default: `caller`.
    #[serde(default = "caller", skip_serializing_if = "is_caller")]
    pub client: Name,
    /// The only node to ask; must be one node.
    /// Absent: the client looks for the leader, as clients of a workload do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub to: Option<Target>,
    /// The operation.
    #[cfg_attr(test, schemars(extend("inline" = "Operation")))]
    pub op: Operation,
    /// How a `get` or `query` is served. Absent: through the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<ReadKind>,
    /// The answer that it must get. Absent: any. If the key must have no value, write `not_found` and not
    /// null. With `"wait": false`, the answer is checked when it arrives, and at the latest by
    /// `await_clients` or at the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<CallAnswer>,
    /// How long the client keeps trying. Default 5s.
    #[serde(default = "within_default", skip_serializing_if = "is_within_default")]
    pub within: Span,
    /// Whether the scenario waits for the answer. Default true.
    #[serde(default = "yes", skip_serializing_if = "is_yes")]
    pub wait: bool,
    /// Binds the node that answered to a name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bind: Option<Name>,
}

written_in_full!(Call);
with_inline_field!(Call, OP, "an object with an operation, such as {\"get\": \"x\"}");

const OP: InlineField = InlineField {
    name: "op",
    variants: &["get", "put", "cas", "append", "delete", "execute", "query"],
    what: "operation",
};

impl Call {
    /// Returns a call by the default client, with `wait`.
    #[must_use]
    pub fn of(op: Operation) -> Self {
        Self {
            client: caller(),
            to: None,
            op,
            kind: None,
            expect: None,
            within: WITHIN_DEFAULT,
            wait: true,
            bind: None,
        }
    }
}

/// The client of calls that name none.
fn caller() -> Name {
    "caller".parse().expect("it is a name")
}

fn is_caller(name: &Name) -> bool {
    name.as_str() == "caller"
}

/// Clients of the workload: a target, or an object with `clients`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "ClientSet", transform = crate::transforms::or_target))]
pub struct ClientSet {
    /// The clients of the workload. The clients of `call` steps cannot be named here. Default: all clients of
    /// the workload.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients: Option<Target>,
}

shorthand!(
    ClientSet,
    "a target, or an object with `clients`",
    Target,
    |clients| ClientSet { clients: Some(clients) },
    |full| full.clients.as_ref()
);

/// Waits until clients have finished all their operations. The scenario fails if they have not in time.
/// Takes a target, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "AwaitClients", transform = crate::transforms::or_target))]
pub struct AwaitClients {
    /// The clients. Default: clients.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients: Option<Target>,
    /// How long to wait. Default 5s.
    #[serde(skip_serializing_if = "is_within_default")]
    pub within: Span,
}

shorthand!(AwaitClients, "a target, or an object with `clients` or `within`", Target, |clients| {
    AwaitClients { clients: Some(clients), within: WITHIN_DEFAULT }
});

impl Default for AwaitClients {
    fn default() -> Self {
        Self { clients: None, within: WITHIN_DEFAULT }
    }
}

impl StepValue for Call {
    fn check(&self, c: &mut Checker) {
        c.call(self);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.to.iter_mut().collect()
    }
}

impl StepValue for ClientSet {
    fn check(&self, c: &mut Checker) {
        c.workload_clients(self.clients.as_ref());
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.clients.iter_mut().collect()
    }
}

impl StepValue for AwaitClients {
    fn check(&self, c: &mut Checker) {
        c.awaited_clients(self.clients.as_ref());
        c.under("within", |c| c.time(self.within));
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        self.clients.iter_mut().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_the_workload_have_one_spelling() {
        let number = |text: &str| text.parse::<Key>().map(|key| key.number());
        assert_eq!(number("k7"), Ok(Some(7)));
        assert_eq!(number("k0"), Ok(Some(0)));
        for other in ["x", "k", "k07", "k_7", "7", "k99999999999", "K7", "k+7", "user:1", "a b", "ä"] {
            assert_eq!(number(other), Ok(None), "{other}");
        }
        for wrong in ["", &"x".repeat(1_001)] {
            assert!(number(wrong).is_err(), "{wrong}");
        }
    }
}
