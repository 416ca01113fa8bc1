//! The state from which the branches of a run begin.
//!
//! A [`Cluster`] holds the caller's observer, which threads cannot share. So the simulation and its own
//! observers are kept apart, and each branch joins copies of them.

use super::{BranchState, PartHashes};
use crate::adapter::AnyProcess;
use crate::adapter::program::{Footprint, Notebook};
use crate::driver::damage::Damages;
use crate::driver::operated::Operated;
use crate::driver::{Driver, Kinds};
use crate::executor::Executor;
use crate::limits::Limits;
use crate::observers::caller::DynObserver;
use crate::observers::idle::IdleTracker;
use crate::observers::requests::RequestTracker;
use crate::observers::stats::StatsCollector;
use crate::observers::{Cluster, Observers};
use core::mem::{replace, swap};
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{MessageFacts, Note};
use seaworthy_scenario::Scenario;
use sim_core::small_map::SmallSet;
use sim_core::{Observer, ProcessId, Simulation};
use std::borrow::Cow;

/// The state of a run between two steps, in a form that threads can share.
pub struct BranchPoint {
    pub(super) sim: Simulation<AnyProcess>,
    /// The oracles, as they were then.
    pub judge: Judge,
    requests: RequestTracker,
    stats: StatsCollector,
    damages: Damages,
    held_applies: SmallSet<ProcessId>,
    operated: Operated,
    /// What runs on each node.
    pub kinds: Kinds,
}

impl BranchPoint {
    /// Copies the state of a run.
    #[must_use]
    pub fn of(executor: &Executor<'_>) -> Self {
        let Driver { sim, damages, operated, kinds, .. } = &executor.driver;
        let Observers { judge, requests, stats, .. } = sim.observer();
        Self {
            sim: sim.unwatched(),
            judge: judge.clone(),
            requests: requests.clone(),
            stats: stats.clone(),
            damages: damages.clone(),
            held_applies: executor.held_applies.clone(),
            operated: operated.clone(),
            kinds: kinds.clone(),
        }
    }

    fn cluster<'w>(&self, idle: IdleTracker, caller: DynObserver<'w>) -> Cluster<'w> {
        self.sim.watched_by(Observers {
            judge: self.judge.clone(),
            requests: self.requests.clone(),
            stats: self.stats.clone(),
            idle,
            caller,
        })
    }

    /// Puts a run whose steps have not begun into this state. Returns false, and leaves the run as it is,
    /// if the real machine refuses the copy.
    pub(super) fn restore(&self, executor: &mut Executor<'_>) -> bool {
        let driver = &mut executor.driver;
        let Observers { idle, caller, .. } = driver.sim.observer_mut();
        let mut sim = self.cluster(idle.clone(), replace(caller, DynObserver::new(())));
        if footprint(&sim).is_none() {
            swap(caller, &mut sim.observer_mut().caller);
            return false;
        }

        let repeater = driver.sim.notebook::<Notebook>().and_then(|notebook| notebook.repeater.clone());
        driver.sim = sim;
        driver.set_repeater(repeater);
        driver.damages.clone_from(&self.damages);
        driver.operated.clone_from(&self.operated);
        driver.kinds.clone_from(&self.kinds);
        executor.held_applies.clone_from(&self.held_applies);
        true
    }

    /// Returns the first state of a new branch.
    #[must_use]
    pub fn state(&self) -> BranchState<'_> {
        let sim = self.cluster(IdleTracker::default(), DynObserver::new(()));
        BranchState { parts: PartHashes::of(&sim), sim, damages: self.damages.clone() }
    }

    /// Returns an executor for the steps of any branch. `scenario` has the options and the seed of the run.
    #[must_use]
    pub fn executor<'s>(&'s self, scenario: &'s Scenario) -> Executor<'s> {
        let seed = scenario.seed.0;
        let limits = Limits::of(scenario);
        let sim = self.cluster(IdleTracker::default(), DynObserver::new(()));
        let driver = Driver::new(Cow::Borrowed(scenario), seed, limits, self.kinds.clone(), sim);

        let mut executor = Executor::new(driver);
        executor.held_applies.clone_from(&self.held_applies);
        executor.driver.operated.clone_from(&self.operated);
        executor
    }
}

/// Returns what the programs of a simulation take of the real machine, unless the copy of one has failed.
pub(super) fn footprint(
    sim: &Simulation<AnyProcess, impl Observer<MessageFacts, Note>>,
) -> Option<Footprint> {
    let mut sum = Footprint::default();
    for process in ProcessId::all(sim.count()) {
        if let Some(AnyProcess::Program(program)) = sim.process(process) {
            sum += program.footprint()?;
        }
    }
    Some(sum)
}
