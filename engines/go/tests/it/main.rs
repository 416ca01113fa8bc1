//! Tests of `seaworthy-go` from outside. They need Go.
//!
//! Each distinct Go program costs seconds of compilation, so tests share programs. Equal code with equal
//! build tags is compiled once, in whichever directory it is. A new test should use one of these, with a new
//! mode if it needs one:
//!
//! | program | for tests of | its mode is chosen by |
//! |---|---|---|
//! | `tests/linux` | files, sockets, clocks, Bolt | the proposed command; the setting `work` |
//! | `idle` in `command_line.rs` | the command line, the cache | the injected bug |
//! | `examples/threaded` | a Raft with an adapter | the injected bug |
//! | `edited` in `threaded.rs` | a second build of it | the injected bug; `entries_per_append` |
//! | `tests/promises` | what an adapter declares | the injected bug |
//! | `examples/hashicorp` | hashicorp/raft | its settings |
//! | `tests/fsm`, `faulty_stores` in `files.rs` | the user's code in it | `entries_per_append` |
//! | `faulty` in `labs.rs` | the lab | the size of the cluster |
//! | `examples/httpstore` | a server and its client | the arguments in its server configuration |
//!
//! A program registers before it sees a scenario, so a mode cannot change what it declares. Only a test of
//! another declaration, layout or build needs a program of its own.

mod clocks;
mod command_line;
mod crashes;
mod drills;
mod files;
mod hashicorp;
mod kills;
mod labs;
mod linux;
mod messages;
mod network;
mod package;
mod promises;
mod schedule;
mod servers;
mod stored;
mod support;
mod system;
mod threaded;
mod views;
