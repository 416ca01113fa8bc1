//! The rules for the election timer (Raft Figure 2, §5.2).
//!
//! - A follower that has just answered a healthy leader, or granted its vote, starts no election.
//! - A message of an older term does not restart the timer.
//! - A voter that hears from no leader starts an election.
//!
//! A node may ignore the timeouts of the options, so the timers that it sets widen their range.

use super::{Arrival, ArrivalKind, NodeStep};
use crate::oracles::specification::clock::{Duty, Misses, Reading};
use seaworthy_record::raft::Protocol;
use seaworthy_record::record::Role;
use seaworthy_record::record::timers::{BATCH, ELECTION, HEARTBEAT};
use seaworthy_record::violation::Facts;
use sim_core::{ProcessId, Span, TimerId, VirtualTime};

/// No timeout ends within this part of the shortest one. A clock may run half as fast again, and the first of
/// two ticks may come at once.
const EARLIEST_PART: u64 = 4;

/// The longest timeouts after which an election timer of the host has fired.
const TIMER_TIMEOUTS: u64 = 3;

/// The longest timeouts after which a node with its own timers has campaigned. It may first wait for a lease
/// to end, and then for a node with a longer log.
const PATIENT_TIMEOUTS: u64 = 6;

/// The shortest and the longest timeouts for which a voter that declares elections may be silent, together.
/// One that looks at its last contact once in each random timeout needs two of those.
const SILENT_SHORTEST: u64 = 3;
const SILENT_LONGEST: u64 = 2;

/// A message that has restarted the timer, as the node's answer shows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Restart {
    pub(crate) from: ProcessId,
    pub(crate) term: u64,
    /// When the message arrived.
    pub(crate) at: VirtualTime,
    answered: Reading,
    pub(crate) has_voted: bool,
}

/// What is known of a node's timers.
#[derive(Clone, Debug)]
pub(crate) struct Timers {
    shortest: Span,
    pub(crate) longest: Span,
    /// When the host's election timer was last set to fire, if the node uses it.
    due: Option<VirtualTime>,
    fired: Reading,
    /// The latest restart, unless another message has arrived since.
    pub(crate) restart: Option<Restart>,
    /// Since when the node has heard only older terms, and has asked for no vote.
    silent_since: Reading,
    /// The messages of older terms since then.
    old_terms: Duty,
    /// How often such a message has moved the timer.
    postponements: Misses,
}

impl Timers {
    pub(crate) fn new(protocol: &Protocol) -> Self {
        let (shortest, longest) = protocol.election_timeout;
        Self {
            shortest,
            longest: longest.max(protocol.heartbeat),
            due: None,
            fired: Reading::default(),
            restart: None,
            silent_since: Reading::default(),
            old_terms: Duty::default(),
            postponements: Misses::default(),
        }
    }

    /// Returns the time after a restart in which the timer cannot fire.
    pub(crate) const fn earliest(&self) -> Span {
        Span::from_nanos(self.shortest.nanos() / EARLIEST_PART)
    }

    #[inline]
    pub(crate) const fn break_silence(&mut self, now: Reading) {
        self.silent_since = now;
        self.old_terms.discharge();
    }

    pub(crate) fn was_restarted_before(&self, term: u64) -> bool {
        self.restart.is_some_and(|restart| restart.term < term)
    }
}

