//! Waits for the `after_start` hooks. A cluster may serve before those commands have succeeded.

use super::tasks::{layout, needs_supervision, state, state_in, supervise_with_new_members};
use super::{AdminClient, PAUSE_MAX, longer};
use crate::commands::{Obstacle, Occasion};
use seaworthy_record::text::escaped;
use seaworthy_runner::Cluster;
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, VirtualTime};

pub(crate) const UNFINISHED: &str = "the hook `after_start` has not succeeded";
const TOO_LATE: &str = "the hook `after_start` has succeeded only after the last reads began";

impl AdminClient<'_, '_> {
    /// Waits for the commands on all nodes. Returns the first node on which they have not succeeded in time,
    /// with the reason.
    pub(crate) fn find_unready_node(&mut self) -> Result<Option<(ProcessId, Obstacle)>, Halt> {
        self.await_after_start(&self.required_nodes())?;
        Ok(self.overdue.first().map(|node| (*node, why_not_ready(self.driver, *node))))
    }

    /// Waits until the commands have succeeded on each of these nodes that has any. A node becomes overdue if
    /// its wait runs out, and later waits skip it.
    pub(crate) fn await_after_start(&mut self, nodes: &[ProcessId]) -> Result<(), Halt> {
        let mut awaited = self.nodes_with_after_start(nodes);
        awaited.retain(|node| !self.overdue.contains(node));
        let driver = &mut *self.driver;
        let deadline = driver.sim.now().after(self.wait_limit);
        let mut pause = self.server.election_timeout_min().min(PAUSE_MAX);

        loop {
            // Each node counts on its own, because nodes with `may_exit` may never all be ready at once.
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
            let rest = deadline.since(driver.sim.now());
            driver.await_state(pause.min(rest), &|sim| is_any_ready(sim) || !needs_supervision(sim))?;
            pause = longer(pause);
        }
    }

    /// Returns whether a command may have run on any node since this time.
    pub(crate) fn has_after_start_run_since(&mut self, time: VirtualTime) -> bool {
        let nodes = self.nodes_with_after_start(&self.required_nodes());
        nodes.into_iter().any(|node| ready_since(&self.driver.sim, node).is_none_or(|ready| ready > time))
    }

    /// Names in the timeline the running members whose commands have not succeeded, because that may explain
    /// a failure. The failure's error is the wrong place for this hint: it is part of the signature.
    pub(crate) fn mark_unfinished_after_start(&mut self) {
        let mut nodes = self.nodes_with_after_start(&self.required_nodes());
        nodes.retain(|node| self.driver.sim.is_up(*node) && !is_ready(&self.driver.sim, *node));

        for node in nodes {
            let text = escaped(&why_not_ready(self.driver, node).describe(node));
            self.driver.annotate(MarkKind::Check, format_args!("end: {text}"));
        }
    }

    fn nodes_with_after_start(&mut self, among: &[ProcessId]) -> Vec<ProcessId> {
        let layout = layout(self.driver);
        let mut nodes = layout.nodes(|node| self.server.server.has_command_on(node, &Occasion::AfterStart));
        nodes.retain(|node| among.contains(node));
        nodes
    }

    /// Warns about each overdue node, unless it was ready throughout the last reads. The run passes, because
    /// a command may fail when its work is already done.
    pub(crate) fn warn_of_overdue(&mut self, reads_began: VirtualTime) {
        for node in self.overdue.iter().copied() {
            let obstacle = match ready_since(&self.driver.sim, node) {
                Some(ready) if ready <= reads_began => continue,
                Some(_) => Obstacle::new(TOO_LATE),
                None => why_not_ready(self.driver, node),
            };

            // An inconclusive obstacle causes a warning in every run, even without a liveness check.
            if !obstacle.is_inconclusive {
                self.driver.warn(obstacle.warning(node));
            }
        }
    }
}

/// Returns when the commands have succeeded on a node, if it has run ever since.
fn ready_since(sim: &Cluster<'_>, node: ProcessId) -> Option<VirtualTime> {
    state_in(sim)?.nodes[node.index()].ready_since
}

fn is_ready(sim: &Cluster<'_>, node: ProcessId) -> bool {
    ready_since(sim, node).is_some()
}

fn why_not_ready(driver: &mut Driver<'_>, node: ProcessId) -> Obstacle {
    state(driver).node(node).obstacle.clone().unwrap_or_else(|| Obstacle::new(UNFINISHED))
}
