//! Drives one instance of a server's client: gives it tasks and watches, and ends them at their limits.
//!
//! A client has at most one open task, besides its watches, and the admin client's polls and invariants. A
//! task without an answer at its limit has an unknown outcome, and the client goes on as a new process of the
//! history. A `call` step is tried again after an error, unless it could then take effect twice. If the
//! server deduplicates writes, a workload may repeat one with its identifier. All attempts are one call.
//!
//! Times are nanoseconds on the clock of that instance.

mod admin_client;
mod commands;
mod invariants;
mod worker;

use crate::layout::Layout;
use crate::server::ConnectedServer;
use crate::state::{Past, Standing, clients, command_log, note_success, state};
use crate::task::{ClientOutput, Job, Outbox, Reconnect, Reply, Task};
use crate::workload::{
    Memory, Owner, Watches, immediate_reply, knowledge, large_values, needs_its_node, record_of_job,
    record_of_reply,
};
use core::fmt;
use invariants::Invariants;
use seaworthy_kv::Script;
use seaworthy_record::record::{ClientNote, Observation};
use seaworthy_runner::adapter::program::{
    ClientStatus, Fx, count_call, die, leave_without_verdict, scripted_call,
};
use seaworthy_runner::adapter::{ClientConfig, Request};
use sim_core::program::Death;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, VirtualTime};
use std::collections::VecDeque;
use std::sync::Arc;
use worker::Worker;

/// The time after which a call is tried again.
const RETRY: u64 = 100_000_000;

/// Where a client gets its tasks from.
#[derive(Clone)]
enum Source {
    Workload(Box<Worker>),
    /// The first one is the open call, if there is one.
    Scripts(VecDeque<Script>),
    AdminClient,
}

#[derive(Clone)]
struct OpenTask {
    task: Task,
    began: VirtualTime,
    deadline: u64,
    attempt: Attempt,
    /// The result if the deadline comes now.
    reply: Reply,
    /// How often it has been repeated with its identifier. It may then have had an effect.
    retries: u32,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Attempt {
    #[default]
    None,
    /// The next one begins at this time.
    Due(u64),
    /// The instance works on the task with this number.
    Running(u64),
    /// A command does the task on its node. The next look for its reply is at this time.
    OnNode(u64),
}

impl Attempt {
    const fn due(self) -> Option<u64> {
        if let Self::Due(time) = self { Some(time) } else { None }
    }
}

/// What all clients of a run have in common.
#[derive(Debug)]
pub(crate) struct Surroundings {
    /// The number of nodes, members or not.
    pub(crate) nodes: u16,
    pub(crate) initial_members: Vec<ProcessId>,
    /// The number of clients, including the admin client.
    pub(crate) clients: u16,
    /// The users that the setup of the cluster must create.
    pub(crate) users: &'static [&'static str],
    pub(crate) has_large_values: bool,
}

/// One process of a client, apart from its program. It decides what that program does, and when.
///
/// The engine calls [`on_time`](Self::on_time) before each step of the program, after the last one, and at
/// the [`deadline`](Self::deadline). It then passes on the [new tasks](Self::take_tasks).
#[derive(Clone)]
pub struct Caller {
    server: Arc<ConnectedServer>,
    surroundings: Arc<Surroundings>,
    id: u16,
    source: Source,
    /// Its process in the history, which changes after each unknown outcome.
    process: u64,
    calls: u64,
    open: Option<OpenTask>,
    memory: Memory,
    watches: Watches,
    /// The task that asks each node whether it leads.
    polls: SmallMap<ProcessId, u64>,
    invariants: Invariants,
    outbox: Outbox,
}

impl fmt::Debug for Caller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "client {}", self.id)
    }
}

impl Caller {
    /// Creates the client with this number. Without a configuration, it is the admin client.
    pub(crate) fn new(
        server: Arc<ConnectedServer>,
        surroundings: Arc<Surroundings>,
        id: u16,
        config: Option<&ClientConfig>,
    ) -> Self {
        let source = match config {
            Some(ClientConfig::Workload { .. }) => Source::Workload(Box::new(Worker::new(id))),
            Some(ClientConfig::Scripted { .. }) => Source::Scripts(VecDeque::new()),
            None => Source::AdminClient,
        };

        Self {
            server,
            surroundings,
            id,
            source,
            process: id.into(),
            calls: 0,
            open: None,
            memory: Memory::default(),
            watches: Watches::default(),
            polls: SmallMap::new(),
            invariants: Invariants::default(),
            outbox: Outbox::default(),
        }
    }

