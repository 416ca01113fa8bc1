//! A cluster that is seen from inside: the records show the term, role, log and configuration of each node.

use crate::adapter::{ClientConfig, ProcessConfig};
use crate::driver::cluster_kind::ClusterKind;
use crate::driver::liveness::{Core, Liveness};
use crate::driver::predicates::Evaluator;
use crate::driver::{Driver, Halt};
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_record::record::{Members, Role};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{Administer, Predicate};
use sim_core::{Fault, ProcessId, Span, VirtualTime};
use std::borrow::Cow;

/// The least time that a program gets to stop.
const GRACE_MIN: Span = Span::from_secs(30);

/// The kind of a cluster whose nodes report what they do, or whose reports are inferred.
#[derive(Clone, Copy, Debug)]
pub struct Inside;

impl ClusterKind for Inside {
    fn clients(&self, _: u16, _: &Members, clients: Vec<ClientConfig>) -> Vec<ProcessConfig> {
        clients.into_iter().map(|config| ProcessConfig::Client(Box::new(config))).collect()
    }

    fn start(&self, driver: &mut Driver<'_>) -> Result<(), Halt> {
        if driver.scenario.down.is_empty() {
            driver.sim.boot_all();
        } else {
            for process in ProcessId::all(driver.sim.count()) {
                if !driver.scenario.down.contains(&process.0) {
                    driver.inject(&Fault::Restart { process })?;
                }
            }
        }
        driver.check()?;

        driver.waive_for_uneven_leases();
        driver.waive_for_initial_clocks();
        Ok(())
    }

    fn leads(&self, sim: &Cluster<'_>, node: ProcessId) -> bool {
        state_of(sim, node).role == Role::Leader
    }

    /// Returns the leader of the highest term.
    fn leader(&self, sim: &Cluster<'_>) -> Option<ProcessId> {
        let leaders = all_nodes(sim).filter_map(|node| Some((state_of(sim, node).leader_of?, node)));
        // Only a broken cluster has two in one term; the first one counts then.
        leaders.reduce(|best, next| if next.0 > best.0 { next } else { best }).map(|(_, node)| node)
    }

    fn term(&self, sim: &Cluster<'_>, node: ProcessId) -> Option<u64> {
        Some(state_of(sim, node).term)
    }

    fn has_role(&self, sim: &Cluster<'_>, node: ProcessId, role: Role) -> bool {
        let state = state_of(sim, node);
        state.up && state.role == role
    }

    /// Returns the configuration of the leader, or without a leader the one with the highest index.
    fn in_force<'a>(&self, sim: &'a Cluster<'_>) -> Cow<'a, Members> {
        let all = &sim.observer().judge.cluster().nodes;
        // If two have the same index, which only a truncated change leaves behind, the first one counts.
        let newest = all.iter().rev().max_by_key(|node| node.members_index);
        let node = self.leader(sim).map(|leader| state_of(sim, leader)).or(newest);
        Cow::Borrowed(&node.expect("a cluster has a node").members)
    }

    fn await_predicate(
        &self,
        driver: &mut Driver<'_>,
        predicate: &Predicate,
        deadline: VirtualTime,
        is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt> {
        driver.watch_records(predicate, deadline, is_over)
    }

    fn terminate(&self, driver: &mut Driver<'_>, nodes: &[ProcessId]) -> Result<(), Halt> {
        let grace = nodes.iter().map(|node| driver.request_limit(*node)).fold(GRACE_MIN, Span::max);
        driver.terminate(nodes, "the call of `Stop`", grace)
    }

    fn administer(&self, driver: &mut Driver<'_>, node: ProcessId, step: &Administer) -> Result<(), Halt> {
        driver.administer_program(node, step)
    }

    fn has_property(&self, property: Property) -> bool {
        !Property::OUTSIDE.contains(&property)
    }

    fn may_have_data(&self, sim: &Cluster<'_>, node: ProcessId) -> bool {
        let disk = &state_of(sim, node).durable;
        disk.term > 0 || disk.vote.is_some() || disk.log.last_index() > 0 || disk.snapshot.is_some()
    }

    fn may_forget(&self, driver: &Driver<'_>, node: ProcessId) -> bool {
        let is_blank = driver.operated.blank == Some(node);
        driver.sim.observer().judge.has_released_without(node, &driver.operated.retired, is_blank)
            && !driver.has_promises_in_flight(node)
            && !driver.counts_for_last_commit(node)
    }

    fn check_liveness(&self, liveness: &mut Liveness<'_, '_>) -> Result<Option<Core>, Halt> {
        liveness.check_from_inside()
    }

    fn why_drills_are_skipped(&self) -> &'static str {
        "it needs the liveness check, and disks that kept their data"
    }
}
