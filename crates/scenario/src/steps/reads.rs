//! The step that reads without the log.

use crate::defaults::{is_leader, is_within_default, leader, within_default};
use crate::name::Name;
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::{Key, StepValue, WITHIN_DEFAULT};
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// How a read is served.
// Separate from `record::ReadKind`, because files must reject `log`: only clients read through the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum ReadKind {
    /// By the leader, after a quorum has confirmed its leadership (ReadIndex, thesis §6.4).
    ReadIndex,
    /// By the leader, while its lease lasts (thesis §6.4.1).
    Lease,
    /// By a follower, at an index confirmed by the leader.
    Follower,
    /// By the node itself, from its applied state, without asking others. May be stale.
    Local,
}

/// The result that a read must have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum ReadAnswer {
    /// It is served in time.
    Served,
    /// The node refuses it in time.
    Refused,
    /// The node does not answer in time, or is down.
    Unanswered,
    /// Any of these.
    #[default]
    Any,
}

impl ReadAnswer {
    fn is_any(&self) -> bool {
        *self == Self::Any
    }
}

/// The result of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum ReadOutcome {
    /// It was served.
    Served,
    /// It was refused.
    Refused,
    /// No result yet.
    Pending,
}

/// Requests a read that bypasses the log, and waits for its result. Takes the kind of read, or an object with
/// `kind`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Read", transform = crate::transforms::or_read_kind))]
pub struct Read {
    /// The nodes to ask. Default: leader.
    #[serde(default = "leader", skip_serializing_if = "is_leader")]
    #[serde(rename = "nodes", alias = "at")]
    #[cfg_attr(test, schemars(extend("also" = "at")))]
    pub at: Target,
    /// How it is served: `read_index`, `lease`, `follower` or `local`.
    pub kind: ReadKind,
    /// The key to read. Absent: the node only determines the index at which it would serve a read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<Key>,
    /// The result that it must have: `served`, `refused`, `unanswered` or `any` (default).
    #[serde(default, skip_serializing_if = "ReadAnswer::is_any")]
    pub expect: ReadAnswer,
    /// If the read is served, its state includes at least this index.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_least_index: Option<u64>,
    /// How long to wait.
    /// Default 5s. With `0ms` the scenario continues at once, and the read is served when possible.
    #[serde(default = "within_default", skip_serializing_if = "is_within_default")]
    pub within: Span,
    /// Binds the nodes that served the read to a name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bind: Option<Name>,
}

shorthand!(Read, "a kind of read, such as \"read_index\", or an object with `kind`", ReadKind, |kind| {
    Read::at_leader(kind)
});

impl Read {
    /// Returns a read of this kind from the leader, with any result.
    #[must_use]
    pub const fn at_leader(kind: ReadKind) -> Self {
        Self {
            at: Target::Leader,
            kind,
            key: None,
            expect: ReadAnswer::Any,
            at_least_index: None,
            within: WITHIN_DEFAULT,
            bind: None,
        }
    }
}

impl StepValue for Read {
    fn check(&self, c: &mut Checker) {
        c.target_at("nodes", &self.at);
        c.under("within", |c| c.longest(self.within));

        let unserved = match self.expect {
            ReadAnswer::Refused | ReadAnswer::Unanswered => true,
            ReadAnswer::Served | ReadAnswer::Any => false,
        };
        c.under("at_least_index", |c| {
            c.wrong_if(unserved && self.at_least_index.is_some(), || {
                "a read that is not served has no index: expected `served` or `any` with `at_least_index`"
                    .to_owned()
            });
        });

        if let Some(name) = &self.bind {
            c.under("bind", |c| {
                c.wrong_if(unserved, || {
                    "no node serves a read that is refused or unanswered: expected `served` with `bind`"
                        .to_owned()
                });
            });
            c.give_nodes(name);
        }
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.at]
    }
}