    /// Returns the number of nodes, members or not.
    #[must_use]
    pub fn node_count(&self) -> u16 {
        self.surroundings.nodes
    }

    /// Returns all nodes, members or not.
    pub fn layout(fx: Fx<'_, '_>) -> Layout {
        state(fx).layout.clone()
    }

    /// Returns the nodes with which the cluster begins.
    pub fn initial_members(&self, fx: Fx<'_, '_>) -> Vec<ProcessId> {
        state(fx).layout.initial_members(&self.surroundings.initial_members)
    }

    /// Returns the users that the setup of the cluster must create. Only a run with permissions has some.
    #[must_use]
    pub fn users(&self) -> &'static [&'static str] {
        self.surroundings.users
    }

    /// Removes and returns the tasks that the program has not got yet, each with its number.
    pub fn take_tasks(&mut self) -> Vec<(u64, Task)> {
        core::mem::take(&mut self.outbox.tasks)
    }

    /// Notes whether the program of a client is still loading, if that takes time on its engine.
    pub fn set_loading(is_loading: bool, fx: Fx<'_, '_>) {
        let client = fx.id();
        if is_loading {
            clients(fx).loading.insert(client);
        } else {
            clients(fx).loading.remove(&client);
        }
    }

    /// Ends the process of a client whose program has died. The run then has no verdict.
    pub fn die(death: Death, fx: Fx<'_, '_>) -> ! {
        leave_without_verdict(&death, fx);
        die(death, fx)
    }

    /// Returns what it is doing.
    #[must_use]
    pub fn status(&self) -> ClientStatus {
        let has_next = self.next_task_at().is_some();
        ClientStatus { id: self.id, is_pending: self.open.is_some(), has_next }
    }

    fn next_task_at(&self) -> Option<u64> {
        match &self.source {
            Source::Workload(worker) => worker.has_more_to_do().then_some(worker.due),
            Source::Scripts(scripts) => (!scripts.is_empty()).then_some(0),
            Source::AdminClient => None,
        }
    }

    /// Returns when something is due next.
    #[must_use]
    pub fn deadline(&self) -> Option<u64> {
        let next = match &self.open {
            Some(OpenTask { attempt: Attempt::OnNode(look), deadline, .. }) => Some(*look.min(deadline)),
            Some(open) => open.attempt.due().or(Some(open.deadline)),
            None => self.next_task_at(),
        };
        next.into_iter().chain(self.watches.deadline()).chain(self.invariants.due).min()
    }

    /// Handles a request of the scenario, or a task for the admin client.
    pub fn on_request(&mut self, request: Request, now: u64, fx: Fx<'_, '_>) {
        match (request, &mut self.source) {
            // A client that was paused gets this request late, and must not write during the final reads.
            (Request::Start, Source::Workload(_)) if clients(fx).workload.is_none() => {}
            (Request::Start, Source::Workload(worker)) => {
                worker.start(now, self.memory.is_busy(), &self.server, fx);
                self.watches.start(worker.server_work(), &self.server.offer, now);
            }
            (Request::Start, Source::AdminClient) => self.invariants.due = Some(now),
            (Request::Stop, Source::Workload(worker)) => worker.is_running = false,
            (Request::Call(script), Source::Scripts(scripts)) => scripts.push_back(*script),
            (Request::ShortenQueue(length), Source::Scripts(scripts)) => {
                scripts.truncate(length.saturating_add(self.open.is_some().into()));
            }
            (Request::Operate(what), _) if what.is::<Reconnect>() => self.forget_tasks(now, fx),
            (Request::Operate(task), Source::AdminClient) => {
                let task = task.downcast().expect("only this crate gives the operator tasks");
                self.operate(Arc::unwrap_or_clone(task), now, fx);
            }
            _ => {}
        }
    }

    /// Does all that is due.
    pub fn on_time(&mut self, now: u64, fx: Fx<'_, '_>) {
        let is_due = |time: Option<u64>| time.is_some_and(|time| time <= now);
        let (watches, mut owner) = self.watches();
        watches.on_time(&mut owner, now, fx);
        self.look_for_reply(now, fx);
        if is_due(self.invariants.due) {
            self.check_invariants(now, fx);
        }

        if let Some(open) = self.open.as_ref().filter(|open| open.deadline <= now) {
            self.end_or_retry(open.reply.clone(), now, fx);
        }
        if let Some(mut open) = self.open.take_if(|open| is_due(open.attempt.due())) {
            open.task.node = self.node_for_script(fx);
            open.task.limit = Span::from_nanos(open.deadline - now);
            fx.note(ClientNote::Asks(open.task.node).into());
            let attempt = Attempt::Running(self.send(&open.task));
            self.open = Some(OpenTask { attempt, reply: Reply::timeout(), ..open });
        }

        if self.open.is_none() && is_due(self.next_task_at()) {
            let task = match &mut self.source {
                Source::Workload(worker) => worker.next(&mut self.memory, &self.server, fx),
                Source::Scripts(scripts) => {
                    let (job, node) = self.memory.scripted(scripted_call(&scripts[0]), &self.server);
                    let limit = scripts[0].within;
                    let node = node.unwrap_or_else(|| self.node_for_script(fx));
                    Task::new(job, node, limit)
                }
                Source::AdminClient => return,
            };
            self.begin(task, now, fx);
        }
    }

    /// Returns the node of the current script, or else another one at each attempt.
    fn node_for_script(&self, fx: Fx<'_, '_>) -> ProcessId {
        if let Source::Scripts(scripts) = &self.source
            && let Some(to) = scripts.front().and_then(|script| script.to)
        {
            return ProcessId(to);
        }

        let turn = usize::try_from(self.outbox.last_number).unwrap_or(0);
        match clients(fx).reachable.as_slice() {
            [] => state(fx).endpoint(turn),
            nodes => nodes[turn % nodes.len()],
        }
    }

    fn send(&mut self, task: &Task) -> u64 {
        let mut task = task.clone();
        if self.surroundings.has_large_values {
            large_values::expand_job(&mut task.job);
        }
        self.outbox.send(task)
    }

    /// Returns its watches, with what they need from it.
    fn watches(&mut self) -> (&mut Watches, Owner<'_>) {
        let owner = Owner {
            id: self.id,
            server: &self.server,
            outbox: &mut self.outbox,
            is_working: matches!(&self.source, Source::Workload(worker) if worker.has_more_to_do()),
            repeats_at: self.open.as_ref().filter(|open| open.retries > 0).map(|open| open.task.node),
        };
        (&mut self.watches, owner)
    }

    fn begin(&mut self, mut task: Task, now: u64, fx: Fx<'_, '_>) {
        self.calls += 1;
        if let Some(call) = task.job.call_mut() {
            call.client = self.process;
            call.number = self.calls;
        }
        if !self.is_admin_client() {
            knowledge(fx).note_call(&task.job);
        }
        if self.server.offer.deduplicates && task.job.takes_id() {
            clients(fx).identifiers += 1;
            task.id = Some(format!("write{}", clients(fx).identifiers));
        }

        fx.note(ClientNote::Asks(task.node).into());
        count_call(fx);
        fx.note(record_of_job(&task.job, &self.server));

        let immediate = immediate_reply(&task.job);
        let attempt = if immediate.is_some() {
            Attempt::None
        } else if command_log(fx).occasion_of(&task.job).is_some() {
            command_log(fx).reply = None;
            Attempt::OnNode(now.saturating_add(commands::LOOK_MIN))
        } else {
            Attempt::Running(self.send(&task))
        };
        let deadline = now.saturating_add(task.duration_max().nanos());
        let began = fx.now();
        self.open = Some(OpenTask { task, began, deadline, attempt, reply: Reply::timeout(), retries: 0 });
        if let Some(reply) = immediate {
            self.end(reply, now, fx);
        }
    }

    /// Ends the open task, unless it is a write that may have had an effect and that the workload repeats.
    fn end_or_retry(&mut self, reply: Reply, now: u64, fx: Fx<'_, '_>) {
        if let (Source::Workload(worker), Some(open), Some(error)) =
            (&self.source, &mut self.open, reply.error())
            && (matches!(reply, Reply::Unknown(_)) || open.retries > 0)
            && open.task.id.is_some()
            && open.retries < worker.server_work().retries
            && worker.is_running
        {
            assert!(self.server.offer.deduplicates, "only a server that deduplicates gets a write twice");
            fx.note(ClientNote::Error(error.into()).into());
            let limit = worker.time_limit().nanos();
            open.retries += 1;
            open.attempt = Attempt::Due(now.saturating_add(RETRY.min(limit / 4)));
            open.deadline = now.saturating_add(limit);
            open.reply = reply;
        } else {
            self.end(reply, now, fx);
        }
    }

    /// Ends the open task, if there is one.
    fn end(&mut self, mut reply: Reply, now: u64, fx: Fx<'_, '_>) {
        let Some(OpenTask { task: Task { job, node, .. }, began, retries, attempt, .. }) = self.open.take()
        else {
            return;
        };
        match &mut reply {
            // An earlier attempt may have had an effect.
            Reply::NoEffect(error) | Reply::Unconnected(error) if retries > 0 => {
                reply = Reply::Unknown(core::mem::take(error));
            }
            Reply::Served(served) if self.surroundings.has_large_values && !matches!(job, Job::State) => {
                large_values::shorten_result(served);
            }
            _ => {}
        }

        if let Some(error) = reply.error() {
            fx.note(ClientNote::Error(error.into()).into());
        }
        fx.note(record_of_reply(&job, &reply));
        knowledge(fx).note_result(&job, &reply);
        self.memory.note_result(&job, node, &reply);

        // The success of a command does not show that its server serves.
        let has_served = reply.error().is_none() && !matches!(attempt, Attempt::OnNode(_));
        if has_served {
            note_success(&job, node, began, fx);
        }

        let standing = &mut state(fx).node(node).standing;
        match reply {
            Reply::Served(_) if has_served && *standing == Standing::Joining => *standing = Standing::Member,
            Reply::Unknown(_) => self.process += u64::from(self.surroundings.clients),
            _ => {}
        }

        match &mut self.source {
            Source::Workload(worker) => worker.learn(&job, &reply, now, &mut self.memory, &self.server, fx),
            Source::Scripts(scripts) => {
                scripts.pop_front();
                if let Reply::Unconnected(_) = reply {
                    let client = fx.id();
                    clients(fx).unconnected.insert((client, self.calls));
                }
            }
            Source::AdminClient => {
                clients(fx).tallies.count_admin_call(&job, reply.error());
                clients(fx).reply = Some(reply);
                return;
            }
        }
        if reply.error().is_none() {
            state(fx).note_service();
        }
        let is_calm = state(fx).past == Past::Calm;
        clients(fx).tallies.count(&job, reply.error(), is_calm);
    }

    /// Returns whether a node leads, if this output of the program answers that question.
    #[must_use]
    pub fn claim_in(&self, output: &ClientOutput) -> Option<Observation> {
        let ClientOutput::Result(number, reply) = output else { return None };
        let (node, _) = self.polls.iter().find(|(_, poll)| *poll == number)?;
        let leads = matches!(reply, Reply::Served(served) if served.is_true());
        Some(Observation::Claim { node: *node, leads })
    }

    /// Acts on what the program reports. Results that come after their deadlines are dropped.
    pub fn on_output(&mut self, output: ClientOutput, now: u64, fx: Fx<'_, '_>) {
        match output.shortened() {
            ClientOutput::Assertion { name, details } => {
                fx.note(ClientNote::AssertionFailed { name: name.into(), details: details.into() }.into());
            }
            ClientOutput::Event(number, mut entry) => {
                if self.surroundings.has_large_values {
                    entry.value.iter_mut().for_each(large_values::shorten);
                }
                if let Some(watch) = self.watches.of_task(number) {
                    self.watches.on_event(watch, entry, &self.server.offer, fx);
                }
            }
            ClientOutput::Progress(number, position) => {
                if let Some(watch) = self.watches.of_task(number) {
                    self.watches.on_progress(watch, position, fx);
                }
            }

            ClientOutput::Result(number, reply) if self.invariants.end(number, &reply, fx) => {}
            ClientOutput::Result(number, reply) => {
                let poll = self.polls.iter().find(|(_, poll)| **poll == number);
                match poll {
                    Some((node, _)) => drop(state(fx).leaders.replies.insert(*node, reply)),
                    None => self.on_result(number, reply, now, fx),
                }
            }
        }
    }

    fn on_result(&mut self, number: u64, reply: Reply, now: u64, fx: Fx<'_, '_>) {
        if let Some(watch) = self.watches.of_task(number) {
            return self.watches.end(watch, reply.error(), now, fx);
        }
        let Some(open) = self.open.as_mut().filter(|open| open.attempt == Attempt::Running(number)) else {
            return;
        };
        if reply.error().is_none()
            || needs_its_node(&open.task.job)
            || !matches!(self.source, Source::Scripts(_))
        {
            return self.end_or_retry(reply, now, fx);
        }

        let has_time = now.saturating_add(2 * RETRY) < open.deadline;
        let tries_again = has_time && open.task.job.is_safe_to_repeat(&reply);
        open.attempt = if tries_again { Attempt::Due(now + RETRY) } else { Attempt::None };
        open.reply = reply;
    }
}
