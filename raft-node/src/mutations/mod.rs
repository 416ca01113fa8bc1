//! Injected bugs: published bugs of Raft implementations, to test that a tester finds them.
//!
//! `catalogue` lists them. These modules hold the wrong version of each rule; a rule that has one calls
//! it with `bug_hook!`. To add a bug, add a row to the catalogue and an arm to the hook of the rule that it
//! breaks. Then write a scenario in `scenarios/mutations/` that fails with it and passes without it.
//!
//! Do not read these modules while you tune the search: the bugs in `Mutation::HELD_OUT` measure it.

#[cfg(feature = "mutations")]
mod configuration;
#[cfg(feature = "mutations")]
mod elections;
#[cfg(feature = "mutations")]
mod flow_control;
#[cfg(feature = "mutations")]
mod helpers;
#[cfg(feature = "mutations")]
mod inputs;
#[cfg(feature = "mutations")]
mod operations;
#[cfg(feature = "mutations")]
mod persistence;
#[cfg(feature = "mutations")]
mod reads;
#[cfg(feature = "mutations")]
mod replication;
#[cfg(feature = "mutations")]
mod service;
#[cfg(feature = "mutations")]
mod snapshots;

#[cfg(feature = "mutations")]
use crate::Mutation;

/// Lets an injected bug replace a rule.
///
/// `bug_hook!(self.commit_to(index, out))` calls the method `commit_to` of `Mutation` with the node and
/// these arguments. If it returns a value, the rule returns that value; otherwise the rule continues. While
/// no bug is chosen this costs one comparison, and without the feature `mutations` it is empty.
#[cfg(feature = "mutations")]
macro_rules! bug_hook {
    ($node:ident.$rule:ident($($argument:expr),*)) => {
        if let Some(bug) = $node.options.mutation
            && let Some(result) = bug.$rule($node, $($argument),*)
        {
            return result;
        }
    };
}
#[cfg(not(feature = "mutations"))]
macro_rules! bug_hook {
    ($($rule:tt)*) => {};
}
