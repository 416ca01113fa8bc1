//! Drains a queue, and decides when a message that has not come is lost.
//!
//! An empty queue proves nothing, because a consumer may hold a message until its connection ends or a
//! timeout passes. So the admin client resets the connections of all clients, and keeps asking all nodes.
//! Only a whole wait without progress, in which no call can have taken a message unseen, shows a loss.

use super::{DEQUEUE, FINAL_DEQUEUE};
use crate::admin_client::tasks::state;
use crate::admin_client::{AdminClient, Attempt, Outage, PAUSE_MAX, PAUSE_MIN, WAIT_LIMIT_MIN, longer};
use crate::task::{Job, Served};
use crate::workload::Probe;
use seaworthy_node::ClientOperation;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::record::Directive;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId};

/// How often the admin client begins to wait for the missing messages.
const WAITS_MAX: u32 = 5;

/// The most rounds of dequeues in a row that bring messages, but no missing one.
const IDLE_ROUNDS_MAX: u32 = 300;

const NEVER_EMPTY: &str = "the queue does not become empty, because the same messages keep coming again";

/// Returns the warning about missing messages that are not known to be lost.
fn not_lost(why: &str) -> RunWarning {
    let what = format!("confirmed messages are missing, but do not count as lost: {why}");
    RunWarning::of_server(WarningKind::MissingMessages, None, what)
}

/// The confirmed messages that have not come. The order compares `count` first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Missing {
    pub(super) count: u64,
    /// The number of messages that dequeues with an unknown outcome may have removed.
    pub(super) excused: u64,
}

impl Missing {
    /// Returns whether a message is lost, unless it still comes.
    pub(super) const fn is_unexplained(self) -> bool {
        self.count > self.excused
    }

    /// Returns whether messages are missing, but dequeues may have removed them all.
    pub(super) const fn is_excused(self) -> bool {
        self.count > 0 && !self.is_unexplained()
    }
}

/// What has become of the message of one of the admin client's dequeues.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delivery {
    /// There is none, or only one that the admin client has left unacknowledged before.
    Nothing,
    Taken,
    /// Its acknowledgement has failed, so the connection may still hold it.
    Unacknowledged,
}

/// Tries to take the admin client's first messages out again, so that the steps begin with an empty queue.
pub(crate) fn remove_probes(admin: &mut AdminClient<'_, '_>) -> Result<(), Outage> {
    for node in admin.candidates.clone() {
        for _ in 0..admin.knowledge().probes {
            let Attempt::Served(served) = admin.attempt(DEQUEUE, node)? else { break };
            if consume(admin, &served, node)? == Delivery::Nothing {
                break;
            }
        }
    }
    Ok(())
}

/// Acknowledges the message of a dequeue, if the client can.
pub(crate) fn consume(
    admin: &mut AdminClient<'_, '_>,
    dequeued: &Served,
    node: ProcessId,
) -> Result<Delivery, Outage> {
    let Some(message) = dequeued.value() else { return Ok(Delivery::Nothing) };
    if admin.driver.sim.observer().judge.would_cover_missing(&message) {
        let is_new = admin.knowledge().queue.withhold(message);
        return Ok(if is_new { Delivery::Taken } else { Delivery::Nothing });
    }
    if !admin.server.offer.offers(ClientOperation::Acknowledge) {
        return Ok(Delivery::Taken);
    }

    // A server may keep further messages back until this one is acknowledged.
    let reply = admin.ask(Job::Acknowledge(message), node)?;
    Ok(if reply.error().is_some() { Delivery::Unacknowledged } else { Delivery::Taken })
}

/// Takes all messages, and lets the oracle report those that are lost.
pub(crate) fn drain(admin: &mut AdminClient<'_, '_>, probe: &Probe) -> Result<(), Outage> {
    admin.driver.annotate(MarkKind::Check, "end: drain the queue");
    let mut drain = Drain { admin, unknown_outcomes: 0, has_failed_acknowledgement: false };
    if let Some(reason) = drain.await_messages(probe)? {
        drain.admin.driver.warn(not_lost(reason));
        return Ok(());
    }

    drain.admin.driver.direct(Directive::QueueDrained);
    if drain.missing().is_excused() {
        drain.admin.driver.warn(not_lost("a `Dequeue` with an unknown outcome may have removed each"));
    }
    Ok(drain.admin.driver.check()?)
}

/// A drain in progress.
struct Drain<'a, 'r, 's> {
    admin: &'a mut AdminClient<'r, 's>,
    /// The admin client's number of unknown outcomes at the last reset of connections.
    unknown_outcomes: u64,
    /// Whether an acknowledgement has failed since then.
    has_failed_acknowledgement: bool,
}

