//! Tests of `seaworthy-go` from outside. They need Go.
//!
//! Each distinct Go program costs seconds of compilation, so tests share programs. Equal code is compiled
//! once, in whichever directory it is. Before you add a program, add a mode to one of these:
//!
//! | program | its mode is chosen by |
//! |---|---|
//! | `tests/linux` | the command that a step proposes |
//! | `tests/promises`, `tests/bolt`, and `edited` in `threaded.rs` | the injected bug |
//! | `tests/fsm`, and `faulty_stores` in `files.rs` | the option `entries_per_append` |
//! | `faulty` in `labs.rs` | the size of the cluster |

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
mod released;
mod schedule;
mod servers;
mod support;
mod system;
mod threaded;
mod views;
