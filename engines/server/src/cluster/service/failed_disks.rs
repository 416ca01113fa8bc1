//! Asks the nodes whose disks have failed, before the restart that could repair their state.
//!
//! Such a node may exit, refuse or stay silent, so no outage counts here. The oracles check what it answers.
//! For example, a node that has stopped applying entries but still serves reads misses the write that the
//! others have just taken.

use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::{CallKind, Job};
use crate::workload::{CHECKED_READS, Demand, Key, Reading};
use seaworthy_node::ClientOperation;
use seaworthy_record::record::Bytes;
use seaworthy_runner::internals::Halt;
use sim_core::{ProcessId, Span};

impl AdminClient<'_, '_> {
    /// Gives calls to each node of `failed` that still runs. Replicas get `within` to agree.
    pub(in crate::cluster) fn ask_failed_nodes(
        &mut self,
        failed: &[ProcessId],
        within: Span,
    ) -> Result<(), Halt> {
        for node in failed.iter().copied() {
            // A node that serves no clients gets its work from one that does.
            let through = if self.nodes.contains(&node) { Some(&node) } else { self.candidates.first() };
            let Some(through) = through.copied() else { continue };
            for ask in [Self::read_from_failed, Self::write_through_failed] {
                if self.driver.sim.is_up(node) {
                    ignore_outage(ask(self, through))?;
                }
            }
        }

        if self.server.offer.offers(ClientOperation::State) && self.server.offer.stores_values() {
            ignore_outage(self.compare_active_replicas(within))?;
        }
        Ok(())
    }

    fn read_from_failed(&mut self, node: ProcessId) -> Result<(), Outage> {
        // Without a quorum of healthy nodes, it is still asked for the older writes.
        if let Some(probe) = ignore_outage(self.write_elsewhere(node))? {
            drop(self.read(&probe.read, node)?);
        }
        drop(self.read_all(node, Reading::AfterDiskError)?);
        self.try_kinds(&CHECKED_READS, node)
    }

    /// Writes a key that no other call writes. If the node acknowledges that, the final reads must find it.
    fn write_through_failed(&mut self, node: ProcessId) -> Result<(), Outage> {
        self.reserve_key(node);
        self.try_kinds(&[CallKind::Write], node)
    }

    /// Makes one attempt for each of these kinds that the cluster has served.
    fn try_kinds(&mut self, kinds: &[CallKind], node: ProcessId) -> Result<(), Outage> {
        for kind in clients(self.driver).served.kinds() {
            if kinds.contains(&kind) {
                drop(self.try_demand(&mut Demand::new(kind, Key::of_node(node)), node)?);
            }
        }
        Ok(())
    }

    /// Compares the replicas that still apply new writes. One that has stopped may rightly show an old state.
    fn compare_active_replicas(&mut self, within: Span) -> Result<(), Outage> {
        // Each node first gets the time to apply what it has stored before its error.
        self.driver.advance(self.server.election_timeout_min())?;
        let before = self.states()?;
        if before.windows(2).all(|pair| pair[0].1 == pair[1].1) {
            return Ok(());
        }

        self.keep_active_nodes(&before)?;
        self.wait_limit = within;
        if self.replicas.len() < 2 || self.await_agreement()? {
            return Ok(());
        }

        // A node may have applied its last entry just then. By now, it has had the time for all of them.
        let before = self.states()?;
        self.keep_active_nodes(&before)?;
        if self.replicas.len() < 2 { Ok(()) } else { self.compare_replicas() }
    }

    /// Makes a write, and goes on with the nodes whose states then differ from those `before`.
    fn keep_active_nodes(&mut self, before: &[(ProcessId, Option<Bytes>)]) -> Result<(), Outage> {
        self.write()?;
        self.driver.advance(self.server.election_timeout_min())?;

        let mut active = self.states()?;
        active.retain(|(node, state)| before.iter().any(|(other, old)| other == node && old != state));
        self.replicas = active.into_iter().map(|(node, _)| node).collect();
        Ok(())
    }

    /// Returns the state of each node that shows one.
    fn states(&mut self) -> Result<Vec<(ProcessId, Option<Bytes>)>, Outage> {
        let mut states = Vec::new();
        for node in self.replicas.clone() {
            if let Attempt::Served(served) = self.attempt(Job::State, node)? {
                states.push((node, served.value()));
            }
        }
        Ok(states)
    }
}

fn ignore_outage<T>(result: Result<T, Outage>) -> Result<Option<T>, Halt> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(Outage::Unserved { .. }) => Ok(None),
        Err(Outage::Halted(halt)) => Err(halt),
    }
}
