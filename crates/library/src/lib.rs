//! Tests a Raft library in Seaworthy, unchanged, with its own files, sockets and threads.
//!
//! You start the library, pass it commands, and hand over each command that it commits. This crate adds a
//! key-value store, its clients, and calls between the nodes. The simulator runs one test of yours on each
//! node. That needs Linux on x86-64.
//!
//! ```no_run
//! use seaworthy_library::prelude::*;
//! # struct Raft;
//! # impl Raft {
//! #     fn start(_: u64, _: Vec<Member>, _: &std::path::Path, _: impl Fn(&[u8])) -> Self { Self }
//! #     async fn write(&self, _: Vec<u8>) -> std::io::Result<()> { Ok(()) }
//! # }
//!
//! #[test]
//! # fn hidden() {}
//! fn node() -> TestNode {
//!     library(async |node| {
//!         let members = node.members().collect();
//!         Raft::start(node.id(), members, node.directory(), move |command| node.apply(command))
//!     })
//!     .propose(async |raft, command| raft.write(command).await)
//!     .serve()
//! }
//!
//! #[test]
//! # fn also_hidden() {}
//! fn the_library_survives_random_faults() {
//!     proptest!(cases(20), |(scenario in cluster(node).search())| check(&scenario)?);
//! }
//! ```
//!
//! `seaworthy init --library` writes a complete test, and `docs/your-raft.md` is the guide.

// | module | job |
// |---|---|
// | `library.rs` | what a test says about its library |
// | `cluster.rs`, `client.rs` | the server configuration and the client |
// | `node.rs` | what the library gets: its configuration, the store, and calls to other nodes |
// | `replica.rs`, `store.rs` | compare each committed command with the other nodes, and execute it |
// | `service.rs`, `request.rs` | answer the clients and the other nodes |
// | `parts/` | what the crate for openraft and the example for Maelstrom use too |

mod client;
mod cluster;
mod library;
mod node;
#[doc(hidden)]
pub mod parts;
mod replica;
mod request;
mod service;
mod store;

pub use cluster::{cluster, server};
pub use library::{Library, Success, library};
pub use node::{Member, Node};
pub use parts::TestNode;
pub use seaworthy;

/// All that a test needs. Import it with `*`.
pub mod prelude {
    pub use crate::{Member, Node, TestNode, cluster, library, server};
    #[doc(no_inline)]
    pub use proptest::prelude::*;
    #[doc(no_inline)]
    pub use seaworthy::client::block_on;
    #[doc(no_inline)]
    pub use seaworthy::prelude::{Builder, Cluster, FaultKind, Scenario, cases, check, millis, secs};
}
