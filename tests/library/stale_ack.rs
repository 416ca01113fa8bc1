//! A small Raft on the trait `Node`, whose leader can count acknowledgements of earlier terms.
#![expect(clippy::cast_possible_truncation, reason = "its logs are short")]

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use seaworthy::Run;
use seaworthy::node::*;
use seaworthy::prelude::Cluster;
use seaworthy::violation::Property;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug)]
enum Msg {
    Ask { term: u64, last: (u64, u64) },
    Vote { term: u64, yes: bool },
    Append { term: u64, prev: (u64, u64), entries: Vec<Entry>, commit: u64 },
    Ack { term: u64, upto: u64 },
    Nack { term: u64, prev: u64, len: u64 },
}

struct Tiny {
    has_bug: bool,
    id: NodeId,
    peers: Vec<NodeId>,
    election: TimeoutRange,
    beat: TimeoutRange,
    term: u64,
    vote: Option<NodeId>,
    log: Vec<Entry>,
    commit: u64,
    role: Role,
    leader: Option<NodeId>,
    votes: BTreeSet<NodeId>,
    next: BTreeMap<NodeId, u64>,
    matched: BTreeMap<NodeId, u64>,
}

impl Tiny {
    fn len(&self) -> u64 {
        self.log.len() as u64
    }

    fn term_at(&self, index: u64) -> u64 {
        if index == 0 { 0 } else { self.log[index as usize - 1].term.0 }
    }

    fn is_quorum(&self, count: usize) -> bool {
        2 * count > self.peers.len() + 1
    }

    fn save(&self, host: &mut impl Host<Msg>) {
        host.persist(&Write {
            hard: Some(HardState { term: Term(self.term), vote: self.vote }),
            ..Write::default()
        });
    }

    fn write(&mut self, first: u64, entries: &[Entry], host: &mut impl Host<Msg>) {
        self.log.truncate(first as usize - 1);
        self.log.extend_from_slice(entries);
        let log = LogWrite { first: LogIndex(first), entries: entries.to_vec().into() };
        host.persist(&Write { log: Some(log), ..Write::default() });
    }

    fn turn(&mut self, role: Role, host: &mut impl Host<Msg>) {
        self.role = role;
        host.report(&Report::Role { role, term: Term(self.term) });
    }

    fn apply(&mut self, upto: u64, host: &mut impl Host<Msg>) {
        while self.commit < upto {
            self.commit += 1;
            host.apply(LogIndex(self.commit), &self.log[self.commit as usize - 1]);
        }
    }

    fn replicate(&self, to: NodeId, host: &mut impl Host<Msg>) {
        let prev = self.next[&to] - 1;
        let entries = self.log[prev as usize..].iter().take(64).cloned().collect();
        host.send(
            to,
            Msg::Append { term: self.term, prev: (self.term_at(prev), prev), entries, commit: self.commit },
        );
    }

    fn advance(&mut self, host: &mut impl Host<Msg>) {
        let is_stored =
            |index: &u64| self.is_quorum(1 + self.matched.values().filter(|it| *it >= index).count());
        if let Some(index) = (self.commit + 1..=self.len()).rev().find(is_stored)
            && self.term_at(index) == self.term
        {
            self.apply(index, host);
        }
    }

    fn append(&mut self, kind: EntryKind, host: &mut impl Host<Msg>) {
        self.write(self.len() + 1, &[Entry { term: Term(self.term), kind }], host);
        for &peer in &self.peers {
            self.replicate(peer, host);
        }
        self.advance(host);
    }

    fn count(&mut self, voter: NodeId, host: &mut impl Host<Msg>) {
        self.votes.insert(voter);
        if !self.is_quorum(self.votes.len()) {
            return;
        }
        self.turn(Role::Leader, host);
        self.leader = Some(self.id);
        self.next = self.peers.iter().map(|&peer| (peer, self.len() + 1)).collect();
        self.matched.clear();
        host.cancel_timer(Timer::Election);
        host.set_timer(Timer::Heartbeat, self.beat);
        self.append(EntryKind::Noop, host);
    }

    fn acknowledge(&mut self, from: NodeId, upto: u64, host: &mut impl Host<Msg>) {
        if self.matched.get(&from).is_some_and(|&known| known >= upto) {
            return;
        }

        self.matched.insert(from, upto);
        self.next.insert(from, upto + 1);
        self.advance(host);
        if upto < self.len() {
            self.replicate(from, host);
        }
    }

