//! Drains a queue, and decides when a message that has not come is lost.
//!
//! An empty queue proves nothing, because a consumer may hold a message until its connection ends or a
//! timeout passes. So the admin client resets the connections of all clients, and keeps asking all nodes.
//! Only a whole wait without progress, in which no call can have taken a message unseen, shows a loss.

use super::Probe;
use crate::admin_client::tasks::{clients, state};
use crate::admin_client::{AdminClient, Attempt, Outage, PAUSE_MIN, WAIT_LIMIT_MIN, longer};
use crate::task::{Job, Served};
use seaworthy_checker::record::Directive;
use seaworthy_node::ClientOperation;
use seaworthy_runner::{Caveat, WarningKind};
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId};

const DEQUEUE: Job = Job::Dequeue { is_final: true };

/// How often the admin client begins to wait for the missing messages.
const WAITS_MAX: u32 = 5;

/// The most rounds of dequeues in a row that bring messages, but no missing one.
const IDLE_ROUNDS_MAX: u32 = 300;

/// Returns the warning about missing messages that are not known to be lost.
fn not_lost(why: &str) -> Caveat {
    let what = format!("confirmed messages are missing, but do not count as lost: {why}");
    Caveat::of_server(WarningKind::MissingMessages, None, what)
}

impl AdminClient<'_, '_> {
    /// Tries to take the admin client's first messages out again, so that the steps begin with an empty
    /// queue.
    pub(super) fn remove_probes(&mut self) -> Result<(), Outage> {
        for node in self.candidates.clone() {
            for _ in 0..clients(self.driver).probes {
                let attempt = self.attempt(Job::Dequeue { is_final: false }, node)?;
                let Attempt::Served(served) = attempt else { break };
                if !self.consume(&served, node)? {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Takes all messages, and lets the oracle report those that are lost.
    pub(super) fn drain(&mut self, probe: &Probe) -> Result<(), Outage> {
        self.driver.annotate(MarkKind::Check, "end: drain the queue");
        if let Some(reason) = self.await_messages(probe)? {
            self.driver.warn(not_lost(reason));
            return Ok(());
        }

        self.driver.direct(Directive::QueueDrained);
        let (missing, excused) = self.missing();
        if (1..=excused).contains(&missing) {
            self.driver.warn(not_lost("a `Dequeue` with an unknown outcome may have removed each"));
        }
        Ok(self.driver.check()?)
    }

    fn missing(&self) -> (u64, u64) {
        self.driver.sim.observer().judge.missing_messages()
    }

    fn lacks_messages(&self) -> bool {
        let (missing, excused) = self.missing();
        missing > excused
    }

    /// Waits for the missing messages. Returns why some of them could still come, if they could.
    fn await_messages(&mut self, probe: &Probe) -> Result<Option<&'static str>, Outage> {
        if !self.take_all()? {
            let what = "the queue never became empty: removed messages kept coming again";
            self.driver.warn(Caveat::of_server(WarningKind::SuspiciousAnswer, None, what));
        }
        for _ in 0..WAITS_MAX {
            if !self.lacks_messages() {
                return Ok(None);
            }
            self.reset_clients(probe)?;
            // Such a connection may end too late in the wait.
            let is_half_open = self
                .client_links()
                .into_iter()
                .any(|(client, node)| self.driver.sim.has_half_open_connection_to(node, client));

            if self.wait_for_progress()? {
                let reason = "a node had not noticed that a client connection had ended";
                return Ok((is_half_open && self.lacks_messages()).then_some(reason));
            }
        }
        Ok(self.lacks_messages().then_some("calls kept failing, or the queue never became empty"))
    }

    /// Takes messages until none is missing, or no missing message arrives within the time limit. Returns
    /// false as soon as the wait can prove nothing.
    fn wait_for_progress(&mut self) -> Result<bool, Outage> {
        let wait_limit = self.wait_limit.max(WAIT_LIMIT_MIN);
        let mut deadline = self.driver.sim.now().after(wait_limit);
        let mut pause = PAUSE_MIN;
        while self.lacks_messages() {
            self.driver.advance(pause)?;
            pause = longer(pause);

            let is_last = self.driver.sim.now() >= deadline;
            let before = self.missing();
            if !self.take_all()? || self.may_hold_message {
                return Ok(false);
            }
            if self.missing() < before {
                deadline = self.driver.sim.now().after(wait_limit);
            } else if is_last {
                break;
            }
        }
        Ok(true)
    }

    /// Returns each pair of a client and a node. The admin client counts as a client. So does a node that
    /// does not vote, because a proxy holds messages for its own clients.
    fn client_links(&mut self) -> Vec<(ProcessId, ProcessId)> {
        let nodes = self.driver.scenario.nodes;
        let proxies = state(self.driver).layout.nodes(|node| !node.role.votes);
        let clients = ProcessId::all(self.driver.sim.count()).skip(nodes.into()).chain(proxies);
        let pairs = clients.flat_map(|client| ProcessId::all(nodes).map(move |node| (client, node)));
        pairs.filter(|(client, node)| client != node).collect()
    }

    fn reset_clients(&mut self, probe: &Probe) -> Result<(), Outage> {
        self.driver.annotate(MarkKind::Check, "end: reset the connections that may hold messages");
        for (from, to) in self.client_links() {
            let reset = Fault::ResetConnections { from, to };
            if self.driver.sim.has_effect(&reset) {
                self.driver.inject(&reset)?;
            }
        }

        // The next call on each old connection fails. These are enqueues, which cannot take a message.
        self.await_nodes(probe)?;
        self.write()?;
        self.may_hold_message = false;
        Ok(())
    }

    /// Dequeues until no node has a message. Returns false if only messages that are not missing keep coming.
    fn take_all(&mut self) -> Result<bool, Outage> {
        let mut idle_rounds = 0;
        while idle_rounds < IDLE_ROUNDS_MAX {
            let before = self.missing();
            if !self.take_one()? {
                return Ok(true);
            }
            idle_rounds = if self.missing() < before { 0 } else { idle_rounds + 1 };
        }
        Ok(false)
    }

    /// Takes a message from the first node that has one, and returns whether any has. Some node must serve.
    fn take_one(&mut self) -> Result<bool, Outage> {
        let served = self.retry_on_any(|admin, node| admin.attempt(DEQUEUE, node))?;
        let first = self.candidates[0];
        if self.consume(&served, first)? {
            return Ok(true);
        }

        for node in self.nodes.clone().into_iter().filter(|node| *node != first) {
            if let Attempt::Served(served) = self.read(&DEQUEUE, node)?
                && self.consume(&served, node)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Acknowledges the message of a dequeue, if the client can. Returns whether there is a message.
    pub(super) fn consume(&mut self, dequeued: &Served, node: ProcessId) -> Result<bool, Outage> {
        let Some(message) = dequeued.value() else { return Ok(false) };
        if self.driver.sim.observer().judge.would_cover_missing(&message) {
            return Ok(clients(self.driver).backlog.withhold(message));
        }
        if self.server.offer.offers(ClientOperation::Acknowledge) {
            // A server may keep further messages back until this one is acknowledged.
            let reply = self.ask(Job::Acknowledge(message), node)?;
            self.may_hold_message |= reply.error().is_some();
        }
        Ok(true)
    }
}
