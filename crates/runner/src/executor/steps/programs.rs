//! Steps that a node carries out in its own way: its operations, its service, and the shutdown of a whole
//! program.

use super::marks::mark_kind;
use crate::adapter::Request;
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use crate::kind::running;
use crate::observers::Cluster;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::text::escaped;
use seaworthy_scenario::{Administer, AwaitService, RestartWith, Step};
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Span};

impl Executor<'_> {
    /// Applies a `restart_with` before the nodes first start: an old version may not read newer data.
    pub(crate) fn begin_with(&mut self, step: &Step, restart: &RestartWith) -> Result<(), Halt> {
        for node in self.nodes(step, &restart.nodes)? {
            self.driver.change_program(node, restart)?;
        }
        self.driver.declare_changes();
        self.has_begun_with_step = true;
        Ok(())
    }

    pub(super) fn administer(&mut self, step: &Step, administer: &Administer) -> Result<(), Halt> {
        let node = self.one(step, &administer.node)?;
        if let Some(why) = seaworthy_scenario::adapt::refusal(step, self.driver.kinds[node].declaration()) {
            return Err(self.driver.impossible(why));
        }

        let name = administer.operation.as_str();
        self.driver.annotate(mark_kind(step), format_args!("administer node {node}: {name}"));
        self.driver.operated.may_have_begun_transfer = true;
        self.driver.cluster_kind().administer(&mut self.driver, node, administer)
    }

    pub(super) fn await_service(&mut self, step: &Step, awaited: &AwaitService) -> Result<(), Halt> {
        let nodes = self.nodes(step, &awaited.nodes)?;
        self.driver.cluster_kind().await_service(&mut self.driver, &nodes)
    }
}

impl Driver<'_> {
    /// Asks programs to stop, and kills those that still run after `grace`. Their machines keep running.
    /// `request` names the way of asking, for the records.
    pub fn terminate(&mut self, nodes: &[ProcessId], request: &str, grace: Span) -> Result<(), Halt> {
        self.ask_to_stop(nodes)?;
        self.await_exits(nodes, grace)?;
        self.kill_after_grace(nodes, request, grace)
    }

    /// Asks programs to stop. Paused ones go on first.
    pub fn ask_to_stop(&mut self, nodes: &[ProcessId]) -> Result<(), Halt> {
        for process in nodes.iter().copied() {
            if self.sim.is_paused(process) {
                self.inject(&Fault::Resume { process })?;
            }
            let is_up = self.request(process, Request::Terminate);
            self.result.add_effect(is_up);
            if is_up && let Some(server) = &mut self.sim.observer_mut().stats.server {
                server.note_shutdown(process);
            }
        }
        Ok(())
    }

    /// Waits until these nodes are down, for at most `within`.
    pub fn await_exits(&mut self, nodes: &[ProcessId], within: Span) -> Result<(), Halt> {
        self.await_state(within, &|sim| !nodes.iter().any(|node| sim.is_up(*node)))
    }

    /// Kills the programs that still run `grace` after the `request` to stop, each with a warning.
    pub fn kill_after_grace(&mut self, nodes: &[ProcessId], request: &str, grace: Span) -> Result<(), Halt> {
        for process in nodes.iter().copied() {
            if self.sim.is_up(process) {
                self.annotate(MarkKind::Action, format!("node {process} still runs {grace} after {request}"));
                let what = format!("node {process} did not exit after {request}, and was killed");
                self.warn(RunWarning::of_server(WarningKind::SlowShutdown, process, what));
                self.inject(&Fault::Kill { process })?;
            }
        }
        Ok(())
    }

    /// Lets a program run an operation itself.
    pub(crate) fn administer_program(
        &mut self,
        node: ProcessId,
        administer: &Administer,
    ) -> Result<(), Halt> {
        let name = administer.operation.as_str();
        let is_up = self.request(node, Request::Administer(name.into()));
        if !administer.wait {
            self.result.add_effect(is_up);
            return Ok(());
        }

        // A paused node still has the result of an earlier operation.
        let result = |sim: &Cluster<'_>| match running(sim, node) {
            None => Some(Err("the node is down".to_string())),
            Some(_) if sim.is_paused(node) => None,
            Some(program) => program.operation_result().map(|result| result.map_err(escaped)),
        };
        self.await_state(administer.within, &|sim| result(sim).is_some())?;

        let result = result(&self.sim);
        self.result.add_effect(result == Some(Ok(())));
        match result.unwrap_or_else(|| Err(format!("no result within {}", administer.within))) {
            Err(error) if !administer.may_fail => Err(self.impossible(format!("`{name}` failed: {error}"))),
            _ => Ok(()),
        }
    }
}
