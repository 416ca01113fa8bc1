//! Fresh bugs in configuration changes.

use super::{Rules, correctly};
use crate::entry::{Entries, EntryKind};
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::step::{Event, Output, Outputs};
use crate::types::{LogIndex, Term};

pub(super) struct LearnerElectedDuringChange;

impl Rules for LearnerElectedDuringChange {
    fn may_campaign(&self, node: &RaftNode) -> Option<bool> {
        (node.is_change_pending() && node.position.is_some()).then_some(true)
    }
}

pub(super) struct InheritedJointLeftEarly;

impl Rules for InheritedJointLeftEarly {
    fn become_leader(&self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        let configuration = node.configurations.current();
        if configuration.auto_leave() && node.is_change_pending() {
            node.append_configuration(configuration.left(), out);
        }
        None
    }
}

pub(super) struct RemovedNodeNeverCampaigns;

impl Rules for RemovedNodeNeverCampaigns {
    fn may_campaign(&self, node: &RaftNode) -> Option<bool> {
        Some(node.is_voter())
    }
}

pub(super) struct OneChangePerAppend;

impl Rules for OneChangePerAppend {
    fn merge(&self, node: &mut RaftNode, prev: LogIndex, entries: &Entries, out: &mut Outputs) -> Option<()> {
        let shared = node.log.shared(prev, entries.as_slice());
        let new = entries.as_slice().iter().enumerate().skip(shared);
        let (second, _) = new.filter(|(_, entry)| matches!(entry.kind, EntryKind::Change(_))).nth(1)?;
        correctly(node, |node| node.merge(prev, entries.clone(), out));
        out.pop_if(|output| matches!(output, Output::Event(Event::Membership { .. })));
        node.roll_back_configuration(prev.next().advanced_by(second), out);
        Some(())
    }
}

pub(super) struct UnknownLeaderIgnored;

impl Rules for UnknownLeaderIgnored {
    fn on_append_entries(
        &self,
        node: &mut RaftNode,
        _: Term,
        request: &AppendRequest,
        _: &mut Outputs,
    ) -> Option<()> {
        (node.position.is_some() && node.members.position(request.from).is_none()).then_some(())
    }
}
