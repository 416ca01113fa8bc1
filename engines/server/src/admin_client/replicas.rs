//! Collects the states of the replicas, which must become equal.

use super::{AdminClient, Attempt, Outage};
use crate::task::Job;
use seaworthy_record::record::Directive;

impl AdminClient<'_, '_> {
    pub(crate) fn compare_replicas(&mut self) -> Result<(), Outage> {
        self.hurry(Self::await_agreement)?;
        self.driver.direct(Directive::CompareReplicas(self.replicas.clone()));
        Ok(self.driver.check()?)
    }

    /// Asks the nodes for their states until these are equal. Returns whether that happens in time.
    pub(crate) fn await_agreement(&mut self) -> Result<bool, Outage> {
        let nodes = self.replicas.clone();
        let agreed = self.retry(None, |admin| {
            for node in nodes.iter().copied() {
                admin.retry(Some(node), |admin| admin.attempt(Job::State, node))?;
            }
            let agree = admin.driver.sim.observer().judge.replicas_agree(&nodes);
            Ok(if agree { Attempt::Served(()) } else { Attempt::Failed(String::new()) })
        });

        match agreed {
            Ok(()) => Ok(true),
            Err(Outage::Unserved { node: None, .. }) => Ok(false),
            Err(outage) => Err(outage),
        }
    }
}
