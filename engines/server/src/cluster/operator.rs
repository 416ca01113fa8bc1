//! Gives tasks to the operator, which is the last process, and reads what the clients have learnt.

use crate::commands::{CommandLog, Obstacle, Occasion, Order};
use crate::knowledge::{Knowledge, Standing};
use crate::layout::Layout;
use crate::task::{Job, Reply, Task};
use core::any::Any;
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::Request;
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::small_map::SmallMap;
use sim_core::{Fault, ProcessId, Span};
use std::sync::Arc;

/// Returns what is known about the servers, once the cluster has started.
pub(super) fn known<'a>(sim: &'a Cluster<'_>) -> Option<&'a Knowledge> {
    sim.notebook::<Notebook>()?.page()
}

/// Returns what is known about the servers, to change it.
pub(super) fn knowledge<'a>(driver: &'a mut Driver<'_>) -> &'a mut Knowledge {
    page(driver)
}

/// Returns the role and the host name of each node.
pub(super) fn layout(driver: &mut Driver<'_>) -> Layout {
    knowledge(driver).layout.clone()
}

/// Starts the members again that have exited as their roles allow, as a supervisor would.
pub(super) fn supervise(driver: &mut Driver<'_>) -> Result<(), Halt> {
    // These starts are no effect of the current step.
    let result = driver.result;
    for process in core::mem::take(&mut knowledge(driver).supervised_exits).into_keys() {
        if knowledge(driver).standings[process.index()].may_be_member() {
            driver.inject(&Fault::Restart { process })?;
        }
    }
    driver.result = result;
    Ok(())
}

/// Calls [`supervise`], and starts each new member that is down. It may have exited after an early start.
pub(super) fn supervise_with_new_members(driver: &mut Driver<'_>) -> Result<(), Halt> {
    supervise(driver)?;
    for process in stopped_new_members(&driver.sim) {
        driver.inject(&Fault::Restart { process })?;
    }
    Ok(())
}

/// Returns whether [`supervise_with_new_members`] has work to do.
pub(super) fn needs_supervision(sim: &Cluster<'_>) -> bool {
    let has_exit = known(sim).is_some_and(|known| !known.supervised_exits.is_empty());
    has_exit || !stopped_new_members(sim).is_empty()
}

fn stopped_new_members(sim: &Cluster<'_>) -> Vec<ProcessId> {
    let Some(known) = known(sim) else { return Vec::new() };
    let mut nodes = known.nodes(|standing| standing == Standing::Joining);
    nodes.retain(|node| !sim.is_up(*node));
    nodes
}

/// Returns a page of the run's notebook, to change it.
pub(super) fn page<'a, T: Any + Clone + Default + Send + Sync>(driver: &'a mut Driver<'_>) -> &'a mut T {
    driver.sim.notebook_mut::<Notebook>().page_mut()
}

/// Returns the members that are up, and neither paused nor isolated.
pub(super) fn reachable(driver: &mut Driver<'_>) -> Vec<ProcessId> {
    let mut nodes = knowledge(driver).nodes(Standing::may_be_member);
    let sim = &driver.sim;
    nodes.retain(|node| sim.is_up(*node) && !sim.is_paused(*node) && !sim.is_isolated(*node));
    nodes
}

/// Gives the operator a task. If the table has a command for it, the task's node runs that.
pub(super) fn assign(driver: &mut Driver<'_>, task: Task) {
    let Some(occasion) = page::<CommandLog>(driver).occasion_of(&task.job) else {
        driver.request(operator(driver), Request::Operate(Arc::new(task)));
        return;
    };

    let node = task.node;
    let subject = if let Job::Administer { subject, .. } = &task.job { *subject } else { None };
    let deadline = driver.sim.now().after(task.client_limit());
    let is_poll = occasion == Occasion::Leader;
    if !is_poll {
        // The operator still records the task, and keeps its time limit.
        driver.request(operator(driver), Request::Operate(Arc::new(task)));
        page::<CommandLog>(driver).orders += 1;
    }

    let order = Order { occasion, subject, deadline, number: page::<CommandLog>(driver).orders };
    let is_up = driver.request(node, Request::Operate(Arc::new(order)));
    if !is_up && !is_poll {
        page::<CommandLog>(driver).reply = Some(Reply::Unconnected(format!("node {node} is down")));
    }
}

/// Leaves the run without a verdict, because the table or the simulator may be the cause.
pub(super) fn doubt(driver: &mut Driver<'_>, node: ProcessId, why: String) {
    driver.sim.notebook_mut::<Notebook>().unsupported.get_or_insert((node, why));
}

/// Returns what holds up the nodes that run and must serve.
pub(super) fn obstacles(driver: &mut Driver<'_>) -> Vec<(ProcessId, Obstacle)> {
    let mut nodes = knowledge(driver).serving();
    nodes.retain(|node| driver.sim.is_up(*node));
    let log = page::<CommandLog>(driver);
    nodes.into_iter().filter_map(|node| Some((node, log.obstacles.get(&node)?.clone()))).collect()
}

/// Adds the first of those obstacles to the error of an outage, and a node that has exited by itself.
pub(super) fn with_obstacle(driver: &mut Driver<'_>, mut error: String) -> String {
    if let Some((node, why)) = knowledge(driver).supervised_exits.iter().next() {
        error += &format!("; node {node} has ended: {why}");
    }
    match obstacles(driver).first() {
        Some((node, obstacle)) => format!("{error}; {}", obstacle.describe(*node)),
        None => error,
    }
}

/// Lets the operator check these invariants from now on.
pub(super) fn start_invariants(driver: &mut Driver<'_>, names: &[String]) {
    knowledge(driver).unchecked_invariants = names.iter().map(|name| (name.clone(), String::new())).collect();
    driver.request(operator(driver), Request::Start);
}

fn operator(driver: &Driver<'_>) -> ProcessId {
    ProcessId(driver.sim.count() - 1)
}

/// Gives the operator a task, and waits for its result.
pub(super) fn operate(driver: &mut Driver<'_>, task: Task) -> Result<Reply, Halt> {
    let within = task.duration_max();
    assign(driver, task);
    driver.await_state(within, &|sim| known(sim).is_some_and(|known| known.reply.is_some()))?;
    Ok(knowledge(driver).reply.take().unwrap_or_else(Reply::timeout))
}

/// Asks nodes at the same time whether they lead. Returns the replies that come within `limit`.
pub(super) fn poll(
    driver: &mut Driver<'_>,
    nodes: &[ProcessId],
    limit: Span,
) -> Result<SmallMap<ProcessId, Reply>, Halt> {
    knowledge(driver).claims.clear();
    for node in nodes.iter().copied() {
        assign(driver, Task::new(Job::Leader, node, limit));
    }

    let have_all_replied = |known: &Knowledge| nodes.iter().all(|node| known.claims.contains_key(node));
    driver.await_state(limit, &|sim| known(sim).is_some_and(have_all_replied))?;
    Ok(core::mem::take(&mut knowledge(driver).claims))
}

/// Moves some nodes to the end of a list, and otherwise keeps the order. A sort would be much more code.
pub(super) fn ask_last(nodes: &mut Vec<ProcessId>, is_last: &dyn Fn(ProcessId) -> bool) {
    let last = Vec::from_iter(nodes.extract_if(.., |node| is_last(*node)));
    nodes.extend(last);
}
