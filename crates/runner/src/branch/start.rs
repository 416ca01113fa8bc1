//! Keeps a cluster that has started, so that other runs can begin with a copy of it.
//!
//! A start depends on the options of a scenario and on its start seed. The steps add only their clients, what
//! the observers must track, and the version with which the nodes begin. A run with the same [`Conditions`]
//! has the same outcome with a copy as without one.

use super::BranchPoint;
use crate::adapter::AnyProcess;
use crate::driver::Halt;
use crate::executor::Executor;
use crate::observers::Cluster;
use crate::setup::clients::binds_an_answering_node;
use seaworthy_scenario::{Scenario, Seed};
use sim_core::{Interest, Observer, ProcessId};
use std::sync::{Mutex, PoisonError};

/// The latest start of runs on one node, if that [shares starts](seaworthy_node::Abilities::shares_starts).
#[derive(Default)]
pub struct KeptStart(Mutex<Option<Start>>);

struct Start {
    conditions: Conditions,
    point: BranchPoint,
    events: u64,
}

/// All that decides a start.
#[derive(PartialEq, Eq)]
struct Conditions {
    /// The scenario with its start seed, and with no step but one that takes effect before the start.
    scenario: Scenario,
    processes: u16,
    tracks_servers: bool,
    tracks_links: bool,
}

impl Conditions {
    /// Returns those of a run that has not begun, unless it must make its own start.
    fn of(executor: &Executor<'_>) -> Option<Self> {
        let driver = &executor.driver;
        let observers = driver.sim.observer();
        if !driver.kinds.share_starts()
            || observers.caller.interest() != Interest::NONE
            || driver.inspector.is_some()
            || driver.reseed.is_some()
            || !driver.scenario.test_code.invariants.is_empty()
        {
            return None;
        }

        let mut scenario = Scenario::clone(&driver.scenario);
        let tracks_servers = binds_an_answering_node(&scenario.steps);
        scenario.seed = Seed(driver.kinds.start_seed(driver.seed));
        scenario.steps.truncate(1);
        scenario.steps.retain(|first| driver.kinds.cluster.restart_before_start(first).is_some());

        let tracks_links = observers.stats.links.is_some();
        Some(Self { scenario, processes: driver.sim.count(), tracks_servers, tracks_links })
    }
}

impl KeptStart {
    /// Starts the cluster of a run, or copies the one that is kept.
    pub(crate) fn start(&self, executor: &mut Executor<'_>, scenario: &Scenario) -> Result<(), Halt> {
        let Some(conditions) = Conditions::of(executor) else {
            return executor.start_cluster(&scenario.steps);
        };

        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(start) = &*kept
            && start.conditions == conditions
            && start.events < executor.driver.limits.events_max
        {
            start.point.restore(executor);
            executor.has_begun_with_step = !conditions.scenario.steps.is_empty();
            return Ok(());
        }

        // Its processes end before the new ones begin.
        *kept = None;
        executor.start_cluster(&scenario.steps)?;

        let sim = &executor.driver.sim;
        if can_copy(sim) {
            *kept = Some(Start { conditions, point: BranchPoint::of(executor), events: sim.stats().events });
        }
        Ok(())
    }
}

fn can_copy(sim: &Cluster<'_>) -> bool {
    ProcessId::all(sim.count()).all(|process| match sim.process(process) {
        Some(AnyProcess::Program(program)) => program.can_copy(),
        _ => true,
    })
}
