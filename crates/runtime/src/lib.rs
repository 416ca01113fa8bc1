//! A deterministic async runtime: tasks in a fixed order, virtual time, seeded randomness, and no threads.
//!
//! Tasks run only inside a call of their [`Runtime`], so a simulator can treat async code as a state machine:
//! hand it an event, run it until it is idle, and ask for its next deadline.
//!
//! ```
//! use seaworthy_runtime::{Runtime, now, random, sleep, spawn, timeout};
//! use std::time::Duration;
//!
//! /// Retries a slow request until it takes at most a minute. Returns the time then.
//! async fn retry() -> Duration {
//!     loop {
//!         let request = spawn(sleep(Duration::from_secs(random() % 600)));
//!         if timeout(Duration::from_secs(60), request).await.is_ok() {
//!             return now();
//!         }
//!     }
//! }
//!
//! // A simulator moves the time itself.
//! let mut runtime = Runtime::new(7);
//! let mut task = runtime.spawn(retry());
//! runtime.run_until_idle();
//! while let Some(deadline) = runtime.next_deadline() {
//!     runtime.advance_to(deadline);
//!     runtime.run_until_idle();
//! }
//!
//! // A test can leave that to `block_on`. The same seed gives the same run.
//! assert_eq!(task.try_join(), Some(Runtime::new(7).block_on(retry())));
//! ```
//!
//! # Guarantees
//!
//! - Tasks run in the order in which they were spawned or woken.
//! - Sleeps end in the order of their deadlines; equal ones in the order in which they were first polled.
//! - A panic in a task unwinds into the call that ran it.
//! - Dropping the runtime drops every task, also tasks that wait for each other.
//! - The runtime is `Send`, and any number of runtimes can share a thread.
//!
//! # Channels and locks
//!
//! This crate has none. Use any that need no particular runtime and have no randomness of their own.
//!
//! | deterministic | not deterministic |
//! |---|---|
//! | `mpsc`, `oneshot` and `Mutex` of `tokio::sync` | `tokio::sync::watch`, if any crate enables tokio's `rt` or `macros` |
//! | `futures::select_biased!`, `tokio::select!` with `biased;` | `futures::select!`, `tokio::select!` |

mod context;
mod executor;

pub use context::random;
pub use context::task::{JoinHandle, spawn};
pub use context::time::{Elapsed, Sleep, Timeout, now, sleep, sleep_until, timeout, timeout_at};
pub use executor::Runtime;

#[cfg(test)]
mod tests;
