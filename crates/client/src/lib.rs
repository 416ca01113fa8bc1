//! Tells Seaworthy how to use a server, through the server's own client library, such as reqwest or tonic.
//!
//! Build a [`Client`], and await [`Client::serve`] on any runtime. The simulator starts several copies of the
//! program, chooses the operations and the nodes to ask, and checks the results.
//!
//! ```
//! use seaworthy_client::{Client, Node, Result};
//! # struct Api;
//! # impl Api {
//! #     fn new(_: &str) -> Self { Self }
//! #     async fn put(&mut self, _: &str, _: &str) -> Result<()> { Ok(()) }
//! #     async fn fetch(&self, _: &str) -> std::io::Result<Option<String>> { Ok(None) }
//! # }
//!
//! # seaworthy_client::block_on(async {
//! Client::new(async |node: &Node| Ok(Api::new(&node.host)))
//!     .put(Api::put)
//!     .get(async |api, key| Ok(api.fetch(key).await?))
//!     .serve()
//!     .await;
//! # });
//! ```
//!
//! An error means that the outcome of an operation is unknown, unless it is [`NoEffect`]. So never retry a
//! write: it could take effect twice. An operation is cancelled at its time limit. A panic ends the run
//! without a verdict. Print logs with `eprintln!`. If your library blocks, use [`Blocking`].
//!
//! The crate speaks the protocol of `seaworthy manual clients`. A new operation is a method in
//! `client.rs`, and its fields are in `protocol.rs`.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    clippy::print_stderr,
    reason = "a client is a guest: its clock, threads, environment and output are simulated"
)]

mod blocking;
mod client;
mod connections;
mod events;
mod executor;
mod invariant;
mod protocol;
mod serve;
mod task;
#[cfg(test)]
mod tests;
mod watcher;

pub use blocking::Blocking;
pub use client::{Client, Found};
pub use connections::NoEffect;
pub use executor::block_on;
pub use protocol::{Node, Transaction, expect};
pub use serve::{founders, output, setting, users};
pub use task::{revision, time_left, write_id};
pub use watcher::Watcher;

/// The result of an operation. `?` converts any error, and `.into()` a text.
pub type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;
