//! Runs a Raft library on tokio in the Seaworthy simulator.
//!
//! Each node gets a real current-thread runtime with a paused clock, so `spawn`, `sleep`, `interval`,
//! `Instant`, `select!` and the channels need no edit. `seaworthy init --adapter tokio` writes a complete
//! program, and `docs/your-raft.md` is the guide.
//!
//! | item | use |
//! |---|---|
//! | [`Adapter`] | the trait that you implement: it starts your Raft, and passes requests and proposals to it |
//! | [`Server`] | what your Raft's transport, storage and state machine call |
//! | [`request_by_names`], [`reply_by_names`] | describe serde messages by the names of their fields |
//! | [`implementation()`] | turns an adapter into a node for `seaworthy::main` or a test |
//! | [`random`] | seeded random numbers for the library |
//!
//! Build with `--cfg tokio_unstable`, without which tokio takes no seed. Otherwise each run ends with an
//! error that names the flag.
//!
//! # Source files
//!
//! | path in `src/` | contents |
//! |---|---|
//! | `adapter/` | the trait, and the description of serde messages |
//! | `adapter/server/` | calls, storage, and the reports that follow from them |
//! | `implementation.rs`, `sight.rs` | declare what the adapter hides, which a trial run shows |
//! | `node.rs`, `clock.rs` | turn the simulator's events into tasks, and its time into tokio's |
//! | `runtime/` | runs tokio until it is idle; panics, endless loops and blocking tasks |

#![allow(unexpected_cfgs, reason = "users set `tokio_unstable`, and no other crate of ours reads it")]

mod adapter;
mod clock;
mod implementation;
mod node;
mod random;
mod runtime;
mod sight;
#[cfg(test)]
mod tests;

pub use adapter::fields::{reply_by_names, request_by_names};
pub use adapter::server::{NoReply, Server, Status, Written};
pub use adapter::{Adapter, reply_facts};
pub use implementation::implementation;
pub use random::random;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even after a panic: the tasks of a node that has panicked must still be dropped.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
