//! The Raft that a stored capsule runs: figure 2 of the paper, without snapshots, reads or configuration
//! changes.

use seaworthy_node::{
    Declaration, Entries, Entry, Event, Feature, HardState, Host, Implementation, LogIndex, LogWrite,
    MessageFacts, Node, NodeId, Payload, PersistId, Refusal, Report, Role, Start, Term, Timer, Write,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// Returns the correct node, and one with the bug of figure 8.
pub(crate) fn implementations() -> [Implementation; 2] {
    let declare = |name| Declaration::new(name, "1.0").with_features([Feature::SetTerm]);
    [
        Implementation::new::<SmallRaft>(declare("small"), Settings { commits_earlier_terms: false }),
        Implementation::new::<SmallRaft>(declare("small-with-bug"), Settings { commits_earlier_terms: true }),
    ]
}

#[derive(Clone, Copy)]
pub(crate) struct Settings {
    /// The bug: a leader commits an entry of an earlier term because a majority stores it.
    pub(crate) commits_earlier_terms: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Message {
    term: Term,
    body: Body,
}

#[derive(Clone, Debug)]
enum Body {
    RequestVote { last_term: Term, last_index: usize },
    Vote { granted: bool },
    Append { prev_index: usize, prev_term: Term, entries: Vec<Entry>, commit: usize },
    Accepted { match_index: usize },
    Refused { prev_index: usize, retry_after: usize },
}

pub(crate) struct SmallRaft {
    start: Start,
    settings: Settings,
    hard: HardState,
    log: Vec<Entry>,
    commit: usize,
    role: Role,
    leader: Option<NodeId>,
    votes: BTreeSet<NodeId>,
    /// For a leader: the last index that it has sent to each node.
    sent: BTreeMap<NodeId, usize>,
    /// For a leader: the last index that each node has on its disk.
    matched: BTreeMap<NodeId, usize>,
    written: PersistId,
    durable: PersistId,
    /// Messages that wait for a write. The node sends its own vote and acknowledgement to itself, so that
    /// they wait too.
    outbox: VecDeque<(PersistId, NodeId, Message)>,
}

impl Node for SmallRaft {
    type Message = Message;
    type Settings = Settings;

    fn start(settings: &Settings, start: &Start, host: &mut impl Host<Message>) -> Self {
        host.set_timer(Timer::Election, start.election_timeout());
        Self {
            start: start.clone(),
            settings: *settings,
            hard: start.durable.hard,
            log: start.durable.log.clone(),
            commit: 0,
            role: Role::Follower,
            leader: None,
            votes: BTreeSet::new(),
            sent: BTreeMap::new(),
            matched: BTreeMap::new(),
            written: PersistId(0),
            durable: PersistId(0),
            outbox: VecDeque::new(),
        }
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        let leads = self.role == Role::Leader;
        match event {
            Event::Message { from, message } => self.receive(from, message, host),
            Event::Timer(Timer::Election) | Event::Campaign if !leads => self.campaign(host),
            Event::Timer(Timer::Heartbeat) if leads => self.broadcast(host),
            Event::Propose(command) if leads => self.propose(command, host),
            Event::Propose(_) => host.refuse(Refusal::NotLeader { leader: self.leader }),
            Event::Durable(write) => self.durable = write,
            _ => {}
        }
        self.flush(host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn describe(message: &Message) -> MessageFacts {
        let term = message.term.0;
        match message.body {
            Body::Vote { granted } => MessageFacts::RequestVoteResponse { term, granted },
            Body::RequestVote { last_term, last_index } => MessageFacts::RequestVote {
                term,
                last_index: last_index as u64,
                last_term: last_term.0,
                transfer: false,
            },
            Body::Append { prev_index, prev_term, ref entries, commit } => MessageFacts::AppendEntries {
                term,
                prev_index: prev_index as u64,
                prev_term: prev_term.0,
                entries: entries.len().try_into().unwrap_or(u32::MAX),
                commit: commit as u64,
            },
            Body::Accepted { match_index } => {
                MessageFacts::AppendEntriesAccepted { term, match_index: match_index as u64 }
            }
            Body::Refused { prev_index, retry_after } => MessageFacts::AppendEntriesRefused {
                term,
                prev_index: prev_index as u64,
                conflict_index: retry_after as u64 + 1,
                conflict_term: None,
            },
        }
    }

    fn set_term(message: &mut Message, term: Term) {
        message.term = term;
    }
}

impl SmallRaft {
    fn receive(&mut self, from: NodeId, Message { term, body }: Message, host: &mut impl Host<Message>) {
        if term > self.hard.term {
            self.save(HardState { term, vote: None }, host);
            self.set_role(Role::Follower, None, host);
        }
        let is_current = term == self.hard.term;
        match body {
            Body::RequestVote { last_term, last_index } => {
                let granted = is_current
                    && self.hard.vote.is_none_or(|vote| vote == from)
                    && (last_term, last_index) >= (self.term_at(self.log.len()), self.log.len());
                if granted {
                    self.save(HardState { term, vote: Some(from) }, host);
                    host.set_timer(Timer::Election, self.start.election_timeout());
                }
                self.send_when_durable(from, Body::Vote { granted });
            }
            Body::Append { prev_index, .. } if !is_current => {
                self.send_when_durable(from, Body::Refused { prev_index, retry_after: self.commit });
            }
            _ if !is_current => {}
            Body::Append { prev_index, prev_term, entries, commit } => {
                self.set_role(Role::Follower, Some(from), host);
                host.rearm_timer(Timer::Election);
                if prev_index > self.log.len() || self.term_at(prev_index) != prev_term {
                    return self
                        .send_when_durable(from, Body::Refused { prev_index, retry_after: self.commit });
                }
                let pairs = entries.iter().zip(&self.log[prev_index..]);
                let known = pairs.take_while(|(new, old)| new.term == old.term).count();
                if known < entries.len() {
                    self.replace_after(prev_index + known, &entries[known..], host);
                }
                let match_index = prev_index + entries.len();
                self.commit_to(commit.min(match_index), host);
                self.send_when_durable(from, Body::Accepted { match_index });
            }
            Body::Vote { granted: true } if self.role == Role::Candidate => self.count_vote(from, host),
            Body::Accepted { match_index } if self.role == Role::Leader => {
                self.count_log(from, match_index, host)
            }
            Body::Refused { retry_after, .. } if self.role == Role::Leader => {
                self.sent.insert(from, retry_after.min(self.log.len()));
                self.replicate(from, host);
            }
            _ => {}
        }
    }

    fn campaign(&mut self, host: &mut impl Host<Message>) {
        self.save(HardState { term: self.hard.term.next(), vote: Some(self.start.id) }, host);
        self.set_role(Role::Candidate, None, host);
        host.set_timer(Timer::Election, self.start.election_timeout());
        self.votes.clear();
        let (last_term, last_index) = (self.term_at(self.log.len()), self.log.len());
        for peer in self.peers() {
            self.send_when_durable(peer, Body::RequestVote { last_term, last_index });
        }
        self.send_when_durable(self.start.id, Body::Vote { granted: true });
    }

    fn count_vote(&mut self, voter: NodeId, host: &mut impl Host<Message>) {
        self.votes.insert(voter);
        if self.start.configuration.is_quorum(|node| self.votes.contains(&node)) {
            self.set_role(Role::Leader, Some(self.start.id), host);
            host.cancel_timer(Timer::Election);
            self.sent = self.peers().map(|peer| (peer, self.log.len())).collect();
            self.matched = BTreeMap::from([(self.start.id, self.log.len())]);
            self.broadcast(host);
        }
    }

    fn propose(&mut self, command: Payload, host: &mut impl Host<Message>) {
        self.replace_after(self.log.len(), &[Entry::command(self.hard.term, command)], host);
        host.accept(LogIndex(self.log.len() as u64), self.hard.term);
        self.send_when_durable(self.start.id, Body::Accepted { match_index: self.log.len() });
        self.broadcast(host);
    }

    fn broadcast(&mut self, host: &mut impl Host<Message>) {
        self.peers().for_each(|peer| self.replicate(peer, host));
        host.set_timer(Timer::Heartbeat, self.start.heartbeat());
    }

    /// Sends the entries that a follower has not been sent. A leader need not wait for its own disk.
    fn replicate(&mut self, to: NodeId, host: &mut impl Host<Message>) {
        let prev_index = self.sent.insert(to, self.log.len()).unwrap_or(0);
        let (prev_term, entries) = (self.term_at(prev_index), self.log[prev_index..].to_vec());
        let body = Body::Append { prev_index, prev_term, entries, commit: self.commit };
        host.send(to, Message { term: self.hard.term, body });
    }

    fn count_log(&mut self, node: NodeId, match_index: usize, host: &mut impl Host<Message>) {
        let matched = self.matched.entry(node).or_default();
        *matched = match_index.max(*matched);
        let is_stored =
            |index: &usize| self.start.configuration.is_quorum(|node| self.matched.get(&node) >= Some(index));
        if let Some(index) = (self.commit + 1..=self.log.len()).take_while(is_stored).last()
            && (self.term_at(index) == self.hard.term || self.settings.commits_earlier_terms)
        {
            self.commit_to(index, host);
        }
    }

    fn commit_to(&mut self, index: usize, host: &mut impl Host<Message>) {
        while self.commit < index {
            self.commit += 1;
            host.apply(LogIndex(self.commit as u64), &self.log[self.commit - 1]);
        }
    }

    fn set_role(&mut self, role: Role, leader: Option<NodeId>, host: &mut impl Host<Message>) {
        if self.role == Role::Leader {
            host.cancel_timer(Timer::Heartbeat);
            host.set_timer(Timer::Election, self.start.election_timeout());
        }
        (self.role, self.leader) = (role, leader);
        host.report(&Report::Role { role, term: self.hard.term });
    }

    fn save(&mut self, hard: HardState, host: &mut impl Host<Message>) {
        self.hard = hard;
        self.written = host.persist(&Write { hard: Some(hard), ..Write::default() });
    }

    fn replace_after(&mut self, index: usize, entries: &[Entry], host: &mut impl Host<Message>) {
        self.log.truncate(index);
        self.log.extend_from_slice(entries);
        let log = LogWrite { first: LogIndex(index as u64 + 1), entries: Entries::from_slice(entries) };
        self.written = host.persist(&Write { log: Some(log), ..Write::default() });
    }

    fn send_when_durable(&mut self, to: NodeId, body: Body) {
        self.outbox.push_back((self.written, to, Message { term: self.hard.term, body }));
    }

    /// Sends the messages whose writes are durable. Those of an earlier term are of no use any more.
    fn flush(&mut self, host: &mut impl Host<Message>) {
        while self.outbox.front().is_some_and(|(write, ..)| *write <= self.durable)
            && let Some((_, to, message)) = self.outbox.pop_front()
        {
            if to == self.start.id {
                self.receive(to, message, host);
            } else if message.term == self.hard.term {
                host.send(to, message);
            }
        }
    }

    fn peers(&self) -> impl Iterator<Item = NodeId> + use<> {
        let id = self.start.id;
        self.start.configuration.members().filter(move |node| *node != id)
    }

    fn term_at(&self, index: usize) -> Term {
        index.checked_sub(1).map_or(Term::ZERO, |place| self.log[place].term)
    }
}
