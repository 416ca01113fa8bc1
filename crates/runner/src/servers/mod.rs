//! Operates a cluster of opaque servers through one more client, the *operator*, which is the last process.
//!
//! `start.rs` brings the cluster up, `service.rs` waits for it to serve and reads everything back, and
//! `leaders.rs` asks who leads. Must not depend on steps or on the liveness check.

mod leaders;
mod service;
mod start;

pub(crate) use leaders::{needs_leader, targets_in};
pub(crate) use service::{Outage, Service};

use crate::adapter::Request;
use crate::adapter::program::{ConnectedServer, Knowledge, Notebook, Reply, Standing, Task};
use crate::{Cluster, Driver, Evaluator, Halt};
use sim_core::{ProcessId, Span};
use std::sync::Arc;

/// Returns what is known about the servers of a run, if it has any.
pub(crate) fn knowledge<'a>(sim: &'a Cluster<'_>) -> Option<&'a Knowledge> {
    Some(&sim.notebook::<Notebook>()?.servers).filter(|known| !known.standings.is_empty())
}

impl<'a> Evaluator<'a> {
    /// Returns what is known about the nodes, if they are opaque.
    pub(crate) fn servers(&self) -> Option<&'a Knowledge> {
        self.memory.is_opaque.then(|| knowledge(self.sim))?
    }
}

impl Driver<'_> {
    pub(crate) fn knowledge(&mut self) -> &mut Knowledge {
        &mut self.sim.notebook_mut::<Notebook>().servers
    }

    /// Returns the server in its current version, whose client all clients run.
    pub(crate) fn server(&self) -> Arc<ConnectedServer> {
        self.current_kind(ProcessId(0)).server().expect("the nodes are opaque")
    }

    pub(crate) fn operator(&self) -> ProcessId {
        ProcessId(self.sim.count() - 1)
    }

    /// Returns the longest election timeout of the server.
    pub(crate) fn election_timeout(&self) -> Span {
        Span::from_nanos(self.server().server.timing.1.max_ns)
    }

    /// Returns the members that are up, and neither paused nor isolated.
    pub(crate) fn reachable(&mut self) -> Vec<ProcessId> {
        let mut nodes = self.knowledge().nodes(Standing::may_be_member);
        nodes.retain(|node| {
            self.sim.is_up(*node) && !self.sim.is_paused(*node) && !self.sim.is_isolated(*node)
        });
        nodes
    }

    /// Gives the operator a task.
    pub(crate) fn assign(&mut self, task: Task) {
        self.request(self.operator(), Request::Operate(Box::new(task)));
    }

    /// Gives the operator a task, and waits for its result.
    pub(crate) fn operate(&mut self, task: Task) -> Result<Reply, Halt> {
        let within = task.duration_max();
        self.assign(task);
        self.await_state(within, |sim| knowledge(sim).is_some_and(|known| known.reply.is_some()))?;
        Ok(self.knowledge().reply.take().unwrap_or_else(Reply::timeout))
    }

    /// Waits until `is_done`, for at most `within`.
    pub(crate) fn await_state(
        &mut self,
        within: Span,
        is_done: impl Fn(&Cluster<'_>) -> bool,
    ) -> Result<(), Halt> {
        if is_done(&self.sim) {
            self.check()
        } else {
            self.run_to(self.sim.now().after(within), is_done).map(drop)
        }
    }
}
