//! Reads back all that clients have written.

use super::on_key;
use crate::admin_client::tasks::{clients, state};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::{Job, USERS};
use crate::workload::{Probe, leases, queues};
use seaworthy_checker::record::{Action, ReadKind};
use seaworthy_node::ClientOperation;
use seaworthy_runner::{Caveat, WarningKind};
use sim_core::ProcessId;

/// The maximum number of distinct queries that the admin client repeats at the end.
const QUERIES_MAX: usize = 32;

const LAGGING_PROXY: &str =
    "stale reads through a proxy cannot show a write that only some replicas have lost";

impl AdminClient<'_, '_> {
    /// Reads everything from one node, and waits for the others. It also reads everything from each other
    /// node that serves reads, unless that is a replica with a state.
    ///
    /// Only a cluster that `has_settled` must have equal states. Its queue is not drained before, because a
    /// deposed leader would then deliver the messages that the cluster has lost.
    ///
    /// The leases come last, because their many reads would give a stale node the time to catch up. They
    /// cannot wait for the check of their expiry: by then, a lost lease looks like an expired one.
    pub(super) fn read_back(&mut self, probe: &Probe, has_settled: bool) -> Result<(), Outage> {
        let first = self.retry_on_any(|admin, node| Ok(admin.read_all(node, has_settled)?.map(|()| node)))?;
        // A ping with stale reads waits for the probe, which an unsettled cluster may still lose.
        if has_settled || !self.server.has_stale_reads {
            self.await_nodes(probe)?;
        }
        if has_settled && self.server.offer.is_queue() {
            queues::drain(self, probe)?;
        }
        // A read of a permission needs a login, which is dear. One node is enough to show that one is lost.
        self.read_permissions(if has_settled { vec![first] } else { self.nodes.clone() })?;

        let has_states = self.server.offer.offers(ClientOperation::State);
        let mut others = self.nodes.clone();
        if has_states {
            others.retain(|node| !self.replicas.contains(node));
        }
        if has_states && has_settled {
            self.compare_replicas()?;
        }

        for node in others.into_iter().filter(|node| *node != first) {
            if let Attempt::Failed(refusal) = self.read_all(node, has_settled)? {
                self.reads.get_or_default(node).refusal = Some(refusal);
            }
        }

        leases::read_back(self)
    }

    /// Lets each of these nodes say what each user may do, if the run has users.
    fn read_permissions(&mut self, nodes: Vec<ProcessId>) -> Result<(), Outage> {
        if !clients(self.driver).tallies.has(ClientOperation::Permit) {
            return Ok(());
        }
        for node in nodes {
            for user in 0..USERS.len() as u64 {
                // A follower may refuse.
                drop(self.read(&Job::on_permission(user, Action::Get), node)?);
            }
        }
        Ok(())
    }

    pub(super) fn read_all(&mut self, node: ProcessId, has_settled: bool) -> Result<Attempt<()>, Outage> {
        let is_log = self.server.offer.is_log();
        if (is_log || self.server.has_stale_reads)
            && let Attempt::Failed(refusal) = self.await_caught_up(node)?
        {
            return Ok(Attempt::Failed(refusal));
        }

        // A proxy may pass the next read to a replica that has not caught up.
        let may_lag = self.server.has_stale_reads && !state(self.driver).layout[node].role.votes;
        if may_lag {
            self.driver.warn(Caveat::of_server(WarningKind::LimitedClient, None, LAGGING_PROXY));
        }
        let kind = if may_lag { ReadKind::Local } else { ReadKind::Log };

        let offer = &self.server.offer;
        let mut reads = if is_log {
            vec![self.knowledge().log.final_read(offer, !may_lag)]
        } else {
            let keys = clients(self.driver).keys.clone().into_iter();
            keys.map(|(key, name)| on_key(key, name, Action::Get, kind)).collect()
        };
        if clients(self.driver).tallies.has(ClientOperation::Transact) {
            reads.push(Job::Transact(Job::read_of_transaction_keys()));
        }
        let queries = clients(self.driver).queries.iter().take(QUERIES_MAX).cloned();
        reads.extend(queries.map(|query| on_key(0, None, Action::Query(query), kind)));

        if may_lag && has_settled && self.nodes.contains(&node) {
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
