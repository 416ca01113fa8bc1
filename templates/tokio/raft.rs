//! A stand-in for your Raft library: figure 2 of the paper, on tokio. It knows nothing of Seaworthy.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};

pub(crate) type Id = u16;

pub(crate) struct Config {
    pub(crate) id: Id,
    pub(crate) voters: Vec<Id>,
    pub(crate) heartbeat: Duration,
    pub(crate) election_timeout: RangeInclusive<Duration>,
    pub(crate) random: fn() -> u64,
    pub(crate) options: Options,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Options {
    /// A bug for `fuzz` to find: a node grants its vote without a look at the candidate's log.
    pub(crate) votes_for_any_log: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) term: u64,
    pub(crate) command: Option<Vec<u8>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    Vote { term: u64, last_index: u64, last_term: u64 },
    Append { term: u64, prev_index: u64, prev_term: u64, entries: Vec<Entry>, commit: u64 },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Reply {
    pub(crate) term: u64,
    pub(crate) is_success: bool,
    /// For `Append`: an index up to which the logs match. `None` for `Vote`.
    matched: Option<u64>,
}

pub(crate) trait Transport: Send + Sync + 'static {
    /// Returns `None` if no reply comes.
    fn call(&self, to: Id, request: Request) -> impl Future<Output = Option<Reply>> + Send;
}

/// A write is durable when it returns.
pub(crate) trait Storage {
    /// Returns the term, the vote and the log.
    fn load(&self) -> impl Future<Output = (u64, Option<Id>, Vec<Entry>)> + Send;
    fn save_vote(&self, term: u64, vote: Option<Id>) -> impl Future<Output = ()> + Send;
    fn replace_log(&self, first: u64, entries: &[Entry]) -> impl Future<Output = ()> + Send;
}

pub(crate) trait StateMachine {
    fn apply(&self, index: u64, entry: &Entry);
}

#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Role {
    #[default]
    Follower,
    Candidate,
    Leader,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Metrics {
    pub(crate) role: Role,
    pub(crate) term: u64,
    pub(crate) leader: Option<Id>,
}

#[derive(Debug)]
pub(crate) enum WriteError {
    NotLeader(Option<Id>),
    /// The leader has stepped down before it could commit the command.
    Deposed,
}

type Writer = oneshot::Sender<Result<(), WriteError>>;

enum Input {
    Request(Id, Request, oneshot::Sender<Reply>),
    /// With the term of the request.
    Reply(Id, u64, Reply),
    Write(Vec<u8>, Writer),
}

/// A handle of the task that runs one node.
pub(crate) struct Raft {
    inbox: mpsc::UnboundedSender<Input>,
    metrics: watch::Receiver<Metrics>,
}

impl Raft {
    pub(crate) fn spawn<S: Transport + Storage + StateMachine>(config: Config, server: S) -> Self {
        let (inbox, inputs) = mpsc::unbounded_channel();
        let (publisher, metrics) = watch::channel(Metrics::default());
        let core = Core {
            config,
            server: Arc::new(server),
            inbox: inbox.clone(),
            publisher,
            term: 0,
            vote: None,
            log: Vec::new(),
            commit: 0,
            state: State::Follower { leader: None },
            deadline: Instant::now(),
        };
        tokio::spawn(core.run(inputs));
        Self { inbox, metrics }
    }

    pub(crate) fn metrics(&self) -> Metrics {
        *self.metrics.borrow()
    }

    /// Answers the request of another node.
    pub(crate) async fn receive(&self, from: Id, request: Request) -> Option<Reply> {
        let (sender, reply) = oneshot::channel();
        self.inbox.send(Input::Request(from, request, sender)).ok()?;
        reply.await.ok()
    }

    /// Returns when the command is committed.
    pub(crate) async fn write(&self, command: Vec<u8>) -> Result<(), WriteError> {
        let (sender, result) = oneshot::channel();
        let _ = self.inbox.send(Input::Write(command, sender));
        result.await.unwrap_or(Err(WriteError::Deposed))
    }
}

enum State {
    Follower { leader: Option<Id> },
    Candidate { votes: BTreeSet<Id> },
    Leader { peers: BTreeMap<Id, Progress>, writers: BTreeMap<u64, Writer> },
}

struct Progress {
    sent: u64,
    matched: u64,
}

