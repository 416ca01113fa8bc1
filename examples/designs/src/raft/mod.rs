//! A small correct Raft without membership changes, which offers legal designs as switches.

mod clock;
mod design;
mod elections;

use clock::Clock;
use design::{Design, PreVotes, Timing, WithoutQuorum};
use seaworthy::node::{
    Configuration, Declaration, Entry, EntryKind, Event, HardState, Host, Implementation, LogIndex, LogWrite,
    MessageFacts, Node, NodeId, Payload, PersistId, Refusal, Role, Start, Term, Write,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Returns the node whose name lists its switches, such as `pre_vote+sticky`.
pub(crate) fn implementation(name: &str) -> Result<Implementation, String> {
    let design = Design::parse(name)?;
    Ok(Implementation::new::<Raft>(design.declare(Declaration::try_new(name, "1")?), design))
}

/// The fields of the paper, and the entries of an `AppendEntries`.
#[derive(Clone, Debug)]
struct Message(MessageFacts, Vec<Entry>);

/// What a leader knows about a follower.
#[derive(Clone, Copy)]
struct Follower {
    sent: u64,
    matched: u64,
    /// When it last answered in this term.
    answered: Option<u64>,
}

#[derive(Clone)]
struct Raft {
    design: Design,
    asks_for_pre_votes: bool,
    id: NodeId,
    configuration: Arc<Configuration>,
    clock: Clock,
    term: u64,
    vote: Option<NodeId>,
    log: Vec<Entry>,
    commit: u64,
    role: Role,
    leader: Option<NodeId>,
    /// When it last heard from its leader, or became the leader.
    heard: u64,
    votes: BTreeSet<NodeId>,
    followers: BTreeMap<NodeId, Follower>,
    /// The last index after each write that is not durable yet.
    writes: BTreeMap<PersistId, u64>,
    /// The last index after the latest durable write.
    stored: u64,
    /// The messages that wait for a write.
    waiting: Vec<(PersistId, NodeId, Message)>,
}

impl Node for Raft {
    type Message = Message;
    type Settings = Design;

    fn start(design: &Design, start: &Start, host: &mut impl Host<Message>) -> Self {
        let mut log = start.durable.log.clone();
        for entry in log.iter_mut().filter(|entry| entry.kind == EntryKind::Noop) {
            if design.lacks_empty_entries {
                entry.kind = EntryKind::Command(Payload::new(&[]));
            }
        }

        let mut raft = Self {
            design: *design,
            asks_for_pre_votes: design.pre_votes == PreVotes::Always || start.options.pre_vote,
            id: start.id,
            configuration: Arc::new(start.configuration.clone()),
            clock: Clock::new(design.timing, start, host),
            term: start.durable.hard.term.0,
            vote: if design.forgets_vote { None } else { start.durable.hard.vote },
            stored: log.len() as u64,
            log,
            commit: 0,
            role: Role::Follower,
            leader: None,
            heard: 0,
            votes: BTreeSet::new(),
            followers: BTreeMap::new(),
            writes: BTreeMap::new(),
            waiting: Vec::new(),
        };
        raft.clock.restart(false, host);
        raft
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        if self.clock.advance(&event, host) {
            self.time_out(host);
        }

        match event {
            Event::Message { from, message } => self.receive(from, message, host),
            Event::Propose(command) => self.propose(command, host),
            Event::Durable(write) => self.finish_write(write, host),
            Event::Campaign if self.design.timing == Timing::HostTimers && !self.leads() => {
                self.time_out(host)
            }
            _ => {}
        }

        // Its own vote and its own log count only once they are durable.
        if self.writes.is_empty() {
            self.count_votes(host);
        }
        self.commit_stored(host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn describe(message: &Message) -> MessageFacts {
        message.0
    }

    fn duplicate(&self) -> Option<Self> {
        Some(self.clone())
    }
}

/// Replication.
impl Raft {
    fn receive(&mut self, from: NodeId, Message(facts, entries): Message, host: &mut impl Host<Message>) {
        match facts {
            MessageFacts::PreVote { term, last_index, last_term } => {
                self.consider(from, term, (last_term, last_index), true, host);
            }
            MessageFacts::RequestVote { term, last_index, last_term, .. } => {
                self.consider(from, term, (last_term, last_index), false, host);
            }
            MessageFacts::PreVoteResponse { term, granted: true } => {
                let counts = self.role == Role::PreCandidate && term == self.term + 1;
                self.votes.extend(counts.then_some(from));
            }
            MessageFacts::PreVoteResponse { term, granted }
            | MessageFacts::RequestVoteResponse { term, granted } => {
                let counts = self.adopt(term, host) && granted && self.role == Role::Candidate;
                self.votes.extend(counts.then_some(from));
            }

            MessageFacts::AppendEntries { term, prev_index, prev_term, commit, .. } => {
                let is_current = self.adopt(term, host);
                if is_current {
                    self.follow(from, host);
                }
                if is_current && prev_index <= self.last_index() && self.term_at(prev_index) == prev_term {
                    return self.accept(from, prev_index, &entries, commit, host);
                }

                let term = self.term;
                let conflict_index = self.commit + 1;
                let refusal = MessageFacts::AppendEntriesRefused {
                    term,
                    prev_index,
                    conflict_index,
                    conflict_term: None,
                };
                self.send(from, refusal, host);
            }
            MessageFacts::AppendEntriesAccepted { term, match_index } => {
                let last_index = self.last_index();
                let Some(follower) = self.answering(from, term, host) else { return };
                follower.matched = follower.matched.max(match_index);
                let awaits_more = match_index == follower.sent && follower.sent < last_index;
                if self.design.sends_single_entries && awaits_more {
                    self.replicate(from, host);
                }
            }
            MessageFacts::AppendEntriesRefused { term, prev_index, conflict_index, .. } => {
                // A refusal of an earlier term's message may carry the current term.
                let last_index = self.last_index();
                if let Some(follower) = self.answering(from, term, host)
                    && prev_index >= conflict_index
                {
                    follower.sent = (conflict_index - 1).min(last_index);
                    self.replicate(from, host);
                }
            }
            _ => {}
        }
    }

    fn follow(&mut self, leader: NodeId, host: &mut impl Host<Message>) {
        if self.role != Role::Follower {
            self.take_role(Role::Follower, host);
        }
        self.leader = Some(leader);
        self.heard = self.clock.now;
        self.clock.restart(false, host);
    }

    /// Stores the entries after a matching index, and acknowledges them.
    fn accept(
        &mut self,
        from: NodeId,
        prev: u64,
        entries: &[Entry],
        commit: u64,
        host: &mut impl Host<Message>,
    ) {
        let pairs = entries.iter().zip(&self.log[length(prev)..]);
        let known = pairs.take_while(|(new, old)| new.term == old.term).count();
        if known < entries.len() {
            self.replace_after(prev + known as u64, &entries[known..], host);
        }

        let match_index = prev + entries.len() as u64;
        self.commit_to(commit.min(match_index), host);
        self.send(from, MessageFacts::AppendEntriesAccepted { term: self.term, match_index }, host);
    }

    /// Returns the follower that has sent an answer, if this node leads the answer's term.
    fn answering(&mut self, from: NodeId, term: u64, host: &mut impl Host<Message>) -> Option<&mut Follower> {
        if !self.adopt(term, host) || !self.leads() {
            return None;
        }
        let follower = self.followers.get_mut(&from)?;
        follower.answered = Some(self.clock.now);
        Some(follower)
    }

    fn propose(&mut self, command: Payload, host: &mut impl Host<Message>) {
        let answers = self.followers.values().filter(|follower| follower.answered.is_some()).count();
        let is_early = self.design.starts_slowly && 1 + answers < self.quorum();
        let is_paused = self.design.without_quorum == WithoutQuorum::Pauses && self.has_lost_quorum();
        if !self.leads() {
            host.refuse(Refusal::NotLeader { leader: self.leader });
        } else if is_early || is_paused {
            host.refuse(Refusal::Busy);
        } else {
            host.accept(LogIndex(self.last_index() + 1), Term(self.term));
            self.append(EntryKind::Command(command), host);
            if !self.design.waits_for_heartbeat {
                self.broadcast(host);
            }
        }
    }

    fn append(&mut self, kind: EntryKind, host: &mut impl Host<Message>) {
        self.replace_after(self.last_index(), &[Entry { term: Term(self.term), kind }], host);
    }

    fn broadcast(&mut self, host: &mut impl Host<Message>) {
        for peer in self.peers() {
            self.replicate(peer, host);
        }
    }

    /// Sends the entries that a follower has not been sent. They need not be durable on the leader.
    fn replicate(&mut self, to: NodeId, host: &mut impl Host<Message>) {
        let last_index = self.last_index();
        let Some(follower) = self.followers.get_mut(&to) else { return };
        let prev_index = follower.sent;
        follower.sent =
            if self.design.sends_single_entries { last_index.min(prev_index + 1) } else { last_index };
        let entries = self.log[length(prev_index)..length(follower.sent)].to_vec();
        let facts = MessageFacts::AppendEntries {
            term: self.term,
            prev_index,
            prev_term: self.term_at(prev_index),
            entries: entries.len().try_into().unwrap_or(u32::MAX),
            commit: self.commit,
        };
        host.send(to, Message(facts, entries));
    }

    fn commit_stored(&mut self, host: &mut impl Host<Message>) {
        if !self.leads() {
            return;
        }
        let mut stored: Vec<u64> =
            self.followers.values().map(|it| it.matched).chain([self.stored]).collect();
        stored.sort_unstable();

        let copies = (self.quorum() - usize::from(self.design.commits_without_quorum)).max(1);
        let index = stored[stored.len() - copies];
        if index <= self.last_index() && self.term_at(index) == self.term {
            self.commit_to(index, host);
        }
    }

    fn commit_to(&mut self, index: u64, host: &mut impl Host<Message>) {
        while self.commit < index {
            self.commit += 1;
            host.apply(LogIndex(self.commit), &self.log[length(self.commit) - 1]);
        }
    }
}

/// The disk, and the messages that wait for it.
impl Raft {
    fn save(&mut self, term: u64, vote: Option<NodeId>, host: &mut impl Host<Message>) {
        if term > self.term {
            self.waiting.clear();
        }
        self.term = term;
        self.vote = vote;
        self.write(&Write { hard: Some(HardState { term: Term(term), vote }), ..Write::default() }, host);
    }

    fn replace_after(&mut self, index: u64, entries: &[Entry], host: &mut impl Host<Message>) {
        self.log.truncate(length(index));
        self.log.extend_from_slice(entries);
        let log = LogWrite { first: LogIndex(index + 1), entries: entries.to_vec().into() };
        self.write(&Write { log: Some(log), ..Write::default() }, host);
    }

    fn write(&mut self, write: &Write, host: &mut impl Host<Message>) {
        let id = host.persist(write);
        if self.design.blocks {
            self.stored = self.last_index();
        } else {
            self.writes.insert(id, self.last_index());
        }
    }

    fn finish_write(&mut self, write: PersistId, host: &mut impl Host<Message>) {
        self.stored = self.writes.remove(&write).unwrap_or(self.stored);
        for (_, to, message) in self.waiting.extract_if(.., |(awaited, ..)| *awaited <= write) {
            host.send(to, message);
        }
    }

    /// Sends a message once all writes so far are durable.
    fn send(&mut self, to: NodeId, facts: MessageFacts, host: &mut impl Host<Message>) {
        let message = Message(facts, Vec::new());
        match self.writes.last_key_value() {
            Some((write, _)) => self.waiting.push((*write, to, message)),
            None => host.send(to, message),
        }
    }

    fn leads(&self) -> bool {
        self.role == Role::Leader
    }

    fn peers(&self) -> Vec<NodeId> {
        self.configuration.voters().iter().copied().filter(|node| *node != self.id).collect()
    }

    fn quorum(&self) -> usize {
        self.configuration.voters().len() / 2 + 1
    }

    fn last_index(&self) -> u64 {
        self.log.len() as u64
    }

    fn term_at(&self, index: u64) -> u64 {
        length(index).checked_sub(1).map_or(0, |position| self.log[position].term.0)
    }
}

/// Returns the length of a log that ends at `index`.
fn length(index: u64) -> usize {
    usize::try_from(index).expect("the log is in memory")
}
