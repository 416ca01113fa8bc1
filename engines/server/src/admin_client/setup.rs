//! Sets up a new cluster: waits for the `setup` hooks, and then runs the client's `Setup`.

use super::tasks::{operate, state};
use super::{AdminClient, Attempt, Outage};
use crate::commands::{Occasion, first_and_last};
use crate::task::{Job, Reply, Task};
use seaworthy_node::ClientOperation;
use sim_core::Span;

impl AdminClient<'_, '_> {
    pub(crate) fn set_up(&mut self) -> Result<(), Outage> {
        let for_commands = self.server.server.time_for(&Occasion::Setup);
        self.with_more_time(for_commands, Self::await_commands)?;
        if !self.server.offer.offers(ClientOperation::Setup) {
            return Ok(());
        }

        let Some(limit) = self.server.setup_limit else {
            return self.retry_on_any(|admin, node| admin.attempt(Job::Setup, node)).map(drop);
        };
        // Each node may drop a request in silence before the cluster has a leader.
        let limit = limit.max(self.limit);
        let for_round = limit.times(self.candidates.len() as u64);
        self.with_more_time(for_round, |admin| admin.set_up_through_client(limit))
    }

    fn with_more_time<T>(&mut self, more: Span, wait: impl FnOnce(&mut Self) -> T) -> T {
        let usual = self.wait_limit;
        self.wait_limit = usual.plus(more);
        let result = wait(self);
        self.wait_limit = usual;
        result
    }

    fn await_commands(&mut self) -> Result<(), Outage> {
        self.retry(None, |admin| {
            let cluster = &*state(admin.driver);
            let mut reasons = Vec::new();
            for (node, setup) in &cluster.commands.open_setups {
                reasons.push(setup.obstacle.text.as_str());
                // The setup may depend on the start of its node, or on its `after_start`.
                reasons
                    .extend(cluster.nodes[node.index()].obstacle.as_ref().map(|other| other.text.as_str()));
            }
            Ok(if reasons.is_empty() { Attempt::Served(()) } else { Attempt::Failed(reasons.join("; ")) })
        })
    }

    fn set_up_through_client(&mut self, limit: Span) -> Result<(), Outage> {
        self.last_operation = Some(Job::Setup.name().into());
        let mut first: Option<String> = None;
        let result = self.retry_on_any(|admin, node| {
            let reply = operate(admin.driver, Task::new(Job::Setup, node, limit))?;
            // Every server refuses connections at first, which explains nothing.
            if let Reply::NoEffect(error) | Reply::Unknown(error) = &reply {
                first.get_or_insert_with(|| error.clone());
            }
            Ok(Attempt::from(reply).map(drop))
        });

        match (result, first) {
            (Err(Outage::Unserved { node, error }), Some(first)) => {
                Err(Outage::Unserved { node, error: first_and_last(&first, &error) })
            }
            (result, _) => result,
        }
    }
}
