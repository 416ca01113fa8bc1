//! Reads what other systems wrote: histories of client calls, event files, and the logs of Go tests.
//!
//! Programs use these types through `seaworthy-checker`, which re-exports them. This crate owns the formats
//! and their errors. It must not know how a file is checked.
//!
//! A development build does not optimise this crate. The simulator adds each call of a client to a
//! [`history::History`], and the search compares [`history::Value`]s, so those functions are `#[inline]`.
//!
//! | module | contents |
//! |---|---|
//! | [`history`] | histories of client calls, their values, and the readers of our format and of Jepsen's |
//! | [`events`] | event files of any Raft implementation |
//! | [`test_logs`] | the logs of Go's Raft tests, converted into events |
//! | `json` | the scanner that histories and event files share |

mod compat;
pub mod events;
pub mod history;
mod json;
pub mod test_logs;
