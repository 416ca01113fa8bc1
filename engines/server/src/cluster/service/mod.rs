//! Asks healthy servers until they serve.
//!
//! It only makes calls. The oracles find what is lost or different in their records.
//!
//! | module | asks |
//! |---|---|
//! | `setup.rs` | for the setup of a new cluster |
//! | `healed.rs` | for all that a healed cluster must do, in order, and whether it has settled |
//! | `after_start.rs` | for the `after_start` hooks |
//! | `each_node.rs` | for one write and one read, of a cluster that may lack some voters and of each node |
//! | `failed_disks.rs` | the nodes whose disks have failed, before they are restarted |
//! | `read_back.rs` | for all that clients have written, and for the state of each replica |
//! | `catch_up.rs` | until reads that may lag show the latest writes |
//! | `refusals.rs` | whether a node has refused calls that it should serve |
//! | `queue.rs` | for all messages of a queue |
//! | `operations.rs` | for each kind of read and write again, through each node |
//! | `promises.rs` | whether watches report and leases expire |

mod after_start;
mod attempt;
mod catch_up;
mod each_node;
mod failed_disks;
mod healed;
mod operations;
mod promises;
mod queue;
mod read_back;
mod refusals;
mod setup;

pub(super) use each_node::NodeService;
pub(super) use promises::Breach;

use super::admin_client::{
    ask_last, knowledge, layout, operate, poll, reachable, state, supervise_with_new_members,
};
use crate::client::append;
use crate::commands::Occasion;
use crate::knowledge::Knowledge;
use crate::served::CallKind;
use crate::server::ConnectedServer;
use crate::task::{Job, Reply, Served, Task, bytes};
use attempt::Attempt;
use core::ops::ControlFlow::{self, Break, Continue};
use refusals::Reads;
use seaworthy_checker::record::{Action, Bytes, Call, ReadKind};
use seaworthy_node::ClientOperation;
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, VirtualTime};

/// The key that the admin client writes, and its name. No scenario can name it.
const PROBE_KEY: u64 = Call::PROBE_KEY;
const PROBE_KEY_NAME: &str = "Probe";

/// The first and the longest pause between two attempts.
const PAUSE_MIN: Span = Span::from_millis(20);
const PAUSE_MAX: Span = Span::from_secs(2);

/// The least time limit of a first task, for servers with short election timeouts.
const FIRST_LIMIT_MIN: Span = Span::from_millis(500);

/// A task in a [hurry](Service::hurry) gets one of this many parts of the shortest election timeout.
const HURRIED_PARTS: u64 = 4;

/// The time limit of a task grows only while more than this many tasks fit into the whole wait.
const TASKS_MIN: u64 = 8;

/// Healthy servers get this many election timeouts to serve, and at least `WAIT_LIMIT_MIN`.
const WAIT_LIMIT_TIMEOUTS: u64 = 30;
const WAIT_LIMIT_MIN: Span = Span::from_secs(60);

/// How long a node that serves no clients must run after a restart and its `after_start`. No call shows that
/// it has recovered.
const UPTIME_MIN: Span = Span::from_secs(5);

/// The longest back-off of a client. That of gRPC ends at 144 s.
const BACK_OFF_MAX: Span = Span::from_secs(150);

/// The most positions without a known entry that a read of the whole log includes.
const UNKNOWN_MAX: u64 = 1_000;

/// The highest position that the admin client reads if appends name none.
const PUBLISHED_MAX: u64 = 1_000_000;

const BEHIND: &str = "its reads do not show the last write";

/// Why the admin client cannot continue.
pub(super) enum Outage {
    Halted(Halt),
    /// The node, or the whole cluster, has not served in time. The client last got `error`.
    Unserved {
        node: Option<ProcessId>,
        error: String,
    },
}

impl From<Halt> for Outage {
    fn from(halt: Halt) -> Self {
        Self::Halted(halt)
    }
}

