//! Waits for the table's `after_start`. A cluster may serve before those commands have succeeded.

use super::{Breach, Outage, Probe, Service};
use crate::cluster::operator::{
    doubt, layout, needs_supervision, page, supervise_with_new_members, with_obstacle,
};
use crate::commands::{CommandLog, Obstacle, Occasion};
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::internals::Halt;
use seaworthy_text::escaped;
use sim_core::{ProcessId, VirtualTime};

const UNFINISHED: &str = "the table's `after_start` has not succeeded";

impl Service<'_, '_> {
    /// Ends the run without a verdict, unless the commands succeed on all nodes of a new cluster.
    pub(in crate::cluster) fn require_after_start(&mut self) -> Result<(), Halt> {
        let nodes = self.nodes_with_after_start();
        self.await_after_start(&nodes)?;
        let Some(node) = self.overdue.first().copied() else { return Ok(()) };

        let why = with_obstacle(self.driver, UNFINISHED.into());
        doubt(self.driver, node, why.clone());
        Err(self.driver.impossible(escaped(&why)))
    }

    /// Checks the nodes of a healed cluster, which has taken the write of `probe`.
    ///
    /// A proxy or a worker gets the time for its commands before it is checked. A replica that serves
    /// clients gets that time afterwards, because its earliest answers are the likeliest to be stale.
    pub(in crate::cluster) fn check_healed(&mut self, probe: &Probe) -> Result<Option<Breach>, Outage> {
        let nodes = self.nodes_with_after_start();
        let mut first = nodes.clone();
        first.retain(|node| self.inner_nodes.contains(node) || !self.replicas.contains(node));
        self.await_after_start(&first)?;

        let began = self.driver.sim.now();
        self.read_back(probe)?;
        if let Some(breach) = self.find_breach()? {
            return Ok(Some(breach));
        }
        self.await_after_start(&nodes)?;

        // A command that has run since the reads began may have changed what the cluster serves.
        let was_ready =
            |node: &ProcessId| ready_since(&self.driver.sim, *node).is_some_and(|time| time <= began);
        if !nodes.iter().all(was_ready) {
            let probe = self.await_write()?;
            self.read_back(&probe)?;
            self.await_after_start(&nodes)?;
        }

        self.warn_of_refusals();
        self.warn_of_overdue();
        Ok(None)
    }

    /// Waits until the commands have succeeded on each of these nodes. Only one wait for a node can run out.
    pub(super) fn await_after_start(&mut self, nodes: &[ProcessId]) -> Result<(), Halt> {
        let mut awaited = self.nodes_with_after_start();
        awaited.retain(|node| nodes.contains(node) && !self.overdue.contains(node));
        let driver = &mut *self.driver;
        let deadline = driver.sim.now().after(self.patience);

        loop {
            // Nodes that may exit need never be ready at the same time.
            awaited.retain(|node| !is_ready(&driver.sim, *node));
            if awaited.is_empty() || driver.sim.now() >= deadline {
                self.overdue.extend(awaited);
                return Ok(());
            }

            supervise_with_new_members(driver)?;
            let is_any_ready = |sim: &Cluster<'_>| awaited.iter().any(|node| is_ready(sim, *node));
            let rest = deadline.since(driver.sim.now());
            driver.await_state(rest, &|sim| is_any_ready(sim) || needs_supervision(sim))?;

            // A supervisor pauses before it starts a node again.
            driver.await_state(self.server.election_timeout_min(), &|sim| {
                is_any_ready(sim) || !needs_supervision(sim)
            })?;
        }
    }

    fn nodes_with_after_start(&mut self) -> Vec<ProcessId> {
        let layout = layout(self.driver);
        let mut nodes = layout.nodes(|node| self.server.server.has_command_on(node, &Occasion::AfterStart));
        nodes.retain(|node| self.nodes.contains(node) || self.inner_nodes.contains(node));
        nodes
    }

    /// Gives a caveat for each overdue node that is still not ready. The run passes, because a command may
    /// fail when its work is already done.
    fn warn_of_overdue(&mut self) {
        let unfinished = Obstacle { text: UNFINISHED.into(), ..Obstacle::default() };
        for node in self.overdue.iter().copied() {
            let obstacle =
                page::<CommandLog>(self.driver).obstacles.get(&node).unwrap_or(&unfinished).clone();
            // A doubtful obstacle has its caveat in each run, also without a liveness check.
            if !obstacle.is_doubtful && !is_ready(&self.driver.sim, node) {
                self.driver.warn(escaped(&obstacle.describe(node)));
            }
        }
    }
}

/// Returns when the commands have succeeded on a node, if it has run ever since.
pub(super) fn ready_since(sim: &Cluster<'_>, node: ProcessId) -> Option<VirtualTime> {
    sim.notebook::<Notebook>()?.page::<CommandLog>()?.ready.get(&node).copied()
}

fn is_ready(sim: &Cluster<'_>, node: ProcessId) -> bool {
    ready_since(sim, node).is_some()
}
