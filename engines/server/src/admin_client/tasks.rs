//! Gives tasks to the admin client, which is the last process, and reads the state of the cluster.

use crate::client_state::ClientState;
use crate::commands::{Obstacle, Occasion, Order};
use crate::layout::Layout;
use crate::state::{ClusterState, Standing};
use crate::task::{Job, Reconnect, Reply, Task};
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::{ClientStatus, Notebook};
use seaworthy_runner::adapter::{AnyProcess, Request};
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::small_map::SmallMap;
use sim_core::{Fault, ProcessId, Span};
use std::sync::Arc;

/// Returns the state of the cluster, once that has started.
pub(crate) fn state_in<'a>(sim: &'a Cluster<'_>) -> Option<&'a ClusterState> {
    sim.notebook::<Notebook>()?.page()
}

/// Returns the state of the cluster, to change it.
pub(crate) fn state<'a>(driver: &'a mut Driver<'_>) -> &'a mut ClusterState {
    driver.sim.notebook_mut::<Notebook>().page_mut()
}

/// Returns the state of the clients, to change it.
pub(crate) fn clients<'a>(driver: &'a mut Driver<'_>) -> &'a mut ClientState {
    &mut state(driver).clients
}

/// Returns the role and the host name of each node.
pub(crate) fn layout(driver: &mut Driver<'_>) -> Layout {
    state(driver).layout.clone()
}

/// Starts the members again that have exited as their roles allow, as a supervisor would.
pub(crate) fn supervise(driver: &mut Driver<'_>) -> Result<(), Halt> {
    // These starts are no effect of the current step.
    let result = driver.result;
    for process in state(driver).nodes_where(|node| node.supervised_exit.is_some()) {
        let node = state(driver).node(process);
        node.supervised_exit = None;
        if node.standing.may_be_member() {
            driver.inject(&Fault::Restart { process })?;
        }
    }
    driver.result = result;
    Ok(())
}

/// Calls [`supervise`], and starts each new member that is down. It may have exited after an early start.
pub(crate) fn supervise_with_new_members(driver: &mut Driver<'_>) -> Result<(), Halt> {
    supervise(driver)?;
    for process in stopped_new_members(&driver.sim) {
        driver.inject(&Fault::Restart { process })?;
    }
    Ok(())
}

/// Returns whether [`supervise_with_new_members`] has work to do.
pub(crate) fn needs_supervision(sim: &Cluster<'_>) -> bool {
    let has_exit =
        state_in(sim).is_some_and(|cluster| cluster.nodes.iter().any(|node| node.supervised_exit.is_some()));
    has_exit || !stopped_new_members(sim).is_empty()
}

fn stopped_new_members(sim: &Cluster<'_>) -> Vec<ProcessId> {
    let Some(cluster) = state_in(sim) else { return Vec::new() };
    let mut nodes = cluster.nodes_where(|node| node.standing == Standing::Joining);
    nodes.retain(|node| !sim.is_up(*node));
    nodes
}

/// Returns the members that are up, and neither paused nor isolated.
pub(crate) fn reachable(driver: &mut Driver<'_>) -> Vec<ProcessId> {
    let mut nodes = state(driver).members();
    let sim = &driver.sim;
    nodes.retain(|node| sim.is_up(*node) && !sim.is_paused(*node) && !sim.is_isolated(*node));
    nodes
}

/// Gives the admin client a task. If a hook is configured for the task, the task's node runs that hook.
pub(crate) fn assign(driver: &mut Driver<'_>, task: Task) {
    let Some(occasion) = state(driver).commands.occasion_of(&task.job) else {
        driver.request(admin_client(driver), Request::Operate(Arc::new(task)));
        return;
    };

    let node = task.node;
    let subject = if let Job::Administer { subject, .. } = &task.job { *subject } else { None };
    let deadline = driver.sim.now().after(task.client_limit());
    let is_poll = occasion == Occasion::Leader;
    if !is_poll {
        // The admin client still records the task, and enforces its time limit.
        driver.request(admin_client(driver), Request::Operate(Arc::new(task)));
        state(driver).commands.orders += 1;
    }

    let order = Order { occasion, subject, deadline, number: state(driver).commands.orders };
    let is_up = driver.request(node, Request::Operate(Arc::new(order)));
    if !is_up && !is_poll {
        state(driver).commands.reply = Some(Reply::Unconnected(format!("node {node} is down")));
    }
}

/// Returns what holds up the nodes that run and must serve.
pub(crate) fn obstacles(driver: &mut Driver<'_>) -> Vec<(ProcessId, Obstacle)> {
    let mut nodes = state(driver).serving();
    nodes.retain(|node| driver.sim.is_up(*node));
    let cluster = state(driver);
    nodes.into_iter().filter_map(|node| Some((node, cluster.node(node).obstacle.clone()?))).collect()
}

