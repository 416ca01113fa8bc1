//! Steps on whole programs and servers: administrative operations, and shutdowns that they do themselves.

use super::marks::mark_kind;
use crate::adapter::Request;
use crate::adapter::program::{Job, Reply, Standing, Task};
use crate::kind::running;
use crate::servers::{needs_leader, targets_in};
use crate::{Cluster, Executor, Halt, fit};
use seaworthy_checker::record::StepRefusal;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{Administer, RestartWith, Step};
use seaworthy_text::escaped;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Span};

/// How long a server may run after SIGTERM, as in Kubernetes.
const GRACE: Span = Span::from_secs(30);

/// The pause before a change of the members that was refused is asked of the next node.
const RETRY: Span = Span::from_millis(100);

impl Executor<'_> {
    /// Refuses a step that servers cannot do, and finds out what its execution needs to know.
    pub(crate) fn prepare_for_servers(&mut self, step: &Step) -> Result<(), Halt> {
        if let Some(why) = fit::refusal(step, self.driver.current_kind(ProcessId(0)).declaration()) {
            return Err(self.driver.impossible(why));
        }
        if needs_leader(&targets_in(step)) {
            self.driver.find_leaders()?;
        }
        if let Step::Call(_) = step {
            self.driver.knowledge().reachable = self.driver.reachable();
        }
        Ok(())
    }

    /// Applies a `restart_with` before the nodes first start: an old version may not read newer data.
    pub(crate) fn begin_with(&mut self, step: &Step, restart: &RestartWith) -> Result<(), Halt> {
        for node in self.nodes(step, &restart.nodes)? {
            self.driver.change_program(node, restart)?;
        }
        self.driver.declare_changes();
        self.has_begun_with_step = true;
        Ok(())
    }

    /// Asks programs or servers to stop, and kills those that do not exit. Their machines keep running.
    pub(super) fn terminate(&mut self, nodes: &[ProcessId]) -> Result<(), Halt> {
        for process in nodes.iter().copied() {
            if self.driver.sim.is_paused(process) {
                self.driver.inject(&Fault::Resume { process })?;
            }
            let is_up = self.driver.request(process, Request::Terminate);
            self.driver.result.add_effect(is_up);
        }

        let (request, grace) = if self.driver.memory.is_opaque {
            ("SIGTERM", GRACE)
        } else {
            let limits = nodes.iter().map(|node| self.driver.request_limit(*node));
            ("the call of `Stop`", limits.fold(GRACE, Span::max))
        };
        self.driver.await_state(grace, |sim| !nodes.iter().any(|node| sim.is_up(*node)))?;

        for process in nodes.iter().copied() {
            if self.driver.sim.is_up(process) {
                let caption = format!("node {process} still runs {grace} after {request}");
                self.driver.annotate(MarkKind::Action, caption);
                let warning = format!("node {process} did not exit after {request}, and was killed");
                self.driver.knowledge().warnings.insert(warning);
                self.driver.inject(&Fault::Kill { process })?;
            }
        }
        Ok(())
    }

    pub(super) fn administer(&mut self, step: &Step, administer: &Administer) -> Result<(), Halt> {
        let node = self.one(step, &administer.node)?;
        if let Some(why) = fit::refusal(step, self.driver.kinds[node].declaration()) {
            return Err(self.driver.impossible(why));
        }
        let name = administer.operation.as_str();
        self.driver.annotate(mark_kind(step), format_args!("administer node {node}: {name}"));

        let limit = administer.within;
        let task = Task { job: Job::Administer { name: name.into(), subject: None }, node, limit };
        let reply = match name {
            _ if !self.driver.memory.is_opaque => return self.administer_program(node, administer),
            ServerOffer::JOIN => self.add_server(node, limit)?,
            ServerOffer::REMOVE => self.remove_server(node, limit)?,
            _ if administer.wait => self.driver.operate(task)?,
            _ => {
                self.driver.result.add_effect(self.driver.sim.is_up(node));
                self.driver.assign(task);
                return Ok(());
            }
        };

        match reply {
            Reply::Served(_) => self.driver.result.add_effect(true),
            Reply::NoEffect(error) | Reply::Unconnected(error) | Reply::Unknown(error)
                if !administer.may_fail =>
            {
                return Err(self.driver.impossible(format!("`{name}` failed: {}", escaped(&error))));
            }
            Reply::NoEffect(_) | Reply::Unconnected(_) => self.driver.result.add_effect(false),
            Reply::Unknown(_) => self.driver.result.add_request(node, Some(StepRefusal::Unanswered)),
        }
        Ok(())
    }

    fn administer_program(&mut self, node: ProcessId, administer: &Administer) -> Result<(), Halt> {
        let name = administer.operation.as_str();
        let is_up = self.driver.request(node, Request::Administer(name.into()));
        if !administer.wait {
            self.driver.result.add_effect(is_up);
            return Ok(());
        }

        // A paused node still has the result of an earlier operation.
        let result = |sim: &Cluster<'_>| match running(sim, node) {
            None => Some(Err("the node is down".to_string())),
            Some(_) if sim.is_paused(node) => None,
            Some(program) => program.operation_result().map(|result| result.map_err(escaped)),
        };
        self.driver.await_state(administer.within, |sim| result(sim).is_some())?;

        let result = result(&self.driver.sim);
        self.driver.result.add_effect(result == Some(Ok(())));
        match result.unwrap_or_else(|| Err(format!("no result within {}", administer.within))) {
            Err(error) if !administer.may_fail => {
                Err(self.driver.impossible(format!("`{name}` failed: {error}")))
            }
            _ => Ok(()),
        }
    }

    fn remove_server(&mut self, node: ProcessId, within: Span) -> Result<Reply, Halt> {
        let known = self.driver.knowledge();
        let before = known.standings[node.index()];
        if !before.may_be_member() {
            return Ok(Reply::NoEffect(format!("node {node} is no member")));
        }
        if known.nodes(|standing| standing == Standing::Member) == [node] {
            return Ok(Reply::NoEffect(format!("node {node} may be the last member")));
        }

        // It may exit before the answer comes.
        known.standings[node.index()] = Standing::Uncertain;
        let reply = self.change_members(ServerOffer::REMOVE, node, within)?;
        self.driver.knowledge().standings[node.index()] = match reply {
            Reply::Served(_) if before != Standing::Uncertain => Standing::Removed,
            Reply::NoEffect(_) | Reply::Unconnected(_) => before,
            _ => Standing::Uncertain,
        };
        Ok(reply)
    }

    fn add_server(&mut self, process: ProcessId, within: Span) -> Result<Reply, Halt> {
        let known = self.driver.knowledge();
        if known.standings[process.index()].may_be_member() {
            return Ok(Reply::NoEffect(format!("node {process} may still be a member: `remove` it first")));
        }
        // Two empty disks and one old log could form a quorum of an old configuration.
        if let Some(other) = known.nodes(|it| matches!(it, Standing::Joining | Standing::Uncertain)).first() {
            return Ok(Reply::NoEffect(format!("the `join` or `remove` of node {other} has not ended")));
        }

        if known.standings[process.index()] == Standing::Removed {
            known.standings[process.index()] = Standing::Spare;
            self.driver.inject(&Fault::Crash { process })?;
            self.driver.inject(&Fault::WipeDisk { process })?;
        }
        // The cluster relies on nothing that the node has stored.
        self.driver.damages.losses.remove(&process);

        let reply = self.change_members(ServerOffer::JOIN, process, within)?;
        self.driver.knowledge().standings[process.index()] = match reply {
            Reply::Served(_) => Standing::Joining,
            Reply::Unknown(_) => Standing::Uncertain,
            Reply::NoEffect(_) | Reply::Unconnected(_) => return Ok(reply),
        };
        self.driver.knowledge().joined.insert(process);
        self.restart(process)?;
        Ok(reply)
    }

    /// Asks the members in turn, until one may have taken the request. The subject itself comes last.
    fn change_members(&mut self, name: &str, subject: ProcessId, within: Span) -> Result<Reply, Halt> {
        let deadline = self.driver.sim.now().after(within);
        let mut nodes = self.driver.reachable();
        nodes.sort_by_key(|node| *node == subject);

        let mut reply = Reply::NoEffect("no member can be reached".into());
        for node in nodes.into_iter().cycle() {
            let job = Job::Administer { name: name.into(), subject: Some(subject) };
            reply = self.driver.operate(Task { job, node, limit: deadline.since(self.driver.sim.now()) })?;
            if !matches!(reply, Reply::NoEffect(_) | Reply::Unconnected(_))
                || self.driver.sim.now().after(RETRY.times(2)) >= deadline
            {
                break;
            }
            self.driver.advance(RETRY)?;
        }
        Ok(reply)
    }
}