    fn receive(&mut self, from: NodeId, message: Msg, host: &mut impl Host<Msg>) {
        let (Msg::Ask { term, .. }
        | Msg::Vote { term, .. }
        | Msg::Append { term, .. }
        | Msg::Ack { term, .. }
        | Msg::Nack { term, .. }) = message;
        if term > self.term {
            if self.role == Role::Leader {
                host.set_timer(Timer::Election, self.election);
            }
            (self.term, self.vote, self.leader) = (term, None, None);
            self.save(host);
            self.turn(Role::Follower, host);
        }

        let is_current = term == self.term;
        match message {
            Msg::Ask { last, .. } => {
                let is_fresh = last >= (self.term_at(self.len()), self.len());
                let yes = is_current && is_fresh && self.vote.is_none_or(|vote| vote == from);
                if yes {
                    self.vote = Some(from);
                    self.save(host);
                    host.set_timer(Timer::Election, self.election);
                }
                host.send(from, Msg::Vote { term: self.term, yes });
            }
            Msg::Vote { yes: true, .. } if is_current && self.role == Role::Candidate => {
                self.count(from, host)
            }

            Msg::Append { prev: (prev_term, prev), entries, commit, .. } => {
                if is_current {
                    if self.role != Role::Follower {
                        self.turn(Role::Follower, host);
                    }
                    self.leader = Some(from);
                    host.set_timer(Timer::Election, self.election);
                }
                if !is_current || prev > self.len() || self.term_at(prev) != prev_term {
                    return host.send(from, Msg::Nack { term: self.term, prev, len: self.commit });
                }

                let upto = prev + entries.len() as u64;
                let known = entries
                    .iter()
                    .zip(prev + 1..)
                    .take_while(|(entry, index)| *index <= self.len() && self.term_at(*index) == entry.term.0)
                    .count();
                if known < entries.len() {
                    self.write(prev + 1 + known as u64, &entries[known..], host);
                }
                self.apply(commit.min(upto), host);
                host.send(from, Msg::Ack { term: self.term, upto });
            }

            Msg::Ack { upto, .. }
                if (is_current || self.has_bug && upto <= self.len()) && self.role == Role::Leader =>
            {
                self.acknowledge(from, upto, host);
            }
            Msg::Nack { prev, len, .. }
                if is_current && self.role == Role::Leader && self.next[&from] == prev + 1 && len < prev =>
            {
                self.next.insert(from, len + 1);
                self.replicate(from, host);
            }
            _ => {}
        }
    }
}

impl Node for Tiny {
    type Message = Msg;
    type Settings = bool;

    fn start(&has_bug: &bool, start: &Start, host: &mut impl Host<Msg>) -> Self {
        host.set_timer(Timer::Election, start.election_timeout());
        Self {
            has_bug,
            id: start.id,
            peers: start.configuration.voters().iter().copied().filter(|&it| it != start.id).collect(),
            election: start.election_timeout(),
            beat: start.heartbeat(),
            term: start.durable.hard.term.0,
            vote: start.durable.hard.vote,
            log: start.durable.log.clone(),
            commit: 0,
            role: Role::Follower,
            leader: None,
            votes: BTreeSet::new(),
            next: BTreeMap::new(),
            matched: BTreeMap::new(),
        }
    }

    fn handle(&mut self, event: Event<Msg>, host: &mut impl Host<Msg>) {
        match event {
            Event::Timer(Timer::Election) | Event::Campaign if self.role != Role::Leader => {
                (self.term, self.vote, self.leader) = (self.term + 1, Some(self.id), None);
                self.save(host);
                self.turn(Role::Candidate, host);
                host.set_timer(Timer::Election, self.election);
                let last = (self.term_at(self.len()), self.len());
                for &peer in &self.peers {
                    host.send(peer, Msg::Ask { term: self.term, last });
                }
                self.votes.clear();
                self.count(self.id, host);
            }
            Event::Timer(Timer::Heartbeat) if self.role == Role::Leader => {
                for &peer in &self.peers {
                    self.replicate(peer, host);
                }
                host.set_timer(Timer::Heartbeat, self.beat);
            }
            Event::Message { from, message } => self.receive(from, message, host),
            Event::Propose(command) if self.role == Role::Leader => {
                host.accept(LogIndex(self.len() + 1), Term(self.term));
                self.append(EntryKind::Command(command), host);
            }
            Event::Propose(_) => host.refuse(Refusal::NotLeader { leader: self.leader }),
            _ => {}
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn describe(message: &Msg) -> MessageFacts {
        match *message {
            Msg::Ask { term, last } => {
                MessageFacts::RequestVote { term, last_term: last.0, last_index: last.1, transfer: false }
            }
            Msg::Vote { term, yes } => MessageFacts::RequestVoteResponse { term, granted: yes },
            Msg::Append { term, prev, ref entries, commit } => MessageFacts::AppendEntries {
                term,
                prev_term: prev.0,
                prev_index: prev.1,
                entries: entries.len() as u32,
                commit,
            },
            Msg::Ack { term, upto } => MessageFacts::AppendEntriesAccepted { term, match_index: upto },
            Msg::Nack { term, prev, len } => MessageFacts::AppendEntriesRefused {
                term,
                prev_index: prev,
                conflict_index: len + 1,
                conflict_term: None,
            },
        }
    }
}

fn tiny(has_bug: bool) -> Implementation {
    let declaration = Declaration::new(if has_bug { "tiny-with-bug" } else { "tiny" }, "1")
        .with_conventions([Convention::BlockingStorage]);
    Implementation::new::<Tiny>(declaration, has_bug)
}

/// Returns the properties that break in the default number of cases.
fn broken(has_bug: bool, seed: u8) -> impl Iterator<Item = Property> {
    let search = Cluster::builder().raft(tiny(has_bug)).search();
    let mut runner =
        TestRunner::new_with_rng(Config::default(), TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]));
    (0..256).filter_map(move |_| {
        let scenario = search.new_tree(&mut runner).unwrap().current();
        Some(Run::new(&scenario).run().unwrap().violation()?.property)
    })
}

#[test]
#[ignore = "slow"]
fn the_default_search_finds_a_leader_that_counts_old_acknowledgements() {
    for seed in 1..=3 {
        assert!(broken(true, seed).any(|property| property == Property::CommitLegality), "seed {seed}");
    }
    assert_eq!(broken(false, 1).next(), None);
}
