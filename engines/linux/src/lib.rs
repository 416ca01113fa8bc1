//! One simulated Linux machine: the files, sockets and clocks that a program sees.
//!
//! An engine runs a program and catches its system calls. It turns each into a typed call of this crate,
//! which applies the rules of Linux to the disk, the TCP and the clock of a [`sim_core`] process. This crate
//! must not know Raft, an engine, or how calls are encoded.
//!
//! # The model
//!
//! - **Files** ([`Files`]). A change can be read at once, and is durable when a sync that covers it has
//!   ended. A crash may lose, reorder or tear every other change; a kill keeps them, but not durably. Only a
//!   sync takes time. A fault can fail a read, a change or a sync, or fill the disk. One directory can be
//!   [in memory](Update::MountMemory) instead.
//! - **Sockets** ([`Sockets`]). TCP over IPv4: bytes arrive once and in order, in pieces of any size. No call
//!   blocks. What happens later arrives as a [`SocketEvent`].
//! - **Datagrams** ([`Datagram`]). UDP over IPv4: each may arrive late, twice, out of order or never.
//! - **Time** ([`Clock`]). The monotonic clock follows the faults of the process's clock, but never goes
//!   back. The wall clocks of two machines differ by some milliseconds.
//!
//! For example, a program writes `a`, syncs, writes `b`, and loses power. After the restart its file holds
//! `a`, and perhaps `b`. If `b` is lost, [`Files::report_crash`] records the line that wrote it.
//!
//! The engine keeps what lies within one process: the table of descriptors, blocking and polling, buffers of
//! received bytes, ports, locks and mappings. For Go, that is `go/internal/linux`.
//!
//! # How an engine uses it
//!
//! It implements [`Host`], and keeps the three parts in its [`Process`](sim_core::Process):
//!
//! | in | it calls |
//! |---|---|
//! | `boot` | [`Files::mount`], [`Files::report_crash`], [`Clock::start`] |
//! | a system call | [`Files::call`], [`Sockets::call`], [`Clock::read`] |
//! | `on_durable`, `on_write_failed` | [`Files::end_sync`] |
//! | `on_socket` | [`Sockets::on_event`] |
//!
//! `src/tests/mod.rs` has the smallest such process.
//!
//! # To add a system call
//!
//! Add its variant to `files/calls.rs` or `sockets.rs`, its rule to the `match` that the compiler then names,
//! and a test in `tests/`. Each engine decodes the call and encodes its answer.

mod clock;
pub mod coverage;
mod datagrams;
mod errno;
mod file_options;
mod files;
pub mod go_names;
mod host;
mod losses;
mod memory;
pub mod pclntab;
mod pending;
mod sockets;
#[cfg(test)]
mod tests;

pub use clock::Clock;
pub use datagrams::Datagram;
pub use errno::Errno;
pub use file_options::FileOptions;
pub use files::{
    Access, DirectoryEntry, FileAnswer, FileCall, FileKind, FileResult, Files, Flags, Handle, Query, Status,
    SyncCall, Update, Whence, WriteSync,
};
pub use host::{FileRecord, Host, Notebook};
pub use memory::{MEMORY_FILES_MAX, is_in_memory};
pub use sockets::{SocketAnswer, SocketCall, SocketEvent, Sockets};
