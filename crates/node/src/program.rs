//! What a Raft that runs as a whole program declares besides its features.

use crate::TimeoutRange;
pub use seaworthy_checker::record::Recognition;

/// The part of a [`Declaration`](crate::Declaration) that only a whole program has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Program {
    /// Its own settings, which scenarios set and the search varies.
    pub settings: Vec<Setting>,
    /// The bugs that `--mutation` can switch on in it, each with its description.
    pub bugs: Vec<(String, String)>,
    /// Its heartbeat interval in nanoseconds and its election timeouts, if it does not take them from the scenario.
    pub timing: Option<(u64, TimeoutRange)>,
    /// What the checks can know about it.
    pub recognition: Recognition,
}

/// A setting of a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The name.
    pub name: String,
    /// The values that it can have. The first is the default.
    pub values: Vec<String>,
}
