//! The search for a successor, before a leader is shut down or after it is removed.
//!
//! An idle follower looks healthy even if its disk or its state machine hangs. So the leader appends an empty
//! entry, and transfers its leadership to the first voter that has stored and applied it. A removed leader
//! uses its last entry instead.

use super::RaftNode;
use super::replicate::Content;
use crate::entry::{Entries, Entry, EntryKind};
use crate::message::{AppendResult, FlaggedRound};
use crate::role::{Leader, Role, SuccessorSearch};
use crate::step::{Output, Outputs, Refusal};
use crate::types::{NodeId, Term};

impl RaftNode {
    pub(crate) fn on_hand_over(&mut self, mut among: Vec<NodeId>, out: &mut Outputs) {
        if let Err(reason) = self.leading() {
            return out.push(Output::Refused { reason });
        }
        among.retain(|node| self.successor_position(*node).is_ok());
        let Role::Leader(leader) = &mut self.role else { return };
        if among.is_empty() {
            return out.push(Output::Refused { reason: Refusal::NoSuccessor });
        }
        let index = self.log.last_index().next();
        let deadline = self.now.after(self.options.election_timeout_ns.1);
        leader.transfer = None;
        leader.search = Some(Box::new(SuccessorSearch { among, index, has_asked: false, deadline }));
        self.append(Entries::One(Entry { term: self.hard_state.term, kind: EntryKind::Noop }), out);
        self.replicate(out);
    }

    /// Returns the position of a node among the members, if this leader may hand over to it.
    pub(super) fn successor_position(&self, to: NodeId) -> Result<usize, Refusal> {
        let leader = self.leading()?;
        let voter =
            self.members.position(to).filter(|position| self.members.is_voter(*position) && to != self.id);
        let position = voter.ok_or(Refusal::NotAVoter(to))?;
        let can_serve = leader.progress[position].can_serve(self.now, self.options.election_timeout_ns.1);
        if can_serve { Ok(position) } else { Err(Refusal::NoSuccessor) }
    }

    /// Asks for offers once the empty entry is committed, and again with each heartbeat.
    #[inline]
    pub(super) fn continue_search(&mut self, is_heartbeat: bool, out: &mut Outputs) {
        if matches!(&self.role, Role::Leader(Leader { search: Some(_), .. })) {
            self.ask_for_offers(is_heartbeat, out);
        }
    }

    #[cold]
    fn ask_for_offers(&mut self, again: bool, out: &mut Outputs) {
        let Role::Leader(leader) = &mut self.role else { return };
        leader.search.take_if(|search| self.now >= search.deadline);
        let Some(search) = leader.search.as_mut().filter(|search| search.index <= self.commit_index) else {
            return;
        };
        if search.has_asked && !again {
            return;
        }
        search.has_asked = true;

        let asked: Vec<usize> = search.among.iter().filter_map(|node| self.members.position(*node)).collect();
        let Some((mut sender, followers)) = self.replication() else { return };
        sender.round.set_succession();
        for position in asked {
            sender.send(position, &mut followers[position], Content::Nothing, out);
        }
    }

    /// Handles a response whose round has the bit [`crate::STUCK`] or [`crate::SUCCESSION`].
    #[cold]
    #[inline(never)]
    pub(super) fn on_flagged_response(
        &mut self,
        from: NodeId,
        term: Term,
        flagged: FlaggedRound,
        holds: bool,
        result: AppendResult,
        out: &mut Outputs,
    ) {
        let round = flagged.number();
        let Some(position) = self.note_response(from, term, round) else { return };

        let is_offer = flagged.offers_to_lead();
        if let Role::Leader(leader) = &mut self.role
            && round == leader.progress[position].round
        {
            leader.progress[position].is_stuck = !is_offer;
        }
        self.count_response(from, position, round, holds, result, out);

        if let Role::Leader(Leader { search: Some(search), .. }) = &self.role
            && let AppendResult::Accepted { match_index } = result
            && is_offer
            && search.among.contains(&from)
            && match_index >= search.index
            && self.successor_position(from).is_ok()
        {
            if self.is_leaving() && match_index == self.log.last_index() {
                self.step_down_for(Some(from), out);
            } else {
                self.on_transfer(from, out);
            }
        }
    }
}
