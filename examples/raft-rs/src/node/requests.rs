//! Proposals, configuration changes and transfers. The crate drops what it cannot do; the host asks why.

use crate::convert::{self, raft_id};
use crate::node::RaftRs;
use raft::eraftpb::Message;
use seaworthy::node::{ChangeRequest, Host, LogIndex, Node, NodeId, Payload, Refusal, Term};

impl RaftRs {
    pub fn propose(&mut self, command: &Payload, host: &mut impl Host<Message>) {
        if (!self.leads() && !self.options.forward_proposals) || self.must_wait_for_term() {
            return host.refuse(self.not_leader());
        }
        let result = self.raw.propose(convert::context(command), command.as_slice().to_vec());
        self.answer(result.is_ok(), host);
    }

    pub fn change(&mut self, request: &ChangeRequest, host: &mut impl Host<Message>) {
        if let Err(reason) = self.check_change(request) {
            return host.refuse(reason);
        }
        let result = self.raw.propose_conf_change(Vec::new(), convert::raft_change(request));
        self.answer(result.is_ok(), host);
    }

    /// Refuses a change that the crate would replace by an empty entry, or reject only when it is applied.
    fn check_change(&self, request: &ChangeRequest) -> Result<(), Refusal> {
        let raft = &self.raw.raft;
        if !self.leads() || self.must_wait_for_term() {
            return Err(self.not_leader());
        }
        if raft.has_pending_conf() {
            return Err(if raft.commit_to_current_term() {
                Refusal::ChangePending
            } else {
                Refusal::NoCommitInTerm
            });
        }
        raft.store().configuration_at(self.applied).changed(request).map(drop).map_err(Refusal::BadChange)
    }

    pub fn transfer(&mut self, to: NodeId, host: &mut impl Host<Message>) {
        let raft = &self.raw.raft;
        if !self.leads() {
            host.refuse(self.not_leader());
        } else if raft_id(to) == raft.id || !raft.prs().conf().voters().contains(raft_id(to)) {
            host.refuse(Refusal::NotAVoter(to));
        } else {
            self.give_up_lease();
            self.raw.transfer_leader(raft_id(to));
        }
    }

    fn not_leader(&self) -> Refusal {
        Refusal::NotLeader { leader: if self.leads() { None } else { self.leader() } }
    }

    fn answer(&mut self, is_taken: bool, host: &mut impl Host<Message>) {
        self.process_ready(host);
        let raft = &self.raw.raft;
        match self.leader() {
            _ if is_taken && self.leads() => {
                host.accept(LogIndex(raft.raft_log.last_index()), Term(raft.term))
            }
            Some(leader) if is_taken => host.forward(leader),
            _ if !self.leads() || raft.prs().get(raft.id).is_none() => host.refuse(self.not_leader()),
            _ if raft.lead_transferee.is_some() => host.refuse(Refusal::Transferring),
            _ => host.refuse(Refusal::TooMuchUncommitted),
        }
    }
}
