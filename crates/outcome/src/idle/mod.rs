//! Steps of a written scenario that did not do what they say.
//!
//! `report` has the reasons and their sentences. `written` finds the steps that the file alone shows, such as
//! a step after a `stop`, `constants` its predicates that cannot fail, and `no_time` its faults that end at
//! once. The runner's `driver/idle/` finds the others during a run. `sum/steps.rs` finds those of every run.

mod constants;
mod no_time;
mod report;
mod written;

pub use report::{IdleReason, IdleStep, refusal_reason};
