//! The rule for all nodes: a node that receives a higher term takes it (Raft Figure 2, §5.1).
//!
//! A request for a vote is exempt, because a node that has a leader may ignore it (thesis §4.2.3). So is a
//! response that a follower gets, and one whose call may have timed out.

use super::NodeStep;
use seaworthy_record::record::Role;
use seaworthy_record::violation::Facts;
use sim_core::{MessageId, ProcessId};

impl NodeStep<'_> {
    /// Takes the term of AppendEntries or InstallSnapshot.
    #[inline(always)]
    pub(crate) fn receive_from_leader(&mut self, from: ProcessId, term: u64) {
        self.own.leader_term = self.own.leader_term.max(term);
        if term > self.node.term {
            self.receive_higher_term(from, term);
        }
    }

    /// Takes the term of a response.
    #[inline(always)]
    pub(crate) fn receive_response(&mut self, id: &MessageId, term: u64) {
        if term > self.node.term
            && matches!(self.node.role, Role::Leader | Role::Candidate)
            && self.is_timely(id)
        {
            self.receive_higher_term(id.from, term);
        }
    }

    /// Duty: the node takes a higher term.
    #[cold]
    fn receive_higher_term(&mut self, from: ProcessId, term: u64) {
        // A node need not write a term before it promises something in it.
        let own = self.node.term.max(self.own.sent_term);
        if term <= own || !self.shows_roles() || !self.has_duties() || !self.knows(from) {
            return;
        }

        if own >= self.own.higher_term.0 {
            self.own.higher_term = (term, Default::default());
        }
        if let Some((count, within)) = self.remind(|own| &mut own.higher_term.1) {
            self.report(Facts::TermIgnored { from, term, own, count, within });
        }
    }
}
