//! A cluster that is seen through its clients: what the runner's steps and checks mean for servers.
//!
//! This module knows only the answers that clients received, and the roles that servers print. It acts only
//! through the admin client or through faults.

mod administration;
mod damage;
mod deferred;
mod health;
mod leaders;
mod liveness;
mod outage;
mod quorum;
mod service;
mod shutdown;
mod start;
#[cfg(test)]
mod tests;

use crate::admin_client::tasks::{clients, layout, reachable, state, state_in, supervise};
use crate::call_log;
use crate::client::{Caller, Surroundings};
use crate::engine::{Engine, OnEngine};
use crate::server::ConnectedServer;
use crate::state::{Past, Standing};
use crate::workload::{knowledge_in, not_offered, offered_work, users};
use seaworthy_kv::ServerWork;
use seaworthy_outcome::{Activity, RunWarning, WarningKind};
use seaworthy_record::record::{Members, Role};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::adapter::program::KeptStarts;
use seaworthy_runner::adapter::{ClientConfig, ProcessConfig};
use seaworthy_runner::internals::{ClusterKind, Confinement, Core, Driver, Halt, Liveness, all_nodes};
use seaworthy_runner::{Cluster, Evaluator};
use seaworthy_scenario::{Administer, Predicate, RestartWith, Step, Target};
use sim_core::order::map_of;
use sim_core::{ProcessId, VirtualTime};
use std::borrow::Cow;
use std::sync::Arc;

/// The kind of a cluster of servers.
pub(crate) struct ThroughClients {
    /// The server in its current version, whose client all clients run.
    server: Arc<ConnectedServer>,
    engine: Arc<dyn Engine>,
}

impl ThroughClients {
    pub(crate) const fn new(server: Arc<ConnectedServer>, engine: Arc<dyn Engine>) -> Self {
        Self { server, engine }
    }
}

/// Returns whether a target has only numbers and roles.
fn is_fixed(target: &Target) -> bool {
    match target {
        Target::List(items) => items.iter().all(is_fixed),
        other => matches!(other, Target::Node(_) | Target::Role { .. }),
    }
}

impl ClusterKind for ThroughClients {
    fn clients(
        &self,
        nodes: u16,
        initial_members: &Members,
        clients: Vec<ClientConfig>,
    ) -> Vec<ProcessConfig> {
        let count = u16::try_from(clients.len() + 1).expect("a scenario has fewer clients than that");
        let work = match clients.first() {
            Some(ClientConfig::Workload { workload, .. }) => {
                offered_work(workload.server, &self.server.offer)
            }
            _ => ServerWork::default(),
        };
        let surroundings = Arc::new(Surroundings {
            nodes,
            initial_members: initial_members.voters.clone(),
            clients: count,
            users: users(work),
            has_large_values: work.value_size > 0,
        });
        let config = |id: u16| {
            let process =
                Caller::new(self.server.clone(), surroundings.clone(), id, clients.get(usize::from(id)));
            ProcessConfig::Program(Arc::new(OnEngine { engine: self.engine.clone(), process }))
        };
        (0..count).map(config).collect()
    }

