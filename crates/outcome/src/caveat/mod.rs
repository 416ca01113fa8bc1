//! What a pass does not show.
//!
//! Everything that qualifies a pass is a [`Caveat`] of its [`Outcome`](crate::Outcome). A report takes all of
//! them, or their sum over runs, and gets its sentences here. It may shorten a kind, but not leave it out.
//!
//! `kind` lists the kinds, `gather` finds the caveats of a run, `sum` adds runs, and `print` has the
//! sentences. `older` converts to and from the sums that released programs and files have.

pub mod gather;
mod kind;
mod older;
mod print;
mod sum;
#[cfg(test)]
mod tests;

pub use kind::{Caveat, CaveatFacts, CaveatKind};
pub use older::{IdleSteps, Warnings};
pub use print::{CaveatLine, some_names};
pub use sum::{Caveats, Runs};
