//! Runs a server and its client as ordinary Linux programs in a simulation: the engine of `seaworthy-server`
//! on the kernel of `seaworthy-kernel`.
//!
//! # The model
//!
//! Each node and each client is a machine with a kernel of its own. Besides its disk and the system's
//! programs, it sees only the real files that the server configuration names, at paths that do not depend on
//! where the project lies. For example, `program = "target/debug/store"` runs as `/opt/store`.
//!
//! | module | job |
//! |---|---|
//! | `table/` | finds and checks the files named in a server configuration, and creates the node |
//! | `stored/` | stores the real files of the runs, so that another machine can replay them |
//! | `engine.rs`, `installation.rs` | the engine; what its machines start with |
//! | `starts.rs` | the limits on the real resources that cluster checkpoints use |
//! | `node.rs` | the commands before a server, and which of its deaths have no verdict |
//! | `commands.rs` | the hooks that run next to a server |
//! | `client.rs`, `protocol/` | the program of a client; its JSON lines |
//! | `python/` | compiles the modules of a client in Python, once for all runs |
//! | `audit.rs` | the calls and real files of a run, by which a replay is compared |
//! | `assertions/` | the server's own assertions |
//! | `unsupported_calls.rs` | the unsupported system calls that a program has not worked around |
//! | `trial.rs`, `printing.rs` | runs one program outside any run, also for `seaworthy exec`; its output |
//! | `running.rs`, `world.rs`, `udp.rs` | a kernel in a process; its disk and its network |
//! | `log.rs`, `deaths.rs` | what it prints; the words for its end |

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod assertions;
mod audit;
mod client;
mod commands;
mod dead_threads;
mod deaths;
mod engine;
mod installation;
mod log;
mod node;
mod printing;
mod protocol;
mod python;
mod running;
mod starts;
mod stored;
mod table;
mod trial;
mod udp;
mod unsupported_calls;
mod world;

pub use stored::Manifest;
pub use table::{Surroundings, load, load_stored, prepare_command};
