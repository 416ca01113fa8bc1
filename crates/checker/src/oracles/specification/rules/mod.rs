//! The rules, and what they remember: of each node since its start, of its peers, and of the whole run.

mod candidates;
mod check_quorum;
mod followers;
mod leaders;
mod limits;
mod pre_votes;
mod reads;
mod records;
mod terms;
mod timers;
mod transfers;
mod votes;

use super::clock::{Clock, Duty, Reading};
use super::links::Links;
use crate::cluster_state::{ClusterState, LogState, NodeState};
use crate::oracles::Violations;
use seaworthy_record::raft::{Protocol, Shown};
use seaworthy_record::violation::{Facts, LogEnd, Property};
use sim_core::{MessageId, ProcessId, Span, Stamp, VirtualTime};

/// What a node has exchanged with another one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peer {
    /// When its last message arrived.
    pub(crate) heard: Reading,
    /// The highest term in its messages.
    pub(crate) term: u64,
    /// The latest term in which it has granted its vote.
    pub(crate) granted: u64,
    /// The same, for a response that came in time.
    pub(crate) granted_in_time: u64,
    /// Whether it has granted a pre-vote since the node's last election.
    pub(crate) has_pre_voted: bool,
    pub(crate) vote_requests: votes::Requests,
    pub(crate) as_leader: followers::Requests,
    pub(crate) as_follower: leaders::Progress,
    pub(crate) burst: limits::Burst,
}

/// A message that a node has received, as far as the rules need it during the same instant.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) from: ProcessId,
    pub(crate) at: VirtualTime,
    pub(crate) term: u64,
    pub(crate) kind: ArrivalKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ArrivalKind {
    /// AppendEntries or InstallSnapshot.
    OfLeader,
    /// A PreVote or a granted response, whose term no node need have reached.
    Hypothetical,
    Other,
}

/// A step that breaks a rule, unless a later report of the same instant explains it.
#[derive(Clone, Debug)]
pub(crate) struct Suspicion {
    pub(crate) stamp: Stamp,
    pub(crate) since: Reading,
    pub(crate) facts: Facts,
}

/// What a node has received and done since its start.
#[derive(Clone, Debug)]
pub(crate) struct Knowledge {
    pub(crate) protocol: Protocol,
    pub(crate) clock: Clock,
    pub(crate) started: VirtualTime,
    /// By node.
    pub(crate) peers: Vec<Peer>,
    /// The last message, unless a timer has fired or the role has changed since.
    pub(crate) arrival: Option<Arrival>,
    /// The highest term that a message has shown it.
    pub(crate) heard_term: u64,
    /// The highest term of a leader whose request it may have received.
    pub(crate) leader_term: u64,
    /// The highest term in its own messages.
    pub(crate) sent_term: u64,
    /// A higher term that it must take.
    pub(crate) higher_term: (u64, Duty),
    /// When its role or its configuration last changed, or it was last seen to be blocked.
    pub(crate) changed: Reading,
    /// Until when it may start an election or step down because it was asked to.
    pub(crate) prompted_until: Option<Reading>,
    /// Whether it has run an operation of its implementation, or is shutting down.
    pub(crate) is_administered: bool,
    pub(crate) suspicion: Option<Box<Suspicion>>,

    pub(crate) timers: timers::Timers,
    pub(crate) ballot: votes::Ballot,
    pub(crate) candidacy: candidates::Candidacy,
    pub(crate) following: followers::Following,
    pub(crate) leadership: leaders::Leadership,
    pub(crate) reads: reads::OpenReads,
    pub(crate) uncommitted: limits::Uncommitted,
}

impl Knowledge {
    pub(crate) fn new(protocol: Protocol) -> Self {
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

    /// Resets the state that a crash loses.
    pub(crate) fn restart(&mut self, protocol: Protocol, nodes: usize, at: VirtualTime) {
        let mut clock = self.clock.restarted(at);
        clock.allow_notice(protocol.write_notice);
        *self = Self { clock, started: at, peers: vec![Peer::default(); nodes], ..Self::new(protocol) };
    }

    /// Returns the time that a node has for a duty.
    #[inline]
    pub(crate) const fn deadline(&self) -> Span {
        self.timers.longest.times(2)
    }

    /// Allows the node to start an election or to step down, until a deadline has passed.
    pub(crate) fn prompt(&mut self, now: Reading) {
        self.prompted_until = Some(now.after(self.deadline()));
    }
}

/// What the rules know of the whole run.
#[derive(Clone, Debug)]
pub(crate) struct Shared {
    pub(crate) links: Links,
    pub(crate) transfers: transfers::Transfers,
    pub(crate) commands: limits::CommandSizes,
    /// The record of the last change of any node's configuration.
    pub(crate) reconfigured_in: u64,
    pub(crate) has_undescribed_messages: bool,
    pub(crate) has_acknowledgements: bool,
    /// Whether a response has shown a match index. A description may lack it.
    pub(crate) shows_match_index: bool,
    /// Whether a first election has begun in time, which shows that the nodes follow the timeouts.
    pub(crate) follows_timeouts: bool,
    pub(crate) has_priorities: bool,
    pub(crate) has_leases: bool,
    /// Whether any node has run an operation of its implementation.
    pub(crate) is_administered: bool,
}

impl Shared {
    pub(crate) fn new(protocols: &[Protocol]) -> Self {
        let mut shared = Self {
            links: Links::new(protocols.len()),
            transfers: Default::default(),
            commands: Default::default(),
            reconfigured_in: 0,
            has_undescribed_messages: false,
            has_acknowledgements: false,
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
    pub(crate) fn add_options(&mut self, protocols: &[Protocol]) {
        self.has_priorities |= protocols.iter().any(|protocol| protocol.has_priority);
        self.has_leases |= protocols.iter().any(|protocol| protocol.lease_reads);
    }
}

/// A node at one record.
pub(crate) struct NodeStep<'a> {
    pub(crate) stamp: Stamp,
    /// What its clock shows.
    pub(crate) now: Reading,
    pub(crate) id: ProcessId,
    /// Its state before the record.
    pub(crate) node: &'a NodeState,
    pub(crate) own: &'a mut Knowledge,
    pub(crate) shared: &'a mut Shared,
    pub(crate) cluster: &'a ClusterState,
    pub(crate) violations: &'a mut Violations,
}

/// Returns the end of a log.
#[inline]
pub(crate) fn end_of(log: &LogState) -> LogEnd {
    LogEnd { term: log.last_term(), index: log.last_index() }
}

impl NodeStep<'_> {
    #[inline(always)]
    pub(crate) fn peer(&mut self, id: ProcessId) -> &mut Peer {
        &mut self.own.peers[id.index()]
    }

