//! Restores what a node leaves out if it reports in batches, as etcd does with each `Ready`.
//!
//! A batch shows only the last term, vote and role, but holds the messages from before them. Its commit index
//! may be older than the configuration that the node reported last. The restored records are checked like all
//! others, so they excuse nothing that a correct node could not have done.

use super::Converter;
use crate::cluster_state::{Difference, NodeState};
use seaworthy_record::inference::Evidence;
use seaworthy_record::record::{Members, MessageFacts, Note, Role};
use sim_core::{Observer, ProcessId, VirtualTime};

/// The configuration that a leader has just replaced.
#[derive(Clone, Debug)]
pub(super) struct Replaced {
    index: u64,
    members: Members,
    /// The last entry that a quorum of it stored by then.
    stored: u64,
}

impl<O: Observer<MessageFacts, Note>> Converter<O> {
    /// Records the vote or the leadership that a late message shows, in a term that its sender has left.
    pub(super) fn before_send(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        to: ProcessId,
        facts: &MessageFacts,
    ) -> Result<(), String> {
        let term = facts.term();
        if !self.header.differs(Difference::LateSends) || term >= self.node(node).term {
            return Ok(());
        }

        match facts {
            MessageFacts::RequestVoteResponse { granted: true, .. } => {
                self.infer(at, node, Evidence::Voted { term, candidate: to }, None)?;
            }
            MessageFacts::AppendEntries { .. } if self.trackers[node.index()].open_election == Some(term) => {
                self.trackers[node.index()].open_election = None;
                let current = Note::Role { role: self.node(node).role, term: self.node(node).term };
                self.note(at, node, Note::Role { role: Role::Leader, term });
                self.note(at, node, current);
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn role(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        role: Role,
        term: u64,
    ) -> Result<(), String> {
        if role == Role::Candidate {
            self.infer(at, node, Evidence::Candidate { node, term }, None)?;
            self.trackers[node.index()].open_election = Some(term);
        } else if role == Role::Leader {
            self.trackers[node.index()].open_election = None;
        }

        self.trackers[node.index()].replaced = None;
        self.note(at, node, Note::Role { role, term });
        Ok(())
    }

    pub(super) fn vote(&mut self, at: VirtualTime, node: ProcessId, term: u64, candidate: ProcessId) {
        // A candidate that campaigns again keeps its role.
        if candidate == node {
            self.trackers[node.index()].open_election = Some(term);
        }
        self.note(at, node, Note::Vote { term, candidate });
    }

    pub(super) fn config(&mut self, at: VirtualTime, node: ProcessId, index: u64, members: &Members) {
        let state = self.node(node);
        if self.header.differs(Difference::ConfigurationOnApply) && state.leads() {
            let mut uncommitted = state.commit + 1..=state.log.last_index();
            let stored = uncommitted.rfind(|index| self.is_on_quorum(state, *index));
            let before =
                |stored| Replaced { index: state.members_index, members: (*state.members).clone(), stored };
            self.trackers[node.index()].replaced = stored.map(before);
        }
        self.use_members(at, node, index, members);
    }

    /// Records a commit, under the previous configuration if it was possible only before the change.
    pub(super) fn commit(&mut self, at: VirtualTime, node: ProcessId, index: u64) {
        let replaced = self.trackers[node.index()].replaced.take();
        let state = self.node(node);
        match replaced {
            Some(before) if index <= before.stored && !self.is_on_quorum(state, index) => {
                let current_index = state.members_index;
                let current = state.members.clone();
                self.use_members(at, node, before.index, &before.members);
                self.note(at, node, Note::Commit { index });
                self.use_members(at, node, current_index, &current);
            }
            Some(_) | None => self.note(at, node, Note::Commit { index }),
        }
    }

    fn use_members(&mut self, at: VirtualTime, node: ProcessId, index: u64, members: &Members) {
        self.note(at, node, Note::Members { index, members: Box::new(members.clone()) });
    }

    /// Returns whether the disks of a quorum of the leader's configuration hold its log up to `index`.
    fn is_on_quorum(&self, leader: &NodeState, index: u64) -> bool {
        let prefix = leader.log.prefix_at(index);
        leader.members.is_quorum(|voter| self.node(voter).durable.log.prefix_at(index) == prefix)
    }
}
