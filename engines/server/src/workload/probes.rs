//! Writes a *probe*, a new value of the admin client, and reads it through each node.

use super::keys::{self, Key};
use super::{BEHIND, Probe, Store, dispatch, logs, own_commands, queues};
use crate::admin_client::tasks::{ask_last, clients, state};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::{CallKind, Job, Reply};
use seaworthy_record::record::Bytes;
use sim_core::ProcessId;

impl AdminClient<'_, '_> {
    /// Waits until the cluster is set up and takes a write.
    pub(crate) fn await_write(&mut self) -> Result<Probe, Outage> {
        if !clients(self.driver).is_set_up {
            self.set_up()?;
        }
        clients(self.driver).is_set_up = true;

        let probe = self.write()?;
        state(self.driver).false_start = None;
        Ok(probe)
    }

    /// Waits until every node answers.
    pub(crate) fn await_nodes(&mut self, probe: &Probe) -> Result<(), Outage> {
        for node in self.nodes.clone() {
            self.retry(Some(node), |admin| admin.ping(node, probe))?;
        }
        for node in self.inner_nodes.clone() {
            self.retry(Some(node), |admin| admin.ping_inner_node(node))?;
        }
        Ok(())
    }

    pub(crate) fn write(&mut self) -> Result<Probe, Outage> {
        let store = Store::of(&self.server.offer);
        if store == Store::Nothing {
            self.retry_on_any(|admin, node| admin.attempt(Job::Ping, node))?;
            return Ok(Probe { value: Bytes::default(), read: Job::Ping });
        }

        let next = self.knowledge().log.next_position();
        let (value, position) = self.write_new_value()?;
        let read = match (store, position) {
            (Store::Keys | Store::Nothing, _) => Key::probe().get(keys::read_kind(self.server)),
            (Store::Queue, _) => queues::DEQUEUE,
            (Store::Log, Some(position)) => logs::read(position),
            (Store::Log, None) => return logs::locate(self, value, next),
        };
        Ok(Probe { value, read })
    }

    /// Makes the cluster commit a further entry. With a test's own model, that is the last command, which the
    /// server may reject.
    pub(crate) fn add_entry(&mut self) -> Result<(), Outage> {
        if own_commands::served_kinds(self).contains(&CallKind::Execute) {
            return own_commands::await_command(self).map(drop);
        }

        let probe = self.write()?;
        // A queue may refuse messages when it is full.
        if self.server.offer.is_queue() {
            self.retry_on_any(|admin, node| admin.read_probe(&probe, node))?;
        }
        Ok(())
    }

    /// Returns the value that the cluster has acknowledged, and its position if the client reports one.
    pub(super) fn write_new_value(&mut self) -> Result<(Bytes, Option<u64>), Outage> {
        self.retry_on_any(|admin, node| {
            let value = admin.knowledge().new_value();
            let write = dispatch::write(&Key::probe(), value.clone(), &admin.server.offer);
            Ok(admin.attempt(write, node)?.map(|served| (value, served.position)))
        })
    }

    /// Writes through another node if one takes writes. A node may remember a write that it has passed on,
    /// and show it before it has the earlier ones.
    pub(crate) fn write_elsewhere(&mut self, node: ProcessId) -> Result<Probe, Outage> {
        ask_last(&mut self.candidates, &|other| other == node);
        self.write()
    }

    /// Sees whether a node answers. One that leaves reads to the leader must answer what else it is asked.
    pub(crate) fn ping(&mut self, node: ProcessId, probe: &Probe) -> Result<Attempt<()>, Outage> {
        // A dequeue could take a message that a step expects.
        let job = if self.server.offer.is_queue() {
            queues::write(self.knowledge().new_value())
        } else {
            probe.read.clone()
        };
        Ok(match self.ask(job, node)? {
            // A node may answer such a read before it has joined the cluster.
            Reply::Served(served) if self.server.has_stale_reads && served.value().is_none() => {
                Attempt::Failed(BEHIND.into())
            }
            Reply::Served(_) => Attempt::Served(()),
            Reply::NoEffect(error) => self.ping_without_read(node, error)?,
            Reply::Unconnected(error) | Reply::Unknown(error) => Attempt::Failed(error),
        })
    }

    /// Waits until some node serves a read of `probe`. With a test's own model, that is only a ping, so the
    /// last query and the last command are repeated too.
    pub(crate) fn await_read(&mut self, probe: &Probe) -> Result<(), Outage> {
        self.retry_on_any(|admin, node| admin.read_probe(probe, node))?;
        own_commands::await_any_node(self)
    }

    fn read_probe(&mut self, probe: &Probe, node: ProcessId) -> Result<Attempt<()>, Outage> {
        let attempt = self.attempt(probe.read.clone(), node)?;
        if self.server.offer.is_queue()
            && let Attempt::Served(served) = &attempt
        {
            queues::consume(self, served, node)?;
        }
        Ok(attempt.map(drop))
    }

    /// Returns the kinds of call that each node must answer.
    pub(crate) fn kinds_for_each_node(&mut self) -> Vec<CallKind> {
        let mut kinds = own_commands::served_kinds(self);
        match Store::of(&self.server.offer) {
            Store::Keys | Store::Log => kinds.extend([CallKind::Write, CallKind::Read]),
            // A dequeue would take a message.
            Store::Queue => kinds.push(CallKind::Write),
            Store::Nothing => {}
        }
        kinds
    }
}
