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
//! | `load/` | finds and checks the files named in a server configuration, and creates the node |
//! | `other_system.rs` | refuses to do that on other systems than Linux on x86-64 |
//! | `stored/` | stores the real files of the runs, so that another machine can replay them |
//! | `engine.rs`, `installation.rs` | the engine; what its machines start with |
//! | `starts.rs` | the limits on the real resources that cluster checkpoints use |
//! | `node.rs` | the commands before a server, and which of its deaths have no verdict |
//! | `commands.rs` | the hooks that run next to a server |
//! | `client.rs`, `protocol/` | the program of a client; its JSON lines |
//! | `python/` | compiles the modules of a client in Python, once for all runs |
//! | `audit.rs` | the calls and real files of a run, by which a replay is compared |
//! | `assertions/` | the server's own assertions |
//! | `dead_threads.rs` | the threads and tasks that an uncaught exception has ended |
//! | `unsupported_calls.rs` | the unsupported system calls that a program has not worked around |
//! | `trial.rs`, `printing.rs` | runs one program outside any run, also for `seaworthy exec`; its output |
//! | `running.rs`, `world.rs`, `udp.rs` | a kernel in a process; its disk and its network |
//! | `log.rs`, `deaths.rs` | what it prints; the words for its end |

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod assertions;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod audit;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod client;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod commands;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod dead_threads;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod deaths;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod engine;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod installation;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod load;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod log;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod node;
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
mod other_system;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod printing;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod protocol;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod python;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod running;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod starts;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod stored;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod trial;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod udp;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod unsupported_calls;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod world;

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
pub use load::{load_program, load_stored, prepare_command};
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
pub use other_system::{load_program, load_stored, prepare_command};

use seaworthy_linux::coverage::FunctionCoverage;
use seaworthy_node::Implementation;
use seaworthy_server::BuiltClient;
use std::sync::Arc;

/// Returns the client to use if `client` is not set.
pub type BuildClient<'a> = &'a mut dyn FnMut() -> Result<BuiltClient, String>;

/// The node that a server configuration describes.
#[derive(Debug)]
pub struct Loaded {
    /// Its implementation.
    pub node: Implementation,
    /// A hash of the server configuration and its programs.
    pub digest: String,
    /// The functions of its server, if they are counted.
    pub coverage: Option<Arc<FunctionCoverage>>,
}
