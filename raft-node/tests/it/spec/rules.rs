//! The specification: one Raft server as in figure 2 of the paper and in D. Ongaro's TLA+ specification,
//! written as simply as possible.
//!
//! It says which state a server has and which messages it may send. It knows nothing of the node's
//! optimizations: a leader may send any part of its log, any number of times.

use raft_node::{AppendResult, Entry, HardState, LogIndex, Message, NO_ROUND, NodeId, Term};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The persistent state of figure 2.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PersistentState {
    pub(super) hard: HardState,
    pub(super) log: Vec<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Follower { leader: Option<NodeId> },
    Candidate { granted: BTreeSet<NodeId>, refused: BTreeSet<NodeId> },
    Leader { matched: BTreeMap<NodeId, usize> },
}

pub(super) struct Server {
    id: NodeId,
    pub(super) voters: Vec<NodeId>,
    noop: bool,
    /// The state in memory.
    pub(super) now: PersistentState,
    pub(super) commit: usize,
    pub(super) role: Role,
    /// The states that a crash can leave: the durable one, then one for each write in progress, oldest first.
    pub(super) images: VecDeque<PersistentState>,
    /// Messages that it must still send.
    pub(super) owed: Vec<(NodeId, Message)>,
    /// The response that it must send in the current step, because it rests on no write in progress.
    pub(super) owed_now: Option<(NodeId, Message)>,
    /// Whether the current step restarts the election timer.
    pub(super) restarts_timer: bool,
    /// The servers to which it must send AppendEntries in the current step.
    pub(super) must_send: BTreeSet<NodeId>,
}

fn last(log: &[Entry]) -> (Term, usize) {
    (log.last().map_or(Term(0), |entry| entry.term), log.len())
}

fn term_at(log: &[Entry], index: usize) -> Option<Term> {
    if index == 0 { Some(Term(0)) } else { log.get(index - 1).map(|entry| entry.term) }
}

pub(super) fn position(index: LogIndex) -> usize {
    usize::try_from(index.0).expect("a log in a test is short")
}

fn index(position: usize) -> LogIndex {
    LogIndex(position as u64)
}

