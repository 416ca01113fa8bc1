//! Steps of a written scenario that did not do what they say.
//!
//! `report` has the reasons and their sentences. `written` finds the steps that the file alone shows, such as
//! a step after a `stop`, and `constants` its predicates that cannot fail. The runner's `driver/idle/` finds
//! the others during a run.

mod constants;
mod report;
mod written;

pub use report::{IdleReason, IdleStep, refusal_reason};