/// Adds the first of those obstacles to the error of an outage, and a node that has exited by itself. If the
/// nodes' events show no leader, adds the number of elections.
pub(crate) fn with_obstacle(driver: &mut Driver<'_>, mut error: String) -> String {
    let observer = driver.sim.observer();
    let has_leader = observer.judge.cluster().nodes.iter().any(|node| node.up && node.leads());
    if !has_leader && observer.stats.candidacies > 0 {
        error += &format!("; no node leads (elections begun in this run: {})", observer.stats.candidacies);
    }

    let mut nodes = state(driver).nodes.iter().enumerate();
    if let Some((node, why)) = nodes.find_map(|(node, it)| Some((node, it.supervised_exit.as_ref()?))) {
        error += &format!("; node {node} has ended: {why}");
    }
    match obstacles(driver).first() {
        Some((node, obstacle)) => format!("{error}; {}", obstacle.describe(*node)),
        None => error,
    }
}

/// Lets the admin client check these invariants from now on.
pub(crate) fn start_invariants(driver: &mut Driver<'_>, names: &[String]) {
    clients(driver).unchecked_invariants = names.iter().map(|name| (name.clone(), String::new())).collect();
    driver.request(admin_client(driver), Request::Start);
}

/// Restarts the admin client's program. It then has no connection, and remembers no leader.
pub(crate) fn reconnect(driver: &mut Driver<'_>) {
    driver.request(admin_client(driver), Request::Operate(Arc::new(Reconnect)));
}

/// Returns the process of the admin client.
pub(crate) fn admin_client(driver: &Driver<'_>) -> ProcessId {
    ProcessId(driver.sim.count() - 1)
}

/// Gives the admin client a task, and waits for its result.
pub(crate) fn operate(driver: &mut Driver<'_>, task: Task) -> Result<Reply, Halt> {
    let within = task.duration_max();
    assign(driver, task);
    driver.await_state(within, &|sim| state_in(sim).is_some_and(|it| it.clients.reply.is_some()))?;
    Ok(clients(driver).reply.take().unwrap_or_else(Reply::timeout))
}

/// Asks nodes at the same time whether they lead. Returns the replies that come within `limit`.
pub(crate) fn poll(
    driver: &mut Driver<'_>,
    nodes: &[ProcessId],
    limit: Span,
) -> Result<SmallMap<ProcessId, Reply>, Halt> {
    begin_poll(driver, nodes, limit);
    driver.await_state(limit, &|sim| nodes.iter().all(|node| has_replied(sim, *node)))?;
    Ok(core::mem::take(&mut state(driver).leaders.replies))
}

/// Sends the questions of a [`poll`].
pub(crate) fn begin_poll(driver: &mut Driver<'_>, nodes: &[ProcessId], limit: Span) {
    state(driver).leaders.replies.clear();
    for node in nodes.iter().copied() {
        assign(driver, Task::new(Job::Leader, node, limit));
    }
}

/// Returns whether a node has replied to the current poll.
pub(crate) fn has_replied(sim: &Cluster<'_>, node: ProcessId) -> bool {
    state_in(sim).is_some_and(|cluster| cluster.leaders.replies.contains_key(&node))
}

/// Returns whether a fault may keep a node from answering the admin client: a pause, a stalled thread, held
/// writes, or a link between the two that passes nothing.
pub(crate) fn is_held(sim: &Cluster<'_>, node: ProcessId) -> bool {
    let client = ProcessId(sim.count() - 1);
    sim.is_paused(node)
        || sim.is_stalled(node)
        || !sim.is_clear(client, node)
        || !sim.is_clear(node, client)
        || sim.notebook::<Notebook>().is_some_and(|it| it.has_stalled_thread(node, sim.now()))
}

/// Waits for the calls that are open or requested. Each ends at its time limit.
pub(crate) fn await_clients(driver: &mut Driver<'_>) -> Result<(), Halt> {
    let of_workload = driver.scenario.workload.as_ref().map_or(Span::ZERO, |workload| workload.give_up);
    for client in driver.memory.clients.all() {
        let within = of_workload.plus(driver.open_calls.longest(client));
        driver.await_state(within, &|sim| {
            !sim.process(client).and_then(AnyProcess::client_status).is_some_and(ClientStatus::is_busy)
        })?;
    }
    Ok(())
}

/// Moves some nodes to the end of a list, and otherwise keeps the order. A sort would be much more code.
pub(crate) fn ask_last(nodes: &mut Vec<ProcessId>, is_last: &dyn Fn(ProcessId) -> bool) {
    let last = Vec::from_iter(nodes.extract_if(.., |node| is_last(*node)));
    nodes.extend(last);
}
