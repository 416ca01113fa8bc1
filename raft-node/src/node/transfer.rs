//! Leadership transfer (thesis §3.10), on request or because the leader was removed.
//!
//! The leader takes no commands during a transfer. Once the successor has the whole log, the leader tells it
//! to campaign at once (`TimeoutNow`), and repeats that with each heartbeat. If the transfer expires, it
//! gives up.

use super::RaftNode;
use super::replicate::Content;
use crate::message::Message;
use crate::progress::ProgressState;
use crate::role::{Follower, LeaseUse, Role, SuccessorSearch, Transfer};
use crate::step::{Output, Outputs, Refusal};
use crate::types::{NodeId, Term};

impl RaftNode {
    pub(super) fn on_transfer(&mut self, to: NodeId, out: &mut Outputs) {
        let deadline = self.now.after(self.options.election_timeout_ns.1);
        if self.leading().is_ok_and(|leader| leader.transfer.is_some_and(|transfer| transfer.to == to)) {
            return;
        }
        let position = match self.successor_position(to) {
            Ok(position) => position,
            Err(reason) => return out.push(Output::Refused { reason }),
        };

        let Role::Leader(leader) = &mut self.role else { return };
        // Each attempt blocks writes, so repeated ones for a node that is far behind would stop the service.
        if leader.progress[position].matched < leader.successor_needs {
            return out.push(Output::Refused { reason: Refusal::NoSuccessor });
        }
        if leader.transfer.replace(Transfer { to, deadline }).is_some() {
            leader.successor_needs = self.commit_index;
        }
        leader.search = None;

        let Some((sender, followers)) = self.replication() else { return };
        let progress = &mut followers[position];
        match progress.state {
            ProgressState::Probe => sender.send(position, progress, Content::Entries, out),
            ProgressState::Replicate => sender.catch_up(position, progress, out),
            ProgressState::Snapshot => {}
        }

        if self.is_leaving() {
            self.leave(out);
        } else {
            self.hand_over_if_caught_up(to, out);
        }
    }

    /// Tells the successor to campaign, if `from` is the successor and has the whole log.
    #[inline]
    pub(crate) fn hand_over_if_caught_up(&mut self, from: NodeId, out: &mut Outputs) {
        let Role::Leader(leader) = &self.role else { return };
        if leader.transfer.is_none_or(|transfer| transfer.to != from) || self.is_leaving() {
            return;
        }

        let Some(position) = self.members.position(from) else { return };
        let Role::Leader(leader) = &mut self.role else { return };
        let successor = &leader.progress[position];
        // With an empty log, a successor that has not answered yet would count as one without leases.
        let is_known = successor.round > 0 || !self.options.lease_reads;
        if is_known && successor.matched == self.log.last_index() {
            // Only the latest response counts: the successor may have restarted with other options.
            let supports_leases = successor.lease_round == successor.round;
            let is_voter = self.position.is_some_and(|own| self.members.is_voter(own));
            let lease_use =
                if supports_leases && is_voter { LeaseUse::WhileVoter } else { LeaseUse::NotInThisTerm };
            leader.lease_use = leader.lease_use.max(lease_use);
            out.push(Output::Send { to: from, message: Message::TimeoutNow { term: self.hard_state.term } });
        }
    }

