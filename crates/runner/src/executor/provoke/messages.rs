//! Holds single messages back, and delivers them when they no longer belong to what their receiver is doing.

use super::triggers::Triggered;
use super::{Chain, InvolvedNodes};
use crate::driver::Halt;
use seaworthy_record::record::MESSAGE_KINDS;
use seaworthy_scenario::{DeliverOne, MessageKind, Pending, Reaction, Step, Trigger};
use sim_core::{MessageId, ProcessId};

/// The most messages that one action delivers.
const DELIVERIES_MAX: usize = 12;

/// The number of operations while an old message is held, with its weight.
const OPERATION_COUNTS: [(u32, u32); 2] = [(1, 3), (2, 1)];

/// The numbers of reads before late messages arrive. Each entry is equally likely.
const READS_BEFORE_DELIVERY: [u32; 4] = [0, 1, 1, 4];

/// Shares of draws, in quarters.
const MOSTLY: u64 = 3;
const SELDOM: u64 = 1;

/// The triggers that have requests and answers of their own.
const EXCHANGES: [Trigger; 5] =
    [Trigger::Election, Trigger::Write, Trigger::Read, Trigger::Transfer, Trigger::Snapshot];

impl Chain<'_, '_> {
    /// Holds back messages of an operation while other things happen to their receiver. Then it may repeat
    /// the operation, and usually delivers the old messages.
    pub(super) fn old_message(&mut self) -> Triggered {
        let exchanges = self.triggers_among(|one| EXCHANGES.contains(one), Trigger::Write);
        let operation = *self.draws.pick(&exchanges);
        let Some(involved @ InvolvedNodes { node, .. }) = self.trigger(operation)? else { return Ok(None) };
        let newest = self.newest_of(node).filter(|id| id.to.0 < self.executor.driver.scenario.nodes);
        let Some(id) = newest else { return Ok(Some(involved)) };
        let has_led = self.state(node).leads();

        // Most operations end the term, and the receiver then ignores the old message without looking at its
        // contents.
        let keeps_term = self.draws.one_in(3);
        let duplicates = self.in_quarters(if keeps_term { MOSTLY } else { SELDOM });
        self.react(if duplicates { Reaction::Duplicate } else { Reaction::Delay }, node)?;

        self.focus = id.to;
        if keeps_term {
            self.advance_log(id.to)?;
        } else {
            self.other_operations()?;
        }

        if self.draws.coin() {
            self.focus = node;
            if has_led && self.leader() != Some(node) {
                while self.repair_one()? {}
                self.sleep(self.round_trip)?;
                self.new_leader()?;
            }
            self.trigger(operation)?;
        }

        if !self.draws.one_in(4) {
            self.react(Reaction::Deliver, id.to)?;
        }
        Ok(Some(InvolvedNodes { node, peer: id.to }))
    }

    /// Returns the triggers of this chain that fit, or else `otherwise`.
    fn triggers_among(&self, fits: impl Fn(&Trigger) -> bool, otherwise: Trigger) -> Vec<Trigger> {
        let fitting: Vec<Trigger> = self.triggers.iter().copied().filter(fits).collect();
        if fitting.is_empty() { vec![otherwise] } else { fitting }
    }

    /// Commits some commands, and compacts the log of `node` if this chain has snapshots.
    fn advance_log(&mut self, node: ProcessId) -> Result<(), Halt> {
        self.sleep(self.round_trip)?;
        for _ in 0..self.draws.between(1, 2) {
            let Some(leader) = self.leader() else { break };
            self.write(leader, 3)?;
            self.sleep(self.round_trip.times(2))?;
        }
        if self.triggers.contains(&Trigger::Snapshot) {
            self.compact(&[node])?;
        }
        Ok(())
    }

    /// Runs one or two operations that are more than a write or a read, most of them with a write afterwards.
    fn other_operations(&mut self) -> Result<(), Halt> {
        let is_other = |one: &Trigger| ![Trigger::OldMessage, Trigger::Write, Trigger::Read].contains(one);
        let others = self.triggers_among(is_other, Trigger::NewLeader);
        for _ in 0..self.choose(OPERATION_COUNTS) {
            let other = *self.draws.pick(&others);
            self.trigger(other)?;
            self.sleep(self.round_trip)?;
            if let Some(leader) = self.leader()
                && !self.draws.one_in(3)
            {
                self.write(leader, 1)?;
                self.sleep(self.round_trip)?;
            }
        }
        Ok(())
    }

