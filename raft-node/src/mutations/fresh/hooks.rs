//! The hooks through which fresh bugs replace rules.

use super::Mutation;
use crate::entry::Entries;
use crate::message::{Conflict, Message};
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::role::{Leader, Role};
use crate::step::{Input, Outputs};
use crate::storage::SnapshotMeta;
use crate::types::{LocalTime, LogIndex, NodeId, Term};

/// The rules that a fresh bug can replace. Each method is named after its hook, and returns none to let the rule continue.
pub(crate) trait Rules {
    fn accept_entries(&self, _: &mut RaftNode, _: &AppendRequest, _: &mut Outputs) -> Option<()> {
        None
    }

    fn append_if_consistent(&self, _: &mut RaftNode, _: &AppendRequest, _: &mut Outputs) -> Option<()> {
        None
    }

    fn become_candidate(&self, _: &mut RaftNode, _: bool, _: &mut Outputs) -> Option<()> {
        None
    }

    fn become_leader(&self, _: &mut RaftNode, _: &mut Outputs) -> Option<()> {
        None
    }

    fn clock_went_back(&self, _: &mut RaftNode, _: LocalTime) -> Option<()> {
        None
    }

    fn confirmed_round(&self, _: &RaftNode) -> Option<Option<u64>> {
        None
    }

    fn discard_response(&self, _: &RaftNode, _: NodeId) -> Option<Option<usize>> {
        None
    }

    fn finish_boot(&self, _: &mut RaftNode) -> Option<()> {
        None
    }

    fn finish_step(&self, _: &mut RaftNode, _: &mut Outputs) -> Option<()> {
        None
    }

    fn has_contents_of(&self, _: &RaftNode, _: &SnapshotMeta) -> Option<bool> {
        None
    }

    fn has_lease(&self, _: &RaftNode, _: &Leader) -> Option<bool> {
        None
    }

    fn knows_commit_index(&self, _: &RaftNode) -> Option<bool> {
        None
    }

    fn may_campaign(&self, _: &RaftNode) -> Option<bool> {
        None
    }

    fn may_commit_by_counting(&self, _: &RaftNode) -> Option<bool> {
        None
    }

    fn may_lead(&self, _: &RaftNode, _: (Term, LogIndex)) -> Option<bool> {
        None
    }

    fn merge(&self, _: &mut RaftNode, _: LogIndex, _: &Entries, _: &mut Outputs) -> Option<()> {
        None
    }

    fn on_append_entries(&self, _: &mut RaftNode, _: Term, _: &AppendRequest, _: &mut Outputs) -> Option<()> {
        None
    }

    fn on_heartbeat_timeout(&self, _: &mut RaftNode, _: &mut Outputs) -> Option<()> {
        None
    }

    fn on_rare_input(&self, _: &mut RaftNode, _: &Input, _: &mut Outputs) -> Option<()> {
        None
    }

    fn on_rare_message(&self, _: &mut RaftNode, _: NodeId, _: &Message, _: &mut Outputs) -> Option<()> {
        None
    }

    fn on_rejected(&self, _: &mut RaftNode, _: usize, _: Conflict) -> Option<()> {
        None
    }

    fn renew_lease(&self, _: &mut RaftNode) -> Option<()> {
        None
    }

    fn set_role(&self, _: &mut RaftNode, _: &Role) -> Option<()> {
        None
    }

    fn wait_for_predecessor(&self, _: &RaftNode) -> Option<()> {
        None
    }
}

/// The hooks that only fresh bugs use.
impl Mutation {
    #[cold]
    pub(crate) fn on_rare_input(self, node: &mut RaftNode, input: &Input, out: &mut Outputs) -> Option<()> {
        self.rules()?.on_rare_input(node, input, out)
    }

    #[cold]
    pub(crate) fn on_rare_message(
        self,
        node: &mut RaftNode,
        from: NodeId,
        message: &Message,
        out: &mut Outputs,
    ) -> Option<()> {
        self.rules()?.on_rare_message(node, from, message, out)
    }

    #[cold]
    pub(crate) fn finish_boot(self, node: &mut RaftNode) -> Option<()> {
        self.rules()?.finish_boot(node)
    }

    #[cold]
    pub(crate) fn clock_went_back(self, node: &mut RaftNode, now: LocalTime) -> Option<()> {
        self.rules()?.clock_went_back(node, now)
    }

    #[cold]
    pub(crate) fn discard_response(self, node: &RaftNode, from: NodeId) -> Option<Option<usize>> {
        self.rules()?.discard_response(node, from)
    }
}
