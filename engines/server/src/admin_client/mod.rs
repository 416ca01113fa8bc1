//! Asks healthy nodes through the admin client until they serve. It must not know a data model.
//!
//! It only makes calls. The oracles find what is lost or different in their records.
//!
//! | module | job |
//! |---|---|
//! | `tasks.rs` | gives single tasks to the admin client's process |
//! | `attempt.rs` | the result of asking a node once |
//! | `setup.rs` | sets up a new cluster |
//! | `after_start.rs` | waits for the `after_start` hooks |
//! | `refusals.rs` | decides whether a node has refused calls that it should serve |
//! | `replicas.rs` | compares the states of the replicas |

mod after_start;
mod attempt;
mod refusals;
mod replicas;
mod setup;
pub(crate) mod tasks;
#[cfg(test)]
mod tests;

pub(crate) use after_start::UNFINISHED;
pub(crate) use attempt::Attempt;

use crate::commands::Occasion;
use crate::server::ConnectedServer;
use crate::task::{CallKind, Job, Reply, Served, Task};
use core::ops::ControlFlow::{self, Break, Continue};
use refusals::Reads;
use seaworthy_node::ClientOperation;
use seaworthy_runner::internals::{Driver, Halt};
use seaworthy_scenario::End;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, VirtualTime};
use tasks::{ask_last, layout, operate, poll, reachable, state, supervise_with_new_members};

/// The first and the longest pause between two attempts.
pub(crate) const PAUSE_MIN: Span = Span::from_millis(20);
pub(crate) const PAUSE_MAX: Span = Span::from_secs(2);

/// The least time limit of a first task, for servers with short election timeouts.
const FIRST_LIMIT_MIN: Span = Span::from_millis(500);

/// A task in a [hurry](AdminClient::hurry) gets one of this many parts of the shortest election timeout.
const HURRIED_PARTS: u64 = 4;

/// The time limit of a task grows only while more than this many tasks fit into the whole wait.
const TASKS_MIN: u64 = 8;

/// Healthy servers get this many election timeouts to serve, and at least `WAIT_LIMIT_MIN`.
const WAIT_LIMIT_TIMEOUTS: u64 = 30;
pub(crate) const WAIT_LIMIT_MIN: Span = Span::from_secs(60);

/// How long a node that serves no clients must run after a restart and its `after_start`. No call shows that
/// it has recovered.
const UPTIME_MIN: Span = Span::from_secs(5);

/// The longest back-off of a client. That of gRPC ends at 144 s.
const BACK_OFF_MAX: Span = Span::from_secs(150);

/// Why the admin client cannot continue.
pub(crate) enum Outage {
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

/// One round of [`AdminClient::repeat`]. It is a trait object, so that all callers share one loop.
pub(crate) type Round<'a, S, T> = dyn FnMut(&mut S) -> Result<ControlFlow<T, String>, Outage> + 'a;

/// The admin client during one wait for service, with the nodes that it asks and its time limits.
pub(crate) struct AdminClient<'r, 's> {
    pub(crate) driver: &'r mut Driver<'s>,
    pub(crate) server: &'r ConnectedServer,
    /// The nodes that must serve clients.
    pub(crate) nodes: Vec<ProcessId>,
    /// The nodes that must work, but take no calls of clients.
    pub(crate) inner_nodes: Vec<ProcessId>,
    /// The nodes of both kinds whose states must agree.
    pub(crate) replicas: Vec<ProcessId>,
    /// The nodes to ask for a write. The one that has served last comes first.
    pub(crate) candidates: Vec<ProcessId>,
    /// The time limit of each wait, which may span many tasks.
    pub(crate) wait_limit: Span,
    /// The time limit of the next task.
    pub(crate) limit: Span,
    /// Until when tasks get a shorter limit.
    hurries_until: VirtualTime,
    /// The operation of the last task.
    pub(crate) last_operation: Option<String>,
    /// Whether the last task has ended with neither an answer nor a refusal, late in its time.
    pub(crate) has_hung: bool,
    /// The number of tasks that have had an unknown outcome.
    pub(crate) unknown_outcomes: u64,
    /// How each node has answered reads and pings. A second reading replaces the answers of the first.
    pub(crate) reads: SmallMap<ProcessId, Reads>,
    /// The nodes on which `after_start` has not succeeded in time.
    overdue: Vec<ProcessId>,
}

impl<'r, 's> AdminClient<'r, 's> {
    pub(crate) fn new(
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
            unknown_outcomes: 0,
            reads: SmallMap::new(),
            overdue: Vec::new(),
        }
    }

    /// Gives the tasks of `wait` short time limits, for the time of one usual task. It must try again after
    /// any error.
    ///
    /// A server without a leader may drop a request in silence, and have a leader a moment later. No verdict
    /// depends on a hurried task, because most of the time limit remains for normal tasks.
    pub(crate) fn hurry<T>(&mut self, wait: impl FnOnce(&mut Self) -> T) -> T {
        if self.limit.times(TASKS_MIN) < self.wait_limit {
            self.hurries_until = self.driver.sim.now().after(self.limit);
        }
        let result = wait(self);
        self.hurries_until = VirtualTime::ZERO;
        result
    }

