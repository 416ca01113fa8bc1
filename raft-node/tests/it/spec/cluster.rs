//! A cluster of nodes, each with its specification.

use super::rules::{PersistentState, Role, Server, position};
use crate::host::{Host, voters};
use raft_node::{
    Durable, Entry, Event, Input, LogIndex, Message, NodeId, Options, Output, Payload, PersistId, Refusal,
    RoleKind, Term, Timer,
};
use std::collections::{BTreeMap, BTreeSet};

/// An action in a run. Numbers are taken modulo the number of choices, so that any list of actions is valid,
/// and so is any part of it. A node number from five on means the leader.
#[derive(Clone, Copy, Debug)]
pub(super) enum Action {
    /// The message at this position arrives.
    Deliver(usize),
    /// The message at this position arrives, and will arrive again.
    Duplicate(usize),
    /// The message at this position is lost.
    Lose(usize),
    /// A node learns that the write at this position is durable. If it has none in progress, the next node
    /// with one does.
    Written(u16, usize),
    ElectionTimeout(u16),
    Heartbeat(u16),
    Propose(u16),
    /// Isolates a node, or none. Messages to and from it are lost when they should arrive.
    Isolate(Option<u16>),
    /// A node crashes and restarts. The first writes in progress, up to this number, are durable.
    Crash(u16, usize),
}

/// What happened in a run.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    pub(super) elected: u32,
    pub(super) committed: u32,
    /// How often entries were removed from a log.
    pub(super) truncated: u32,
    /// How many writes were lost in crashes.
    pub(super) lost_writes: u32,
}

impl Counts {
    pub(super) const fn plus(self, other: Self) -> Self {
        Self {
            elected: self.elected + other.elected,
            committed: self.committed + other.committed,
            truncated: self.truncated + other.truncated,
            lost_writes: self.lost_writes + other.lost_writes,
        }
    }
}

struct Member {
    host: Host,
    server: Server,
    /// The disk after all requested writes.
    requested: Durable,
    /// Writes that were reported before earlier ones.
    reported: BTreeSet<PersistId>,
    applied: usize,
}

pub(super) struct Cluster {
    members: Vec<Member>,
    network: Vec<(NodeId, NodeId, Message)>,
    isolated: Option<NodeId>,
    leaders: BTreeMap<Term, NodeId>,
    /// All committed entries.
    committed: Vec<Entry>,
    proposals: u64,
    pub(super) counts: Counts,
}

impl Cluster {
    pub(super) fn new(nodes: u16, options: &Options) -> Self {
        let configuration = voters(&(0..nodes).collect::<Vec<_>>());
        let member = |id| {
            let host = Host::boot(id, configuration.clone(), Durable::default(), options.clone());
            let ids = (0..nodes).map(NodeId).collect();
            let server = Server::start(NodeId(id), ids, options.noop_on_election, PersistentState::default());
            Member { host, server, requested: Durable::default(), reported: BTreeSet::new(), applied: 0 }
        };
        Self {
            members: (0..nodes).map(member).collect(),
            network: Vec::new(),
            isolated: None,
            leaders: BTreeMap::new(),
            committed: Vec::new(),
            proposals: 0,
            counts: Counts::default(),
        }
    }

    fn node(&self, id: u16) -> usize {
        let leads = |member: &Member| matches!(member.server.role, Role::Leader { .. });
        let leader = if id >= 5 { self.members.iter().position(leads) } else { None };
        leader.unwrap_or_else(|| usize::from(id) % self.members.len())
    }

    pub(super) fn act(&mut self, action: Action) -> Result<(), String> {
        match action {
            Action::Deliver(_) | Action::Duplicate(_) | Action::Lose(_) if self.network.is_empty() => Ok(()),
            Action::Deliver(which) => {
                let (from, to, message) = self.network.remove(which % self.network.len());
                self.deliver(from, to, message)
            }
            Action::Duplicate(which) => {
                let (from, to, message) = self.network[which % self.network.len()].clone();
                self.deliver(from, to, message)
            }
            Action::Lose(which) => {
                self.network.remove(which % self.network.len());
                Ok(())
            }

            Action::Written(node, which) => {
                let first = self.node(node);
                let count = self.members.len();
                let mut nodes = (first..count).chain(0..first);
                let busy = nodes.find(|node| !self.members[*node].host.writes.is_empty());
                busy.map_or(Ok(()), |node| self.written(node, which))
            }
            Action::ElectionTimeout(node) => {
                let node = self.node(node);
                self.step(node, Input::TimerFired(Timer::Election), |server| {
                    server.election_timeout();
                    Vec::new()
                })
            }
            Action::Heartbeat(node) => {
                let node = self.node(node);
                self.step(node, Input::TimerFired(Timer::Heartbeat), |server| {
                    server.heartbeat();
                    Vec::new()
                })
            }
            Action::Propose(node) => self.propose(self.node(node)),

            Action::Isolate(node) => {
                self.isolated = node.map(|node| self.members[self.node(node)].host.config.id);
                Ok(())
            }
            Action::Crash(node, kept) => self.crash(self.node(node), kept),
        }
    }

    fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) -> Result<(), String> {
        if [Some(from), Some(to)].contains(&self.isolated) {
            return Ok(());
        }
        let copy = message.clone();
        self.step(usize::from(to.0), Input::Message { from, message }, |server| {
            server.receive(from, &copy);
            Vec::new()
        })
    }

    fn propose(&mut self, node: usize) -> Result<(), String> {
        self.proposals += 1;
        let command = Payload::new(&self.proposals.to_le_bytes());
        self.step(node, Input::Propose(command.clone()), |server| {
            let answer = match server.propose(|term| Entry::command(term, command)) {
                Ok(position) => {
                    Output::Accepted { index: LogIndex(position as u64), term: server.now.hard.term }
                }
                Err(leader) => Output::Refused { reason: Refusal::NotLeader { leader } },
            };
            vec![answer]
        })
    }

    fn written(&mut self, node: usize, which: usize) -> Result<(), String> {
        let Member { host, reported, .. } = &mut self.members[node];
        let waiting: Vec<PersistId> =
            host.writes.iter().map(|(id, _)| *id).filter(|id| !reported.contains(id)).collect();
        if waiting.is_empty() {
            return Ok(());
        }
        let id = waiting[which % waiting.len()];
        reported.insert(id);
        let mut done = 0;
        while let Some((_, write)) = host.writes.first().filter(|(id, _)| reported.contains(id)).cloned() {
            reported.remove(&host.writes.remove(0).0);
            host.disk.apply(write);
            done += 1;
        }
        self.step(node, Input::Persisted(id), |server| {
            server.written(done);
            Vec::new()
        })
    }

    fn crash(&mut self, node: usize, kept: usize) -> Result<(), String> {
        let Member { host, server, requested, reported, applied } = &mut self.members[node];
        let kept = kept.min(host.writes.len());
        self.counts.lost_writes += u32::try_from(host.writes.len() - kept).unwrap_or(u32::MAX);
        for (_, write) in host.writes.drain(..kept) {
            host.disk.apply(write);
        }
        let stored = server.images[kept].clone();
        let id = host.config.id;
        let voters = server.voters.clone();
        *server = Server::start(id, voters, host.config.options.noop_on_election, stored);
        *requested = host.disk.clone();
        reported.clear();
        *applied = 0;
        let out = host.restart();
        self.check_step(node, &out, 0, &[])
    }

    /// Runs a step of the node and of its specification. `rule` is the specification's step, and returns the
    /// required answers to the host.
    fn step(
        &mut self,
        node: usize,
        input: Input,
        rule: impl FnOnce(&mut Server) -> Vec<Output>,
    ) -> Result<(), String> {
        let what = format!("{input:?}");
        let member = &mut self.members[node];
        let before = member.server.commit;
        member.server.restarts_timer = false;
        let answers = rule(&mut member.server);
        let out = member.host.step(input);
        let is_truncation = |one: &Output| matches!(one, Output::Event(Event::Truncated { .. }));
        self.counts.truncated += u32::from(out.iter().any(is_truncation));
        self.check_step(node, &out, before, &answers).map_err(|why| format!("node {node}, {what}: {why}"))
    }

    fn check_step(
        &mut self,
        node: usize,
        out: &[Output],
        before: usize,
        answers: &[Output],
    ) -> Result<(), String> {
        let Member { host, server, requested, applied, .. } = &mut self.members[node];
        let id = host.config.id;
        let view = host.node.view();
        let (kind, leader) = match &server.role {
            Role::Follower { leader } => (RoleKind::Follower, *leader),
            Role::Candidate { .. } => (RoleKind::Candidate, None),
            Role::Leader { .. } => (RoleKind::Leader, Some(id)),
        };
        expect("role and leader", (view.role, view.leader), (kind, leader))?;
        expect("term and vote", (view.term, view.vote), (server.now.hard.term, server.now.hard.vote))?;
        expect("log", view.log, &server.now.log)?;
        expect("commit index", position(view.commit_index), server.commit)?;

        let mut writes = 0;
        let mut answered = Vec::new();
        let mut newly_applied = Vec::new();
        let mut election_timer = None;
        for output in out {
            match output {
                Output::Persist { write, .. } => {
                    writes += 1;
                    requested.apply(write.clone());
                }
                Output::Apply { index, entry } => newly_applied.push((position(*index), entry.clone())),
                Output::SetTimer { timer: Timer::Election, .. } | Output::RearmTimer(Timer::Election) => {
                    election_timer = Some(true);
                }
                Output::CancelTimer(Timer::Election) => election_timer = Some(false),
                Output::Accepted { .. } | Output::Refused { .. } => answered.push(output.clone()),
                Output::Send { to, message } => {
                    server.check_message(*to, message, before)?;
                    self.network.push((id, *to, message.clone()));
                }
                Output::SetTimer { .. }
                | Output::RearmTimer(_)
                | Output::CancelTimer(_)
                | Output::Event(_) => {}
                other => return Err(format!("figure 2 has no {other:?}")),
            }
        }
        expect("requested writes", writes, usize::from(server.writes()))?;
        let disk = PersistentState { hard: requested.hard, log: requested.log.clone() };
        expect("disk after all writes", &disk, &server.now)?;
        expect("answers to the host", answered.as_slice(), answers)?;
        let expected: Vec<(usize, Entry)> =
            (*applied..server.commit).map(|at| (at + 1, server.now.log[at].clone())).collect();
        expect("applied entries", &newly_applied, &expected)?;
        *applied = server.commit;
        if server.restarts_timer && election_timer != Some(true) {
            return Err("it does not restart its election timer".to_owned());
        }
        if !server.restarts_timer && election_timer == Some(true) {
            return Err("it restarts its election timer without a reason".to_owned());
        }
        if let Some(to) = server.must_send.pop_first() {
            return Err(format!("no AppendEntries to {to}"));
        }
        if let Some((to, message)) = &server.owed_now {
            return Err(format!("{message} to {to} was not sent although it needs no write"));
        }
        if server.images.len() == 1
            && let Some((to, message)) = server.owed.first()
        {
            return Err(format!("{message} to {to} was not sent although no write is in progress"));
        }
        self.check_cluster(node)
    }

    /// Checks the properties of the cluster (Raft, figure 3): one leader per term, and one history of
    /// committed entries.
    fn check_cluster(&mut self, node: usize) -> Result<(), String> {
        let Member { server, .. } = &self.members[node];
        let id = NodeId(u16::try_from(node).unwrap_or(u16::MAX));
        let term = server.now.hard.term;
        if matches!(server.role, Role::Leader { .. }) {
            if !self.leaders.contains_key(&term) {
                self.counts.elected += 1;
            }
            expect("leader of the term", *self.leaders.entry(term).or_insert(id), id)?;
        }
        let committed = &server.now.log[..server.commit];
        let known = committed.len().min(self.committed.len());
        expect("committed entries", &committed[..known], &self.committed[..known])?;
        self.counts.committed += u32::try_from(committed.len() - known).unwrap_or(u32::MAX);
        self.committed.extend_from_slice(&committed[known..]);
        Ok(())
    }

    /// Delivers all messages and finishes all writes.
    fn finish_pending(&mut self) -> Result<(), String> {
        for _ in 0..10_000 {
            let is_idle = self.members.iter().all(|member| member.host.writes.is_empty());
            if is_idle && self.network.is_empty() {
                return Ok(());
            }
            self.act(Action::Written(0, 0))?;
            self.act(Action::Deliver(0))?;
        }
        Err("the messages never stop".to_owned())
    }

    /// Ends the faults and lets one node after the other campaign. A leader must be elected and commit, and
    /// all nodes must get its log.
    pub(super) fn settle(&mut self) -> Result<(), String> {
        let nodes = u16::try_from(self.members.len()).unwrap_or(u16::MAX);
        self.isolated = None;
        self.finish_pending()?;
        let mut differs = Ok(());
        // A node that lags behind learns the term in its first turn, and campaigns in a later one in its
        // second.
        for node in (0..3).flat_map(|_| 0..nodes) {
            self.act(Action::ElectionTimeout(node))?;
            self.finish_pending()?;
            self.act(Action::Propose(node))?;
            // The first heartbeat finds where the logs agree if earlier messages were lost. The last one
            // carries the commit index.
            for _ in 0..3 {
                self.act(Action::Heartbeat(node))?;
                self.finish_pending()?;
            }
            differs = self.is_settled(usize::from(node));
            if differs.is_ok() {
                break;
            }
        }
        differs
    }

    fn is_settled(&self, leader: usize) -> Result<(), String> {
        let server = &self.members[leader].server;
        if !matches!(server.role, Role::Leader { .. }) {
            return Err("no leader is elected although no message is lost".to_owned());
        }
        for other in self.members.iter().map(|member| &member.server) {
            expect("final log", &other.now.log, &server.now.log)?;
            expect("final commit index", other.commit, server.now.log.len())?;
        }
        Ok(())
    }
}

fn expect<T: PartialEq + std::fmt::Debug>(what: &str, node: T, specification: T) -> Result<(), String> {
    if node == specification {
        Ok(())
    } else {
        Err(format!("{what}: {node:?}, but the specification has {specification:?}"))
    }
}