/// One round of [`Service::repeat`]. It is a trait object, so that the loop is not compiled for each caller.
type Round<'a, S, T> = dyn FnMut(&mut S) -> Result<ControlFlow<T, String>, Outage> + 'a;

/// An acknowledged write by the admin client, or else its ping.
pub(super) struct Probe {
    value: Bytes,
    /// A read that finds the value, once a node has it. A dequeue may find any other message.
    read: Job,
}

/// Asks healthy nodes until they serve.
pub(super) struct Service<'r, 's> {
    pub(super) driver: &'r mut Driver<'s>,
    server: &'r ConnectedServer,
    /// The nodes that must serve clients.
    nodes: Vec<ProcessId>,
    /// The nodes that must work, but take no calls of clients.
    inner_nodes: Vec<ProcessId>,
    /// The nodes of both kinds whose states must agree.
    replicas: Vec<ProcessId>,
    /// The nodes to ask for a write. The one that has served last comes first.
    candidates: Vec<ProcessId>,
    /// The time limit of each wait, which may span many tasks.
    wait_limit: Span,
    /// The time limit of the next task.
    limit: Span,
    /// Until when tasks get a shorter limit.
    hurries_until: VirtualTime,
    /// The operation of the last task.
    pub(super) last_operation: Option<String>,
    /// Whether the last task has ended with neither an answer nor a refusal, late in its time.
    has_hung: bool,
    /// Whether a task may have left a message with its connection, since the last reset of connections.
    may_hold_message: bool,
    /// How each node has answered reads and pings. A second reading replaces the answers of the first.
    reads: SmallMap<ProcessId, Reads>,
    /// The nodes on which `after_start` has not succeeded in time.
    overdue: Vec<ProcessId>,
}

impl<'r, 's> Service<'r, 's> {
    pub(super) fn new(
        driver: &'r mut Driver<'s>,
        server: &'r ConnectedServer,
        nodes: Vec<ProcessId>,
        wait_limit: Span,
    ) -> Self {
        // A node that need not serve may still be the leader, and the only one that takes writes.
        let others = reachable(driver).into_iter().filter(|node| !nodes.contains(node));
        let layout = layout(driver);
        let candidates = layout.endpoints(&Vec::from_iter(nodes.iter().copied().chain(others)));
        let replicas = layout.replicas(&nodes);
        let (nodes, inner_nodes) = nodes.into_iter().partition(|node| layout[*node].role.serves_clients);

        let limit = server.election_timeout_max().max(FIRST_LIMIT_MIN);
        Self {
            driver,
            server,
            nodes,
            inner_nodes,
            replicas,
            candidates,
            wait_limit,
            limit,
            hurries_until: VirtualTime::ZERO,
            last_operation: None,
            has_hung: false,
            may_hold_message: false,
            reads: SmallMap::new(),
            overdue: Vec::new(),
        }
    }

    /// Gives the tasks of `wait` short time limits, for the time of one usual task. It must try again after
    /// any error.
    ///
    /// A server without a leader may drop a request in silence, and have a leader a moment later. No verdict
    /// depends on a hurried task, because most of the time limit remains for normal tasks.
    pub(super) fn hurry<T>(&mut self, wait: impl FnOnce(&mut Self) -> T) -> T {
        if self.limit.times(TASKS_MIN) < self.wait_limit {
            self.hurries_until = self.driver.sim.now().after(self.limit);
        }
        let result = wait(self);
        self.hurries_until = VirtualTime::ZERO;
        result
    }

    /// Waits until the cluster is set up and takes a write.
    pub(super) fn await_write(&mut self) -> Result<Probe, Outage> {
        if !knowledge(self.driver).is_set_up {
            self.set_up()?;
        }
        knowledge(self.driver).is_set_up = true;

        let probe = self.write()?;
        state(self.driver).false_start = None;
        Ok(probe)
    }

