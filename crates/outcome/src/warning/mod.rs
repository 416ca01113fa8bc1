//! What a pass does not show.
//!
//! Everything that qualifies a pass is a [`RunWarning`] of its [`Outcome`](crate::Outcome). A report takes
//! all of them, or their sum over runs, and gets its sentences here. It may shorten a kind, but not omit it.
//!
//! `kind` lists the kinds, `gather` finds the warnings of a run, and `print` has the sentences. `server`
//! defines the types of server warnings. `class` has the rule that decides what may be a warning, and
//! `severity` says how prominent one is.

mod class;
pub mod gather;
mod kind;
pub(crate) mod print;
mod server;
mod severity;

pub use class::{Class, Tolerance};
pub use kind::{RunWarning, RunWarningKind, WarningFacts};
pub use print::{WarningLine, some_names};
pub use server::{ServerWarning, WarningKind};
pub use severity::Severity;

/// Layout of the sentence about a panic, which a Rust test prints without the callers.
#[doc(hidden)]
impl RunWarning {
    /// What stands before each frame but the innermost.
    pub const CALLER: &str = ", called from ";
}
