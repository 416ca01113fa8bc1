//! A server with its Raft node, as a process of the simulator: turns what happens to the process into events
//! of the node.

use super::hooks::bug_hook;
use super::notes::{self, node_id};
use super::replicas;
use super::server::{Server, ServerHost, refused};
use super::service::{Reader, ServiceOptions, answer_to};
use super::{APPLY, Answered, AnyProcess, BATCH, ELECTION, HEARTBEAT, Message, Reading, Request, model};
use core::fmt::Write;
use core::hash::{Hash, Hasher};
use raft_node::{Config, RaftNode};
use seaworthy_kv as kv;
use seaworthy_kv::{Answer, Body};
use seaworthy_node::{
    Builtin, Event, LogIndex, Node, Payload, PersistId, ReadId, ReadMode, Refusal, Start, Timer,
};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::{Hash64, Note, ReadKind};
use sim_core::{DiskView, Effects, ProcessId, TimerId, WriteId};
use std::sync::Arc;

/// The purpose of the draw of [`Start::seed`].
const SEED: u32 = 18;

/// The configuration of a node.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The configuration of the Raft node.
    pub raft: Config,
    /// The options of its state machine.
    pub service: ServiceOptions,
}

/// A server with a Raft node of type `N`.
#[derive(Clone, Debug)]
pub struct NodeProcess<N> {
    pub(super) node: N,
    pub(super) server: Server,
    /// The applied index that the node learned last; `None` if it does not need to know.
    reported_applied: Option<u64>,
}

/// A server with the built-in Raft node.
pub type RaftProcess = NodeProcess<Builtin>;

impl Hash for RaftProcess {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { node, server, reported_applied } = self;
        (node.raft(), server, reported_applied).hash(state);
    }
}

impl RaftProcess {
    /// Returns the Raft node.
    #[must_use]
    pub const fn node(&self) -> &RaftNode {
        self.node.raft()
    }

    /// Does the same as `on_message`, without copying the message.
    #[inline(always)]
    pub(super) fn receive(
        &mut self,
        from: ProcessId,
        message: &mut raft_node::Message,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        self.node.receive(node_id(from), message, &mut ServerHost { server: &mut self.server, fx });
        if self.server.got_entries {
            self.follow_up(fx);
        }
    }
}

impl<N: Node<Message: Into<Message>>> NodeProcess<N> {
    /// Returns the state machine.
    #[must_use]
    pub const fn machine(&self) -> &kv::Machine {
        self.server.machine()
    }

    /// Returns the number of committed entries that are not applied.
    #[must_use]
    pub fn behind(&self) -> usize {
        self.server.service.behind()
    }

    /// Whether the node is the leader.
    #[must_use]
    pub fn leads(&self) -> bool {
        self.server.leads
    }

    /// Starts a node from its disk. Returns `None` if the disk is corrupt; the process has stopped then.
    ///
    /// `settings` is told whether the log is being repaired.
    pub(super) fn boot(
        life: u32,
        NodeConfig { raft, service }: &NodeConfig,
        settings: impl FnOnce(bool) -> N::Settings,
        is_guest: bool,
        disk: &DiskView<'_>,
        fx: &mut Effects<'_, AnyProcess>,
    ) -> Option<Self> {
        let (mut server, durable) = Server::boot(life, *service, raft.options.mutation, disk, fx)?;
        server.is_guest = is_guest;
        let repairs = server.store.is_repairing();
        bug_hook!(service.mutation => let repairs = waits_for_repair(repairs));

        let mut start = Start::new(raft.id, raft.membership.clone(), raft.options.clone());
        start.durable = durable;
        start.metadata = server.store.metadata().to_vec();
        start.seed = fx.draw(SEED, life.into(), u64::MAX);

        let reported_applied = (is_guest || raft.options.needs_applied()).then(|| server.machine().applied());
        let node = N::start(&settings(repairs), &start, &mut ServerHost { server: &mut server, fx });
        let mut booted = Self { node, server, reported_applied };
        booted.follow_up(fx);
        Some(booted)
    }

    #[inline(always)]
    fn step(&mut self, event: Event<N::Message>, fx: &mut Effects<'_, AnyProcess>) {
        self.node.handle(event, &mut ServerHost { server: &mut self.server, fx });
        if self.server.got_entries {
            self.follow_up(fx);
        }
    }

