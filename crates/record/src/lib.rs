//! What a Raft run consists of: its records, the properties that it must keep, and their violations.
//!
//! This crate owns their formats in files and their sentences. It must not know how a property is checked, or
//! where records come from.
//!
//! A development build does not optimise this crate. So a function that runs for every event is `#[inline]`,
//! and so is each function that it calls: the optimised caller then compiles it.
//!
//! | module | contents |
//! |---|---|
//! | [`raft`] | the values in records and violations: hashes, roles, configurations, logs, disks, differences |
//! | [`violation`] | properties, rules, whether every Raft needs them, facts, and the texts made from them |
//! | [`record`] | what nodes report and what the runner directs, in terms that fit any Raft |
//! | [`inference`] | the rules that derive the reports which a node leaves out |
//! | [`history`] | histories of client calls, and their values |
//! | [`events`] | the events that any Raft implementation can write, and the reader of one such line |
//! | [`json`] | the fields of one event of a history or an event file, with their positions |
//! | `readers` | the files of other systems: histories, events and logs |
//! | [`text`] | text for terminals, text files, and errors with line and column |
//! | `named_enum` | the macro behind the tables of differences, features and conventions |

pub mod events;
pub mod history;
pub mod inference;
pub mod json;
mod named_enum;
pub mod raft;
#[cfg(feature = "readers")]
pub mod readers;
pub mod record;
pub mod text;
pub mod violation;

pub use violation::needs::{Lack, Needs, Reports};
