//! The `Node`: turns each event into a task or a wake-up, runs the tasks until all wait, and performs what
//! they recorded.

mod changes;
mod lifecycle;
mod observers;
mod operations;
mod reads;
mod requests;

pub(crate) use operations::OPERATIONS;

use crate::binding::watch;
use crate::choices::Choices;
use crate::message::{Message, Request, Response};
use crate::network::{Streams, serve};
use crate::server::{Handle, Raft};
use crate::settings::Settings;
use crate::types::{Types, Vote};
use openraft::RaftMetrics;
use openraft::rt::WatchReceiver;
use seaworthy::node::{
    Event, Host, LocalTime, MessageFacts, Node, NodeId, Options, Role, Start, TimeoutRange, Timer,
};
use seaworthy_runtime::{JoinHandle, Runtime};
use std::sync::Arc;
use std::time::Duration;

pub(crate) struct OpenRaft {
    runtime: Runtime,
    raft: Arc<Raft>,
    server: Handle,
    options: Options,
    choices: Choices,
    streams: Streams,
    metrics: watch::Receiver<RaftMetrics<Types>>,
    /// The host's clock at the last event.
    clock: LocalTime,
    /// The runtime's time for which [`Timer::Batch`] is set.
    alarm: Option<Duration>,
    /// A request that openraft's main task had not taken when it was last looked at.
    probe: Option<JoinHandle<()>>,
}

impl Node for OpenRaft {
    type Message = Message;
    type Settings = Settings;

    fn start(settings: &Settings, start: &Start, host: &mut impl Host<Message>) -> Self {
        let server = Handle::new(*settings, start);
        server.lock().report_configuration();
        server.lock().load_machine();
        let mut runtime = Runtime::new(start.seed);
        let raft = lifecycle::open(&mut runtime, &server);

        let choices = server.lock().choices;
        let metrics = raft.metrics();
        let options = start.options.clone();
        let mut node = Self {
            runtime,
            raft,
            server,
            options,
            choices,
            streams: Streams::default(),
            metrics,
            clock: host.now(),
            alarm: None,
            probe: None,
        };
        node.launch();
        node.finish(host);
        node
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        // openraft needs a monotonic clock. If the host's jumps back, the runtime's continues from where it
        // was.
        let before = std::mem::replace(&mut self.clock, host.now());
        self.runtime
            .advance_to(self.runtime.now() + Duration::from_nanos(self.clock.0.saturating_sub(before.0)));
        self.server.lock().now = self.runtime.now();
        self.runtime.run_until_idle();

        match event {
            Event::Message { from, message } => self.receive(from, message),
            Event::Durable(id) => self.server.lock().on_durable(id, &self.runtime),
            Event::Applied(index) => self.server.lock().machine.on_applied(index),
            Event::Timer(Timer::Batch) => self.alarm = None,
            Event::Timer(Timer::Heartbeat) => {
                self.server.lock().restart_timer(false);
                self.spawn(|raft| async move { raft.trigger().heartbeat().await });
            }
            Event::Timer(Timer::Election) => {
                self.server.lock().timers.best_log = None;
                self.server.lock().restart_timer(false);
                // openraft's ticks check the deadline when they are read, so elections do not pile up behind
                // a slow disk.
                if self.is_idle() {
                    self.campaign(self.options.pre_vote);
                }
            }

            Event::Campaign => self.campaign(self.options.pre_vote),
            Event::Propose(command) => self.propose(command),
            Event::Change(request) => self.change(&request),
            Event::Read { id, mode } => self.read(id, mode),
            Event::Transfer { to } => self.transfer(to),
            Event::SnapshotTaken { index, data } => {
                self.server.lock().machine.taken = Some((index, data));
                self.purge_remainder(index);
            }
            Event::Compact { keep } => self.compact(keep),
            Event::Administer(operation) => self.administer(&operation),
            _ => {}
        }

        self.finish(host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.metrics.borrow_watched().current_leader.map(NodeId)
    }

    fn describe(message: &Message) -> MessageFacts {
        match message {
            Message::Request(_, request) => request.describe(),
            Message::Response { response, .. } => response.describe(),
        }
    }
}

impl OpenRaft {
    /// Starts a task that calls openraft.
    fn spawn<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        &self,
        task: impl FnOnce(Arc<Raft>) -> F,
    ) -> JoinHandle<T> {
        self.runtime.spawn(task(Arc::clone(&self.raft)))
    }

