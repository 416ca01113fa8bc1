//! Hosts Go programs in a simulation. It must not know how they are built or executed.
//!
//! An engine runs a program step by step ([`Module`](sim_core::program::Module)). In each step the program
//! gets *frames* and returns others; `go/sim` is the other end of that protocol. This module turns the events
//! of the simulator into frames, and the frames of the program into effects and records.
//!
//! A process is one of three types around the same `RunningProgram`:
//!
//! | process | the program | its records |
//! |---|---|---|
//! | a library node | a Raft that registers with `go/sim` | inferred from its calls, writes and status |
//! | a server | an unchanged `main` package | only its files, its output and its end |
//! | a client | calls a server through `go/client` | its calls, as `seaworthy-server` draws them |
//!
//! | module | job |
//! |---|---|
//! | `value.rs`, `frames/`, `description.rs` | the protocol, and what a library declares in it |
//! | `program/` | what all three share: steps, stalls, deaths, and a `Machine` of `seaworthy-server` |
//! | `library/`, `packet.rs` | a library node, and the calls between such nodes |
//! | `inference/` | the records of a library node, from what it is seen to do |
//! | `server/` | a server and a client: Go as an engine of `seaworthy-server` |
//! | `error.rs` | why a Go package cannot be a node |
//!
//! # To add
//!
//! - **A field of the description:** `go/sim/description.go`; here `description.rs`, `library/connect.rs`
//!   and `tests/script.rs`.
//! - **A system call:** its case in `go/internal/linux/`, and one in `engines/go/tests/linux/`, which
//!   compares it with Linux. If it needs the disk or the network, its call in `seaworthy-linux`, and here its
//!   frame in `frames/files.rs` or `frames/sockets.rs`.
//! - **An oracle that late records can break:** list it in `recognition` of `library/connect.rs`.

mod description;
mod error;
mod frames;
mod inference;
mod library;
mod packet;
mod program;
mod server;
#[cfg(test)]
mod tests;
mod value;

pub(crate) use library::{implementation, is_answer_field};
pub(crate) use server::server_implementation;
