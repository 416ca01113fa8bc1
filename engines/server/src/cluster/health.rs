//! Decides whether the machines and links of a cluster are so healthy that its servers have no excuse.

use crate::admin_client::tasks::{admin_client, layout, state};
use crate::layout::Layout;
use crate::server::ConnectedServer;
use seaworthy_record::violation::Property;
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::build::disks;
use seaworthy_runner::internals::Driver;
use seaworthy_scenario::{Scenario, Step};
use sim_core::{Bandwidth, LinkQuality, ProcessId, Ratio, Span};

/// A healthy link or disk is at least this many times faster than the shortest election timeout.
const DELAYS_PER_TIMEOUT: u64 = 10;

const fn delay_max(server: &ConnectedServer) -> Span {
    Span::from_nanos(server.election_timeout_min().nanos() / DELAYS_PER_TIMEOUT)
}

fn is_good_link(link: &LinkQuality, server: &ConnectedServer) -> bool {
    link.loss == Ratio::ZERO
        && link.corrupt == Ratio::ZERO
        && link.bandwidth == Bandwidth::UNLIMITED
        && link.latency.longest() <= delay_max(server)
}

/// Returns whether a step only waits, calls the cluster or looks at it.
pub(super) fn is_calm(step: &Step) -> bool {
    step.predicate().is_some()
        || matches!(
            step,
            Step::Sleep(_)
                | Step::Call(_)
                | Step::StartClients(_)
                | Step::StopClients(_)
                | Step::AwaitClients(_)
                | Step::AwaitService(_)
        )
}

/// Returns whether the links and disks are good enough from the start that the cluster must serve.
pub(super) fn begins_healthy(scenario: &Scenario, server: &ConnectedServer) -> bool {
    let has_good_disk = |node| {
        let disk = scenario.storage.of(node);
        disk.capacity.is_none() && disks::quality(&disk).write.longest() <= delay_max(server)
    };

    is_good_link(&scenario.network.quality(), server)
        && scenario.network.links.is_empty()
        && scenario.pins.is_empty()
        && (0..scenario.nodes).all(has_good_disk)
}

/// Returns whether no fault is active now. The voters in `stopping` may be down, if a majority still runs.
pub(super) fn is_without_faults(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    stopping: &[ProcessId],
) -> bool {
    let members = state(driver).members();
    let (mut up, down): (Vec<_>, Vec<_>) = members.into_iter().partition(|node| driver.sim.is_up(*node));
    if !has_enough_members(&layout(driver), &up, &down, stopping) || driver.is_waived(Property::Convergence) {
        return false;
    }

    up.extend(stopping.iter().filter(|node| driver.sim.is_up(**node)));
    if !up.iter().all(|node| has_healthy_disk(driver, server, *node) && runs_freely(driver, *node)) {
        return false;
    }

    let sim = &driver.sim;
    up.extend(ProcessId::all(sim.count()).skip(driver.scenario.nodes.into()));
    let is_healthy = |from, to| carries_well(sim, server, from, to) && !sim.has_backed_off(from, to);
    up.iter().all(|from| !sim.is_paused(*from) && up.iter().all(|to| from == to || is_healthy(*from, *to)))
}

/// Returns whether most voters are up, and each member that is `down` is a voter in `stopping`.
pub(super) fn has_enough_members(
    layout: &Layout,
    up: &[ProcessId],
    down: &[ProcessId],
    stopping: &[ProcessId],
) -> bool {
    let may_be_down = layout.voters(stopping);
    down.len() < layout.voters(up).len() && down.iter().all(|node| may_be_down.contains(node))
}

/// Returns the `running` nodes that are a majority of the `members`, if all have links with each other, and
/// none has a link to another running node. A link in one direction is enough to disturb a group.
pub(super) fn separate_majority(
    layout: &Layout,
    members: &[ProcessId],
    running: &[ProcessId],
    is_open: &dyn Fn(ProcessId, ProcessId) -> bool,
) -> Option<Vec<ProcessId>> {
    let is_linked = |one, other| one == other || is_open(one, other) || is_open(other, one);
    let neighbours = |node| Vec::from_iter(running.iter().copied().filter(|other| is_linked(node, *other)));

    let group = running.iter().copied().map(neighbours).find(|group| layout.is_majority(group, members))?;
    group.iter().all(|node| neighbours(*node) == group).then_some(group)
}

/// Returns the members that form a healthy cluster now, if each other member is down, paused or cut off from
/// them. Their links with the admin client are healthy too, and none has damage or a disk error.
pub(super) fn healthy_group(driver: &mut Driver<'_>, server: &ConnectedServer) -> Option<Vec<ProcessId>> {
    let members = state(driver).members();
    let layout = layout(driver);
    let admin_client = admin_client(driver);

    let sim = &driver.sim;
    let mut running = members.clone();
    running.retain(|node| sim.is_up(*node) && !sim.is_paused(*node));
    let group = separate_majority(&layout, &members, &running, &|from, to| sim.is_open(from, to))?;

    let ends = || group.iter().copied().chain([admin_client]);
    let is_connected = ends().all(|from| ends().all(|to| from == to || carries_well(sim, server, from, to)));
    let has_disk_error = group.iter().any(|node| driver.has_failed_disk(*node));
    if !is_connected || has_disk_error {
        return None;
    }

    let is_healthy = group.iter().all(|it| has_healthy_disk(driver, server, *it) && runs_freely(driver, *it));
    is_healthy.then_some(group)
}

fn carries_well(sim: &Cluster<'_>, server: &ConnectedServer, from: ProcessId, to: ProcessId) -> bool {
    sim.is_clear(from, to) && is_good_link(&sim.quality(from, to), server)
}

fn has_healthy_disk(driver: &mut Driver<'_>, server: &ConnectedServer, node: ProcessId) -> bool {
    let is_damaged = driver.damages.affects(node) || state(driver).node(node).is_damaged;
    let disk = driver.sim.disk_status(node);
    let delays = [disk.quality.write, disk.quality.sync, disk.quality.notice];

    !is_damaged
        && !disk.is_stalled
        && disk.capacity.is_none()
        && disk.quality.bandwidth == Bandwidth::UNLIMITED
        && delays.iter().all(|delay| delay.longest() <= delay_max(server))
        && driver.sim.disk_busy_for(node) <= server.election_timeout_max()
}

/// Returns whether the threads of a node are not stalled, and its time of day is right.
fn runs_freely(driver: &mut Driver<'_>, node: ProcessId) -> bool {
    let now = driver.sim.now().nanos();
    let notebook = driver.sim.notebook_mut::<Notebook>();
    let has_right_time = notebook.wall_clock_errors.get(&node).is_none_or(|error| *error == 0);

    let stalls = notebook.stalls(node);
    has_right_time && stalls.is_idle() && !stalls.has_stalled_thread(now)
}
