//! The `Node`: turns each event into a task or a wake-up, runs the tasks until all wait, and performs what
//! they recorded.

use crate::binding::watch;
use crate::message::Message;
use crate::network::serve;
use crate::server::{Handle, Raft, Timers};
use crate::settings::{Settings, config};
use crate::types::Types;
use openraft::RaftMetrics;
use openraft::rt::WatchReceiver;
use seaworthy::node::{
    Event, Host, LocalTime, MessageFacts, Node, NodeId, Options, Role, Start, TimeoutRange, Timer,
};
use seaworthy_runtime::{JoinHandle, Runtime};
use std::sync::Arc;
use std::time::Duration;

pub(crate) struct OpenRaft {
    pub(crate) runtime: Runtime,
    pub(crate) raft: Arc<Raft>,
    pub(crate) server: Handle,
    pub(crate) options: Options,
    metrics: watch::Receiver<RaftMetrics<Types>>,
    /// The host's clock at the last event.
    clock: LocalTime,
    /// The runtime's time for which [`Timer::Batch`] is set.
    alarm: Option<Duration>,
}

impl Node for OpenRaft {
    type Message = Message;
    type Settings = Settings;

    fn start(settings: &Settings, start: &Start, host: &mut impl Host<Message>) -> Self {
        let config = Arc::new(config(*settings, &start.options));
        let server = Handle::new(*settings, start, Timers::new(start, &config));
        server.lock().report_configuration();
        let mut runtime = Runtime::new(start.seed);
        let raft =
            runtime.block_on(Raft::new(start.id.0, config, server.clone(), server.clone(), server.clone()));
        let raft = Arc::new(raft.unwrap_or_else(|error| panic!("openraft does not start: {error}")));
        let metrics = raft.metrics();
        let options = start.options.clone();
        let mut node = Self { runtime, raft, server, options, metrics, clock: host.now(), alarm: None };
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
        self.runtime.run_until_idle();

        match event {
            Event::Message { from, message } => self.receive(from, message),
            Event::Durable(id) => self.server.lock().on_durable(id),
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
                if !self.server.lock().is_blocked {
                    self.campaign();
                }
            }
            Event::Campaign => self.campaign(),
            Event::Propose(command) => self.propose(command),
            Event::Change(request) => self.change(&request),
            Event::Read { id, mode } => self.read(id, mode),
            Event::Transfer { to } => self.transfer(to),
            Event::SnapshotTaken { index, data } => self.server.lock().machine.taken = Some((index, data)),
            Event::Compact { keep } => self.compact(keep),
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
            Message::Response(_, response) => response.describe(),
        }
    }
}

impl OpenRaft {
    /// Starts a task that calls openraft.
    pub(crate) fn spawn<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        &self,
        task: impl FnOnce(Arc<Raft>) -> F,
    ) -> JoinHandle<T> {
        self.runtime.spawn(task(Arc::clone(&self.raft)))
    }

    /// Runs openraft's tasks for the first time.
    fn launch(&mut self) {
        self.server.lock().has_started = true;
        let before = self.server.lock().host.list.len();
        self.runtime.run_until_idle();
        let mut server = self.server.lock();
        // A restored leader saves no vote, so only the metrics show its role. The report must precede its
        // first action.
        if self.raft.is_leader() {
            server.report_role(Role::Leader);
            server.host.list[before..].rotate_right(1);
        }
        server.restart_timer(false);
    }

    fn receive(&self, from: NodeId, message: Message) {
        match message {
            Message::Request(id, request) => {
                let server = self.server.clone();
                self.spawn(|raft| async move {
                    if let Some(response) = serve(&raft, &server, request).await {
                        server.lock().host.send(from, Message::Response(id, response));
                    }
                });
            }
            Message::Response(id, response) => {
                if let Some(call) = self.server.lock().calls.remove(&id) {
                    _ = call.send(response);
                }
            }
        }
    }

    /// Ends an event.
    fn finish(&mut self, host: &mut impl Host<Message>) {
        self.runtime.run_until_idle();
        self.read_metrics();
        self.leave_joint();
        if self.server.lock().machine.starts_building() {
            self.spawn(|raft| async move { raft.trigger().snapshot().await });
            self.runtime.run_until_idle();
        }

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
        let is_current = !server.is_blocked && metrics.current_term == server.disk.hard.term.0;
        if is_current && server.role == Role::Leader && !metrics.state.is_leader() {
            server.report_role(Role::Follower);
            server.restart_timer(false);
        }
    }
}
