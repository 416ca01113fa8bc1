//! Wrong versions of the rules for replicating and committing entries.

use super::Mutation;
use crate::entry::Entries;
use crate::message::{AppendResult, Conflict};
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::node::replicate::Sender;
use crate::step::Outputs;
use crate::types::{LogIndex, NodeId, Term};

impl Mutation {
    #[cold]
    pub(crate) fn on_append_entries(
        self,
        node: &mut RaftNode,
        term: Term,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        fresh_hook!(self.on_append_entries(node, term, request, out));
        if term >= node.hard_state.term {
            return None;
        }
        match self {
            Self::EarlierTermFollowed => {
                node.adopt_term(term, out);
                None
            }
            Self::LaterTermNotTold => Some(()),
            Self::EarlierRoundAnswered => {
                node.reject_earlier_term(request.from, request.prev.0, request.round, out);
                Some(())
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn follow(self, node: &mut RaftNode, leader: NodeId, out: &mut Outputs) -> Option<bool> {
        (self == Self::LeaderNotHeard).then(|| {
            node.become_follower(Some(leader), out);
            true
        })
    }

    #[cold]
    pub(crate) fn append_if_consistent(
        self,
        node: &mut RaftNode,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        fresh_hook!(self.append_if_consistent(node, request, out));
        let prev = request.prev.0;
        let accepts = match self {
            Self::CommitNotCapped => {
                // After the comparison of the logs this bug would be harmless. The leader's hints never go
                // below the point where the logs diverge, so an accepted message with entries removes
                // everything that differs, and one without entries comes with a commit index that it covers.
                node.commit_to(request.leader_commit.min(node.log.last_index()), out);
                false
            }
            Self::HeartbeatNotCompared => request.entries.is_empty(),
            Self::PrevTermNotCompared => prev <= node.log.last_index(),
            _ => false,
        };
        (accepts && prev >= node.log.base().0).then(|| node.accept_entries(&mut request.clone(), out))
    }

    #[cold]
    pub(crate) fn accept_entries(
        self,
        node: &mut RaftNode,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        fresh_hook!(self.accept_entries(node, request, out));
        let AppendRequest { from, round, prev: (prev, _), entries, leader_commit } = request;
        match self {
            Self::TruncateOnAnyAppend => {
                node.truncate(prev.next(), out);
                None
            }
            Self::FarCommitPanics => {
                node.merge(*prev, entries.clone(), out);
                let last = node.log.last_index();
                assert!(
                    *leader_commit <= last,
                    "the commit index {leader_commit} is beyond the log, which ends at {last}"
                );
                None
            }
            Self::WholeLogAcknowledged => {
                node.merge(*prev, entries.clone(), out);
                node.commit_to((*leader_commit).min(prev.advanced_by(entries.len())), out);
                let match_index = node.log.last_index();
                node.respond(*from, *round, AppendResult::Accepted { match_index }, out);
                Some(())
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn merge(
        self,
        node: &mut RaftNode,
        prev: LogIndex,
        entries: &Entries,
        out: &mut Outputs,
    ) -> Option<()> {
        fresh_hook!(self.merge(node, prev, entries, out));
        (self == Self::ConflictKept).then(|| {
            let kept = usize::try_from(node.log.last_index().0 - prev.0).unwrap_or(usize::MAX);
            if kept < entries.len() {
                node.append(entries.clone().skip(kept), out);
            }
        })
    }

    #[cold]
    pub(crate) fn commit_to(self, node: &mut RaftNode, index: LogIndex, out: &mut Outputs) -> Option<()> {
        (self == Self::CommitGoesBack && index < node.commit_index).then(|| node.set_commit_index(index, out))
    }

    #[cold]
    pub(crate) fn become_leader(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        fresh_hook!(self.become_leader(node, out));
        if self == Self::LeaderDropsUncommitted {
            node.truncate(node.commit_index.next(), out);
        }
        None
    }

    #[cold]
    pub(crate) fn on_rejected(self, node: &mut RaftNode, position: usize, conflict: Conflict) -> Option<()> {
        fresh_hook!(self.on_rejected(node, position, conflict));
        (self == Self::RejectionsIgnored).then_some(())
    }

    #[cold]
    pub(crate) fn count_own_log(
        self,
        node: &mut RaftNode,
        stored: LogIndex,
        out: &mut Outputs,
    ) -> Option<()> {
        let last = node.log.last_index();
        (self == Self::OwnLogCountedEarly && stored != last).then(|| node.count_own_log(last, out))
    }

    #[cold]
    pub(crate) fn may_commit_by_counting(self, node: &RaftNode) -> Option<bool> {
        fresh_hook!(self.may_commit_by_counting(node));
        (self == Self::PriorTermCommitByCounting).then_some(true)
    }

    #[cold]
    pub(crate) fn end_snapshot(self, _: &Sender<'_>) -> Option<()> {
        (self == Self::SnapshotNeverDone).then_some(())
    }
}
