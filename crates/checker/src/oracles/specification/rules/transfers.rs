//! The rule of leadership transfer: the leader brings its successor's log up to date before it sends
//! TimeoutNow (thesis §3.10).
//!
//! Some designs send the request early, and let the successor wait for the entries. So the rule is broken
//! only when the successor campaigns at once without them.

use super::NodeStep;
use seaworthy_record::violation::Facts;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, VirtualTime};

/// A TimeoutNow to a node that has not acknowledged the leader's log.
#[derive(Clone, Copy, Debug)]
struct EarlyRequest {
    leader: ProcessId,
    term: u64,
    acknowledged: u64,
    last: u64,
    arrived: Option<VirtualTime>,
}

/// The transfers of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Transfers {
    /// The latest term whose leader may have handed over.
    term: Option<u64>,
    /// By successor.
    early: SmallMap<ProcessId, EarlyRequest>,
}

impl Transfers {
    pub(crate) fn allow(&mut self, term: u64) {
        self.term = self.term.max(Some(term));
    }

    /// Notes that a node has a reason of its own to campaign, for which its leader is not to blame.
    pub(crate) fn excuse(&mut self, successor: ProcessId) {
        self.early.remove(&successor);
    }

    /// Returns whether the leader of a term, or of a later one, may have handed over.
    pub(crate) fn are_allowed_in(&self, term: u64) -> bool {
        self.term >= Some(term)
    }
}

impl NodeStep<'_> {
    pub(crate) fn send_timeout_now(&mut self, to: ProcessId, term: u64) {
        self.shared.transfers.allow(term);
        self.shared.transfers.early.remove(&to);

        let last = self.node.log.last_index().min(self.node.durable.log.last_index());
        let acknowledged = self.peer(to).as_follower.acknowledged(term);
        let is_known = self.is_exact() && self.shared.shows_match_index && self.node.leader_of == Some(term);
        // A leader that is removed or shut down cannot wait.
        let can_wait = self.has_duties() && self.node.members.is_voter(self.id);
        if is_known && can_wait && acknowledged < last {
            let request = EarlyRequest { leader: self.id, term, acknowledged, last, arrived: None };
            self.shared.transfers.early.insert(to, request);
        }
    }

    pub(crate) fn receive_timeout_now(&mut self, term: u64) {
        self.own.prompt(self.now);
        if let Some(request) = self.shared.transfers.early.get_mut(&self.id).filter(|it| it.term == term) {
            request.arrived = Some(self.stamp.at);
        }
    }

    /// Permission: a leader lets its successor campaign only with the whole log.
    pub(crate) fn check_transfer(&mut self, election: u64) {
        let Some(request) = self.shared.transfers.early.remove(&self.id) else { return };
        let EarlyRequest { leader, term, acknowledged, last, arrived } = request;
        let is_next_term = term.checked_add(1) == Some(election);
        // A timer that fires in the same instant ends the arrival.
        let is_caused = arrived == Some(self.stamp.at) && self.arrival().is_some();
        if is_next_term && is_caused && self.node.log.last_index() < last {
            let facts = Facts::TransferToLaggingNode { to: self.id, term, acknowledged, last };
            self.violations.defer(self.stamp, leader, facts);
        }
    }
}