impl NodeStep<'_> {
    /// Follows a message from another node. Any message may give it a reason to campaign.
    #[inline(always)]
    pub(crate) fn hear(&mut self, from: ProcessId, term: u64, kind: ArrivalKind) {
        self.own.timers.restart = None;
        if kind == ArrivalKind::OfLeader && self.is_old_leader(from, term) {
            self.hear_old_leader(from, term);
        } else {
            self.own.timers.break_silence(self.now);
        }
    }

    /// Returns whether a leader's message comes from a node that has shown only older terms.
    #[inline]
    fn is_old_leader(&self, from: ProcessId, term: u64) -> bool {
        term < self.node.term && term > 0 && self.own.peers[from.index()].term < self.node.term
    }

    #[inline(always)]
    pub(crate) fn restart_timer_for_leader(&mut self, to: ProcessId, term: u64) {
        let is_request = |arrival: Arrival| {
            arrival.kind == ArrivalKind::OfLeader && arrival.from == to && arrival.term == term
        };
        if self.arrival().is_some_and(is_request) && self.own.clock.is_idle(self.stamp.at) {
            let at = self.stamp.at;
            self.own.timers.restart =
                Some(Restart { from: to, term, at, answered: self.now, has_voted: false });
        }
    }

    pub(crate) fn restart_timer_for_vote(&mut self, to: ProcessId, term: u64, at: VirtualTime) {
        if (self.node.role, self.node.term) == (Role::Follower, term) {
            self.own.timers.restart =
                Some(Restart { from: to, term, at, answered: self.now, has_voted: true });
        }
    }

    /// Returns whether a leader was healthy when it sent its last message. A follower may give up on one that
    /// lacks a quorum, or is stuck.
    pub(crate) fn is_healthy(&self, leader: ProcessId) -> bool {
        let (shortest, longest) = self.own.protocol.election_timeout;
        let state = &self.cluster.nodes[leader.index()];
        let is_behind = state.durable.log.last_index() < state.commit || state.applied < state.commit;
        let is_stuck = is_behind && self.is_exact();
        self.stamp.at.since(self.shared.links.departure(leader, self.id)) < shortest
            && self.has_steady_quorum(leader, longest)
            && !is_stuck
    }

    /// Returns whether a quorum has acknowledged a leader's requests for this long, without a gap.
    pub(crate) fn has_steady_quorum(&self, leader: ProcessId, span: Span) -> bool {
        let gap = self.own.protocol.election_timeout.0;
        let steady_for = |voter| self.shared.links.steady_for(voter, leader, self.stamp.at, gap);
        self.cluster.nodes[leader.index()]
            .members
            .is_quorum(|voter| voter == leader || steady_for(voter) >= span)
    }

    /// Permission: a follower campaigns only when a timeout has passed since the last restart.
    pub(crate) fn time_out(&mut self) {
        if self.is_prompted() {
            return;
        }
        self.shared.follows_timeouts |= self.stamp.at.since(self.own.started) <= self.own.deadline();

        let Some(Restart { from, term, at, answered, has_voted }) = self.own.timers.restart.take() else {
            return;
        };
        // A timeout that was due together with the message may be handled after it.
        let is_later = self.now.since(answered).times(10) > self.own.protocol.heartbeat;
        let after = self.stamp.at.since(at);
        let is_bound = !self.shared.has_priorities && (has_voted || self.is_healthy(from));
        if is_later && after < self.own.timers.earliest() && is_bound {
            let shortest = self.own.timers.shortest;
            self.report(Facts::EarlyElection { from, term, after, shortest, has_voted });
        }
    }

    #[inline(always)]
    pub(crate) fn set_timer(&mut self, timer: TimerId, due: VirtualTime) {
        if !matches!(timer, ELECTION | HEARTBEAT | BATCH) {
            return;
        }
        let delay = due.since(self.stamp.at);
        self.own.timers.longest = self.own.timers.longest.max(delay);
        if timer == ELECTION {
            self.own.timers.shortest = self.own.timers.shortest.min(delay);
            // A timer that is set again for its remaining time may be rounded to a tick.
            let rounding = self.moment();
            if self.own.timers.due.replace(due).is_some_and(|before| due > before.after(rounding)) {
                self.postpone_election();
            }
        }
    }

    /// Permission: a message of an older term leaves the timer as it is.
    #[inline]
    fn postpone_election(&mut self) {
        let Some(Arrival { from, term, kind: ArrivalKind::OfLeader, .. }) = self.arrival() else { return };
        let is_only_cause = self.own.clock.is_idle(self.stamp.at) && !self.own.clock.is_changed;
        if self.is_old_leader(from, term)
            && is_only_cause
            && !self.node.leads()
            && !self.is_prompted()
            && self.own.timers.postponements.add()
        {
            self.report(Facts::OldTermDelaysElection {
                from,
                term,
                own: self.node.term,
                count: Misses::LIMIT,
            });
        }
    }

    #[inline(always)]
    pub(crate) fn fire_timer(&mut self) {
        self.own.timers.fired = self.now;
        self.own.arrival = None;
    }

    /// Returns whether the node must campaign when it hears from no leader.
    fn must_campaign(&self) -> bool {
        // Until a configuration is committed and applied, a node may go by the one before it.
        let may_wait = self.is_applying() && !self.own.protocol.starts_elections;
        self.node.members.is_voter(self.id) && self.is_settled() && !may_wait
    }

    /// Duty: a follower that hears only a deposed leader campaigns, whatever timers it uses.
    #[cold]
    fn hear_old_leader(&mut self, from: ProcessId, term: u64) {
        let is_plain = self.has_duties() && self.shared.follows_timeouts && !self.shared.has_priorities;
        if !is_plain || !self.shows_roles() || self.node.role != Role::Follower || !self.must_campaign() {
            self.own.timers.old_terms.discharge();
            return;
        }

        let spacing = self.moment();
        let timers = &mut self.own.timers;
        if timers.old_terms.remind(self.now, spacing, timers.longest.times(PATIENT_TIMEOUTS)).is_some() {
            let count = timers.old_terms.reminders - 1;
            self.report(Facts::OldTermDelaysElection { from, term, own: self.node.term, count });
        }
    }

    /// Duty: a voter that hears from no leader campaigns. Without a declaration, it may decline when one of
    /// its timers fires.
    pub(crate) fn check_silence(&mut self) {
        let timers = &self.own.timers;
        let since = timers.silent_since.max(self.own.changed);
        let (since, within) = if self.own.protocol.starts_elections && self.node.role == Role::Follower {
            (since, timers.shortest.times(SILENT_SHORTEST).plus(timers.longest.times(SILENT_LONGEST)))
        } else if timers.due.is_some() && self.has_duties() && !self.shared.has_priorities {
            (since.max(timers.fired), timers.longest.times(TIMER_TIMEOUTS))
        } else {
            return;
        };

        if !self.must_campaign() {
            self.own.timers.break_silence(self.now);
        } else if self.now.since(since) > within {
            self.report(Facts::VoterNeverCampaigns { within });
        }
    }
}
