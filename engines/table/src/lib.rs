//! Reads a server configuration, and creates a node from it. The command line and Rust tests share this
//! crate, so a key means the same in both, and has the same errors.
//!
//! | module | job |
//! |---|---|
//! | `values.rs` | TOML values of an expected type, with their positions |
//! | `read/` | the keys of a `[node.NAME]` table |
//! | `named.rs` | the server configuration of a Rust test: the project file's keys and the test's own |
//! | `load.rs` | finds the configured programs, on a system that can run them |
//! | `stored.rs` | loads a server from the files that were stored with a capsule |
//!
//! To add a key, read it in `read/`, store it in [`ServerTable`](seaworthy_server::ServerTable), give it a
//! method in `src/testing/server.rs` of the root package, and describe it in `docs/server-reference.md`.
//! If each role can have its own value, list it in `read/roles.rs`.

mod load;
mod named;
mod read;
mod stored;
#[cfg(test)]
mod tests;
pub mod values;

pub use load::{BuildClient, Loaded, load_program, prepare_command};
pub use named::{LoadError, Source, load_named};
pub use read::{Table, is_server, main_package, read};
pub use stored::load_stored;

/// The maximum size of a project file in bytes.
pub const FILE_SIZE_MAX: u64 = 1 << 20;
