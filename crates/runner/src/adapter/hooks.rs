//! The hooks by which an injected bug changes the server. The wrong versions are in `mutations/`.
//!
//! Owns the difference between a build with the feature `mutations` and one without, in which hooks are empty
//! and their state has no size.

use raft_node::wal::{Corrupt, Recovered, Wal};

/// Calls a method of the injected bug, if one is chosen. Otherwise it costs one comparison.
///
/// | form | the method |
/// |---|---|
/// | `bug_hook!(bug => return rule(..))` | returns an `Option`; with a value, the caller returns that value |
/// | `bug_hook!(bug => let value = rule(..))` | returns what replaces the variable `value` |
/// | `bug_hook!(bug => rule(..))` | only has an effect |
#[cfg(feature = "mutations")]
macro_rules! bug_hook {
    ($bug:expr => return $rule:ident($($argument:expr),*)) => {
        if let Some(bug) = $bug
            && let Some(result) = bug.$rule($($argument),*)
        {
            return result;
        }
    };
    ($bug:expr => let $value:ident = $rule:ident($($argument:expr),*)) => {
        let $value = match $bug {
            Some(bug) => bug.$rule($($argument),*),
            None => $value,
        };
    };
    ($bug:expr => $rule:ident($($argument:expr),*)) => {
        if let Some(bug) = $bug {
            bug.$rule($($argument),*);
        }
    };
}
#[cfg(not(feature = "mutations"))]
macro_rules! bug_hook {
    ($($hook:tt)*) => {};
}
pub(super) use bug_hook;

/// A value that only an injected bug sets.
#[cfg(feature = "mutations")]
pub(super) type BugState<T> = Option<T>;
#[cfg(not(feature = "mutations"))]
pub(super) type BugState<T> = core::marker::PhantomData<T>;

/// The injected bug of the server, if one is chosen.
#[cfg(feature = "mutations")]
pub(super) type ChosenBug = BugState<super::HostMutation>;
#[cfg(not(feature = "mutations"))]
pub(super) type ChosenBug = BugState<()>;

/// Calls [`Wal::recover`], or its wrong version if the node has an injected bug.
pub(super) fn recover_wal(
    bug: Option<raft_node::Mutation>,
    [log, tail, snapshot]: [&[u8]; 3],
    salt: u32,
) -> Result<Recovered, Corrupt> {
    match bug {
        #[cfg(feature = "mutations")]
        Some(bug) => bug.recover(log, tail, snapshot, salt),
        _ => Wal::recover(log, tail, snapshot, salt),
    }
}
