//! What the rules remember: of each node since its start, of its peers, and of the whole run.

use super::clock::{Clock, Duty, Reading};
use super::links::Links;
use super::{candidates, followers, leaders, limits, reads, timers, transfers, votes};
use crate::violation::Facts;
use seaworthy_record::raft::Protocol;
use sim_core::{ProcessId, Span, Stamp, VirtualTime};

/// What a node has exchanged with another one.
#[derive(Clone, Debug, Default)]
pub(super) struct Peer {
    /// When its last message arrived.
    pub(super) heard: Reading,
    /// The highest term in its messages.
    pub(super) term: u64,
    /// The latest term in which it has granted its vote.
    pub(super) granted: u64,
    /// The same, for a response that came promptly.
    pub(super) granted_promptly: u64,
    /// Whether it has granted a pre-vote since the node's last election.
    pub(super) has_pre_voted: bool,
    pub(super) vote_requests: votes::Requests,
    pub(super) as_leader: followers::Requests,
    pub(super) as_follower: leaders::Progress,
    pub(super) burst: limits::Burst,
}

/// A message that a node has received, as far as the rules need it during the same instant.
#[derive(Clone, Copy, Debug)]
pub(super) struct Arrival {
    pub(super) from: ProcessId,
    pub(super) at: VirtualTime,
    pub(super) term: u64,
    pub(super) kind: ArrivalKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArrivalKind {
    /// AppendEntries or InstallSnapshot.
    OfLeader,
    /// A PreVote or a granted response, whose term no node need have reached.
    Hypothetical,
    Other,
}

/// A step that breaks a rule, unless a later report of the same instant explains it.
#[derive(Clone, Debug)]
pub(super) struct Suspicion {
    pub(super) stamp: Stamp,
    pub(super) since: Reading,
    pub(super) facts: Facts,
}

/// What a node has received and done since its start.
#[derive(Clone, Debug)]
pub(super) struct Knowledge {
    pub(super) protocol: Protocol,
    pub(super) clock: Clock,
    pub(super) started: VirtualTime,
    /// By node.
    pub(super) peers: Vec<Peer>,
    /// The last message, unless a timer has fired or the role has changed since.
    pub(super) arrival: Option<Arrival>,
    /// The highest term that a message has shown it.
    pub(super) heard_term: u64,
    /// The highest term of a leader whose request it may have received.
    pub(super) leader_term: u64,
    /// The highest term in its own messages.
    pub(super) sent_term: u64,
    /// A higher term that it must take.
    pub(super) higher_term: (u64, Duty),
    /// When its role or its configuration last changed.
    pub(super) changed: Reading,
    /// Until when it may start an election or step down because it was asked to.
    pub(super) prompted_until: Option<Reading>,
    pub(super) is_administered: bool,
    pub(super) suspicion: Option<Box<Suspicion>>,

    pub(super) timers: timers::Timers,
    pub(super) ballot: votes::Ballot,
    pub(super) candidacy: candidates::Candidacy,
    pub(super) following: followers::Following,
    pub(super) leadership: leaders::Leadership,
    pub(super) reads: reads::OpenReads,
    pub(super) uncommitted: limits::Uncommitted,
}

impl Knowledge {
    pub(super) fn new(protocol: Protocol) -> Self {
        Self {
            protocol,
            clock: Clock::default(),
            started: VirtualTime::ZERO,
            peers: Vec::new(),
            arrival: None,
            heard_term: 0,
            leader_term: 0,
            sent_term: 0,
            higher_term: Default::default(),
            changed: Reading::default(),
            prompted_until: None,
            is_administered: false,
            suspicion: None,
            timers: timers::Timers::new(&protocol),
            ballot: Default::default(),
            candidacy: Default::default(),
            following: Default::default(),
            leadership: Default::default(),
            reads: Default::default(),
            uncommitted: Default::default(),
        }
    }

    /// Forgets all that a crash takes.
    pub(super) fn restart(&mut self, protocol: Protocol, nodes: usize, at: VirtualTime) {
        let mut clock = self.clock.restarted(at);
        clock.allow_notice(protocol.write_notice);
        *self = Self { clock, started: at, peers: vec![Peer::default(); nodes], ..Self::new(protocol) };
    }

    /// Returns the time that a node has for a duty.
    #[inline]
    pub(super) const fn deadline(&self) -> Span {
        self.timers.longest.times(2)
    }

    /// Allows the node to start an election or to step down, until a deadline has passed.
    pub(super) fn prompt(&mut self, now: Reading) {
        self.prompted_until = Some(now.after(self.deadline()));
    }
}

/// What the rules know of the whole run.
#[derive(Clone, Debug)]
pub(super) struct Shared {
    pub(super) links: Links,
    pub(super) transfers: transfers::Transfers,
    pub(super) commands: limits::CommandSizes,
    /// The record of the last change of any node's configuration.
    pub(super) reconfigured_in: u64,
    pub(super) has_vote_requests: bool,
    pub(super) has_undescribed_messages: bool,
    /// Whether a response has shown a match index. A description may lack it.
    pub(super) shows_match_index: bool,
    /// Whether a first election has begun in time, which shows that the nodes follow the timeouts.
    pub(super) follows_timeouts: bool,
    pub(super) has_priorities: bool,
    pub(super) has_leases: bool,
    /// Whether any node has run an operation of its implementation.
    pub(super) is_administered: bool,
}

impl Shared {
    pub(super) fn new(protocols: &[Protocol]) -> Self {
        let mut shared = Self {
            links: Links::new(protocols.len()),
            transfers: Default::default(),
            commands: Default::default(),
            reconfigured_in: 0,
            has_vote_requests: false,
            has_undescribed_messages: false,
            shows_match_index: false,
            follows_timeouts: false,
            has_priorities: false,
            has_leases: false,
            is_administered: false,
        };
        shared.add_options(protocols);
        shared
    }

    /// Notes the options of one node that change what the others may do.
    pub(super) fn add_options(&mut self, protocols: &[Protocol]) {
        self.has_priorities |= protocols.iter().any(|protocol| protocol.has_priority);
        self.has_leases |= protocols.iter().any(|protocol| protocol.lease_reads);
    }
}
