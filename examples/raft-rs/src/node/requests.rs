//! Proposals, configuration changes and transfers. The crate drops what it cannot do; the host asks why.

use crate::convert::{self, raft_id};
use crate::node::RaftRs;
use prost::Message as _;
use raft::eraftpb::{Entry, EntryType, Message, MessageType};
use seaworthy::node::{
    BadChange, ChangeRequest, Host, LogIndex, Node, NodeId, Payload, Refusal, Term, ensure,
};

/// The context of each proposal, if the setting asks for one.
const CONTEXT: &[u8] = b"c";

impl RaftRs {
    pub fn propose(&mut self, command: &Payload, host: &mut impl Host<Message>) {
        if (!self.leads() && !self.options.forward_proposals) || self.must_wait_for_term() {
            return host.refuse(self.not_leader());
        }
        let context = if self.choices.sets_context { CONTEXT.to_vec() } else { convert::context(command) };
        let is_taken = self.propose_command(context, command.as_slice());
        self.answer(is_taken, host);
    }

    pub fn change(&mut self, request: &ChangeRequest, host: &mut impl Host<Message>) {
        match self.check_change(request) {
            Ok(()) => {
                let is_taken = self.propose_change(request);
                self.answer(is_taken, host);
            }
            Err(reason) if self.choices.passes_invalid && self.takes_invalid_change(request, reason) => {
                self.answer(true, host)
            }
            Err(reason) => host.refuse(reason),
        }
    }

    fn propose_change(&mut self, request: &ChangeRequest) -> bool {
        let change = convert::raft_change(request);
        let first = if self.choices.prefers_v1 { convert::first_version(&change) } else { None };
        let context = if self.choices.sets_context { CONTEXT } else { &[] };
        let result = match (first, self.choices.batches_changes) {
            (Some(first), false) => self.raw.propose_conf_change(context.to_vec(), first),
            (None, false) => self.raw.propose_conf_change(context.to_vec(), change),
            (Some(first), true) => self.propose_second(EntryType::EntryConfChange, first.encode_to_vec()),
            (None, true) => self.propose_second(EntryType::EntryConfChangeV2, change.encode_to_vec()),
        };

        // The crate replaces an invalid change by an empty entry.
        let appended = self.last_proposal().filter(|entry| entry.entry_type() != EntryType::EntryNormal);
        if result.is_ok() && !self.choices.batches_changes {
            ensure(
                "propose_conf_change",
                "keep the context",
                appended.is_none_or(|it| it.context == context),
            );
        }
        result.is_ok()
    }

    /// Proposes an empty entry and this one in a single message.
    pub fn propose_second(&mut self, kind: EntryType, data: Vec<u8>) -> raft::Result<()> {
        let entries = vec![Entry::default(), Entry { entry_type: kind.into(), data, ..Entry::default() }];
        self.raw.step(Message { msg_type: MessageType::MsgPropose.into(), entries, ..Message::default() })
    }

    /// Passes on a change that the crate should not take. Returns whether it is in the log all the same.
    fn takes_invalid_change(&mut self, request: &ChangeRequest, reason: Refusal) -> bool {
        if matches!(reason, Refusal::BadChange(bad) if bad != BadChange::TooMany) {
            let result = self.raw.apply_conf_change(&convert::raft_change(request));
            assert!(result.is_err(), "the crate refuses to apply an invalid change");
        }

        match reason {
            // The host has no answer for a forwarded change, and the limit on members is its own.
            Refusal::NotLeader { .. } | Refusal::BadChange(BadChange::TooMany) => false,
            // The crate checks this only when it applies the entry, which the host's log cannot hold.
            Refusal::BadChange(BadChange::NoVoters) => false,
            _ => {
                let is_appended = self.propose_change(request);
                let last = self.raw.raft.raft_log.unstable_entries().last();
                is_appended && last.is_some_and(|entry| entry.entry_type() != EntryType::EntryNormal)
            }
        }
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
        let refusal = if self.leads() {
            let is_other_voter = raft_id(to) != raft.id && raft.prs().conf().voters().contains(raft_id(to));
            (!is_other_voter).then_some(Refusal::NotAVoter(to))
        } else {
            let is_forwarded = self.choices.passes_invalid && self.leader().is_some();
            (!is_forwarded).then(|| self.not_leader())
        };

        if refusal.is_none() {
            self.give_up_lease();
        }
        if refusal.is_none() || self.choices.passes_invalid {
            self.transfer_leader(raft_id(to));
        }
        if let Some(reason) = refusal {
            host.refuse(reason);
        }
    }

    fn not_leader(&self) -> Refusal {
        Refusal::NotLeader { leader: if self.leads() { None } else { self.leader() } }
    }

    fn answer(&mut self, is_taken: bool, host: &mut impl Host<Message>) {
        if !self.choices.batches_events {
            self.process_ready(host);
        }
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
