//! Wrong versions of the rules for replicating and committing entries.

use super::Mutation;
use super::helpers::correctly;
use crate::entry::{Entries, EntryKind};
use crate::message::{AppendResult, Conflict, Message};
use crate::node::RaftNode;
use crate::node::append::AppendRequest;
use crate::node::replicate::Sender;
use crate::progress::{InFlightMax, ProgressState};
use crate::role::Role;
use crate::step::{Event, Output, Outputs};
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
        let is_earlier = term < node.hard_state.term;

        match self {
            Self::EarlierTermFollowed if is_earlier => {
                node.adopt_term(term, out);
                None
            }
            Self::HigherTermNotSent if is_earlier => Some(()),
            Self::EarlierRoundAnswered if is_earlier => {
                node.reject_earlier_term(request.from, request.prev.0, request.round, out);
                Some(())
            }
            Self::UnknownLeaderIgnored => {
                (node.position.is_some() && node.members.position(request.from).is_none()).then_some(())
            }
            Self::BacklogAcksUncheckedLog if term == node.hard_state.term && node.is_backlogged() => {
                let mut round = request.round;
                if node.follow(request.from, &mut round, out) {
                    let match_index = node.durability.durable_index();
                    node.respond(request.from, round, AppendResult::Accepted { match_index }, out);
                    return Some(());
                }
                None
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn follow(self, node: &mut RaftNode, leader: NodeId, out: &mut Outputs) -> Option<bool> {
        if self == Self::LeaderNotHeard {
            node.become_follower(Some(leader), out);
            return Some(true);
        }
        None
    }

    #[cold]
    pub(crate) fn append_if_consistent(
        self,
        node: &mut RaftNode,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
        let (prev, prev_term) = request.prev;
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
            Self::ConflictingTermRemoved if node.log.get(prev)?.term != prev_term => {
                node.truncate(node.log.conflict(prev).index, out);
                false
            }
            Self::CompactedEntriesAppendedAgain
                if prev < node.log.base().0 && !request.entries.is_empty() =>
            {
                node.accept_entries(&mut AppendRequest { prev: node.log.base(), ..request.clone() }, out);
                return Some(());
            }
            _ => false,
        };

        if accepts && prev >= node.log.base().0 {
            node.accept_entries(&mut request.clone(), out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn accept_entries(
        self,
        node: &mut RaftNode,
        request: &AppendRequest,
        out: &mut Outputs,
    ) -> Option<()> {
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
            Self::RepeatedAppendAckedAtOnce
                if !entries.is_empty() && node.log.shared(*prev, entries.as_slice()) == entries.len() =>
            {
                let result = AppendResult::Accepted { match_index: prev.advanced_by(entries.len()) };
                let term = node.hard_state.term;
                let holds = node.options.lease_reads;
                node.send_in_term(
                    *from,
                    Message::AppendEntriesResponse { term, round: round.bits(), holds, result },
                    out,
                );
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
        match self {
            Self::ConflictKept => {
                let kept = usize::try_from(node.log.last_index().0 - prev.0).unwrap_or(usize::MAX);
                if kept < entries.len() {
                    node.append(entries.clone().skip(kept), out);
                }
            }
            Self::OldWriteConfirmsNewEntries => {
                let writes = node.durability.in_progress.clone();
                correctly(node, |node| node.merge(prev, entries.clone(), out));
                node.durability.in_progress = writes;
            }
            Self::OneChangePerAppend => {
                let shared = node.log.shared(prev, entries.as_slice());
                let new = entries.as_slice().iter().enumerate().skip(shared);
                let (second, _) =
                    new.filter(|(_, entry)| matches!(entry.kind, EntryKind::Change(_))).nth(1)?;

                correctly(node, |node| node.merge(prev, entries.clone(), out));
                out.pop_if(|output| matches!(output, Output::Event(Event::Membership { .. })));
                node.roll_back_configuration(prev.next().advanced_by(second), out);
            }
            _ => return None,
        }
        Some(())
    }

    #[cold]
    pub(crate) fn commit_to(self, node: &mut RaftNode, index: LogIndex, out: &mut Outputs) -> Option<()> {
        if self == Self::CommitGoesBack && index < node.commit_index {
            node.set_commit_index(index, out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn become_leader(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        let configuration = node.configurations.current();
        match self {
            Self::LeaderDropsUncommitted => node.truncate(node.commit_index.next(), out),
            Self::InheritedJointLeftEarly if configuration.auto_leave() && node.is_change_pending() => {
                node.append_configuration(configuration.left(), out);
            }
            _ => {}
        }
        None
    }

    #[cold]
    pub(crate) fn on_rejected(self, node: &mut RaftNode, position: usize, conflict: Conflict) -> Option<()> {
        match (self, &mut node.role) {
            (Self::RejectionsIgnored, _) => Some(()),
            (Self::IdleLeaderNeverRefills, Role::Leader(leader)) => {
                (leader.progress[position].matched == node.log.last_index()).then_some(())
            }
            (Self::RejectionSetsMatch, Role::Leader(leader)) if conflict.term.is_none() => {
                let progress = &mut leader.progress[position];
                progress.matched = progress.matched.max(conflict.index.min(progress.next).prev());
                None
            }

            (Self::FullWindowNeverFreed, Role::Leader(leader)) => {
                let progress = &leader.progress[position];
                let max = InFlightMax {
                    messages: node.options.in_flight_messages_max,
                    bytes: node.options.in_flight_bytes_max,
                };
                (progress.state == ProgressState::Replicate && !progress.has_room(max)).then_some(())
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn discard_response(self, node: &RaftNode, from: NodeId) -> Option<Option<usize>> {
        (self == Self::EarlierTermAckCounted && matches!(node.role, Role::Leader(_)))
            .then(|| node.members.position(from))
    }

    #[cold]
    pub(crate) fn count_own_log(
        self,
        node: &mut RaftNode,
        stored: LogIndex,
        out: &mut Outputs,
    ) -> Option<()> {
        let last = node.log.last_index();
        if self == Self::OwnLogCountedEarly && stored != last {
            node.count_own_log(last, out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn may_commit_by_counting(self, node: &RaftNode) -> Option<bool> {
        match self {
            Self::PriorTermCommitByCounting => Some(true),
            Self::CommitChecksLastTerm => Some(node.log.last_term() == node.hard_state.term),
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn end_snapshot(self, _: &Sender<'_>) -> Option<()> {
        (self == Self::SnapshotNeverDone).then_some(())
    }
}