    #[inline(never)]
    fn step_rarely(&mut self, event: Event<N::Message>, fx: &mut Effects<'_, AnyProcess>) {
        self.step(event, fx);
    }

    /// Tells the node what the state machine has applied, and passes on a snapshot if one is due. A loop
    /// instead of recursion: with an apply window each applied entry releases the next, and a log can be
    /// longer than the stack.
    fn follow_up(&mut self, fx: &mut Effects<'_, AnyProcess>) {
        while let Some(reported) = &mut self.reported_applied
            && *reported != self.server.machine().applied()
        {
            *reported = self.server.machine().applied();
            self.node.handle(
                Event::Applied(LogIndex(*reported)),
                &mut ServerHost { server: &mut self.server, fx },
            );
        }

        self.server.got_entries = false;
        let is_wanted = core::mem::take(&mut self.server.wants_snapshot);
        if let Some((index, data)) = self.server.service.snapshot(is_wanted) {
            self.pass_on_snapshot(index, data, fx);
        }
    }

    #[inline(never)]
    fn pass_on_snapshot(&mut self, index: LogIndex, data: Arc<[u8]>, fx: &mut Effects<'_, AnyProcess>) {
        model::compare(self.server.machine(), fx);
        let data = match model::with_replicas(index.0, fx, |replicas, at| replicas.snapshot(at)) {
            Some(part) => replicas::join(&data, part).into(),
            None => data,
        };
        self.step_rarely(Event::SnapshotTaken { index, data }, fx);
    }

    #[inline(always)]
    pub(super) fn on_message(
        &mut self,
        from: ProcessId,
        message: N::Message,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        self.step(Event::Message { from: node_id(from), message }, fx);
    }

    /// Tells the node which of its broken connections work again.
    #[inline]
    pub(super) fn reconnect(&mut self, fx: &mut Effects<'_, AnyProcess>) {
        while let Some(node) = fx.take_reconnected() {
            self.step_rarely(Event::Reconnected(node_id(node)), fx);
        }
    }

