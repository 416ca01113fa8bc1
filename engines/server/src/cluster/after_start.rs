//! Waits for the table's `after_start`. A cluster may serve before those commands have succeeded.

use super::operator::{doubt, layout, needs_supervision, page, supervise_with_new_members, with_obstacle};
use super::service::patience;
use crate::commands::{CommandLog, Obstacle, Occasion};
use crate::server::ConnectedServer;
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::internals::{Driver, Halt};
use seaworthy_text::escaped;
use sim_core::{ProcessId, Span, VirtualTime};

const UNFINISHED: &str = "the table's `after_start` has not succeeded";

/// Ends the run without a verdict, unless the commands succeed on these nodes of a new cluster.
pub(super) fn require(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: Vec<ProcessId>,
) -> Result<(), Halt> {
    let within = patience(driver, server);
    let Some(node) = await_success(driver, server, nodes, within)?.first().copied() else { return Ok(()) };
    let why = with_obstacle(driver, UNFINISHED.into());
    doubt(driver, node, why.clone());
    Err(driver.impossible(escaped(&why)))
}

/// Gives a caveat for each of these nodes on which the commands do not succeed after healing, and returns
/// those nodes. The run still passes: a command may fail because its work is already done.
pub(super) fn warn_of_failures(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: Vec<ProcessId>,
    within: Span,
) -> Result<Vec<ProcessId>, Halt> {
    let late = await_success(driver, server, nodes, within)?;
    for node in late.iter().copied() {
        let obstacle = page::<CommandLog>(driver).obstacles.get(&node).cloned();
        let obstacle =
            obstacle.unwrap_or_else(|| Obstacle { text: UNFINISHED.into(), ..Obstacle::default() });
        // A doubtful obstacle has its caveat in each run, also without a liveness check.
        if !obstacle.is_doubtful {
            driver.warn(escaped(&obstacle.describe(node)));
        }
    }
    Ok(late)
}

/// Returns whether the commands have succeeded on any node after this time.
pub(super) fn has_succeeded_since(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    time: VirtualTime,
) -> bool {
    let layout = layout(driver);
    let mut recent = page::<CommandLog>(driver).ready.iter().filter(|(_, ready)| **ready > time);
    recent.any(|(node, _)| server.server.has_command_on(&layout[*node], &Occasion::AfterStart))
}

/// Waits until the commands have succeeded on all these nodes. Returns the nodes that are late.
fn await_success(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    mut nodes: Vec<ProcessId>,
    within: Span,
) -> Result<Vec<ProcessId>, Halt> {
    let layout = layout(driver);
    nodes.retain(|node| server.server.has_command_on(&layout[*node], &Occasion::AfterStart));
    let are_all_ready = |sim: &Cluster<'_>| nodes.iter().all(|node| is_ready(sim, *node));

    let deadline = driver.sim.now().after(within);
    while !are_all_ready(&driver.sim) && driver.sim.now() < deadline {
        supervise_with_new_members(driver)?;
        let rest = deadline.since(driver.sim.now());
        driver.await_state(rest, &|sim| are_all_ready(sim) || needs_supervision(sim))?;
        if needs_supervision(&driver.sim) {
            driver.advance(server.election_timeout_min())?;
        }
    }

    nodes.retain(|node| !is_ready(&driver.sim, *node));
    Ok(nodes)
}

fn is_ready(sim: &Cluster<'_>, node: ProcessId) -> bool {
    let log = sim.notebook::<Notebook>().and_then(Notebook::page::<CommandLog>);
    log.is_some_and(|log| log.ready.contains_key(&node))
}
