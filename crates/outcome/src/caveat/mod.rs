//! What a pass does not show.
//!
//! Everything that qualifies a pass is a [`Caveat`] of its [`Outcome`](crate::Outcome). A report takes all of
//! them, or their sum over runs, and gets its sentences here. It may shorten a kind, but not leave it out.
//!
//! `kind` lists the kinds, `gather` finds the caveats of a run, and `print` has the sentences.

pub mod gather;
mod kind;
pub(crate) mod print;

pub use kind::{Caveat, CaveatFacts, CaveatKind};
pub use print::{CaveatLine, some_names};
