//! The rules for the receiver of RequestVote (Raft Figure 2, §5.2, §5.4.1) and of PreVote (thesis §9.6).
//!
//! - A node grants its vote only to a candidate whose log is at least as up to date as its own.
//! - A voter without a leader grants its vote to the first such candidate of a new term.

use super::timers::Restart;
use super::{NodeStep, end_of};
use crate::oracles::specification::clock::{Misses, Reading};
use seaworthy_record::record::{MessageFacts, Role};
use seaworthy_record::violation::{Facts, LogEnd};
use sim_core::{ProcessId, VirtualTime};

/// A request for a vote or a pre-vote.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request {
    pub(crate) term: u64,
    pub(crate) is_pre_vote: bool,
    claimed: LogEnd,
    pub(crate) at: VirtualTime,
    /// Whether the node may grant it, by what it knew at the arrival.
    is_allowed: bool,
    /// Whether the node had granted it before. Its timer may then run on.
    is_repeated: bool,
    /// The message of its leader that the node had just answered, if that speaks against the request.
    pub(crate) against: Option<Restart>,
}

/// The requests of one peer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    latest: Option<Request>,
    arrived: Reading,
    unanswered: u32,
}

impl Requests {
    pub(crate) const fn add_unknown(&mut self) {
        self.latest = None;
        self.unanswered = self.unanswered.saturating_add(1);
    }
}

/// A candidate, its request, and the time of its arrival.
type Owed = (ProcessId, Request, Reading);

/// The vote that a node owes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ballot {
    owed: Option<Owed>,
    misses: Misses,
    /// When the node last heard of a leader, or granted a vote.
    committed_to_other: Reading,
}

impl Ballot {
    pub(crate) const fn forgive(&mut self) {
        self.owed = None;
        self.misses.clear();
    }
}