/// Returns the length of the common prefix of two logs.
fn shared(one: &[Entry], other: &[Entry]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// Returns the index that a message acknowledges, or zero.
fn acknowledged(message: &Message) -> LogIndex {
    match message {
        Message::AppendEntriesResponse { result: AppendResult::Accepted { match_index }, .. } => *match_index,
        _ => LogIndex::ZERO,
    }
}

impl Server {
    /// Starts a server from its persistent state, as a follower without a leader or a commit index.
    pub(super) fn start(id: NodeId, voters: Vec<NodeId>, noop: bool, stored: PersistentState) -> Self {
        Self {
            id,
            voters,
            noop,
            images: VecDeque::from([stored.clone()]),
            now: stored,
            commit: 0,
            role: Role::Follower { leader: None },
            owed: Vec::new(),
            owed_now: None,
            restarts_timer: true,
            must_send: BTreeSet::new(),
        }
    }

    pub(super) fn others(&self) -> impl Iterator<Item = NodeId> + use<'_> {
        self.voters.iter().copied().filter(|voter| *voter != self.id)
    }

    fn is_majority(&self, count: usize) -> bool {
        2 * count > self.voters.len()
    }

    fn term(&self) -> Term {
        self.now.hard.term
    }

    /// Returns the index up to which every state that a crash can leave has the same log.
    pub(super) fn safe(&self) -> usize {
        self.images.iter().map(|image| shared(&image.log, &self.now.log)).min().unwrap_or(0)
    }

    /// Ends a step. Returns whether it must request a write, which is in progress from now on.
    pub(super) fn writes(&mut self) -> bool {
        let changed = self.images.back() != Some(&self.now);
        if changed {
            self.images.push_back(self.now.clone());
        }
        changed
    }

    /// Makes the next `writes` writes durable.
    pub(super) fn written(&mut self, writes: usize) {
        self.images.drain(..writes);
        match &self.role {
            Role::Follower { .. } => {}
            Role::Candidate { .. } => self.count_votes(),
            Role::Leader { .. } => self.advance_commit(),
        }
    }

    /// "Convert to candidate" (Rules for Servers, Followers and Candidates).
    pub(super) fn election_timeout(&mut self) {
        if matches!(self.role, Role::Leader { .. }) {
            return;
        }
        let term = self.term().next();
        self.enter(term);
        self.now.hard.vote = Some(self.id);
        self.role = Role::Candidate { granted: BTreeSet::new(), refused: BTreeSet::new() };
        self.restarts_timer = true;
        let (last_log_term, last) = last(&self.now.log);
        let message = Message::RequestVote {
            term,
            last_log_index: index(last),
            last_log_term,
            forced: false,
            priority: 0,
        };
        let asks: Vec<(NodeId, Message)> = self.others().map(|to| (to, message.clone())).collect();
        self.owed.extend(asks);
    }

    pub(super) fn heartbeat(&mut self) {
        if matches!(self.role, Role::Leader { .. }) {
            self.must_send = self.others().collect();
        }
    }

    /// Appends a command. A server that does not lead returns the leader instead.
    pub(super) fn propose(&mut self, entry: impl FnOnce(Term) -> Entry) -> Result<usize, Option<NodeId>> {
        match self.role {
            Role::Follower { leader } => Err(leader),
            Role::Candidate { .. } => Err(None),
            Role::Leader { .. } => {
                self.now.log.push(entry(self.term()));
                Ok(self.now.log.len())
            }
        }
    }

    fn enter(&mut self, term: Term) {
        self.now.hard = HardState { term, vote: None };
        // Messages of an earlier term are useless, and a later write may have undone what they say.
        self.owed.clear();
    }

    pub(super) fn receive(&mut self, from: NodeId, message: &Message) {
        // "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to
        // follower."
        if message.term() > self.term() {
            self.enter(message.term());
            let was_follower = matches!(self.role, Role::Follower { .. });
            self.role = Role::Follower { leader: None };
            self.restarts_timer |= !was_follower;
        }

        match message {
            Message::RequestVote { term, last_log_index, last_log_term, .. } => {
                self.on_request_vote(from, *term, (*last_log_term, position(*last_log_index)));
            }
            Message::RequestVoteResponse { term, granted } => self.on_vote(from, *term, *granted),
            Message::AppendEntries {
                term,
                prev_log_index,
                prev_log_term,
                entries,
                leader_commit,
                round,
                ..
            } => {
                let prev = position(*prev_log_index);
                let round = if *term < self.term() { NO_ROUND } else { *round };
                let result = self.on_append(
                    from,
                    *term,
                    prev,
                    *prev_log_term,
                    entries.as_slice(),
                    position(*leader_commit),
                );
                if let Some(result) = result {
                    self.respond(from, round, result, entries.is_empty());
                }
            }
            Message::AppendEntriesResponse { term, result, .. } => {
                self.on_append_answer(from, *term, *result)
            }
            other => panic!("figure 2 has no {other}"),
        }
    }

    /// Not in the figure, where writes take no time: a heartbeat is answered at once with the durable part of
    /// the log. The full answer follows, unless the last waiting message already covers it.
    fn respond(&mut self, to: NodeId, round: u64, result: AppendResult, is_heartbeat: bool) {
        let term = self.term();
        let safe = index(self.safe());
        let response = |result| (to, Message::AppendEntriesResponse { term, round, holds: false, result });
        let full = response(result);
        if self.images[0].hard != self.now.hard {
            self.owed.push(full);
        } else if acknowledged(&full.1) <= safe {
            self.owed_now = Some(full);
        } else if is_heartbeat {
            self.owed_now = Some(response(AppendResult::Accepted { match_index: safe }));
            if self.owed.last().is_none_or(|(_, last)| acknowledged(last) < acknowledged(&full.1)) {
                self.owed.push(full);
            }
        } else {
            self.owed.push(full);
        }
    }

    fn on_request_vote(&mut self, from: NodeId, term: Term, candidate: (Term, usize)) {
        let may_vote = self.now.hard.vote.is_none_or(|vote| vote == from);
        let granted = term == self.term() && may_vote && candidate >= last(&self.now.log);
        if granted {
            self.now.hard.vote = Some(from);
            self.restarts_timer = true;
        }
        self.owed.push((from, Message::RequestVoteResponse { term: self.term(), granted }));
    }

    fn on_vote(&mut self, from: NodeId, term: Term, is_granted: bool) {
        // The requests are sent only when the candidacy is durable, so an earlier vote answers something
        // else.
        if term != self.term() || self.images[0].hard != self.now.hard {
            return;
        }
        if let Role::Candidate { granted, refused } = &mut self.role {
            // The figure does not say what to do if a voter answers twice and differently, because its log
            // was truncated in between. The node uses the first answer.
            if !granted.contains(&from) && !refused.contains(&from) {
                let answers = if is_granted { granted } else { refused };
                answers.insert(from);
            }
            self.count_votes();
        }
    }

    fn count_votes(&mut self) {
        let Role::Candidate { granted, refused } = &self.role else { return };
        // Its own vote counts when it is durable, like any other vote.
        let own = usize::from(self.images[0].hard == self.now.hard);
        if self.is_majority(granted.len() + own) {
            let matched = self.voters.iter().map(|voter| (*voter, 0)).collect();
            self.role = Role::Leader { matched };
            self.must_send = self.others().collect();
            if self.noop {
                let kind = raft_node::EntryKind::Noop;
                self.now.log.push(Entry { term: self.term(), kind });
            }
            self.restarts_timer = false;
        } else if 2 * refused.len() >= self.voters.len() {
            // Not in the figure: a candidate that can no longer win becomes a follower at once.
            self.role = Role::Follower { leader: None };
            self.restarts_timer = true;
        }
    }

    /// "AppendEntries RPC, Receiver implementation". Returns the response.
    fn on_append(
        &mut self,
        from: NodeId,
        term: Term,
        prev: usize,
        prev_term: Term,
        entries: &[Entry],
        leader_commit: usize,
    ) -> Option<AppendResult> {
        let conflict = |term, position| raft_node::Conflict { term, index: index(position) };
        let refusal = |conflict| Some(AppendResult::Rejected { prev_log_index: index(prev), conflict });
        let log = &mut self.now.log;
        if term < self.now.hard.term {
            return refusal(conflict(None, log.len() + 1));
        }

        assert!(!matches!(self.role, Role::Leader { .. }), "{from} leads term {term} too");
        self.role = Role::Follower { leader: Some(from) };
        self.restarts_timer = true;

        match term_at(log, prev) {
            None => return refusal(conflict(None, log.len() + 1)),
            Some(own) if own != prev_term => {
                // The first index of that term, so that one rejection skips the term (§5.3, end).
                let first = log.iter().position(|entry| entry.term == own).unwrap_or(0) + 1;
                return refusal(conflict(Some(own), first));
            }
            Some(_) => {}
        }

        for (offset, entry) in entries.iter().enumerate() {
            let position = prev + offset;
            if log.get(position).is_some_and(|own| own.term != entry.term) {
                log.truncate(position);
            }
            if log.len() == position {
                log.push(entry.clone());
            }
        }

        let last_new = prev + entries.len();
        self.commit = self.commit.max(leader_commit.min(last_new));
        Some(AppendResult::Accepted { match_index: index(last_new) })
    }

    fn on_append_answer(&mut self, from: NodeId, term: Term, result: AppendResult) {
        if term != self.term() {
            return;
        }
        if let (Role::Leader { matched }, AppendResult::Accepted { match_index }) = (&mut self.role, result) {
            let known = matched.entry(from).or_default();
            *known = (*known).max(position(match_index));
            self.advance_commit();
        }
    }

    /// "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and log[N].term ==
    /// currentTerm".
    fn advance_commit(&mut self) {
        let safe = self.safe();
        if let Role::Leader { matched } = &mut self.role {
            matched.insert(self.id, safe);
        }
        let Role::Leader { matched } = &self.role else { return };
        let stored = |position: usize| matched.values().filter(|matched| **matched >= position).count();
        let is_own = |position: usize| term_at(&self.now.log, position) == Some(self.term());
        let committed = (self.commit + 1..=self.now.log.len())
            .rev()
            .find(|position| is_own(*position) && self.is_majority(stored(*position)));
        self.commit = committed.unwrap_or(self.commit);
    }

    /// Checks a message that the node has sent, and removes it from those that it must send.
    pub(super) fn check_message(
        &mut self,
        to: NodeId,
        message: &Message,
        committed_before: usize,
    ) -> Result<(), String> {
        let wrong = |why: &str| Err(format!("{message} to {to}: {why}"));
        if let Message::AppendEntries {
            term, prev_log_index, prev_log_term, entries, leader_commit, ..
        } = message
        {
            let prev = position(*prev_log_index);
            let log = &self.now.log;
            let runs_on = log.get(prev..).is_some_and(|rest| rest.starts_with(entries.as_slice()));
            return if !matches!(self.role, Role::Leader { .. }) || *term != self.term() {
                wrong("the server does not lead that term")
            } else if self.images[0].hard.term != self.term() {
                wrong("its term is not durable")
            } else if term_at(log, prev) != Some(*prev_log_term) || !runs_on {
                wrong("the leader's log is different")
            } else if !(committed_before..=self.commit).contains(&position(*leader_commit)) {
                wrong("the commit index is wrong")
            } else {
                self.must_send.remove(&to);
                Ok(())
            };
        }

        if self.owed_now.take_if(|owed| (owed.0, &owed.1) == (to, message)).is_none() {
            let owed = self.owed.iter().position(|owed| (owed.0, &owed.1) == (to, message));
            let Some(owed) = owed else { return wrong("the specification has no such message") };
            self.owed.remove(owed);
        }
        if !self.is_durable(to, message) {
            return wrong("a crash could undo what it promises");
        }
        Ok(())
    }

    /// Returns whether everything that a message promises survives any crash.
    fn is_durable(&self, to: NodeId, message: &Message) -> bool {
        let hard = self.images[0].hard;
        let vote = |whom| hard == HardState { term: message.term(), vote: Some(whom) };
        match message {
            Message::RequestVote { .. } => vote(self.id),
            Message::RequestVoteResponse { granted: true, .. } => vote(to),
            Message::AppendEntriesResponse { result: AppendResult::Accepted { match_index }, .. } => {
                hard.term >= message.term() && self.safe() >= position(*match_index)
            }
            _ => hard.term >= message.term(),
        }
    }
}