impl Drain<'_, '_, '_> {
    fn missing(&self) -> Missing {
        let (count, excused) = self.admin.driver.sim.observer().judge.missing_messages();
        Missing { count, excused }
    }

    /// Returns whether a call may have left a message with its connection since the last reset.
    const fn may_hold_message(&self) -> bool {
        self.has_failed_acknowledgement || self.admin.unknown_outcomes > self.unknown_outcomes
    }

    /// Waits for the missing messages. Returns why some of them could still come, if they could.
    fn await_messages(&mut self, probe: &Probe) -> Result<Option<&'static str>, Outage> {
        self.await_empty()?;
        for _ in 0..WAITS_MAX {
            if !self.missing().is_unexplained() {
                return Ok(None);
            }
            self.reset_clients(probe)?;
            // Such a connection may end too late in the wait.
            let is_half_open = self
                .client_links()
                .into_iter()
                .any(|(client, node)| self.admin.driver.sim.has_half_open_connection_to(node, client));

            if self.wait_for_progress()? {
                let reason = "a node had not noticed that a client connection had ended";
                return Ok((is_half_open && self.missing().is_unexplained()).then_some(reason));
            }
        }
        Ok(self.missing().is_unexplained().then_some("calls kept failing, or the queue never became empty"))
    }

    /// Takes messages until the queue is empty. Even one that delivers messages again must get there in time.
    fn await_empty(&mut self) -> Result<(), Outage> {
        let deadline = self.admin.driver.sim.now().after(self.admin.wait_limit);
        let mut pause = PAUSE_MAX;
        loop {
            let is_last = self.admin.driver.sim.now() >= deadline;
            if self.take_all()? {
                return Ok(());
            }
            if is_last {
                return Err(Outage::Unserved { node: None, error: NEVER_EMPTY.into() });
            }

            self.admin.driver.advance(pause)?;
            pause = pause.times(2);
        }
    }

    /// Takes messages until none is missing, or no missing message arrives within the time limit. Returns
    /// false as soon as the wait can prove nothing.
    fn wait_for_progress(&mut self) -> Result<bool, Outage> {
        let wait_limit = self.admin.wait_limit.max(WAIT_LIMIT_MIN);
        let mut deadline = self.admin.driver.sim.now().after(wait_limit);
        let mut pause = PAUSE_MIN;
        while self.missing().is_unexplained() {
            self.admin.driver.advance(pause)?;
            pause = longer(pause);

            let is_last = self.admin.driver.sim.now() >= deadline;
            let before = self.missing();
            if !self.take_all()? || self.may_hold_message() {
                return Ok(false);
            }
            if self.missing() < before {
                deadline = self.admin.driver.sim.now().after(wait_limit);
            } else if is_last {
                break;
            }
        }
        Ok(true)
    }

    /// Returns each pair of a client and a node. The admin client counts as a client. So does a node that
    /// does not vote, because a proxy holds messages for its own clients.
    fn client_links(&mut self) -> Vec<(ProcessId, ProcessId)> {
        let nodes = self.admin.driver.scenario.nodes;
        let proxies = state(self.admin.driver).layout.nodes(|node| !node.role.votes);
        let clients = ProcessId::all(self.admin.driver.sim.count()).skip(nodes.into()).chain(proxies);
        let pairs = clients.flat_map(|client| ProcessId::all(nodes).map(move |node| (client, node)));
        pairs.filter(|(client, node)| client != node).collect()
    }

    fn reset_clients(&mut self, probe: &Probe) -> Result<(), Outage> {
        self.admin.driver.annotate(MarkKind::Check, "end: reset the connections that may hold messages");
        for (from, to) in self.client_links() {
            let reset = Fault::ResetConnections { from, to };
            if self.admin.driver.sim.has_effect(&reset) {
                self.admin.driver.inject(&reset)?;
            }
        }

        // The next call on each old connection fails. These are enqueues, which cannot take a message.
        self.admin.await_nodes(probe)?;
        self.admin.write()?;
        self.unknown_outcomes = self.admin.unknown_outcomes;
        self.has_failed_acknowledgement = false;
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
        let served = self.admin.retry_on_any(|admin, node| admin.attempt(FINAL_DEQUEUE, node))?;
        let first = self.admin.candidates[0];
        if self.take(&served, first)? {
            return Ok(true);
        }

        for node in self.admin.nodes.clone().into_iter().filter(|node| *node != first) {
            if let Attempt::Served(served) = self.admin.read(&FINAL_DEQUEUE, node)?
                && self.take(&served, node)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Consumes the message of a dequeue. Returns whether there is one.
    fn take(&mut self, dequeued: &Served, node: ProcessId) -> Result<bool, Outage> {
        let delivery = consume(self.admin, dequeued, node)?;
        self.has_failed_acknowledgement |= delivery == Delivery::Unacknowledged;
        Ok(delivery != Delivery::Nothing)
    }
}
