//! Reads what other systems wrote: histories of client calls, event files, and the logs of Go tests.
//!
//! Programs use these types through `seaworthy-checker`, which re-exports them. This crate owns the formats
//! and their errors. It must not know how a file is checked.

mod compat;
pub mod events;
pub mod history;
mod json;
pub mod test_logs;
