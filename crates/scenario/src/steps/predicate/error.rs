//! Why a predicate is neither true nor false.

use crate::name::Name;
use crate::target::{Client, Target};
use core::fmt;

/// Why a predicate cannot be evaluated. Its step then fails, also under `not`, `any` and `if`.
///
/// A cluster that lacks something only for now, such as a leader, makes a predicate false instead.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PredicateError {
    /// It has this random target.
    RandomTarget(Target),
    /// No step has bound this name.
    UnboundName(Name),
    /// No step has set this mark.
    UnsetMark(Name),
    /// The scenario does not have this client.
    NoClient(Client),
    /// No node matches this target, which names a role.
    NoRole(Target),
    /// The nodes do not show what it asks about, for this reason.
    NotShown(String),
    /// It asks for a compacted entry that is no longer known.
    ForgottenEntry {
        /// The node that has compacted the entry.
        node: u16,
        /// The index of the entry.
        index: u64,
    },
    /// It asks for printed lines, and those of the nodes are not recorded.
    NoLines,
    /// It asks for printed lines that are no longer kept.
    ForgottenLines,
}

impl fmt::Display for PredicateError {
    /// Writes the cause and the correction.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RandomTarget(target) => write!(
                f,
                "only a step can use a random target, such as `{target}`: give its nodes a name with `bind` \
                 first"
            ),
            Self::UnboundName(name) => write!(f, "no node is named `{name}` yet: `bind` it first"),
            Self::UnsetMark(name) => write!(f, "no mark `{name}` is set yet: `mark` it first"),
            Self::NoClient(client) => write!(f, "there is no {client}: add a `workload` or a `call`"),
            Self::NoRole(target) => {
                write!(f, "there is no `{target}`: see the `roles` of the server configuration")
            }
            Self::NotShown(why) => write!(f, "{why}: put the predicate under `builtin_only`"),
            Self::NoLines => f.write_str("only the lines of Go programs and servers are recorded"),
            Self::ForgottenLines => f.write_str(
                "the oldest of these lines are not kept any more: use `since` with a later `mark`",
            ),
            Self::ForgottenEntry { node, index } => write!(
                f,
                "node {node} has compacted index {index}, and its entry is not known any more: ask only \
                 about later entries"
            ),
        }
    }
}

impl core::error::Error for PredicateError {}
