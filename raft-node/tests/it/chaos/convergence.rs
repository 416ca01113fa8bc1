//! The end of a run: all faults stop, and the cluster must converge.

use super::{Chaos, position};
use crate::host::MS;
use raft_node::{ChangeRequest, Input, NodeId, RoleKind, Timer};

/// How many steps of [`STEP`] a cluster may take to converge.
const STEPS: u32 = 4_000;
const STEP: u64 = 5 * MS;

impl Chaos {
    /// Runs without faults. Returns a violation, or the reason why the members have not converged.
    pub(crate) fn check_convergence(&mut self) -> Option<String> {
        self.run_without_faults();
        self.broken.take().or_else(|| self.disagreement().map(|what| format!("convergence: {what}")))
    }

    /// Runs until all members have applied a new proposal, or time is up.
    fn run_without_faults(&mut self) {
        let before = self.applied.len();
        for step in 0..STEPS {
            self.time += STEP;
            self.fire_timers();
            self.settle();
            if self.broken.is_some() {
                return;
            }
            let Some(leader) = self.only_leader() else { continue };
            if step % 200 == 100 {
                // A leader needs an entry of its own term to commit those of earlier terms.
                self.propose(leader);
            } else if step % 200 == 150 && self.hosts[leader].view().membership.is_joint() {
                self.deliver(leader, Input::Change(ChangeRequest::leave()));
            } else if step % 200 == 199 && self.applied.len() > before && self.disagreement().is_none() {
                return;
            }
        }
    }

    /// Returns the leader, if exactly one node believes that it leads.
    fn only_leader(&self) -> Option<usize> {
        let mut leaders =
            (0..self.hosts.len()).filter(|node| self.hosts[*node].view().role == RoleKind::Leader);
        let first = leaders.next()?;
        leaders.next().is_none().then_some(first)
    }

    /// Returns which nodes are members: those of the last applied configuration, and those that they know. A
    /// removed node may never learn of its removal, and would keep campaigning.
    fn members(&self) -> Vec<bool> {
        let mut members = vec![false; self.hosts.len()];
        let mut found: Vec<NodeId> = self.configuration.members().collect();
        while let Some(id) = found.pop() {
            if !core::mem::replace(&mut members[usize::from(id.0)], true) {
                found.extend(self.hosts[usize::from(id.0)].view().membership.members());
            }
        }
        members
    }

    fn fire_timers(&mut self) {
        let members = self.members();
        for (node, is_member) in members.into_iter().enumerate() {
            self.tick(node);
            for timer in Timer::ALL {
                let (deadline, _) = self.timers[node][timer as usize];
                if deadline.is_some_and(|deadline| deadline <= self.hosts[node].now) {
                    self.timers[node][timer as usize].0 = None;
                    if timer != Timer::Election || is_member {
                        self.deliver(node, Input::TimerFired(timer));
                    }
                }
            }
        }
    }

    /// Delivers all messages and makes all writes durable.
    fn settle(&mut self) {
        for _ in 0..10_000 {
            for node in 0..self.hosts.len() {
                self.write(node, self.hosts[node].writes.len());
                for id in core::mem::take(&mut self.unreported[node]) {
                    self.deliver(node, Input::Persisted(id));
                }
                let options = &self.hosts[node].config.options;
                if options.apply_window > 0 || options.unapplied_entries_max > 0 {
                    let applied = self.machines[node].index;
                    self.deliver(node, Input::Applied(applied));
                }
            }
            if self.network.is_empty() && self.hosts.iter().all(|host| host.writes.is_empty()) {
                return;
            }
            for (from, to, message) in core::mem::take(&mut self.network) {
                self.deliver(usize::from(to.0), Input::Message { from, message });
            }
        }
        self.violate("liveness: the messages never stop".to_owned());
    }

    /// Returns why the members are not in the same final state; none if they are.
    fn disagreement(&self) -> Option<String> {
        let Some(leader) = self.only_leader() else { return Some("not one leader".to_owned()) };
        let view = self.hosts[leader].view();
        if view.membership.is_joint() || view.membership != &self.configuration {
            return Some(format!("{} is not settled", view.membership));
        }
        let last = view.last_log_index;
        for id in view.membership.members() {
            let other = self.hosts[usize::from(id.0)].view();
            if (other.last_log_index, other.applied_index, other.term) != (last, last, view.term) {
                let at = other.last_log_index;
                let applied = other.applied_index;
                return Some(format!("{id} is at {at}, has applied {applied}, and the leader is at {last}"));
            }
        }
        let known = position(last).is_none_or(|slot| slot < self.applied.len());
        (!known).then(|| "the last entry is not applied".to_owned())
    }
}
