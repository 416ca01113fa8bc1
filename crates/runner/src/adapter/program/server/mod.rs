//! A whole server, which only its clients see: what it is, and how a node of it starts.

mod caller;
mod connect;
mod frames;
mod knowledge;
mod records;
mod worker;

pub(super) use caller::Caller;
pub(crate) use connect::ConnectedServer;
pub use connect::server_implementation;
pub(super) use frames::FromClient;
pub use frames::Task;
pub(crate) use frames::{Job, Reply, Served};
pub(super) use knowledge::knowledge;
pub(crate) use knowledge::{Knowledge, Standing};

use seaworthy_node::{Setting, TimeoutRange};
use seaworthy_program::Module;
use sim_core::Span;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A server and its client.
#[derive(Clone)]
pub struct Server {
    /// The name in reports.
    pub name: String,
    /// The version in reports.
    pub version: String,
    /// The server's `main` package.
    pub module: Arc<dyn Module>,
    /// The package that calls `client.Register`.
    pub client: Arc<dyn Module>,
    /// The settings that scenarios set and the search varies.
    pub settings: Vec<Setting>,
    /// The name and the description of each bug that `--mutation` can switch on.
    pub bugs: Vec<(String, String)>,
    /// The numbers of nodes that the search uses. The first is the default.
    pub sizes: Vec<u16>,
    /// Its heartbeat interval in nanoseconds, and its election timeouts.
    pub timing: (u64, TimeoutRange),
    /// The time between the first starts of two nodes.
    pub start_interval: Span,
    /// Returns what a node starts with. An error ends the run without a verdict.
    pub launch: Arc<Launcher>,
}

/// The type of [`Server::launch`].
pub type Launcher = dyn Fn(&Placement) -> Result<Launch, String> + Send + Sync;

/// A node that is about to start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Placement {
    /// Its number, from 0.
    pub node: u16,
    /// The number of nodes, members or not.
    pub count: u16,
    /// The founders of the cluster. For a node that has joined: the current members, including itself.
    pub members: Vec<u16>,
    /// The value of every setting.
    pub settings: BTreeMap<String, String>,
    /// The injected bug.
    pub bug: Option<String>,
    /// Whether the node was added to a running cluster.
    pub is_joining: bool,
    /// Whether the node has run on its disk before.
    pub is_restart: bool,
}

/// What a process starts with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Launch {
    /// The arguments, without the name of the program.
    pub arguments: Vec<String>,
    /// The name and the value of each environment variable.
    pub environment: Vec<(String, String)>,
    /// The path and the contents of each configuration file.
    pub files: Vec<(String, String)>,
}
