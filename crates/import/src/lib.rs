//! Reads what other systems wrote: histories of client calls, event files, and the logs of Go tests.
//!
//! Programs use these types through `seaworthy-checker`, which re-exports them. This crate owns the formats
//! and their errors. It must not know how a file is checked.
//!
//! A development build does not optimise this crate. The simulator adds each call of a client to a
//! [`history::History`], and the search compares [`history::Value`]s, so those functions are `#[inline]`.

mod compat;
pub mod events;
pub mod history;
mod json;
pub mod test_logs;
