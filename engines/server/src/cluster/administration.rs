//! Runs the step `administer` on servers, including membership changes.
//!
//! A `join` or `remove` without an answer may take effect at any later time. Its node then stays uncertain:
//! it need not serve, may exit, and blocks every later `join`.

use super::damage;
use crate::admin_client::tasks::{ask_last, assign, is_held, operate, reachable, state};
use crate::state::{ClusterState, Standing};
use crate::task::{Job, Reply, Task};
use seaworthy_node::ServerOffer;
use seaworthy_record::record::{Directive, StepRefusal};
use seaworthy_record::text::escaped;
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::internals::{Driver, Halt};
use seaworthy_scenario::Administer;
use sim_core::{Fault, ProcessId, Span};

/// The pause before a refused membership change is sent to the next node.
const RETRY: Span = Span::from_millis(100);

/// The result of an operation. A membership change is sent to a node other than its subject.
struct Answered {
    /// The last node that was asked.
    by: Option<ProcessId>,
    reply: Reply,
}

impl Answered {
    const fn unasked(why: String) -> Self {
        Self { by: None, reply: Reply::NoEffect(why) }
    }
}

pub(super) fn administer(driver: &mut Driver<'_>, node: ProcessId, step: &Administer) -> Result<(), Halt> {
    let name = step.operation.as_str();
    let limit = step.within;
    state(driver).commands.unsupported_call = None;
    let task = Task::new(Job::Administer { name: name.into(), subject: None }, node, limit);
    let Answered { by, reply } = match name {
        ServerOffer::JOIN => add_server(driver, node, limit)?,
        ServerOffer::REMOVE => remove_server(driver, node, limit)?,
        _ if step.wait => Answered { by: Some(node), reply: operate(driver, task)? },
        _ => {
            driver.result.add_effect(driver.sim.is_up(node));
            assign(driver, task);
            return Ok(());
        }
    };

    match reply {
        Reply::Served(_) => driver.result.add_effect(true),
        Reply::NoEffect(error) | Reply::Unconnected(error) | Reply::Unknown(error) if !step.may_fail => {
            if let Some(call) = state(driver).commands.unsupported_call.take() {
                let why = format!("`{name}` has failed after Seaworthy had refused it `{call}`: {error}");
                driver.sim.notebook_mut::<Notebook>().leave_without_verdict(by.unwrap_or(node), why);
            }
            return Err(driver.impossible(format!("`{name}` failed: {}", escaped(&error))));
        }
        Reply::NoEffect(_) | Reply::Unconnected(_) => driver.result.add_effect(false),
        Reply::Unknown(_) => driver.result.add_request(by.unwrap_or(node), Some(StepRefusal::Unanswered)),
    }
    Ok(())
}

fn remove_server(driver: &mut Driver<'_>, node: ProcessId, within: Span) -> Result<Answered, Halt> {
    let has_role = driver.scenario.role_of(node.0).is_some();
    let cluster = state(driver);
    if let Some(why) = why_not_removed(cluster, node, has_role) {
        return Ok(Answered::unasked(why));
    }

    let before = cluster.node(node).standing;
    // It may exit before the answer comes.
    cluster.node(node).standing = Standing::Uncertain;
    let answered = change_members(driver, ServerOffer::REMOVE, node, within)?;
    state(driver).node(node).standing = standing_after_removal(before, &answered.reply);
    Ok(answered)
}

/// Returns why no member is asked to remove a node.
pub(super) fn why_not_removed(cluster: &ClusterState, node: ProcessId, has_role: bool) -> Option<String> {
    if !cluster.nodes[node.index()].standing.may_be_member() {
        return Some(format!("node {node} is no member"));
    }

    let has_its_role =
        |other: &ProcessId| cluster.layout[*other].role_index == cluster.layout[node].role_index;
    let is_last = |is_meant: fn(Standing) -> bool| {
        cluster.nodes_where(|it| is_meant(it.standing)).into_iter().filter(has_its_role).eq([node])
    };
    // It may be the only certain member, or an uncertain one without any other.
    let may_be_last = is_last(|standing| standing == Standing::Member) || is_last(Standing::may_be_member);
    let role = if has_role { " with its role" } else { "" };
    may_be_last.then(|| format!("node {node} may be the last member{role}"))
}

pub(super) fn standing_after_removal(before: Standing, reply: &Reply) -> Standing {
    match reply {
        Reply::NoEffect(_) | Reply::Unconnected(_) => before,
        Reply::Served(_) if before != Standing::Uncertain => Standing::Removed,
        // After a success, an earlier `join` without an answer may still take effect.
        Reply::Served(_) | Reply::Unknown(_) => Standing::Uncertain,
    }
}

/// Returns why no member is asked to add a node.
pub(super) fn why_not_added(cluster: &ClusterState, node: ProcessId) -> Option<String> {
    if cluster.nodes[node.index()].standing.may_be_member() {
        return Some(format!("node {node} may still be a member: `remove` it first"));
    }
    // Two empty disks and one old log could form a quorum of an old configuration.
    let changing = cluster.nodes_where(|it| matches!(it.standing, Standing::Joining | Standing::Uncertain));
    changing.first().map(|other| format!("the `join` or `remove` of node {other} has not ended"))
}

fn add_server(driver: &mut Driver<'_>, process: ProcessId, within: Span) -> Result<Answered, Halt> {
    let cluster = state(driver);
    if let Some(why) = why_not_added(cluster, process) {
        return Ok(Answered::unasked(why));
    }

    if cluster.node(process).standing == Standing::Removed {
        cluster.node(process).standing = Standing::Spare;
        driver.inject(&Fault::Crash { process })?;
        driver.inject(&Fault::WipeDisk { process })?;
        driver.direct(Directive::DataLoss { node: process, is_wiped: true });
        driver.direct(Directive::Replaced { node: process });
    }
    // The cluster relies on nothing that the node has stored.
    damage::prepare_join(driver, process);

    let answered = change_members(driver, ServerOffer::JOIN, process, within)?;
    state(driver).node(process).standing = match answered.reply {
        Reply::Served(_) => Standing::Joining,
        Reply::Unknown(_) => Standing::Uncertain,
        Reply::NoEffect(_) | Reply::Unconnected(_) => return Ok(answered),
    };
    state(driver).node(process).has_joined = true;
    driver.inject(&Fault::Restart { process })?;
    Ok(answered)
}

/// Asks the members in turn, until one may have taken the request. Held nodes come late, and the subject
/// itself comes last.
fn change_members(
    driver: &mut Driver<'_>,
    name: &str,
    subject: ProcessId,
    within: Span,
) -> Result<Answered, Halt> {
    let deadline = driver.sim.now().after(within);
    let mut nodes = reachable(driver);
    nodes.retain(|node| state(driver).layout[*node].role.administers(name));
    ask_last(&mut nodes, &|node| is_held(&driver.sim, node));
    ask_last(&mut nodes, &|node| node == subject);

    let mut answered = Answered::unasked("no member can be reached".into());
    for node in nodes.into_iter().cycle() {
        let job = Job::Administer { name: name.into(), subject: Some(subject) };
        let limit = deadline.since(driver.sim.now());
        answered = Answered { by: Some(node), reply: operate(driver, Task::new(job, node, limit))? };
        if !matches!(answered.reply, Reply::NoEffect(_) | Reply::Unconnected(_))
            || driver.sim.now().after(RETRY.times(2)) >= deadline
        {
            break;
        }
        driver.advance(RETRY)?;
    }
    Ok(answered)
}
