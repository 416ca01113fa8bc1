//! What a pass does not show.
//!
//! Everything that qualifies a pass is a [`Caveat`] of its [`Outcome`](crate::Outcome). A report takes all of
//! them, or their sum over runs, and gets its sentences here. It may shorten a kind, but not leave it out.
//!
//! `kind` lists the kinds, `gather` finds the warnings of a run, and `print` has the sentences. `warning`
//! defines the types of server warnings. `class` has the rule that decides what may be a warning.

mod class;
pub mod gather;
mod kind;
pub(crate) mod print;
mod severity;
mod warning;

pub use class::{Class, Tolerance};
pub use kind::{Caveat, CaveatFacts, CaveatKind};
pub use print::{CaveatLine, some_names};
pub use severity::Severity;
pub use warning::{ServerWarning, WarningKind};

/// Layout of the sentence about a panic, which a Rust test prints without the callers.
#[doc(hidden)]
impl Caveat {
    /// What stands before each frame but the innermost.
    pub const CALLER: &str = ", called from ";
}
