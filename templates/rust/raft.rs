//! A stand-in for your Raft library: figure 2 of the paper. It knows nothing of Seaworthy.

use std::collections::{BTreeMap, BTreeSet};

pub(crate) type Id = u16;

pub(crate) struct Config {
    pub(crate) id: Id,
    pub(crate) voters: Vec<Id>,
    pub(crate) election_ticks: u64,
    pub(crate) heartbeat_ticks: u64,
    pub(crate) options: Options,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    /// A bug for `fuzz` to find: a leader commits an entry of an earlier term because a majority stores it.
    pub(crate) commits_earlier_terms: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) term: u64,
    pub(crate) command: Option<Vec<u8>>,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Role {
    Follower,
    Candidate,
    Leader,
}

#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) term: u64,
    pub(crate) body: Body,
}

#[derive(Clone, Debug)]
pub(crate) enum Body {
    RequestVote { last_term: u64, last_index: usize },
    Vote { granted: bool },
    Append { prev_index: usize, prev_term: u64, entries: Vec<Entry>, commit: usize },
    Accepted { match_index: usize },
    Refused { prev_index: usize, retry_after: usize },
}

/// What a node asks of its server. A write must be durable before the server goes on.
pub(crate) enum Output {
    Send { to: Id, message: Message },
    SaveVote { term: u64, vote: Option<Id> },
    SaveLog { first: usize, entries: Vec<Entry> },
    Role { role: Role, term: u64 },
    Apply { index: usize, entry: Entry },
}

/// One node. The entry with index i is `log[i - 1]`.
pub(crate) struct Raft {
    config: Config,
    term: u64,
    vote: Option<Id>,
    log: Vec<Entry>,
    commit: usize,
    role: Role,
    leader: Option<Id>,
    /// The ticks since the last heartbeat, vote or change of role.
    ticks: u64,
    votes: BTreeSet<Id>,
    /// For a leader: the last index that it has sent to each peer.
    sent: BTreeMap<Id, usize>,
    /// For a leader: the last index that each node has stored.
    matched: BTreeMap<Id, usize>,
    outputs: Vec<Output>,
}

impl Raft {
    pub(crate) fn new(config: Config, term: u64, vote: Option<Id>, log: Vec<Entry>) -> Self {
        let (commit, leader, ticks, votes, sent, matched, outputs) = Default::default();
        Self {
            config,
            term,
            vote,
            log,
            commit,
            role: Role::Follower,
            leader,
            ticks,
            votes,
            sent,
            matched,
            outputs,
        }
    }

    pub(crate) fn leader(&self) -> Option<Id> {
        self.leader
    }

    pub(crate) fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    pub(crate) fn tick(&mut self) {
        self.ticks += 1;
        match self.role {
            Role::Leader if self.ticks >= self.config.heartbeat_ticks => self.broadcast(),
            Role::Follower | Role::Candidate if self.ticks > self.config.election_ticks => self.campaign(),
            _ => {}
        }
    }

    /// Appends a command, and returns its index and term. Returns `None` if this node is not the leader.
    pub(crate) fn propose(&mut self, command: Vec<u8>) -> Option<(usize, u64)> {
        if self.role != Role::Leader {
            return None;
        }
        self.replace_after(self.log.len(), vec![Entry { term: self.term, command: Some(command) }]);
        self.broadcast();
        self.count_log(self.config.id, self.log.len());
        Some((self.log.len(), self.term))
    }