    /// Waits until every node answers.
    pub(super) fn await_nodes(&mut self, probe: &Probe) -> Result<(), Outage> {
        for node in self.nodes.clone() {
            self.retry(Some(node), |service| service.ping(node, probe))?;
        }
        for node in self.inner_nodes.clone() {
            self.retry(Some(node), |service| service.ping_inner_node(node))?;
        }
        Ok(())
    }

    /// Returns the nodes that must work, whether or not they serve clients.
    fn required_nodes(&self) -> Vec<ProcessId> {
        self.nodes.iter().chain(&self.inner_nodes).copied().collect()
    }

    /// Makes attempts until one succeeds, with growing pauses. `node` is to blame if none does.
    fn retry<T>(
        &mut self,
        node: Option<ProcessId>,
        mut attempt: impl FnMut(&mut Self) -> Result<Attempt<T>, Outage>,
    ) -> Result<T, Outage> {
        self.repeat(node, &mut |service| Ok(attempt(service)?.or_try_again()))
    }

    /// Does the same, but each round says whether to stop with a result or to continue after an error.
    fn repeat<T>(&mut self, node: Option<ProcessId>, round: &mut Round<'_, Self, T>) -> Result<T, Outage> {
        let deadline = self.driver.sim.now().after(self.wait_limit);
        let mut pause = PAUSE_MIN;
        loop {
            // One attempt begins after the deadline, so that a long pause cannot cause an outage.
            let is_last = self.driver.sim.now() >= deadline;
            match round(self)? {
                Break(value) => return Ok(value),
                Continue(error) if is_last => return Err(Outage::Unserved { node, error }),
                Continue(_) => self.driver.advance(pause)?,
            }
            pause = longer(pause);
            supervise_with_new_members(self.driver)?;
        }
    }

    /// Makes attempts on each node in turn, until one succeeds.
    fn retry_on_any<T>(
        &mut self,
        mut attempt: impl FnMut(&mut Self, ProcessId) -> Result<Attempt<T>, Outage>,
    ) -> Result<T, Outage> {
        self.retry(None, |service| {
            let mut errors = Vec::new();
            for node in service.candidates.clone() {
                match attempt(service, node)? {
                    Attempt::Served(value) => {
                        ask_last(&mut service.candidates, &|other| other != node);
                        return Ok(Attempt::Served(value));
                    }
                    Attempt::Failed(error) => errors.push(error),
                }
            }

            // The error of the leader is the one that the others do not have.
            let rarest = errors.iter().min_by_key(|error| errors.iter().filter(|it| it == error).count());
            Ok(Attempt::Failed(rarest.cloned().unwrap_or_default()))
        })
    }

    fn ask(&mut self, mut job: Job, node: ProcessId) -> Result<Reply, Halt> {
        // A watch may have shown more entries since the last attempt.
        if let Job::Read { positions, is_complete: true } = &mut job {
            *positions = self.positions();
        }
        self.last_operation = Some(job.name().into());
        let is_read = matches!(job, Job::Ping) || CallKind::of(&job) == Some(CallKind::Read);

        let began = self.driver.sim.now();
        let is_hurried = began < self.hurries_until;
        let short = Span::from_nanos(self.server.election_timeout_min().nanos() / HURRIED_PARTS);
        let limit = if is_hurried { short.max(FIRST_LIMIT_MIN) } else { self.limit };
        let reply = operate(self.driver, Task::new(job, node, limit))?;

        // The operation may need more time than it got.
        let has_timed_out = reply.error().is_some() && self.driver.sim.now().since(began).times(2) > limit;
        if has_timed_out && !is_hurried && self.limit.times(TASKS_MIN) < self.wait_limit {
            self.limit = half_as_long_again(self.limit);
        }
        self.has_hung = has_timed_out && !matches!(reply, Reply::NoEffect(_));
        self.may_hold_message |= matches!(reply, Reply::Unknown(_));
        if is_read {
            self.reads.get_or_default(node).note(&reply);
        }
        Ok(reply)
    }

