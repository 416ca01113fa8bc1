//! Waits for the table's `after_start`. A cluster may serve before those commands have succeeded.

use super::operator::{doubt, known, layout, page, supervise, with_obstacle};
use super::service::patience;
use crate::commands::{CommandLog, Occasion};
use crate::server::ConnectedServer;
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::Notebook;
use seaworthy_runner::internals::{Driver, Halt};
use seaworthy_text::escaped;
use sim_core::{ProcessId, Span};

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

/// Gives a caveat for each of these nodes on which the commands do not succeed after healing. The run still
/// passes: a command may fail because its work is already done.
pub(super) fn warn_of_failures(
    driver: &mut Driver<'_>,
    server: &ConnectedServer,
    nodes: Vec<ProcessId>,
    within: Span,
) -> Result<(), Halt> {
    for node in await_success(driver, server, nodes, within)? {
        let why = match page::<CommandLog>(driver).obstacles.get(&node) {
            // Such an obstacle has its caveat in each run, also without a liveness check.
            Some(obstacle) if obstacle.is_doubtful => continue,
            Some(obstacle) => escaped(&obstacle.text),
            None => UNFINISHED.into(),
        };
        driver.warn(format!("on node {node}, {why}"));
    }
    Ok(())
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
        supervise(driver)?;
        driver.await_state(deadline.since(driver.sim.now()), &|sim| are_all_ready(sim) || has_exit(sim))?;
        if has_exit(&driver.sim) {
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

fn has_exit(sim: &Cluster<'_>) -> bool {
    known(sim).is_some_and(|known| !known.supervised_exits.is_empty())
}
