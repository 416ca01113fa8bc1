//! Lets a leader lose its term and lead again, and only then delivers messages of the lost term.
//!
//! A node can mistake an old message only if it is in the same role again, and waits for one like it. So the
//! leader begins the same operation in both terms. Each time it reaches only a minority: the first operation
//! is then undone, and nothing but an old message could complete the second.
//!
//! This sequence was designed for the bug in `tests/library/stale_ack.rs`.

use super::nodes::target;
use super::triggers::Triggered;
use super::{Chain, InvolvedNodes};
use crate::driver::Halt;
use crate::observers::state_of;
use seaworthy_scenario::{Answer, Pending, Step, Transfer, Trigger};
use sim_core::{InFlight, MessageId, ProcessId};

/// What the leader begins in both terms besides its writes, with the weights.
const OPERATIONS: [(Option<Trigger>, u32); 4] =
    [(None, 5), (Some(Trigger::Read), 2), (Some(Trigger::Change), 1), (Some(Trigger::Transfer), 1)];

/// The most writes in each of the two terms.
const WRITES_MAX: u64 = 10;

/// The number of leaders in between, with its weight.
const OTHER_LEADERS: [(u32, u32); 3] = [(1, 6), (2, 1), (3, 1)];

/// How often the old leader tries to lead again.
const ATTEMPTS: u32 = 3;

impl Chain<'_, '_> {
    pub(super) fn comeback(&mut self, leader: ProcessId) -> Triggered {
        if self.has_fifo || self.nodes(|node| self.runs(node)).len() < 3 {
            return Ok(None);
        }

        self.focus = leader;
        let operation = self.choose(OPERATIONS).filter(|operation| self.may_start(*operation));
        let mut others = self.nodes(|node| node != leader);
        self.draws.shuffle(&mut others);

        // The requests are held, or mostly their answers. In a small cluster, a minority is the leader alone.
        let listeners = (others.len() / 2).saturating_sub(1);
        let holds_answers = !self.draws.one_in(5);
        let cuts_first = holds_answers && listeners > 0;
        if cuts_first {
            self.cut_off(&others[listeners..])?;
        }
        self.begin_operation(leader, operation)?;
        self.hold_messages(leader, holds_answers)?;
        if !cuts_first {
            self.cut_off(&others)?;
        }

        self.let_others_lead(leader)?;
        if self.make_leader(leader)? {
            self.cut_off(&others[..others.len() - listeners])?;
            self.begin_operation(leader, operation)?;
            self.sleep(self.round_trip)?;
        }

        for id in self.sim().all_held(|id| id.from == leader || id.to == leader) {
            self.deliver(id, false)?;
        }
        self.sleep(self.round_trip)?;
        Ok(Some(InvolvedNodes { node: leader, peer: others[0] }))
    }

    /// Returns whether an operation suits the scenario. Its members change only if it lists them.
    fn may_start(&self, operation: Trigger) -> bool {
        operation != Trigger::Change || self.executor.driver.scenario.members.is_some()
    }

    /// Cuts all links between these nodes and the rest.
    fn cut_off(&mut self, side: &[ProcessId]) -> Result<(), Halt> {
        let rest = target(&self.nodes(|node| !side.contains(&node)));
        let side = target(&self.nodes(|node| side.contains(&node)));
        self.cut(side.clone(), rest.clone(), InFlight::Keep)?;
        self.cut(rest, side, InFlight::Keep).map(drop)
    }

    fn begin_operation(&mut self, leader: ProcessId, operation: Option<Trigger>) -> Result<(), Halt> {
        if let Some(operation) = operation {
            self.trigger(operation)?;
        }
        self.write(leader, WRITES_MAX)
    }

    /// Holds each message to a node, or from it, for two round trips. The links stay open for later ones.
    fn hold_messages(&mut self, node: ProcessId, is_inward: bool) -> Result<(), Halt> {
        let name = Some(target(&[node]));
        let (from, to) = if is_inward { (None, name) } else { (name, None) };
        let hold = Step::HoldPending(Pending { from, to, kind: None });
        let is_meant = |id: &MessageId| node == if is_inward { id.to } else { id.from };

        let end = self.sim().now().after(self.round_trip.times(2));
        while self.wait(end.since(self.sim().now()), &|sim| sim.newest_in_flight(is_meant).is_some())? {
            if !self.step(&hold)? {
                break;
            }
        }
        Ok(())
    }

    /// Elects other leaders, and lets the old one catch up with each.
    fn let_others_lead(&mut self, old: ProcessId) -> Result<(), Halt> {
        for _ in 0..self.choose(OTHER_LEADERS) {
            self.focus = self.any_node();
            self.new_leader()?;
            while self.repair_one()? {}
            self.await_log_of_leader(old)?;
        }
        self.focus = old;
        Ok(())
    }

    fn await_log_of_leader(&mut self, node: ProcessId) -> Result<(), Halt> {
        self.sleep(self.round_trip)?;
        let Some(leader) = self.leader() else { return Ok(()) };
        self.wait(self.timeout, &|sim| {
            let end = |node| (state_of(sim, node).log.last_term(), state_of(sim, node).log.last_index());
            end(node) == end(leader)
        })
        .map(drop)
    }

    /// Lets a node take over, by a transfer or an election. Returns whether it leads.
    fn make_leader(&mut self, node: ProcessId) -> Result<bool, Halt> {
        for _ in 0..ATTEMPTS {
            if self.leader() == Some(node) || !self.runs(node) {
                break;
            }

            let to = target(&[node]);
            let is_asked = match self.leader() {
                Some(leader) => {
                    let transfer = Transfer { from: target(&[leader]), to: to.clone(), expect: Answer::Any };
                    self.step(&Step::Transfer(transfer))?
                }
                None => false,
            };
            if !is_asked {
                self.step(&Step::Campaign(to))?;
            }
            self.wait(self.round_trip.times(3), &|sim| state_of(sim, node).leads())?;
        }
        Ok(self.leader() == Some(node))
    }
}