    fn term_of(&self, id: ProcessId) -> u64 {
        self.cluster.node(id).map_or(0, |node| if node.up { node.term } else { node.durable.term })
    }

    /// Returns whether the records show each change of the node when it happens.
    #[inline]
    pub(crate) fn is_exact(&self) -> bool {
        self.own.protocol.shown == Shown::State
    }

    #[inline]
    pub(crate) fn shows_roles(&self) -> bool {
        self.own.protocol.shown != Shown::Messages
    }

    /// Returns whether the node still has the options that it has started with, and is not blocked.
    #[inline]
    pub(crate) fn has_duties(&self) -> bool {
        !self.own.is_administered && !self.may_be_blocked()
    }

    /// Returns whether the node may wait for its state machine, and do nothing else meanwhile.
    #[inline]
    pub(crate) fn may_be_blocked(&self) -> bool {
        self.is_applying() && self.is_exact()
    }

    /// Returns whether the node may have been asked to start an election or to step down.
    pub(crate) fn is_prompted(&self) -> bool {
        self.own.is_administered || self.own.prompted_until.is_some_and(|until| self.now <= until)
    }

    /// Returns whether the node knows that its configuration is committed.
    #[inline]
    pub(crate) const fn is_settled(&self) -> bool {
        self.node.members_index <= self.node.commit
    }

    /// Returns whether the state machine is behind. A node may then refuse more work.
    #[inline]
    pub(crate) const fn is_applying(&self) -> bool {
        self.node.applied < self.node.commit
    }

    /// Returns whether both the node and another one are in its configuration. It may ignore strangers.
    pub(crate) fn knows(&self, other: ProcessId) -> bool {
        self.node.members.contains(other) && self.node.members.contains(self.id)
    }

    /// Returns whether the node is a quorum together with the peers for which `holds` returns true.
    #[inline]
    pub(crate) fn is_quorum(&self, holds: impl Fn(&Peer) -> bool) -> bool {
        self.node.members.is_quorum(|id| id == self.id || self.own.peers.get(id.index()).is_some_and(&holds))
    }

    /// Returns the other members for which `holds` returns true.
    pub(crate) fn those(&self, holds: impl Fn(&Peer) -> bool) -> Vec<ProcessId> {
        let peers = (0..=u16::MAX).map(ProcessId).zip(&self.own.peers);
        let others =
            peers.filter(|(id, peer)| *id != self.id && self.node.members.contains(*id) && holds(peer));
        others.map(|(id, _)| id).collect()
    }

    /// Returns the message that the node has received in this instant, if nothing has happened since.
    #[inline]
    pub(crate) fn arrival(&self) -> Option<Arrival> {
        self.own.arrival.filter(|arrival| arrival.at == self.stamp.at)
    }

    /// Returns half a heartbeat interval. No call times out sooner.
    #[inline]
    pub(crate) const fn moment(&self) -> Span {
        Span::from_nanos(self.own.protocol.heartbeat.nanos() / 2)
    }

    #[inline(always)]
    pub(crate) fn is_timely(&self, response: &MessageId) -> bool {
        self.shared.links.is_timely(response, self.stamp.at, self.moment())
    }

    /// Reminds the node of a duty. Returns the number of reminders and their time if it is overdue.
    #[inline]
    pub(crate) fn remind(&mut self, duty: impl FnOnce(&mut Knowledge) -> &mut Duty) -> Option<(u32, Span)> {
        let spacing = self.moment();
        let deadline = self.own.deadline();
        let duty = duty(self.own);
        let within = duty.remind(self.now, spacing, deadline)?;
        Some((duty.reminders - 1, within))
    }

    /// Reports a broken rule. The broken promise of a program ends the run, so its threads show the cause.
    #[cold]
    pub(crate) fn report(&mut self, facts: Facts) {
        let property = facts.rule_id().property();
        if self.is_exact() || property == Property::Conformance {
            self.violations.defer(self.stamp, self.id, facts);
        } else {
            self.violations.add(property, self.stamp, self.id, || facts);
        }
    }

    /// Reports a broken rule, unless a report of the same instant explains the step.
    #[cold]
    pub(crate) fn suspect(&mut self, facts: Facts) {
        self.own
            .suspicion
            .get_or_insert_with(|| Box::new(Suspicion { stamp: self.stamp, since: self.now, facts }));
    }

    #[inline(always)]
    pub(crate) fn confirm_suspicion(&mut self) {
        if let Some(suspicion) = self.own.suspicion.take_if(|suspicion| suspicion.since < self.now) {
            self.violations.defer(suspicion.stamp, self.id, suspicion.facts);
        }
    }
}
