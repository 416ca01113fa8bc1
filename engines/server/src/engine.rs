//! The interface to an engine, which runs the program of a server and that of its client.

use crate::client::Caller;
use crate::description::ClientDescription;
use crate::node::ServerNode;
use core::fmt;
use seaworthy_runner::adapter::program::{ForeignConfig, ForeignProcess, Fx, KeptStarts};
use sim_core::program::Death;
use sim_core::{DiskView, Span};
use std::sync::Arc;

/// Runs the programs of one version of a server.
pub trait Engine: Send + Sync {
    /// Starts the client outside any run, and asks it what it offers.
    ///
    /// # Errors
    ///
    /// If the client dies, or does not answer.
    fn describe_client(&self) -> Result<ClientDescription, NoDescription>;

    /// Starts the process of a node. `life` counts its starts from 1.
    fn start_node(&self, node: ServerNode, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess>;

    /// Starts the process of a client.
    fn start_client(&self, caller: Caller, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess>;

    /// Returns the time limit of the client's `Setup`, unless it is that of any other task.
    fn setup_limit(&self) -> Option<Span> {
        None
    }

    /// Returns whether its programs [may diverge](seaworthy_node::Abilities::may_diverge).
    fn may_diverge(&self) -> bool {
        false
    }

    /// Returns whether runs on it [share starts](seaworthy_node::Abilities::shares_starts).
    fn shares_starts(&self) -> bool {
        false
    }

    /// Returns whether it can stall a thread before a file operation at a site.
    fn stalls_at_sites(&self) -> bool {
        false
    }

    /// Returns where those starts are kept. Without that, each run bootstraps its own cluster.
    fn kept_starts(&self) -> Option<&KeptStarts> {
        None
    }
}

/// Why a client has not described itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoDescription {
    /// It has died.
    Died(Death),
    /// It does this instead, such as "is not registered".
    Invalid(String),
}

/// The configuration of a node or a client, with the engine that starts it.
pub(crate) struct OnEngine<T> {
    pub(crate) engine: Arc<dyn Engine>,
    pub(crate) process: T,
}

impl<T: fmt::Debug> fmt::Debug for OnEngine<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.process.fmt(f)
    }
}

impl ForeignConfig for OnEngine<ServerNode> {
    fn boot(self: Arc<Self>, life: u32, _: &DiskView<'_>, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        self.engine.start_node(self.process.clone(), life, fx)
    }
}

impl ForeignConfig for OnEngine<Caller> {
    fn boot(self: Arc<Self>, life: u32, _: &DiskView<'_>, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        self.engine.start_client(self.process.clone(), life, fx)
    }
}
