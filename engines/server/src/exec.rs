//! A single command on a simulated machine, outside any run: what it is, and how it has ended.
//!
//! The native engine runs it. These types are here so that they also exist on systems without that engine.

use crate::config::{Folder, ResolvedConfig};
use core::ops::ControlFlow;
use sim_core::Span;
use sim_core::program::{Death, Thread};
use std::path::PathBuf;

/// A command and its machine. Real paths begin at the current directory.
#[derive(Debug)]
pub struct Invocation<'a> {
    /// The path or the name of the program.
    pub program: &'a str,
    /// The words after that.
    pub arguments: &'a [String],
    /// The server of which a node is the machine, if any.
    pub node: Option<NodeConfig<'a>>,
    /// Further real files and folders that it may read.
    pub folders: &'a [Folder],
    /// Further variables, which override those of the machine.
    pub environment: &'a [(String, String)],
    /// The working directory on the machine, in place of `/`.
    pub directory: Option<&'a str>,
    /// The source of all randomness.
    pub seed: u64,
    /// The virtual time that it may take.
    pub time_max: Span,
}

/// The server configuration of a Linux program.
#[derive(Debug)]
pub struct NodeConfig<'a> {
    /// The directory of its project file.
    pub directory: PathBuf,
    /// The complete server configuration.
    pub config: &'a ResolvedConfig,
    /// The index of the node's role in [`ResolvedConfig::role_configs`].
    pub role: usize,
}

/// The bytes of one write of a command.
#[derive(Clone, Debug)]
pub enum Printed {
    /// It has written them to standard output.
    Output(Vec<u8>),
    /// It has written them to standard error.
    Error(Vec<u8>),
}

/// Takes what a command prints, and decides whether the command goes on.
pub type Print<'a> = &'a mut dyn FnMut(Printed) -> ControlFlow<()>;

/// Runs a command whose files have been checked.
pub type PreparedCommand = Box<dyn FnOnce(Print<'_>) -> Finished>;

/// The result of a command.
#[derive(Debug)]
pub struct Finished {
    /// How it has ended.
    pub ending: Ending,
    /// The names of the unsupported system calls that the program made.
    pub unsupported_calls: Vec<String>,
    /// The digest of its simulation.
    pub digest: u64,
}

/// How a command has ended.
#[derive(Debug)]
pub enum Ending {
    /// Its first process has ended with this status. After a signal, that is 128 plus the signal's number.
    Status(u8),
    /// It could not start, or has met a limit of the simulator.
    Unsupported(Death),
    /// All its threads wait, and nothing can wake them.
    WaitsForEver(Vec<Thread>),
    /// It still had these threads at its time limit.
    OutOfTime(Vec<Thread>),
    /// The caller has taken no more of its output.
    OutputClosed,
}