    /// Returns whether the scenario asks for the brief liveness check.
    pub(crate) fn is_brief(&self) -> bool {
        matches!(&self.driver.scenario.end, End::Live(live) if live.brief)
    }

    /// Returns the nodes that must work, whether or not they serve clients.
    pub(crate) fn required_nodes(&self) -> Vec<ProcessId> {
        self.nodes.iter().chain(&self.inner_nodes).copied().collect()
    }

    /// Makes attempts until one succeeds, with growing pauses. `node` is to blame if none does.
    pub(crate) fn retry<T>(
        &mut self,
        node: Option<ProcessId>,
        mut attempt: impl FnMut(&mut Self) -> Result<Attempt<T>, Outage>,
    ) -> Result<T, Outage> {
        self.repeat(node, &mut |admin| Ok(attempt(admin)?.or_try_again()))
    }

    /// Does the same, but each round says whether to stop with a result or to continue after an error.
    pub(crate) fn repeat<T>(
        &mut self,
        node: Option<ProcessId>,
        round: &mut Round<'_, Self, T>,
    ) -> Result<T, Outage> {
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
    pub(crate) fn retry_on_any<T>(
        &mut self,
        mut attempt: impl FnMut(&mut Self, ProcessId) -> Result<Attempt<T>, Outage>,
    ) -> Result<T, Outage> {
        self.retry(None, |admin| {
            let mut errors = Vec::new();
            for node in admin.candidates.clone() {
                match attempt(admin, node)? {
                    Attempt::Served(value) => {
                        ask_last(&mut admin.candidates, &|other| other != node);
                        return Ok(Attempt::Served(value));
                    }
                    Attempt::Failed(error) => errors.push(error),
                }
            }
            Ok(Attempt::Failed(rarest(&errors)))
        })
    }

    pub(crate) fn ask(&mut self, job: Job, node: ProcessId) -> Result<Reply, Halt> {
        self.last_operation = Some(job.name().into());
        let is_read = matches!(job, Job::Ping) || job.kind() == Some(CallKind::Read);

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
        self.unknown_outcomes += u64::from(matches!(reply, Reply::Unknown(_)));
        if is_read {
            self.reads.get_or_default(node).note(&reply);
        }
        Ok(reply)
    }

    pub(crate) fn attempt(&mut self, job: Job, node: ProcessId) -> Result<Attempt<Served>, Outage> {
        Ok(self.ask(job, node)?.into())
    }

    /// Asks a node for its state, or whether it leads. If the client can do neither, the node only has to
    /// run, and the attempt otherwise fails with `error`.
    pub(crate) fn ping_without_read(
        &mut self,
        node: ProcessId,
        error: String,
    ) -> Result<Attempt<()>, Outage> {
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
    pub(crate) fn ping_inner_node(&mut self, node: ProcessId) -> Result<Attempt<()>, Outage> {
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
    pub(crate) fn read(&mut self, job: &Job, node: ProcessId) -> Result<Attempt<Served>, Outage> {
        self.read_with(&|_| job.clone(), node)
    }

    /// Does the same with a new job for each attempt.
    pub(crate) fn read_with(
        &mut self,
        job: &dyn Fn(&mut Self) -> Job,
        node: ProcessId,
    ) -> Result<Attempt<Served>, Outage> {
        self.repeat(Some(node), &mut |admin| {
            let job = job(admin);
            Ok(match admin.ask(job, node)? {
                Reply::Unconnected(error) | Reply::Unknown(error) if admin.nodes.contains(&node) => {
                    Continue(error)
                }
                reply => Break(Attempt::from(reply)),
            })
        })
    }
}

/// Returns the error that explains most. That of the leader is the one that the other nodes do not have.
fn rarest(errors: &[String]) -> String {
    let rarest = errors.iter().min_by_key(|error| errors.iter().filter(|it| it == error).count());
    rarest.cloned().unwrap_or_default()
}

/// Returns how long healthy servers may take to serve. A back-off grows with the outage before it, which is
/// no longer than the run.
pub(crate) fn wait_limit(driver: &Driver<'_>, server: &ConnectedServer) -> Span {
    wait_limit_with(Span::from_nanos(driver.sim.now().nanos()).min(BACK_OFF_MAX), server)
}

/// Returns how long a healthy group may take to serve while the members in `away` do not. Only a timeout or a
/// keep-alive shows that a silent one is gone, and those take about as long as the longest back-off.
pub(crate) fn wait_limit_without(driver: &Driver<'_>, server: &ConnectedServer, away: &[ProcessId]) -> Span {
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
pub(crate) fn longer(pause: Span) -> Span {
    half_as_long_again(pause).min(PAUSE_MAX)
}