    /// An old version may not read newer data, so a first `restart_with` decides how the nodes begin.
    fn restart_before_start<'a>(&self, first: &'a Step) -> Option<&'a RestartWith> {
        let Step::RestartWith(restart) = first else { return None };
        (restart.nodes == Target::All || is_fixed(&restart.nodes)).then_some(restart)
    }

    fn start(&self, driver: &mut Driver<'_>) -> Result<(), Halt> {
        start::start(driver, &self.server)
    }

    /// The log of calls needs those of the start too.
    fn kept_starts(&self) -> Option<&KeptStarts> {
        if call_log::is_open() { None } else { self.engine.kept_starts() }
    }

    fn start_workload(&self, driver: &mut Driver<'_>) -> Result<(), Halt> {
        let work = driver.scenario.workload.as_ref().map(|workload| workload.server).unwrap_or_default();
        let lacking = not_offered(work, &self.server.offer).join(", ");
        if !lacking.is_empty() {
            let what = format!("the client offers less than `workload.server` asks for: {lacking}");
            driver.warn(RunWarning::of_server(WarningKind::LimitedClient, None, what));
        }

        if health::begins_healthy(&driver.scenario, &self.server) && driver.scenario.down.is_empty() {
            state(driver).past = Past::Calm;
            state(driver).clients.served.note_calm();
        }
        start::start_workload(driver)
    }

    fn leads(&self, sim: &Cluster<'_>, node: ProcessId) -> bool {
        leaders::current(sim, &self.server).contains(&node)
    }

    fn leader(&self, sim: &Cluster<'_>) -> Option<ProcessId> {
        leaders::current(sim, &self.server).first().copied()
    }

    fn drop_replaced_leaders(&self, sim: &Cluster<'_>, nodes: &mut Vec<ProcessId>) {
        let latest = leaders::current(sim, &self.server).into_iter().find(|node| nodes.contains(node));
        *nodes = Vec::from_iter(latest);
    }

    fn term(&self, _: &Cluster<'_>, _: ProcessId) -> Option<u64> {
        None
    }

    /// A voter follows unless it says that it leads.
    fn has_role(&self, sim: &Cluster<'_>, node: ProcessId, role: Role) -> bool {
        let own = if self.leads(sim, node) { Role::Leader } else { Role::Follower };
        sim.is_up(node) && self.in_force(sim).is_voter(node) && own == role
    }

    /// The members of a role that does not vote count as learners.
    fn in_force<'a>(&self, sim: &'a Cluster<'_>) -> Cow<'a, Members> {
        let Some(cluster) = state_in(sim) else { return Cow::default() };
        let (voters, learners) =
            cluster.members().into_iter().partition(|node| cluster.layout[*node].role.votes);
        Cow::Owned(Members { voters, learners, ..Members::default() })
    }

    /// A client keeps trying after a refusal, because that may also mean that the node is starting.
    fn may_mean_not_leader(&self, sim: &Cluster<'_>, client: ProcessId, call: u64) -> bool {
        state_in(sim).is_some_and(|cluster| !cluster.clients.unconnected.contains(&(client, call)))
    }

    fn prepare_step(&self, driver: &mut Driver<'_>, step: &Step) -> Result<(), Halt> {
        if let Some(why) =
            seaworthy_scenario::adapt::refusal(step, driver.current_kind(ProcessId(0)).declaration())
        {
            return Err(driver.impossible(why));
        }
        if !health::is_calm(step) {
            state(driver).past = Past::Faulty;
        }
        supervise(driver)?;
        if let Step::StartClients(_) | Step::Call(_) = step {
            start::finish_bootstrap(driver, &self.server)?;
        }
        if step.needs_leader() {
            leaders::find_leaders_for(driver, &self.server, step.predicate())?;
        }
        if let Step::Call(_) = step {
            clients(driver).reachable = layout(driver).endpoints(&reachable(driver));
        }
        Ok(())
    }

    fn await_predicate(
        &self,
        driver: &mut Driver<'_>,
        predicate: &Predicate,
        deadline: VirtualTime,
        is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt> {
        if predicate.needs_leader() {
            leaders::poll_until(driver, &self.server, predicate, deadline, is_over)
        } else {
            driver.watch_records(predicate, deadline, is_over)
        }
    }

    /// Forgets that the node has led. One without a cluster needs a `join` to start.
    fn prepare_start(&self, driver: &mut Driver<'_>, node: ProcessId) -> bool {
        let cluster = state(driver);
        cluster.leaders.claimants.retain(|leader| *leader != node);
        cluster.node(node).supervised_exit = None;
        cluster.node(node).standing != Standing::Spare
    }

    fn terminate(&self, driver: &mut Driver<'_>, nodes: &[ProcessId]) -> Result<(), Halt> {
        shutdown::terminate(driver, &self.server, nodes)
    }

    fn stop_for_restart(&self, driver: &mut Driver<'_>, nodes: &[ProcessId]) -> Result<(), Halt> {
        self.terminate(driver, nodes)
    }

    fn administer(&self, driver: &mut Driver<'_>, node: ProcessId, step: &Administer) -> Result<(), Halt> {
        administration::administer(driver, node, step)
    }

    fn await_service(&self, driver: &mut Driver<'_>, nodes: &[ProcessId]) -> Result<(), Halt> {
        let has_asked = quorum::ask_if_healthy(driver, &self.server, nodes, None)?;
        driver.result.add_effect(has_asked);
        Ok(())
    }

    fn has_property(&self, _: Property) -> bool {
        true
    }

    /// No record shows what a server has stored.
    fn may_have_data(&self, _: &Cluster<'_>, _: ProcessId) -> bool {
        true
    }

    fn may_forget(&self, driver: &Driver<'_>, node: ProcessId) -> bool {
        state_in(&driver.sim).is_some_and(|cluster| !cluster.nodes[node.index()].standing.may_be_member())
    }

    fn confine_damage(&self, driver: &mut Driver<'_>, node: ProcessId) -> Result<Confinement, Halt> {
        damage::confine(driver, &self.server, node)
    }

    fn check_liveness(&self, liveness: &mut Liveness<'_, '_>) -> Result<Option<Core>, Halt> {
        liveness::check(liveness, &self.server)?;
        quorum::diagnose(liveness, &self.server)?;
        Ok(None)
    }

    fn check_last(&self, driver: &mut Driver<'_>) -> Result<(), Halt> {
        deferred::check(driver)?;
        quorum::report_outage(driver)
    }

    fn deferred_violations(&self, driver: &mut Driver<'_>) -> Vec<Violation> {
        let mut violations = deferred::violations(driver);
        violations.extend(state(driver).quorum_outage.take());
        violations
    }

    fn why_drills_are_skipped(&self) -> &'static str {
        "it needs to see the Raft inside the server"
    }

    fn untested(&self, sim: &Cluster<'_>) -> Vec<RunWarning> {
        let Some(cluster) = state_in(sim) else { return Vec::new() };
        let tallies = &cluster.clients.tallies;
        let mut warnings = tallies.warnings();
        if let Some(known) = knowledge_in(sim) {
            warnings.extend(known.warnings(&self.server.offer, tallies));
        }
        warnings.extend(cluster.clients.invariant_warnings());
        warnings.extend(cluster.warnings());
        warnings
    }

    fn fails_on(&self, kind: WarningKind) -> bool {
        self.server.server.fail_on.contains(&kind)
    }

    fn calls(&self, sim: &Cluster<'_>) -> Activity {
        let Some(cluster) = state_in(sim) else { return Activity::default() };
        let calls = cluster.clients.tallies.activity(&self.server.offer);

        let voters = cluster.layout.voters(&Vec::from_iter(all_nodes(sim))).len();
        let mut voter_counts = map_of(self.server.offer.sizes.iter().map(|size| (*size, 0)));
        voter_counts.insert(u16::try_from(voters).expect("a cluster has fewer nodes"), 1);
        Activity { quorum_checks: cluster.has_quorum_check.into(), voter_counts, ..calls }
    }
}
