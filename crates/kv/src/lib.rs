//! A replicated key-value store for testing consensus: the state machine, its clients and their workloads.
//!
//! A [`Machine`] applies the entries of a replicated log. A command belongs to a session and has a number in
//! it, so a client can safely retry a command: it takes effect once, however often it is in the log.
//!
//! ```
//! use seaworthy_kv::{Command, Effect, Key, Machine, Operation, Response, SessionId, Value};
//!
//! let mut machine = Machine::default();
//!
//! // The entry at index 1 opens a session.
//! let open = Command { session: SessionId::NONE, number: 0, operation: Operation::OpenSession };
//! let opened = machine.apply(1, &open.encode());
//! let Response::Opened { session } = opened.response else { panic!("no session") };
//!
//! // The client sends an append, gets no answer and retries. Both copies end up in the log.
//! let operation = Operation::Append { key: Key(7), value: Value::from("a") };
//! let append = Command { session, number: 1, operation }.encode();
//! let first = machine.apply(2, &append);
//! let retry = machine.apply(3, &append);
//!
//! assert_eq!(first.effect, Effect::Executed { session, number: 1 });
//! assert_eq!(retry.effect, Effect::Duplicate { session, number: 1 });
//! assert_eq!(retry.response, first.response);
//! assert_eq!(machine.read(Key(7)), Some(&Value::from("a")));
//! ```
//!
//! | type | use |
//! |---|---|
//! | [`Machine`] | applies log entries, answers reads, writes and restores snapshots |
//! | [`Command`] | an operation in a session, and its encoding in the log |
//! | [`Client`] | sends operations, retries them and reports their outcomes |
//! | [`Workload`] | describes the operations that clients draw at random |
//! | [`Script`] | a single operation that the host gives to a client |
//!
//! Machine and clients are plain data: they take inputs and return values. This crate must not know how
//! commands are replicated, or where machine and clients run. The host supplies the network, the timers and
//! the random numbers ([`Draws`]).
//!
//! In the source, `machine/` has the rules of sessions, and `client/` those of retries. `model.rs` is a
//! second, simple state machine to compare the first with.

mod bytes;
mod client;
mod command;
mod draws;
mod effect;
mod machine;
mod model;
mod response;
mod script;
mod session;
mod snapshot;
mod store;
#[cfg(test)]
mod tests;
mod value;
mod wire;
mod workload;

pub use client::Client;
pub use client::{LastSeen, choose};
pub use command::{Command, Key, Operation, SessionId};
pub use draws::{Decision, Draws, Purpose};
pub use effect::{Applied, Effect};
#[cfg(feature = "mutations")]
pub use machine::MachineBug;
pub use machine::{Application, Config, ConfigError, Machine, SESSIONS_MAX_DEFAULT, SESSIONS_MAX_LIMIT};
pub use model::{Mismatch, Model};
pub use response::Response;
pub use script::{Finished, Outcome, ScriptOptions};
pub use snapshot::RestoreError;
pub use value::Value;
pub use wire::{
    Answer, Asked, Body, ClientTimer, Input, Output, ReadKind, Request, RequestId, Returned, Script,
};
pub use workload::{Mix, ReadMix, ServerWork, Workload, Wrong};

/// Compiles the program in the README.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