/// One node. The entry with index i is `log[i - 1]`.
struct Core<S> {
    config: Config,
    server: Arc<S>,
    inbox: mpsc::UnboundedSender<Input>,
    publisher: watch::Sender<Metrics>,
    term: u64,
    vote: Option<Id>,
    log: Vec<Entry>,
    commit: u64,
    state: State,
    /// When the next election begins.
    deadline: Instant,
}

impl<S: Transport + Storage + StateMachine> Core<S> {
    async fn run(mut self, mut inputs: mpsc::UnboundedReceiver<Input>) {
        (self.term, self.vote, self.log) = self.server.load().await;
        self.restart_timeout();
        let mut heartbeats = interval(self.config.heartbeat);
        heartbeats.set_missed_tick_behavior(MissedTickBehavior::Skip);

        loop {
            let metrics = self.metrics();
            self.publisher.send_replace(metrics);
            tokio::select! {
                _ = heartbeats.tick(), if metrics.role == Role::Leader => self.broadcast(),
                () = sleep_until(self.deadline), if metrics.role != Role::Leader => self.campaign().await,
                Some(input) = inputs.recv() => match input {
                    Input::Request(from, request, sender) => {
                        let _ = sender.send(self.answer(from, request).await);
                    }
                    Input::Reply(from, term, reply) => self.on_reply(from, term, reply).await,
                    Input::Write(command, writer) => self.write(command, writer).await,
                },
            }
        }
    }

    fn metrics(&self) -> Metrics {
        let (role, leader) = match self.state {
            State::Follower { leader } => (Role::Follower, leader),
            State::Candidate { .. } => (Role::Candidate, None),
            State::Leader { .. } => (Role::Leader, Some(self.config.id)),
        };
        Metrics { role, term: self.term, leader }
    }

    async fn write(&mut self, command: Vec<u8>, writer: Writer) {
        let index = self.last_index() + 1;
        if let State::Leader { writers, .. } = &mut self.state {
            writers.insert(index, writer);
            self.append(Some(command)).await;
        } else {
            let _ = writer.send(Err(WriteError::NotLeader(self.metrics().leader)));
        }
    }

    async fn answer(&mut self, from: Id, request: Request) -> Reply {
        let (Request::Vote { term, .. } | Request::Append { term, .. }) = request;
        self.follow_term(term).await;

        match request {
            Request::Vote { last_index, last_term, .. } => {
                let is_up_to_date = (last_term, last_index) >= (self.last_term(), self.last_index());
                let is_success = term == self.term
                    && self.vote.is_none_or(|vote| vote == from)
                    && (is_up_to_date || self.config.options.votes_for_any_log);
                if is_success {
                    self.save(term, Some(from)).await;
                    self.restart_timeout();
                }
                Reply { term: self.term, is_success, matched: None }
            }
            Request::Append { prev_index, prev_term, entries, commit, .. } => {
                if term == self.term {
                    self.state = State::Follower { leader: Some(from) };
                    self.restart_timeout();
                }
                if term < self.term || self.term_at(prev_index) != Some(prev_term) {
                    return Reply { term: self.term, is_success: false, matched: Some(self.commit) };
                }

                let matched = prev_index + entries.len() as u64;
                let pairs = entries.iter().zip(&self.log[prev_index as usize..]);
                let known = pairs.take_while(|(new, old)| new.term == old.term).count();
                if known < entries.len() {
                    self.replace_after(prev_index + known as u64, &entries[known..]).await;
                }
                self.commit_to(commit.min(matched));
                Reply { term, is_success: true, matched: Some(matched) }
            }
        }
    }

    async fn on_reply(&mut self, from: Id, asked_in: u64, reply: Reply) {
        self.follow_term(reply.term).await;
        let last_index = self.last_index();

        match (&mut self.state, reply.matched) {
            _ if reply.term != self.term => {}
            (State::Candidate { .. }, None) if reply.is_success => self.count_vote(from).await,
            (State::Leader { peers, .. }, Some(matched)) if asked_in == self.term => {
                let Some(peer) = peers.get_mut(&from) else { return };
                if reply.is_success {
                    peer.matched = peer.matched.max(matched);
                    self.count_copies();
                } else {
                    peer.sent = matched.min(last_index);
                    self.replicate(from);
                }
            }
            _ => {}
        }
    }

    async fn follow_term(&mut self, term: u64) {
        if term > self.term {
            if matches!(self.state, State::Leader { .. }) {
                self.restart_timeout();
            }
            self.state = State::Follower { leader: None };
            self.save(term, None).await;
        }
    }

