//! A Raft library as the runner knows it, and what one node of it starts with.

use super::LibraryProcess;
use super::journal::Pairs;
use super::methods::Method;
use crate::host::frames::ToProgram;
use crate::host::inference::Visibility;
use crate::host::value::Value;
use core::fmt;
use seaworthy_node::Declaration;
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::Members;
use seaworthy_runner::adapter::program::{ForeignConfig, ForeignProcess, Fx};
use seaworthy_runner::adapter::{self, NodeConfig};
use seaworthy_runner::internals::{Choices, ClusterKind, ForeignProgram, Inside};
use sim_core::program::Module;
use sim_core::{DiskView, Span};
use std::sync::Arc;

/// A Raft that has described itself, and is ready to run.
pub(super) struct Library {
    pub(super) module: Arc<dyn Module>,
    pub(super) methods: Vec<Method>,
    /// 1 if the program counts entries from 0, else 0.
    pub(super) shift: i64,
    pub(super) shows: Visibility,
    /// Whether a new file needs a sync of its directory.
    pub(super) has_strict_files: bool,
}

impl ForeignProgram for Library {
    fn cluster_kind(&self) -> Arc<dyn ClusterKind> {
        Arc::new(Inside)
    }

    fn unreported(&self) -> &[EventKind] {
        if self.shows.votes || self.shows.stores { &[] } else { &[EventKind::Vote] }
    }

    fn node(self: Arc<Self>, choices: Arc<Choices>, node: NodeConfig) -> Arc<dyn ForeignConfig> {
        Arc::new(LibraryConfig { library: self, choices, node })
    }
}

/// The configuration of one node.
pub(super) struct LibraryConfig {
    pub(super) library: Arc<Library>,
    pub(super) choices: Arc<Choices>,
    pub(super) node: NodeConfig,
}

impl fmt::Debug for LibraryConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a node of {}", self.declared().name())
    }
}

impl ForeignConfig for LibraryConfig {
    fn boot(self: Arc<Self>, life: u32, disk: &DiskView<'_>, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        Box::new(LibraryProcess::boot(self, life, disk, fx))
    }
}

impl LibraryConfig {
    /// Returns the shortest election timeout in nanoseconds.
    pub(super) const fn election_timeout_min(&self) -> u64 {
        self.node.raft.options.election_timeout_ns.0
    }

    /// Returns the longest election timeout in nanoseconds.
    pub(super) const fn election_timeout_max(&self) -> u64 {
        self.node.raft.options.election_timeout_ns.1
    }

    /// Returns the nanoseconds after which a call without a reply fails.
    pub(super) fn call_timeout(&self) -> u64 {
        self.choices.call_timeout.map_or_else(|| self.election_timeout_min(), Span::nanos)
    }

    /// Returns what the program declares.
    pub(super) fn declared(&self) -> &Declaration {
        &self.choices.declaration
    }

    /// Returns the initial configuration of the cluster.
    pub(super) fn initial_members(&self) -> Members {
        adapter::members(&self.node.raft.membership)
    }

    /// Writes the frame that starts the node with these contents of its storage.
    pub(super) fn start(&self, stored: &Pairs, out: &mut Vec<u8>) {
        let options = &self.node.raft.options;
        let initial_members = self.initial_members();
        let numbers = [
            self.node.raft.id.0.into(),
            self.choices.nodes.into(),
            options.heartbeat_ns,
            options.election_timeout_ns.0,
            options.election_timeout_ns.1,
            options.pre_vote.into(),
            options.check_quorum.into(),
            options.noop_on_election.into(),
            options.entries_per_append_max.into(),
            self.node.service.snapshot_after.unwrap_or(0),
            options.snapshot_keep,
            self.call_timeout(),
        ];
        let rest = [
            Value::list(initial_members.voters),
            Value::list(initial_members.learners),
            Value::list(self.choices.settings.iter().map(String::as_str)),
            self.choices.bug.as_deref().unwrap_or_default().into(),
            Value::list(stored.iter().map(|(key, value)| Value::list([&key[..], &value[..]]))),
        ];

        ToProgram::Start.write(out, numbers.map(Value::from).into_iter().chain(rest));
    }
}
