//! The one interface between the runner and every kind of node.
//!
//! Steps, disk faults, the liveness check and drills ask [`NodeKind`] what runs on a node and how it uses its
//! disk, ask [`RunningNode`] what records do not show, and act through a
//! [`Request`](crate::adapter::Request). They know neither our server nor our log format, which a whole
//! program does not use. A node runs inside our server (`in_server.rs`), or is a program
//! (`build/program.rs`).
//!
//! To add a kind of node, write a process in `adapter/` that implements [`RunningNode`], a [`NodeKind`] here,
//! and its case in `build/kinds.rs`. Its files and timers join the lists of `AnyProcess`, and its declaration
//! has its [`Abilities`]. A whole program needs no change in this crate: it implements `ForeignProgram` and
//! `ForeignProcess` in its own.

mod in_server;

pub use crate::adapter::RunningNode;
pub(crate) use in_server::InServer;

use crate::adapter::{Configuration, Durable, NodeConfig, NodeId, ProcessConfig, Replicas};
use crate::observers::Cluster;
use crate::unavailable::Unavailable;
use seaworthy_checker::cluster_state::{DiskState, NodeState};
use seaworthy_kv::Machine;
use seaworthy_node::{Abilities, Declaration};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{InitialDisk, Members};
use seaworthy_scenario::{File, Scenario, UnusedKeys};
use sim_core::{FileId, ProcessId};
use std::sync::Arc;

/// Returns the contents of a file of one node.
pub type Files<'a> = &'a dyn Fn(FileId) -> &'a [u8];

/// What runs on a node, and how it uses its disk.
pub trait NodeKind: Send + Sync {
    /// Returns its name, features and differences.
    fn declaration(&self) -> &Declaration;

    /// Returns how it is run.
    fn abilities(&self) -> Abilities {
        self.declaration().abilities()
    }

    /// Returns what it does without a record of it, reported or inferred. Oracles that need those are off.
    fn unreported(&self) -> &[EventKind];

    /// Returns what the simulator starts. `may_be_cloned` says whether the run may copy the running node.
    fn process(&self, config: NodeConfig, may_be_cloned: bool) -> ProcessConfig;

    /// Returns the kind with the program settings of another scenario, or `None` if it ignores them.
    fn with_settings(&self, _: &Scenario) -> Result<Option<Arc<dyn NodeKind>>, Unavailable> {
        Ok(None)
    }

    /// Returns why such nodes can no longer be started, if that is so. A run then says nothing about them.
    fn outage(&self) -> Option<&str>;

    /// Adds the keys of a scenario that have no effect on it, for a reason that its declaration lacks.
    fn find_unused(&self, _: &Scenario, _: &mut UnusedKeys) {}

    /// Returns the file that has this role in scenarios, if it has one.
    fn file(&self, role: File) -> Option<FileId>;

    /// Returns all its files.
    fn files(&self) -> &[FileId];

    /// Returns whether a correct node may take damage to these files for the effect of a crash, and lose
    /// durable data.
    fn may_overlook(&self, damaged: &[FileId]) -> bool;

    /// Returns the files that hold this state. `salt` is a random number for formats that need one.
    fn files_with(&self, state: &Durable, salt: u32) -> Vec<(FileId, Vec<u8>)>;

    /// Returns what a node would start with from these files, or `None` if it would refuse to start.
    /// `initial` is its configuration if they hold none, and `known` what the records say about it.
    fn recover(&self, files: Files<'_>, initial: Members, known: &NodeState) -> Option<Recovered>;

    /// Returns the log and the snapshot in these files, if they can be read. The checks need them after data
    /// loss.
    fn contents(&self, _: Files<'_>) -> Option<InitialDisk> {
        None
    }

    /// Returns whether a node can start without knowing the initial members of its cluster.
    fn can_start_blank(&self) -> bool {
        false
    }

    /// Returns whether these files are known to hold exactly this state.
    fn holds(&self, _: Files<'_>, _: &DiskState) -> bool {
        false
    }

    /// Returns whether these files may hold data of the node's own, which no record shows.
    fn has_metadata(&self, _: Files<'_>) -> bool {
        true
    }

    /// Returns the kind that runs the previous version of the implementation.
    fn previous(&self, _: &Scenario) -> Result<Arc<dyn NodeKind>, Unavailable> {
        Err(no_previous(self.declaration()))
    }

    /// Returns the state with which a node founds a new cluster alone: a snapshot of all that is in these
    /// files. `None` if they cannot be read. `empty` is the state machine before the first entry.
    fn founding_state(
        &self,
        _: Files<'_>,
        _node: ProcessId,
        _empty: Machine,
        _: Option<&mut dyn Replicas>,
    ) -> Option<Durable> {
        None
    }
}

/// Returns the error for a node that has only one version.
pub(crate) fn no_previous(node: &Declaration) -> Unavailable {
    Unavailable { name: node.label(), message: format!("{} has no previous version", node.name()) }
}

/// Returns the configuration with one voter.
pub(crate) fn alone(voter: NodeId) -> Configuration {
    Configuration::new(&[voter], &[], &[], &[], false).expect("one voter is a configuration")
}

/// What a node would start with.
pub struct Recovered {
    /// The configuration that it uses at first, with its index.
    pub configuration: (u64, Members),
    /// The later ones in its log, if it uses a configuration only once it is applied.
    pub unapplied: Vec<(u64, Members)>,
    /// The term and index of its last entry.
    pub last: (u64, u64),
}

/// Returns a node unless it is down, or has refused to start.
pub fn running<'a>(sim: &'a Cluster<'_>, node: ProcessId) -> Option<&'a dyn RunningNode> {
    sim.process(node)?.running()
}

#[cfg(test)]
mod tests;
