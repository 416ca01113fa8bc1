//! Puts the final reads of all data models in order. They read back all that the clients have written.

use super::keys::{permissions, ranges};
use super::{BrokenPromise, Probe, leases, queues, watches};
use crate::admin_client::tasks::{clients, state};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::Job;
use seaworthy_node::ClientOperation;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::record::{Action, Call};
use sim_core::ProcessId;

const LAGGING_PROXY: &str =
    "stale reads through a proxy cannot show a write that only some replicas have lost";

/// When the admin client reads the data back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reading {
    /// From a node whose disk has failed, before its restart.
    AfterDiskError,
    /// At once after the healing.
    Early,
    /// In the settled cluster.
    Settled,
}

impl AdminClient<'_, '_> {
    /// Reads everything from one node, and waits for the others. It also reads everything from each other
    /// node that serves reads, unless that is a replica with a state.
    ///
    /// Only a cluster that `has_settled` must have equal states. Its queue is not drained before, because a
    /// deposed leader would then deliver the messages that the cluster has lost.
    ///
    /// The leases come last, because their many reads would give a stale node the time to catch up. They
    /// cannot wait for the check of their expiry: by then, a lost lease looks like an expired one.
    pub(crate) fn read_back(&mut self, probe: &Probe, has_settled: bool) -> Result<(), Outage> {
        let reading = if has_settled { Reading::Settled } else { Reading::Early };
        let first = self.retry_on_any(|admin, node| Ok(admin.read_all(node, reading)?.map(|()| node)))?;
        // A ping with stale reads waits for the probe, which an unsettled cluster may still lose.
        if has_settled || !self.server.has_stale_reads {
            self.await_nodes(probe)?;
        }
        if has_settled && self.server.offer.is_queue() {
            queues::drain(self, probe)?;
        }
        // A read of a permission needs a login, which is dear. One node is enough to show that one is lost.
        if has_settled {
            permissions::read_back(self, vec![first])?;
        } else if !self.is_brief() {
            permissions::read_back(self, self.nodes.clone())?;
        }

        let has_states = self.server.offer.offers(ClientOperation::State);
        let mut others = self.nodes.clone();
        if has_states {
            others.retain(|node| !self.replicas.contains(node));
        }
        if has_states && has_settled {
            self.compare_replicas()?;
        }

        for node in others.into_iter().filter(|node| *node != first) {
            if let Attempt::Failed(refusal) = self.read_all(node, reading)? {
                self.reads.get_or_default(node).refusal = Some(refusal);
            }
        }

        leases::read_back(self)
    }

    /// Waits for what a healed cluster must do after a while: its leases expire, and its watches report.
    /// Returns the first of these promises that it has not kept in time.
    pub(crate) fn await_promises(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        if !self.is_brief()
            && let Some(broken) = leases::await_expiry(self)?
        {
            return Ok(Some(broken));
        }
        // The watches come last, so that they must pass the expiry of each lease.
        watches::await_reports(self)
    }

    /// Makes the final reads through one node. The attempt fails if the node refuses one.
    pub(crate) fn read_all(&mut self, node: ProcessId, reading: Reading) -> Result<Attempt<()>, Outage> {
        // A node that lags may end a read of the log early, or give a stale value. That would hide a loss.
        if (self.server.offer.is_log() || self.server.has_stale_reads)
            && let Attempt::Failed(refusal) = self.await_caught_up(node)?
        {
            return Ok(Attempt::Failed(refusal));
        }

        // A proxy may pass the next read to a replica that has not caught up.
        let may_lag = self.server.has_stale_reads && !state(self.driver).layout[node].role.votes;
        if may_lag {
            self.driver.warn(RunWarning::of_server(WarningKind::LimitedClient, None, LAGGING_PROXY));
        }

        let offer = &self.server.offer;
        let tallies = clients(self.driver).tallies.clone();
        let mut reads = self.knowledge().final_reads(offer, &tallies, may_lag);
        if self.is_brief() && reading == Reading::Early {
            let keys = &self.knowledge().keys;
            reads.retain(|read| match read {
                Job::Key(Call { key, action: Action::Get, .. }) => keys.is_doubtful(*key),
                _ => true,
            });
        } else if self.is_brief() && !may_lag {
            ranges::spare_gets(self, &mut reads, node)?;
        }

        if may_lag && reading == Reading::Settled && self.nodes.contains(&node) {
            match self.await_latest_writes(reads, node)? {
                Attempt::Served(overdue) => reads = overdue,
                Attempt::Failed(refusal) => return Ok(Attempt::Failed(refusal)),
            }
        }

        for job in &reads {
            let current = |admin: &mut Self| admin.knowledge().log.updated(job, offer);
            if let Attempt::Failed(refusal) = self.read_with(&current, node)? {
                return Ok(Attempt::Failed(refusal));
            }
        }
        Ok(Attempt::Served(()))
    }
}