    /// With each heartbeat, gives up an expired transfer, or repeats the TimeoutNow in case it was lost.
    /// Returns whether the node still leads.
    #[inline]
    pub(super) fn continue_transfer(&mut self, out: &mut Outputs) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        match leader.transfer {
            Some(Transfer { to, deadline }) if self.now < deadline => self.hand_over_if_caught_up(to, out),
            Some(_) => {
                leader.transfer = None;
                leader.successor_needs = self.commit_index;
                if self.is_leaving() {
                    let is_committed = self.commit_index == self.log.last_index();
                    let successor = if is_committed { self.best_successor() } else { None };
                    self.step_down_for(successor, out);
                    return false;
                }
                self.append_noop_for_reads(out);
            }
            None => {}
        }
        true
    }

    /// Returns whether this leader must go, because a committed configuration gives it no vote.
    pub(super) fn is_leaving(&self) -> bool {
        !self.is_voter() && self.options.step_down_on_removal && !self.is_change_pending()
    }

    /// Hands over as soon as everything is committed, and takes no commands until then. A removed follower
    /// would never learn whether its last entries were committed.
    pub(super) fn leave(&mut self, out: &mut Outputs) {
        bug_hook!(self.leave(out));
        let Some(to) = self.best_successor() else { return self.step_down_for(None, out) };
        let Role::Leader(leader) = &mut self.role else { return };
        let index = self.log.last_index();
        let deadline = self.now.after(self.options.election_timeout_ns.1);

        // A follower reports a state machine that hangs only after an election timeout, so ask for proof.
        let mut among: Vec<NodeId> = self.members.other_voters(self.id).collect();
        let has_choice = among.len() > 1 && leader.transfer.is_none_or(|transfer| transfer.to != to);
        let search = leader.search.take();
        if self.options.needs_applied() && (has_choice || search.is_some()) {
            among.retain(|voter| search.as_ref().is_none_or(|search| search.among.contains(voter)));
            let search = SuccessorSearch { among, index, has_asked: false, deadline };
            leader.search = (!search.among.is_empty()).then(|| Box::new(search));
        }

        if self.commit_index < index || leader.search.is_some() {
            leader.transfer.get_or_insert(Transfer { to, deadline });
            self.continue_search(false, out);
        } else {
            self.step_down_for(Some(to), out);
        }
    }

    /// Returns the voter with the longest log among those that can serve.
    fn best_successor(&self) -> Option<NodeId> {
        let leader = self.leading().ok()?;
        let asked = leader.transfer.map(|transfer| transfer.to);
        let members = self.members.ids().iter().zip(&leader.progress).enumerate();
        let voters = members.filter(|(position, _)| self.members.is_voter(*position)).map(|(_, voter)| voter);
        let successor = voters.max_by_key(|(id, progress)| {
            let can_serve = progress.can_serve(self.now, self.options.election_timeout_ns.1);
            (can_serve, progress.matched, Some(**id) == asked, progress.heard_at)
        });
        successor.map(|(id, _)| *id)
    }

    /// Tells the members what is committed and the successor to campaign, and steps down.
    pub(crate) fn step_down_for(&mut self, successor: Option<NodeId>, out: &mut Outputs) {
        self.broadcast(out, |_| Some(Content::Nothing));
        if let Some(to) = successor {
            out.push(Output::Send { to, message: Message::TimeoutNow { term: self.hard_state.term } });
        }
        self.become_follower(None, out);
    }

    /// Campaigns because the leader of this term asked for it, unless this node could not serve.
    pub(super) fn on_timeout_now(&mut self, from: NodeId, term: Term, out: &mut Outputs) {
        let follows = match &self.role {
            Role::Follower(Follower { leader }) => leader.is_none_or(|leader| leader == from),
            Role::PreCandidate(_) => true,
            Role::Candidate(_) | Role::Leader(_) => false,
        };
        if term == self.hard_state.term
            && follows
            && self.is_voter()
            && term.next() != term
            && !self.is_stuck()
        {
            self.become_candidate(true, out);
            if self.options.lease_reads {
                self.wait_for_predecessor(from);
            }
        }
    }

    /// Makes the candidacy depend on an answer of the old leader, which ends that node's lease. A removed
    /// leader gives up its lease by itself, so it may be stopped at once.
    fn wait_for_predecessor(&mut self, leader: NodeId) {
        bug_hook!(self.wait_for_predecessor());
        let Role::Candidate(candidate) = &mut self.role else { return };
        candidate.predecessor = self.members.other_voters(self.id).find(|voter| *voter == leader);
    }
}
