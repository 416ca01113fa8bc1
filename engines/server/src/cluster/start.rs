//! Starts a cluster of servers, and waits until it serves.
//!
//! The steps begin after the first write. A cluster that accepts no write fails the run only if all its
//! initial members started, and its links and disks are healthy.
//!
//! With `while_forming`, the steps begin before that write, and [`finish_bootstrap`] waits for it later.
//!
//! A crash during bootstrap is reported at the end of the run, provided that the cluster served afterwards.
//! The later steps are therefore checked even if the user accepts that crash. The run ends early only if the
//! crash leaves an initial member down before the first step.

use super::deferred;
use super::health::begins_healthy;
use super::outage::{Reason, rule_on};
use crate::admin_client::tasks::{clients, layout, start_invariants, state, state_in, with_obstacle};
use crate::admin_client::{AdminClient, Outage, UNFINISHED, wait_limit};
use crate::commands::{Obstacle, Occasion, OpenSetup};
use crate::node::{has_any_event, has_silent_node};
use crate::server::ConnectedServer;
use crate::state::{NodeState, Past, Phase, Standing};
use crate::verdict::{Exemption, Incident, Ruling};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Hindrance, Violation};
use seaworthy_runner::adapter::{self, Request};
use seaworthy_runner::internals::{Driver, Halt, all_nodes};
use sim_core::order::sort_by_key;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Span};

/// Starts the clients and the initial members, role by role, and waits for a first write.
pub(super) fn start(driver: &mut Driver<'_>, server: &ConnectedServer) -> Result<(), Halt> {
    let layout = server.layout(driver.scenario.nodes, &driver.scenario.roles);
    let initial_members = layout.initial_members(&adapter::members(&driver.initial_configuration()).voters);
    let during_bootstrap = driver.scenario.program.while_forming;
    let initial_standing = if during_bootstrap { Standing::Joining } else { Standing::Member };
    let standing = |node| if initial_members.contains(&node) { initial_standing } else { Standing::Spare };
    let new_node = |node| NodeState { standing: standing(node), ..NodeState::default() };
    state(driver).nodes = all_nodes(&driver.sim).map(new_node).collect();
    state(driver).layout = layout.clone();
    state(driver).phase =
        if during_bootstrap { Phase::StepsInBootstrap { has_waited: false } } else { Phase::Starting };
    note_hooks_and_settings(driver, server);

    for process in ProcessId::all(driver.sim.count()).skip(driver.scenario.nodes.into()) {
        driver.inject(&Fault::Restart { process })?;
    }
    // The start ends before any call, and should still spare its runs the loading of their clients.
    if during_bootstrap {
        let within = wait_limit(driver, server);
        driver.await_state(within, &|sim| state_in(sim).is_some_and(|it| it.clients.loading.is_empty()))?;
    }

    let mut starting = state(driver).serving();
    starting.retain(|node| !driver.scenario.down.contains(&node.0));
    let interval = server.server.start_interval;
    sort_by_key(&mut starting, |node| (layout[*node].role_index, *node));
    for process in starting.iter().copied() {
        driver.inject(&Fault::Restart { process })?;
        if interval > Span::ZERO {
            driver.advance(interval)?;
        }
    }
    driver.check()?;
    if during_bootstrap {
        return Ok(());
    }

    if layout.is_majority(&starting, &initial_members) {
        let must_serve = starting.len() == initial_members.len() && begins_healthy(&driver.scenario, server);
        await_first_write(driver, server, starting.clone(), must_serve)?;

        if must_serve {
            require_events(driver, server, starting[0])?;
            require_after_start(driver, server, starting)?;
        }
    }
    if !server.invariants.is_empty() {
        start_invariants(driver, &server.invariants);
    }
    driver.check()
}

/// Leaves the run without a verdict if its cluster has served without the declared events.
fn require_events(driver: &mut Driver<'_>, server: &ConnectedServer, node: ProcessId) -> Result<(), Halt> {
    let Some(lines) = &server.server.events else { return Ok(()) };
    let notebook = driver.sim.notebook();
    if has_any_event(notebook) || has_silent_node(notebook) || !state(driver).has_served() {
        return Ok(());
    }

    let what = format!("no node has printed a line with the prefix {:?}", lines.prefix);
    let facts = Facts::NoVerdict { hindrance: Hindrance::Events, what };
    Err(Halt::Failed(Violation::of(facts, driver.now(), Some(node)).into()))
}