    /// Returns true in this many of four draws.
    fn in_quarters(&mut self, quarters: u64) -> bool {
        self.draws.below(4) < quarters
    }

    fn newest_of(&self, node: ProcessId) -> Option<MessageId> {
        self.sim().newest_in_flight(|id| id.from == node || id.to == node)
    }

    /// Delays, duplicates or drops the newest message of a node, alone or with all that go in the same
    /// direction.
    pub(super) fn intercept(&mut self, reaction: Reaction, node: ProcessId) -> Result<bool, Halt> {
        let Some(id) = self.newest_of(node) else {
            return Ok(false);
        };

        let is_wide = !self.draws.one_in(3);
        let end =
            |end: ProcessId| (end == node || !is_wide).then(|| self.executor.driver.memory.clients.name(end));
        let pending = Pending { from: end(id.from), to: end(id.to), kind: None };
        if reaction == Reaction::Drop {
            return self.step(&Step::DropPending(pending));
        }

        let before = self.sim().all_held(|id| id.from == node || id.to == node);
        self.step(&Step::HoldPending(pending))?;

        // Holding every heartbeat is rarely needed: a split does much the same.
        let quarters =
            if MESSAGE_KINDS[usize::from(id.kind)].starts_with("AppendEntries") { SELDOM } else { MOSTLY };
        if reaction == Reaction::Duplicate {
            for id in self.sim().all_held(|id| (id.from == node || id.to == node) && !before.contains(id)) {
                self.deliver(id, true)?;
            }
        } else if self.in_quarters(quarters) {
            self.hold_repetitions(id)?;
        }
        Ok(true)
    }

    /// Also holds the next messages of the same kind on the same link, until their sender has had time to
    /// give up.
    fn hold_repetitions(&mut self, first: MessageId) -> Result<(), Halt> {
        let is_alike = |id: &MessageId| (id.from, id.to, id.kind) == (first.from, first.to, first.kind);
        let name = |process| Some(self.executor.driver.memory.clients.name(process));
        let hold = Step::HoldPending(Pending {
            from: name(first.from),
            to: name(first.to),
            kind: MessageKind::from_index(first.kind),
        });
        let heartbeats = self.executor.driver.scenario.raft.heartbeat.times(2);
        let deadline = self.sim().now().after(self.timeout.plus(heartbeats));
        while self.sim().now() < deadline
            && self.wait(heartbeats, &|sim| sim.newest_in_flight(is_alike).is_some())?
        {
            self.step(&hold)?;
        }
        Ok(())
    }

    /// Delivers held messages to a node, or else to any node that has some, with reads before and after.
    pub(super) fn deliver_late(&mut self, node: ProcessId) -> Result<bool, Halt> {
        // A newer term would end what the node is doing.
        let spares = !self.draws.one_in(4);
        let running = self.nodes(|node| self.runs(node));
        let mut held = self
            .sim()
            .all_held(|id| running.contains(&id.to) && !(spares && id.epoch > self.state(id.to).term));
        if held.iter().any(|id| id.to == node) {
            held.retain(|id| id.to == node);
        }

        if self.draws.one_in(3) {
            self.draws.shuffle(&mut held);
        }
        held.truncate(if self.draws.one_in(4) { 1 } else { DELIVERIES_MAX });
        let Some(reader) = held.first().map(|id| id.to) else { return Ok(false) };

        let copy = self.draws.coin();
        for _ in 0..*self.draws.pick(&READS_BEFORE_DELIVERY) {
            self.read(reader)?;
        }
        for id in held {
            self.deliver(id, copy)?;
        }
        self.read_at_outdated_leaders().map(|()| true)
    }

    pub(super) fn deliver(&mut self, id: MessageId, copy: bool) -> Result<(), Halt> {
        let clients = &self.executor.driver.memory.clients;
        let one =
            DeliverOne::of(clients.name(id.from), clients.name(id.to), MessageKind::from_index(id.kind));
        self.step(&Step::DeliverOne(DeliverOne { term: Some(id.epoch), nth: Some(id.ordinal), copy, ..one }))
            .map(drop)
    }
}