    fn pick<T: Clone>(&self, items: &[T]) -> T {
        self.server.lock().draws.pick(items).clone()
    }

    fn coin(&self) -> bool {
        self.server.lock().draws.coin()
    }

    /// Returns whether openraft's main task takes a request at once. It may wait for storage or a batch.
    fn is_idle(&mut self) -> bool {
        if self.probe.as_mut().is_none_or(|probe| probe.try_join().is_some()) {
            self.probe = Some(self.spawn(|raft| async move { _ = raft.with_raft_state(|_| ()).await }));
            self.runtime.run_until_idle();
        }
        self.probe.take_if(|probe| probe.try_join().is_some()).is_some()
    }

    /// Returns whether a response shows that a follower has lost entries, and openraft needs a warning.
    fn shows_reversion(&self, from: NodeId, response: &Response) -> bool {
        let Response::Append { prev_index, response, .. } = response else { return false };
        if !response.is_conflict() || self.raft.config().allow_log_reversion == Some(true) {
            return false;
        }
        let metrics = self.metrics.borrow_watched();
        let matched = metrics.replication.as_ref().and_then(|all| *all.get(&from.0)?);
        matched.is_some_and(|matched| matched.index >= *prev_index)
    }

    fn receive(&mut self, from: NodeId, message: Message) {
        match message {
            Message::Request(id, Request::Append(request, Some(position))) => {
                if let Some(calls) = self.streams.receive(position, (id, request)) {
                    self.spawn(|raft| Streams::serve(raft, self.server.clone(), from, calls));
                }
            }
            Message::Request(id, request) => {
                let server = self.server.clone();
                self.spawn(|raft| async move {
                    if let Some(response) = serve(&raft, &server, request).await {
                        server.lock().respond(from, id, response);
                    }
                });
            }

            Message::Response { call, response, lease } => self.receive_response(from, call, response, lease),
        }
    }

    fn receive_response(&self, from: NodeId, call: u64, response: Response, lease: Duration) {
        let mut server = self.server.lock();
        server.shortest_lease = server.shortest_lease.min(lease);
        server.guards.unanswered.remove(&from);
        // A lost or late response can start a backoff of up to a second, which no drill allows.
        let is_late = matches!(response, Response::Append { .. }) && !server.calls.contains_key(&call);
        if server.unreachable.remove(&from) || is_late {
            self.spawn(|raft| async move { raft.trigger().reset_backoff([from.0]).await });
        }

        let Some(call) = server.calls.remove(&call) else { return };

        if self.shows_reversion(from, &response) {
            self.spawn(|raft| async move {
                _ = raft.trigger().allow_next_revert(&from.0, true).await;
                _ = call.send(response);
            });
        } else {
            _ = call.send(response);
        }
    }

    /// Ends an event.
    fn finish(&mut self, host: &mut impl Host<Message>) {
        self.runtime.run_until_idle();
        self.read_metrics();
        self.leave_joint();
        self.end_failed_transfer();
        if self.server.lock().starts_building() {
            self.spawn(|raft| async move { raft.trigger().snapshot().await });
        }
        self.runtime.run_until_idle();

        for action in self.server.lock().host.list.drain(..) {
            action.perform(host);
        }

        // Most deadlines are time limits that never pass. An alarm that comes too early costs less than
        // moving it each time.
        if let Some(deadline) = self.runtime.next_deadline()
            && self.alarm.is_none_or(|alarm| deadline < alarm)
        {
            self.alarm = Some(deadline);
            let delay = u64::try_from((deadline - self.runtime.now()).as_nanos()).unwrap_or(u64::MAX);
            host.set_timer(Timer::Batch, TimeoutRange { min_ns: delay, max_ns: delay });
        }
    }

    /// Notices what no call of the storage shows: a fatal error, and a removed leader that steps down.
    fn read_metrics(&self) {
        let metrics = self.metrics.borrow_watched();
        let mut server = self.server.lock();
        if let Err(error) = &metrics.running_state {
            panic!("openraft stopped: {error}");
        }
        let term = server.disk.hard.term.0;
        let is_current =
            metrics.current_term == term && metrics.vote == Vote::new_committed(term, server.id.0);
        if is_current && server.role == Role::Leader && !metrics.state.is_leader() {
            server.report_role(Role::Follower);
            server.restart_timer(false);
        }
    }
}