impl NodeStep<'_> {
    /// Returns the least up-to-date log that the node may be using. It may ignore what is not durable. It may
    /// also have dropped all uncommitted entries for a later leader, and write that only with the next ones.
    pub(crate) fn least_log(&self) -> LogEnd {
        let log = &self.node.log;
        let least = end_of(log).min(end_of(&self.node.durable.log));
        if self.own.leader_term <= log.last_term() {
            return least;
        }
        let index = self.node.commit;
        least.min(LogEnd { term: log.term_at(index).unwrap_or(0), index })
    }

    pub(crate) fn receive_vote_request(&mut self, from: ProcessId, facts: &MessageFacts) {
        let (term, claimed, is_pre_vote, is_transfer) = match *facts {
            MessageFacts::RequestVote { term, last_index, last_term, transfer } => {
                (term, LogEnd { term: last_term, index: last_index }, false, transfer)
            }
            MessageFacts::PreVote { term, last_index, last_term } => {
                (term, LogEnd { term: last_term, index: last_index }, true, false)
            }
            _ => unreachable!("only a request for a vote comes here"),
        };

        // A vote may be repeated, and one for the winner of the term changes nothing.
        let is_repeated = (self.node.term, self.node.vote) == (term, Some(from));
        let is_allowed =
            claimed >= self.least_log() || is_repeated || self.cluster.winner(term) == Some(from);
        let against = if is_transfer { None } else { self.leader_against(from, term) };
        let request =
            Request { term, is_pre_vote, claimed, at: self.stamp.at, is_allowed, is_repeated, against };

        let now = self.now;
        let patience = self.own.timers.longest;
        let requests = &mut self.peer(from).vote_requests;
        let earlier = if now.since(requests.arrived) > patience { 0 } else { requests.unanswered };
        *requests = Requests { latest: Some(request), arrived: now, unanswered: earlier.saturating_add(1) };

        self.count_ignored_request();
        if self.own.ballot.owed.is_none() && self.owes_vote(from, &request) {
            self.own.ballot.owed = Some((from, request, now));
        }
    }

    /// Checks a response. It is judged only if it can answer no other request than the latest.
    pub(crate) fn answer_vote(&mut self, to: ProcessId, term: u64, granted: bool, is_pre_vote: bool) {
        let requests = &mut self.peer(to).vote_requests;
        let is_only = requests.unanswered == 1;
        requests.unanswered = requests.unanswered.saturating_sub(1);
        let latest = requests.latest;
        if !granted {
            // A refusal with a later term may follow another request that the node has handled first.
            let is_owed = |(from, request, _): &mut Owed| {
                *from == to && is_only && request.is_pre_vote == is_pre_vote && term <= request.term
            };
            let refused = self.own.ballot.owed.take_if(is_owed);
            return self.count_missed_vote(refused);
        }

        self.own.ballot = Ballot { committed_to_other: self.now, ..Ballot::default() };
        let fits = |request: &Request| request.is_pre_vote == is_pre_vote && request.term == term;
        let Some(request) = latest.filter(|request| is_only && fits(request)) else { return };
        self.check_log_of_candidate(to, &request);
        self.check_loyalty(to, &request);
        if !is_pre_vote && !request.is_repeated {
            self.restart_timer_for_vote(to, term, request.at);
        }
    }

    /// Permission: the node votes only for a log that is at least as up to date as its own.
    fn check_log_of_candidate(&mut self, to: ProcessId, request: &Request) {
        let Request { term, claimed, is_pre_vote, is_allowed, .. } = *request;
        let own = self.least_log();
        if self.is_exact() && !is_allowed && claimed < own {
            self.report(Facts::VoteForOlderLog { to, term, claimed, own, is_pre_vote });
        }
    }

    /// Notes that the log loses entries, so that the node may now grant a request that waits.
    pub(crate) fn replace_entries(&mut self) {
        for request in self.own.peers.iter_mut().filter_map(|peer| peer.vote_requests.latest.as_mut()) {
            request.is_allowed = true;
        }
    }

    /// Returns whether no design can refuse a request.
    fn owes_vote(&self, from: ProcessId, request: &Request) -> bool {
        let members = &self.node.members;
        let is_new = request.term > self.node.term.max(self.own.heard_term).max(self.own.sent_term);

        // Of two candidates with equal logs, one may refuse the pre-vote of the other.
        let own = end_of(&self.node.log).max(end_of(&self.node.durable.log));
        let is_fit = request.claimed > own || (request.claimed == own && !request.is_pre_vote);

        // A follower may stay with its leader until its own timeout, and a candidate while a lease lasts.
        let committed = self.own.ballot.committed_to_other;
        let has_no_leader = match self.node.role {
            Role::Candidate | Role::PreCandidate => self.now.since(committed) > self.own.timers.longest,
            Role::Follower => self.now.since(committed.max(self.own.changed)) > self.own.deadline(),
            Role::Leader => false,
        };

        let are_voters = members.is_voter(self.id) && members.is_voter(from);
        let is_plain = self.is_exact() && !self.shared.is_administered && !self.shared.has_priorities;
        is_new && is_fit && has_no_leader && are_voters && is_plain && self.has_duties()
    }

    /// Counts an owed request that has had no answer for a whole timeout. Until then it may wait in a queue.
    fn count_ignored_request(&mut self) {
        let patience = self.own.timers.longest;
        let ignored = self.own.ballot.owed.take_if(|(.., since)| self.now.since(*since) > patience);
        self.count_missed_vote(ignored);
    }

    /// Duty: a voter without a leader grants a request that it owes.
    fn count_missed_vote(&mut self, owed: Option<Owed>) {
        if let Some((from, Request { term, is_pre_vote, .. }, _)) = owed
            && self.own.ballot.misses.add()
        {
            self.report(Facts::VoteWithheld { from, term, count: Misses::LIMIT, is_pre_vote });
        }
    }

    /// Follows a vote in memory. One that comes at once may have been decided before the request was read.
    pub(crate) fn vote(&mut self, candidate: ProcessId) {
        if candidate == self.id {
            self.count_ignored_request();
        }
        self.own.ballot.owed = None;
    }

    /// Notes a message that may come from a leader. The node then owes no vote.
    #[inline(always)]
    pub(crate) fn meet_leader(&mut self) {
        self.own.ballot.committed_to_other = self.now;
        self.own.ballot.owed = None;
    }
}
