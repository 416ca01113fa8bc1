//! Puts the checks of a healed cluster in order.

use super::{Breach, Outage, Probe, Service};

impl Service<'_, '_> {
    /// Checks the nodes of a healed cluster, which has taken the write of `probe`.
    ///
    /// A proxy or a worker gets the time for its `after_start` before it is checked. A replica that serves
    /// clients gets that time afterwards, because its earliest answers are the likeliest to be stale.
    pub(in crate::cluster) fn check_healed(&mut self, probe: &Probe) -> Result<Option<Breach>, Outage> {
        self.is_healed = true;
        let nodes = self.required_nodes();
        let mut first = nodes.clone();
        first.retain(|node| self.inner_nodes.contains(node) || !self.replicas.contains(node));
        self.await_after_start(&first)?;

        let mut reads_began = self.driver.sim.now();
        self.read_back(probe)?;
        self.await_after_start(&nodes)?;

        // A late command may have changed what the cluster serves.
        if self.has_after_start_run_since(reads_began) {
            let probe = self.await_write()?;
            reads_began = self.driver.sim.now();
            self.reads.clear();
            self.read_back(&probe)?;

            // A node may have exited meanwhile.
            self.await_after_start(&nodes)?;
            self.await_nodes(&probe)?;
        }

        // These checks come last, because their writes replace the values of the run.
        if let Some(breach) = self.find_breach()? {
            return Ok(Some(breach));
        }

        self.warn_of_refusals();
        self.warn_of_overdue(reads_began);
        Ok(None)
    }
}