    fn attempt(&mut self, job: Job, node: ProcessId) -> Result<Attempt<Served>, Outage> {
        Ok(self.ask(job, node)?.into())
    }

    /// Returns a value that no call has written yet.
    fn new_value(&mut self) -> Bytes {
        let known = knowledge(self.driver);
        known.probes += 1;
        bytes(&format!("{}{};", Knowledge::PROBE_PREFIX, known.probes))
    }

    /// Returns how a get is checked if its node has not shown that it is up to date.
    const fn read_kind(&self) -> ReadKind {
        if self.server.has_stale_reads { ReadKind::Local } else { ReadKind::Log }
    }

    fn write(&mut self) -> Result<Probe, Outage> {
        if !self.server.offer.stores_values() {
            self.retry_on_any(|service, node| service.attempt(Job::Ping, node))?;
            return Ok(Probe { value: Bytes::default(), read: Job::Ping });
        }

        let next = knowledge(self.driver).positions.last().map_or(1, |last| last.saturating_add(1));
        let (value, position) = self.write_new_value()?;
        let read = match position {
            _ if self.server.offer.is_queue() => Job::Dequeue { is_final: false },
            _ if !self.server.offer.is_log() => on_probe_key(Action::Get, self.read_kind()),
            Some(position) => Job::Read { positions: vec![position], is_complete: false },
            None => return self.locate(value, next),
        };
        Ok(Probe { value, read })
    }

    /// Returns the value that the cluster has acknowledged, and its position if the client reports one.
    fn write_new_value(&mut self) -> Result<(Bytes, Option<u64>), Outage> {
        self.retry_on_any(|service, node| {
            let value = service.new_value();
            let write = if service.server.offer.is_log() {
                append(value.clone(), service.server)
            } else if service.server.offer.is_queue() {
                Job::Enqueue(value.clone())
            } else {
                on_probe_key(Action::Put(value.clone()), ReadKind::Log)
            };
            Ok(service.attempt(write, node)?.map(|served| (value, served.position)))
        })
    }

    /// Sees whether a node answers. One that leaves reads to the leader must answer what else it is asked.
    fn ping(&mut self, node: ProcessId, probe: &Probe) -> Result<Attempt<()>, Outage> {
        // A dequeue could take a message that a step expects.
        let job =
            if self.server.offer.is_queue() { Job::Enqueue(self.new_value()) } else { probe.read.clone() };
        Ok(match self.ask(job, node)? {
            // A node may answer such a read before it has joined the cluster.
            Reply::Served(served) if self.server.has_stale_reads && served.value().is_none() => {
                Attempt::Failed(BEHIND.into())
            }
            Reply::Served(_) => Attempt::Served(()),
            Reply::NoEffect(error) => self.ping_without_read(node, error)?,
            Reply::Unconnected(error) | Reply::Unknown(error) => Attempt::Failed(error),
        })
    }

    /// Asks a node for its state, or whether it leads. If the client can do neither, the node only has to
    /// run, and the attempt otherwise fails with `error`.
    fn ping_without_read(&mut self, node: ProcessId, error: String) -> Result<Attempt<()>, Outage> {
        if self.server.offer.offers(ClientOperation::State) && self.replicas.contains(&node) {
            return Ok(self.attempt(Job::State, node)?.map(drop));
        }

        // The status of a command does not say whether the server has answered.
        let can_poll = self.server.offer.offers(ClientOperation::Leader)
            && !self.server.server.has_command(&Occasion::Leader);
        if can_poll && layout(self.driver)[node].role.votes {
            let reply = poll(self.driver, &[node], self.limit)?.remove(&node).unwrap_or_else(Reply::timeout);
            return Ok(Attempt::from(reply).map(drop));
        }
        Ok(if self.driver.sim.is_up(node) { Attempt::Served(()) } else { Attempt::Failed(error) })
    }