/// Ends the run without a verdict, unless the `after_start` hooks succeed on all nodes of a new cluster.
fn require_after_start(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: Vec<ProcessId>,
) -> Result<(), Halt> {
    let within = wait_limit(driver, server);
    let unready = AdminClient::new(driver, server, nodes, within).find_unready_node()?;
    let Some((node, obstacle)) = unready else { return Ok(()) };

    let why = with_obstacle(driver, UNFINISHED.into());
    Reason::of_command(node, why.clone(), &obstacle, Past::Calm).leave_without_verdict(driver, "");
    Err(driver.impossible(escaped(&why)))
}

/// Records the hooks and the client settings before any process starts.
fn note_hooks_and_settings(driver: &mut Driver<'_>, server: &ConnectedServer) {
    for setting in server.server.settings.iter().filter(|it| server.client_settings.contains(&it.name)) {
        let default = &setting.values[0];
        let value = driver.scenario.program.settings.get(&setting.name).unwrap_or(default).clone();
        clients(driver).client_settings.insert(setting.name.clone(), value);
    }

    let layout = layout(driver);
    let initial_members = state(driver).serving();
    let log = &mut state(driver).commands;
    log.offered = server.server.rules().map(|rule| rule.occasion.clone()).collect();

    for node in initial_members {
        let is_first =
            log.open_setups.keys().all(|other| layout[*other].role_index != layout[node].role_index);
        if is_first && server.server.has_command_on(&layout[node], &Occasion::Setup) {
            let obstacle = Obstacle::new("no command of `setup` has ended");
            log.open_setups.insert(node, OpenSetup { count: 0, obstacle });
        }
    }
}

/// Gives the clients the workload of this run, and starts it unless a step must do that.
pub(super) fn start_workload(driver: &mut Driver<'_>) -> Result<(), Halt> {
    clients(driver).workload = Some(driver.scenario.workload.clone().unwrap_or_default());
    if driver.scenario.program.while_forming {
        return Ok(());
    }

    for client in driver.memory.clients.workers() {
        driver.request(client, Request::Start);
    }
    driver.check()
}

/// Waits for the first write, if the steps have begun without it. Faults may go on, so only the liveness
/// check decides whether the cluster must serve.
pub(super) fn finish_bootstrap(driver: &mut Driver<'_>, server: &ConnectedServer) -> Result<(), Halt> {
    let Phase::StepsInBootstrap { has_waited: has_waited @ false } = &mut state(driver).phase else {
        return Ok(());
    };
    *has_waited = true;

    let nodes = state(driver).serving();
    let within = wait_limit(driver, server);
    let written = AdminClient::new(driver, server, nodes.clone(), within).await_write();
    let served = written.and_then(|probe| {
        state(driver).note_service();
        AdminClient::new(driver, server, nodes.clone(), within).await_nodes(&probe)
    });

    match served {
        Ok(()) => {
            for node in nodes {
                state(driver).node(node).standing = Standing::Member;
                state(driver).node(node).has_answered = true;
            }
            driver.annotate(MarkKind::Check, "waited until the cluster serves");
        }
        Err(Outage::Halted(halt)) => return Err(halt),
        Err(Outage::Unserved { .. }) => driver.annotate(MarkKind::Action, "not all nodes serve yet"),
    }
    if !server.invariants.is_empty() {
        start_invariants(driver, &server.invariants);
    }
    driver.check()
}

fn await_first_write(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: Vec<ProcessId>,
    must_serve: bool,
) -> Result<(), Halt> {
    let within = wait_limit(driver, server);
    let mut admin = AdminClient::new(driver, server, nodes.clone(), within);
    let written = admin.await_write();
    let has_written = written.is_ok();
    let answered = match written {
        Ok(probe) if !state(admin.driver).has_crash_at_start() => admin.await_nodes(&probe),
        other => other.map(drop),
    };
    if let Err(Outage::Halted(halt)) = answered {
        return Err(halt);
    }

    // The steps need every initial member, and the other members showed that the server can run.
    if has_written && state(admin.driver).has_crash_at_start() {
        state(driver).note_service();
        return deferred::check(driver);
    }

    let served = answered.and_then(|()| {
        state(admin.driver).note_service();
        for node in nodes {
            state(admin.driver).node(node).has_answered = true;
        }
        admin.try_further_operations()
    });

    match served {
        Ok(()) => driver.annotate(MarkKind::Check, "waited until the cluster serves"),
        Err(Outage::Halted(halt)) => return Err(halt),
        Err(Outage::Unserved { node, error }) => {
            let exemptions = Vec::from_iter((!must_serve).then_some(Exemption::ActiveFault));
            if rule_on(driver, Incident::Outage, exemptions, Past::Calm, &error) != Ruling::Expected {
                let error = with_obstacle(driver, error);
                return Err(driver.failed_at("", node, Facts::NoFirstWrite { within, error }));
            }
            driver.annotate(MarkKind::Action, "the cluster does not serve with its initial faults");
        }
    }
    Ok(())
}