    pub(super) fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, AnyProcess>) {
        let timer = match timer {
            ELECTION => Timer::Election,
            HEARTBEAT => Timer::Heartbeat,
            BATCH | WAKE => Timer::Batch,
            APPLY if !self.server.service.is_held() => return self.catch_up(usize::MAX, fx),
            _ => return,
        };
        self.step(Event::Timer(timer), fx);
    }

    fn catch_up(&mut self, count: usize, fx: &mut Effects<'_, AnyProcess>) {
        self.server.service.catch_up(count, fx);
        self.follow_up(fx);
    }

    #[inline]
    pub(super) fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, AnyProcess>) {
        if self.server.store.has_repaired(write) {
            self.step_rarely(Event::Durable(PersistId(0)), fx);
        }
        for id in self.server.store.synced(write, self.server.term, fx) {
            self.step(Event::Durable(id), fx);
        }
    }

    /// Handles the request of a client.
    pub(super) fn on_client(
        &mut self,
        from: ProcessId,
        request: kv::Request,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        self.server.service.forget(from);
        self.server.reads.retain(|(_, reader)| reader.client.is_none_or(|(client, _)| client != from));

        let id = request.id;
        match request.body {
            Body::Log(command) => {
                let mut text = String::with_capacity(64);
                let bytes = command.encode();
                write!(text, "{command}").expect("a string takes any text");
                let hash = Hash64::of_command(&bytes);
                match self.propose(Payload::new(&bytes), hash, Some(text.as_str().into()), fx) {
                    None => self.server.service.wait(from, id, hash),
                    Some(reason) => self.answer(from, id, refused(reason), fx),
                }
            }
            Body::Read { key, by } => self.read_for(from, id, Some(key), by, fx),
            Body::Query { query, by } => {
                self.server.service.set_query(from, query);
                self.read_for(from, id, None, by, fx);
            }
        }
    }

    /// Starts a read for a client, or sends the client to the leader.
    fn read_for(
        &mut self,
        client: ProcessId,
        id: kv::RequestId,
        key: Option<kv::Key>,
        by: kv::ReadKind,
        fx: &mut Effects<'_, AnyProcess>,
    ) {
        let kind = notes::read_kind(by);
        if !self.may_serve(kind) {
            let hint = self.node.leader().map(|node| node.0);
            return self.answer(client, id, Answer::NotLeader { hint }, fx);
        }
        self.read(Reader { client: Some((client, id)), key }, kind, fx);
    }

    /// Proposes a command. Returns the reason if the node refuses it.
    fn propose(
        &mut self,
        command: Payload,
        hash: Hash64,
        text: Option<Box<str>>,
        fx: &mut Effects<'_, AnyProcess>,
    ) -> Option<Refusal> {
        if let Some(text) = text {
            notes::rare(fx, Note::Proposed { command: hash, text });
        }
        self.server.refusal = None;
        self.step(Event::Propose(command), fx);
        self.server.refusal.take()
    }

    /// Whether the node may serve a read of this kind. Some kinds need the leader.
    fn may_serve(&self, kind: ReadKind) -> bool {
        match kind {
            ReadKind::Follower | ReadKind::Local => true,
            ReadKind::Log | ReadKind::ReadIndex | ReadKind::Lease => self.leads(),
        }
    }

    fn read(&mut self, reader: Reader, kind: ReadKind, fx: &mut Effects<'_, AnyProcess>) {
        self.server.last_read += 1;
        let id = ReadId(self.server.last_read);
        notes::rare(fx, Note::ReadAsked { read: id.0, kind });

        if kind == ReadKind::Local {
            let index = self.server.service.machine().applied();
            notes::rare(fx, Note::ReadReady { read: id.0, index });
            return self.server.service.serve(index, reader, fx);
        }
        if !self.may_serve(kind) {
            notes::rare(fx, Note::ReadRefused { read: id.0 });
            return;
        }

        let mode = if kind == ReadKind::Lease { ReadMode::Lease } else { ReadMode::Index };
        self.server.reads.push((id, reader));
        self.step_rarely(Event::Read { id, mode }, fx);
    }

    fn answer(&self, client: ProcessId, id: kv::RequestId, answer: Answer, fx: &mut Effects<'_, AnyProcess>) {
        answer_to(client, Answered { id, answer, index: 0 }, fx);
    }

    pub(super) fn on_request(&mut self, request: Request, fx: &mut Effects<'_, AnyProcess>) {
        match request {
            Request::Propose { command, text } => {
                let hash = match text {
                    Some(_) => Hash64::of_command(command.as_slice()),
                    None => Hash64::default(),
                };
                self.propose(command, hash, text, fx);
            }

            Request::Campaign => self.step_rarely(Event::Campaign, fx),
            Request::Change(change) => self.step_rarely(Event::Change(*change), fx),
            Request::Transfer { to } => self.step_rarely(Event::Transfer { to: node_id(to) }, fx),
            Request::HandOver { among } => {
                self.step_rarely(Event::HandOver { among: among.into_iter().map(node_id).collect() }, fx);
            }
            Request::ForgetLeader => self.step_rarely(Event::ForgetLeader, fx),
            Request::Administer(name) => self.step_rarely(Event::Administer(name), fx),
            Request::Read(Reading { key, kind }) => self.read(Reader { client: None, key }, kind, fx),

            Request::Snapshot => {
                if let Some((index, data)) = self.server.service.snapshot(true) {
                    self.pass_on_snapshot(index, data, fx);
                }
            }
            Request::Compact { keep } => self.step_rarely(Event::Compact { keep }, fx),
            Request::SendSnapshot { to } => self.step_rarely(Event::SendSnapshot { to: node_id(to) }, fx),
            Request::Unreachable { node } => self.step_rarely(Event::Unreachable(node_id(node)), fx),

            Request::HoldApplies(held) => {
                self.server.service.hold(held);
                if !held {
                    self.catch_up(usize::MAX, fx);
                }
            }
            Request::ApplyOne => self.catch_up(1, fx),
            Request::Call(_)
            | Request::ShortenQueue(_)
            | Request::Start
            | Request::Stop
            | Request::ForgetSession
            | Request::EndStalls
            | Request::Terminate
            | Request::Operate(_)
            | Request::ShowThreads => {}
        }
    }
}