    async fn campaign(&mut self) {
        self.state = State::Candidate { votes: BTreeSet::new() };
        self.save(self.term + 1, Some(self.config.id)).await;
        self.restart_timeout();
        let request =
            Request::Vote { term: self.term, last_index: self.last_index(), last_term: self.last_term() };
        for peer in self.peers() {
            self.call(peer, request.clone());
        }
        self.count_vote(self.config.id).await;
    }

    async fn count_vote(&mut self, voter: Id) {
        let State::Candidate { votes } = &mut self.state else { return };
        votes.insert(voter);
        if votes.len() > self.config.voters.len() / 2 {
            let progress = |peer| (peer, Progress { sent: self.last_index(), matched: 0 });
            let peers = self.peers().into_iter().map(progress).collect();
            self.state = State::Leader { peers, writers: BTreeMap::new() };
            self.append(None).await;
        }
    }

    /// Appends an entry as the leader.
    async fn append(&mut self, command: Option<Vec<u8>>) {
        self.replace_after(self.last_index(), &[Entry { term: self.term, command }]).await;
        self.broadcast();
        self.count_copies();
    }

    fn broadcast(&mut self) {
        for peer in self.peers() {
            self.replicate(peer);
        }
    }

    /// Sends the entries that a follower has not been sent.
    fn replicate(&mut self, to: Id) {
        let last_index = self.last_index();
        let State::Leader { peers, .. } = &mut self.state else { return };
        let Some(peer) = peers.get_mut(&to) else { return };
        let prev_index = std::mem::replace(&mut peer.sent, last_index);
        let prev_term = self.term_at(prev_index).unwrap_or(0);
        let entries = self.log[prev_index as usize..].to_vec();
        self.call(
            to,
            Request::Append { term: self.term, prev_index, prev_term, entries, commit: self.commit },
        );
    }

    /// Makes a call in a task of its own, which passes the reply back.
    fn call(&self, to: Id, request: Request) {
        let server = Arc::clone(&self.server);
        let inbox = self.inbox.clone();
        let term = self.term;
        tokio::spawn(async move {
            if let Some(reply) = server.call(to, request).await {
                let _ = inbox.send(Input::Reply(to, term, reply));
            }
        });
    }

    /// Commits the last entry that a majority stores, if it is of this term.
    fn count_copies(&mut self) {
        let State::Leader { peers, .. } = &self.state else { return };
        let mut stored = Vec::from_iter(peers.values().map(|peer| peer.matched).chain([self.last_index()]));
        stored.sort_unstable();
        let index = stored[(stored.len() - 1) / 2];
        if self.term_at(index) == Some(self.term) {
            self.commit_to(index);
        }
    }

    fn commit_to(&mut self, index: u64) {
        while self.commit < index {
            self.commit += 1;
            self.server.apply(self.commit, &self.log[self.commit as usize - 1]);
            if let State::Leader { writers, .. } = &mut self.state
                && let Some(writer) = writers.remove(&self.commit)
            {
                let _ = writer.send(Ok(()));
            }
        }
    }

    fn restart_timeout(&mut self) {
        let shortest = *self.config.election_timeout.start();
        let spread = *self.config.election_timeout.end() - shortest;
        let thousandths = ((self.config.random)() % 1000) as u32;
        self.deadline = Instant::now() + shortest + spread * thousandths / 1000;
    }

    async fn save(&mut self, term: u64, vote: Option<Id>) {
        self.term = term;
        self.vote = vote;
        self.server.save_vote(term, vote).await;
    }

    async fn replace_after(&mut self, index: u64, entries: &[Entry]) {
        self.log.truncate(index as usize);
        self.log.extend_from_slice(entries);
        self.server.replace_log(index + 1, entries).await;
    }

    fn peers(&self) -> Vec<Id> {
        self.config.voters.iter().copied().filter(|node| *node != self.config.id).collect()
    }

    fn last_index(&self) -> u64 {
        self.log.len() as u64
    }

    fn last_term(&self) -> u64 {
        self.log.last().map_or(0, |entry| entry.term)
    }

    fn term_at(&self, index: u64) -> Option<u64> {
        if index == 0 { Some(0) } else { self.log.get(index as usize - 1).map(|entry| entry.term) }
    }
}