    /// Sees whether a node works that serves no clients.
    fn ping_inner_node(&mut self, node: ProcessId) -> Result<Attempt<()>, Outage> {
        self.last_operation = None;
        if let Some(start) = state(self.driver).node(node).restarted_at {
            self.await_after_start(&[node])?;
            let ready = state(self.driver).node(node).ready_since;
            let uptime = self.driver.sim.now().since(ready.unwrap_or(start));
            let rest = Span::from_nanos(UPTIME_MIN.nanos().saturating_sub(uptime.nanos()));
            self.driver.await_state(rest, &|sim| !sim.is_up(node))?;
        }
        self.ping_without_read(node, "it does not keep running".into())
    }

    /// Reads until the node answers. The attempt fails if it refuses, or fails and need not serve.
    fn read(&mut self, job: &Job, node: ProcessId) -> Result<Attempt<Served>, Outage> {
        self.repeat(Some(node), &mut |service| {
            Ok(match service.ask(job.clone(), node)? {
                Reply::Unconnected(error) | Reply::Unknown(error) if service.nodes.contains(&node) => {
                    Continue(error)
                }
                reply => Break(Attempt::from(reply)),
            })
        })
    }

    /// Writes through another node if one takes writes. A node may remember a write that it has passed on,
    /// and show it before it has the earlier ones.
    fn write_elsewhere(&mut self, node: ProcessId) -> Result<Probe, Outage> {
        ask_last(&mut self.candidates, &|other| other == node);
        self.write()
    }

    /// Returns the positions of all known entries, and those between them unless they are too many.
    fn positions(&mut self) -> Vec<u64> {
        let known = &knowledge(self.driver).positions;
        match known.first().zip(known.last()) {
            // No client knows where the values are that it has published.
            Some((_, last)) if self.server.offer.offers(ClientOperation::Publish) => {
                (1..=*last.min(&PUBLISHED_MAX)).collect()
            }
            Some((first, last)) if last - first < known.len() as u64 + UNKNOWN_MAX => {
                (*first..=*last).collect()
            }
            _ => known.iter().copied().collect(),
        }
    }
}

/// Returns how long healthy servers may take to serve. A back-off grows with the outage before it, which is
/// no longer than the run.
pub(super) fn wait_limit(driver: &Driver<'_>, server: &ConnectedServer) -> Span {
    wait_limit_with(Span::from_nanos(driver.sim.now().nanos()).min(BACK_OFF_MAX), server)
}

/// Returns how long a healthy group may take to serve while the members in `away` do not. Only a timeout or a
/// keep-alive shows that a silent one is gone, and those take about as long as the longest back-off.
pub(super) fn wait_limit_without(driver: &Driver<'_>, server: &ConnectedServer, away: &[ProcessId]) -> Span {
    let is_silent = |node: &ProcessId| driver.sim.is_up(*node) || driver.sim.is_isolated(*node);
    if away.iter().any(is_silent) {
        wait_limit_with(BACK_OFF_MAX, server)
    } else {
        wait_limit(driver, server)
    }
}

fn wait_limit_with(back_off: Span, server: &ConnectedServer) -> Span {
    let for_commands = server.server.time_for(&Occasion::AfterStart);
    server
        .election_timeout_max()
        .times(WAIT_LIMIT_TIMEOUTS)
        .max(WAIT_LIMIT_MIN)
        .plus(back_off)
        .plus(for_commands)
}

const fn half_as_long_again(span: Span) -> Span {
    Span::from_nanos(span.nanos() * 3 / 2)
}

/// Returns the pause that follows this one.
fn longer(pause: Span) -> Span {
    half_as_long_again(pause).min(PAUSE_MAX)
}

fn on_probe_key(action: Action, read: ReadKind) -> Job {
    on_key(PROBE_KEY, Some(PROBE_KEY_NAME.into()), action, read)
}

const fn on_key(key: u64, key_name: Option<Box<str>>, action: Action, read: ReadKind) -> Job {
    Job::Key(Call { client: 0, number: 0, key, key_name, action, read })
}