    pub(crate) fn receive(&mut self, from: Id, Message { term, body }: Message) {
        if term > self.term {
            self.save(term, None);
            self.set_role(Role::Follower, None);
        }

        let is_current = term == self.term;
        match body {
            Body::RequestVote { last_term, last_index } => {
                let granted = is_current
                    && self.vote.is_none_or(|vote| vote == from)
                    && (last_term, last_index) >= (self.term_at(self.log.len()), self.log.len());
                if granted {
                    self.save(term, Some(from));
                    self.ticks = 0;
                }
                self.send(from, Body::Vote { granted });
            }
            Body::Append { prev_index, .. } if !is_current => self.refuse(from, prev_index),
            _ if !is_current => {}
            Body::Append { prev_index, prev_term, mut entries, commit } => {
                self.set_role(Role::Follower, Some(from));
                self.ticks = 0;
                if prev_index > self.log.len() || self.term_at(prev_index) != prev_term {
                    return self.refuse(from, prev_index);
                }

                let match_index = prev_index + entries.len();
                let pairs = entries.iter().zip(&self.log[prev_index..]);
                let known = pairs.take_while(|(new, old)| new.term == old.term).count();
                if known < entries.len() {
                    self.replace_after(prev_index + known, entries.split_off(known));
                }
                self.commit_to(commit.min(match_index));
                self.send(from, Body::Accepted { match_index });
            }
            Body::Vote { granted: true } if self.role == Role::Candidate => self.count_vote(from),
            Body::Accepted { match_index } if self.role == Role::Leader => self.count_log(from, match_index),
            Body::Refused { retry_after, .. } if self.role == Role::Leader => {
                self.sent.insert(from, retry_after.min(self.log.len()));
                self.replicate(from);
            }
            _ => {}
        }
    }

    fn campaign(&mut self) {
        self.save(self.term + 1, Some(self.config.id));
        self.set_role(Role::Candidate, None);
        self.votes.clear();
        let last_term = self.term_at(self.log.len());
        let last_index = self.log.len();
        for peer in self.peers() {
            self.send(peer, Body::RequestVote { last_term, last_index });
        }
        self.count_vote(self.config.id);
    }

    fn count_vote(&mut self, voter: Id) {
        self.votes.insert(voter);
        if self.votes.len() > self.config.voters.len() / 2 {
            self.set_role(Role::Leader, Some(self.config.id));
            self.sent = self.peers().into_iter().map(|peer| (peer, self.log.len())).collect();
            self.matched = BTreeMap::from([(self.config.id, self.log.len())]);
            self.broadcast();
        }
    }

    fn broadcast(&mut self) {
        self.ticks = 0;
        for peer in self.peers() {
            self.replicate(peer);
        }
    }

    /// Sends the entries that a follower has not been sent.
    fn replicate(&mut self, to: Id) {
        let prev_index = self.sent.insert(to, self.log.len()).unwrap_or(0);
        let prev_term = self.term_at(prev_index);
        let entries = self.log[prev_index..].to_vec();
        self.send(to, Body::Append { prev_index, prev_term, entries, commit: self.commit });
    }

    fn count_log(&mut self, node: Id, match_index: usize) {
        let matched = self.matched.entry(node).or_default();
        *matched = match_index.max(*matched);
        let copies = |index: usize| self.matched.values().filter(|matched| **matched >= index).count();
        let is_stored = |index: &usize| copies(*index) > self.config.voters.len() / 2;
        if let Some(index) = (self.commit + 1..=self.log.len()).take_while(is_stored).last()
            && (self.term_at(index) == self.term || self.config.options.commits_earlier_terms)
        {
            self.commit_to(index);
        }
    }

    fn commit_to(&mut self, index: usize) {
        while self.commit < index {
            self.commit += 1;
            self.outputs.push(Output::Apply { index: self.commit, entry: self.log[self.commit - 1].clone() });
        }
    }

    fn set_role(&mut self, role: Role, leader: Option<Id>) {
        if role != self.role || role == Role::Candidate {
            self.outputs.push(Output::Role { role, term: self.term });
            self.ticks = 0;
        }
        self.role = role;
        self.leader = leader;
    }

    fn save(&mut self, term: u64, vote: Option<Id>) {
        self.term = term;
        self.vote = vote;
        self.outputs.push(Output::SaveVote { term, vote });
    }

    fn replace_after(&mut self, index: usize, entries: Vec<Entry>) {
        self.log.truncate(index);
        self.log.extend_from_slice(&entries);
        self.outputs.push(Output::SaveLog { first: index + 1, entries });
    }

    fn refuse(&mut self, to: Id, prev_index: usize) {
        self.send(to, Body::Refused { prev_index, retry_after: self.commit });
    }

    fn send(&mut self, to: Id, body: Body) {
        self.outputs.push(Output::Send { to, message: Message { term: self.term, body } });
    }

    fn peers(&self) -> Vec<Id> {
        self.config.voters.iter().copied().filter(|node| *node != self.config.id).collect()
    }

    fn term_at(&self, index: usize) -> u64 {
        index.checked_sub(1).map_or(0, |position| self.log[position].term)
    }
}
