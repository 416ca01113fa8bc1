//! The roles of a node, each with the state that exists only in that role (Raft §5.1).

use std::collections::VecDeque;

use crate::membership::MemberIndex;
use crate::membership::quorum::{Tally, VoteOutcome, VoterSet};
use crate::progress::Progress;
use crate::types::{LocalTime, LogIndex, NodeId, PersistId, ReadId, RoleKind};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    Follower(Follower),
    PreCandidate(Poll),
    Candidate(Candidate),
    Leader(Leader),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Follower {
    /// The leader of the current term, once the node has heard from it.
    pub(crate) leader: Option<NodeId>,
}

/// The responses to a vote or pre-vote. The configuration cannot change meanwhile: only a leader could change
/// it, and the node would then follow that leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Poll {
    /// The members that have responded, by position.
    pub(crate) answered: VoterSet,
    tally: Tally,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Candidate {
    /// The write that makes the candidacy durable. No vote counts before.
    pub(crate) own_vote: PersistId,
    pub(crate) poll: Poll,
    /// The leader that asked for this election and may still use its lease. The candidate leads only after
    /// that node has answered in the new term.
    pub(crate) predecessor: Option<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Leader {
    /// One per member, by position. The leader's own entry says how much of its log is durable.
    pub(crate) progress: Vec<Progress>,
    /// The first index of this leader's term, even if there is no entry yet.
    pub(crate) first_index: LogIndex,
    /// The current round.
    pub(crate) round: u64,
    /// Unconfirmed rounds and their start times, oldest first. Used only for leases.
    pub(crate) rounds: VecDeque<(u64, LocalTime)>,
    /// The start of the latest round that a quorum supports with its lease promise.
    pub(crate) lease_start: Option<LocalTime>,
    /// Reads that wait for their round to be confirmed, oldest first.
    pub(crate) reads: VecDeque<WaitingRead>,
    pub(crate) transfer: Option<Transfer>,
    /// The commit index when a transfer last expired or was replaced. The next successor must have it.
    pub(crate) successor_needs: LogIndex,
    pub(crate) search: Option<Box<SuccessorSearch>>,
    /// At most one for each member.
    pub(crate) suspected_losses: Vec<SuspectedLoss>,
    pub(crate) lease_use: LeaseUse,
    /// Whether no quorum had answered for an election timeout at the last heartbeat.
    pub(crate) lacks_quorum: bool,
    /// Whether the log holds entries only because a follower needed them.
    pub(crate) defers_compaction: bool,
    /// The size of this term's uncommitted commands in bytes. Counted only if the options limit it.
    pub(crate) uncommitted_bytes: u64,
    /// The first entry that waits for the batch timer.
    pub(crate) batch: Option<LogIndex>,
    /// Removed members that have not been notified yet.
    pub(crate) removed: Vec<RemovedMember>,
}

/// Whether a leader may use its lease. Voters do not hold up the election that a TimeoutNow starts, and that
/// message can arrive at any later time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum LeaseUse {
    Allowed,
    /// The successor supports leases, so it waits until this node has stepped down, provided that this node
    /// is a voter (see [`Candidate::predecessor`]).
    WhileVoter,
    /// The successor could win without this node's knowledge.
    NotInThisTerm,
}

/// A read that waits for the leader to be confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct WaitingRead {
    pub(crate) id: ReadId,
    /// The follower that asked; none for the leader's own host.
    pub(crate) asker: Option<NodeId>,
    /// The round that started with the read.
    pub(crate) round: u64,
}

/// A leadership transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Transfer {
    pub(crate) to: NodeId,
    /// When the leader gives up the transfer and continues to lead.
    pub(crate) deadline: LocalTime,
}

/// Follows a rejection that is either late, or shows that a member has lost data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SuspectedLoss {
    pub(crate) member: NodeId,
    /// A round that began after the member had acknowledged that index.
    pub(crate) since: u64,
    pub(crate) acknowledged: LogIndex,
}

/// The search for a successor.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SuccessorSearch {
    pub(crate) among: Vec<NodeId>,
    /// The entry that a successor must store and apply.
    pub(crate) index: LogIndex,
    pub(crate) has_asked: bool,
    pub(crate) deadline: LocalTime,
}

/// A member that the latest configuration removes, until that configuration is committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct RemovedMember {
    pub(crate) id: NodeId,
    /// The next entry to send to it.
    pub(crate) next: LogIndex,
}

impl Role {
    #[inline]
    pub(crate) const fn kind(&self) -> RoleKind {
        match self {
            Self::Follower(_) => RoleKind::Follower,
            Self::PreCandidate(_) => RoleKind::PreCandidate,
            Self::Candidate(_) => RoleKind::Candidate,
            Self::Leader(_) => RoleKind::Leader,
        }
    }
}

impl Poll {
    /// Counts the response of the member at a position, and returns where the election stands.
    ///
    /// A second response of a member is ignored: it is a duplicate, or the member would vote differently now,
    /// and is asked again in the next term.
    pub(crate) fn count(&mut self, members: &MemberIndex, position: usize, granted: bool) -> VoteOutcome {
        if !self.answered.insert(position) {
            return VoteOutcome::Pending;
        }
        members.count(&mut self.tally, position, granted);
        self.outcome(members)
    }

    pub(crate) fn outcome(&self, members: &MemberIndex) -> VoteOutcome {
        members.outcome(&self.tally)
    }
}

impl Leader {
    /// Returns whether no TimeoutNow forbids the use of the lease.
    pub(crate) const fn may_use_lease(&self) -> bool {
        match self.lease_use {
            LeaseUse::Allowed => true,
            LeaseUse::WhileVoter => self.transfer.is_none(),
            LeaseUse::NotInThisTerm => false,
        }
    }

    /// Returns the state of a new leader whose log ends at `last`.
    pub(crate) fn new(members: usize, last: LogIndex, now: LocalTime) -> Self {
        Self {
            progress: vec![Progress::new(last, 0, now); members],
            first_index: last.next(),
            round: 0,
            rounds: VecDeque::new(),
            lease_start: None,
            reads: VecDeque::new(),
            transfer: None,
            successor_needs: LogIndex::ZERO,
            search: None,
            suspected_losses: Vec::new(),
            lease_use: LeaseUse::Allowed,
            lacks_quorum: false,
            defers_compaction: false,
            uncommitted_bytes: 0,
            batch: None,
            removed: Vec::new(),
        }
    }
}
