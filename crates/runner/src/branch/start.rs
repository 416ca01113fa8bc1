//! Keeps checkpoints of bootstrapped clusters, so that other runs can begin with a copy.
//!
//! A start depends only on its [`Conditions`]. A run has the same outcome and the same records with a copy as
//! without one, so no caller needs to know. Bootstrap must therefore follow from the start seed, and not from
//! the steps or the pace of the workload.
//!
//! A replay from the same copy as its run would hide a program that bootstraps differently each time. So a
//! start has two copies, which bootstrap separately, and the runs of one scenario and seed take them in turn.
//! The second copy is made at the first replay.
//!
//! Of all captures, a copy keeps only packets, and only if the run that made it asked for them. A run that
//! needs packets bootstraps its own cluster if the copy has none.

use super::BranchPoint;
use super::point::footprint;
use crate::adapter::AnyProcess;
use crate::adapter::program::{Footprint, Kept, Notebook};
use crate::build::Purpose;
use crate::driver::{Driver, Halt, hash_of};
use crate::executor::Executor;
use crate::observers::Cluster;
use crate::observers::caller::Records;
use crate::setup::clients::binds_an_answering_node;
use seaworthy_kv::{ServerWork, Workload};
use seaworthy_node::Implementation;
use seaworthy_scenario::{Scenario, Seed, Step};
use sim_core::small_map::SmallSet;
use sim_core::{ProcessId, Span};
use std::sync::{Mutex, OnceLock, PoisonError};

/// All that decides a start.
struct Conditions {
    node: Implementation,
    /// The scenario with its start seed, and without what takes effect only after the start.
    scenario: Scenario,
    purpose: Purpose,
    processes: u16,
    tracks_servers: bool,
    tracks_links: bool,
    keeps_lines: bool,
}

struct Start {
    conditions: Conditions,
    /// Each is `None` if its programs cannot be copied. A run waits here while another run makes its copy.
    copies: [OnceLock<Option<Checkpoint>>; 2],
    /// The hashes of the runs that take the second copy next.
    made_once: Mutex<SmallSet<u64>>,
}

/// A copy of a cluster after its bootstrap.
struct Checkpoint {
    point: BranchPoint,
    /// The records of its start, for the observers of later runs.
    records: Records,
    progress: Progress,
    footprint: Footprint,
}

/// The numbers of events and of records so far.
#[derive(Clone, Copy)]
struct Progress {
    events: u64,
    records: u64,
}

/// Starts the processes for a caller that executes further steps one by one.
pub fn start_recording(executor: &mut Executor<'_>) -> Result<(), Halt> {
    start_or_copy(executor, &[], Purpose::Recording)?;
    executor.driver.leave_start()
}

/// Starts the cluster for these steps, or copies a checkpoint with the same conditions.
pub(crate) fn start_or_copy(
    executor: &mut Executor<'_>,
    steps: &[Step],
    purpose: Purpose,
) -> Result<(), Halt> {
    let cluster = executor.driver.cluster_kind();
    let wanted =
        cluster.kept_starts().and_then(|kept| Some((kept, Start::of(&executor.driver, steps, purpose)?)));
    let Some((kept, (wanted, run))) = wanted else { return executor.start_cluster(steps) };

    let start = kept.find_or_add(wanted, Start::is_equal);
    executor.kept_start = Some(start.clone());

    let mut own = None;
    let copy = start.copy_for(run).get_or_init(|| {
        let (started, records) = bootstrap(executor, steps);
        let driver = &mut executor.driver;
        let has_verdict = driver.sim.notebook_mut::<Notebook>().no_verdict.is_none();
        // A scenario with its own limit of events goes on after a flood, at which other runs must end.
        let has_flood = driver.sim.observer().stats.messages.as_ref().is_some_and(|it| it.flood.is_some());
        let is_usable =
            started.is_ok() && has_verdict && !has_flood && can_skip(driver, progress(&driver.sim));
        own = Some(started);

        let may_copy = can_copy(&driver.sim);
        let checkpoint = if is_usable && may_copy { Checkpoint::of(executor, records) } else { None };
        // The cause may lie in this run or in the real machine, so the next run tries again.
        if checkpoint.is_none() && may_copy {
            kept.remove(&*start);
        }
        checkpoint
    });
    if let Some(started) = own {
        kept.trim();
        return started;
    }

    if let Some(checkpoint) =
        copy.as_ref().filter(|checkpoint| can_skip(&executor.driver, checkpoint.progress))
        && executor.driver.sim.observer().caller.can_use(&checkpoint.records)
    {
        if checkpoint.point.restore(executor) {
            executor.driver.sim.observer_mut().caller.show(&checkpoint.records);
            executor.has_begun_with_step = !start.conditions.scenario.steps.is_empty();
            return Ok(());
        }
        kept.remove(&*start);
    }
    executor.start_cluster(steps)
}

/// Starts the cluster, and also returns all records of that.
fn bootstrap(executor: &mut Executor<'_>, steps: &[Step]) -> (Result<(), Halt>, Records) {
    let sim = &mut executor.driver.sim;
    let mut observers = sim.observer().clone();
    core::mem::swap(&mut observers.caller, &mut sim.observer_mut().caller);
    observers.caller.keep_records();
    // A simulation asks only a new observer what it wants. No process runs yet, so this copy is cheap.
    *sim = sim.watched_by(observers);

    let started = executor.start_cluster(steps);
    (started, executor.driver.sim.observer_mut().caller.take_records())
}

fn progress(sim: &Cluster<'_>) -> Progress {
    Progress { events: sim.stats().events, records: sim.records() }
}

/// Returns whether a run makes this many events and records before it meets its limit or changes its seed.
fn can_skip(driver: &Driver<'_>, Progress { events, records }: Progress) -> bool {
    let keeps_seed = driver.reseed.map_or(!driver.is_reseeded, |reseed| records < reseed.after);
    keeps_seed && events < driver.limits.events_max
}

pub(super) fn can_copy(sim: &Cluster<'_>) -> bool {
    ProcessId::all(sim.count()).all(|process| match sim.process(process) {
        Some(AnyProcess::Program(program)) => program.can_copy(),
        _ => true,
    })
}

impl Start {
    /// Returns the start of a run that has not begun, and the hash of that run. Returns `None` if the run
    /// must observe the bootstrap, or has different implementations.
    fn of(driver: &Driver<'_>, steps: &[Step], purpose: Purpose) -> Option<(Self, u64)> {
        let node = driver.kinds.implementation.clone()?;
        if driver.inspector.is_some() || !driver.scenario.test_code.invariants.is_empty() {
            return None;
        }

        // A start outlives the test, so it must not keep the test's code.
        let empty = Scenario::new("start", 1);
        let own = Scenario::clone(&driver.scenario).seeded(Seed(driver.seed)).with_unsaved_of(&empty);
        let Scenario { schema, name, shows, expect, events_max, end, .. } = empty;
        let mut scenario = Scenario { schema, name, shows, expect, events_max, ..own };
        let run = hash_of(&scenario.to_json());

        let first = steps.first().filter(|first| driver.kinds.cluster.restart_before_start(first).is_some());
        scenario.seed = Seed(driver.kinds.start_seed(driver.seed));
        scenario.steps = Vec::from_iter(first.cloned());
        scenario.end = end;
        scenario.workload = scenario.workload.map(|Workload { clients, server, .. }| Workload {
            clients,
            server: ServerWork { hold: Span::ZERO, purge: Span::ZERO, ..server },
            ..Workload::default()
        });

        let conditions = Conditions {
            node,
            scenario,
            purpose,
            processes: driver.sim.count(),
            tracks_servers: binds_an_answering_node(steps),
            tracks_links: driver.sim.observer().stats.links.is_some(),
            keeps_lines: driver.sim.observer().stats.lines.is_keeping,
        };
        Some((Self { conditions, copies: Default::default(), made_once: Mutex::default() }, run))
    }

    fn is_equal(&self, other: &Self) -> bool {
        let [one, other] = [&self.conditions, &other.conditions];
        let rest =
            |it: &Conditions| (it.purpose, it.processes, it.tracks_servers, it.tracks_links, it.keeps_lines);
        one.node.is_clone_of(&other.node) && rest(one) == rest(other) && one.scenario == other.scenario
    }

    /// Returns the copy that the last run with this hash has not had.
    fn copy_for(&self, run: u64) -> &OnceLock<Option<Checkpoint>> {
        let mut made_once = self.made_once.lock().unwrap_or_else(PoisonError::into_inner);
        let is_replay = made_once.remove(&run);
        if !is_replay {
            made_once.insert(run);
        }
        &self.copies[usize::from(is_replay)]
    }
}

impl Kept for Start {
    fn footprint(&self) -> Footprint {
        let mut sum = Footprint::default();
        for checkpoint in self.copies.iter().filter_map(|copy| copy.get()?.as_ref()) {
            sum += checkpoint.footprint;
        }
        sum
    }
}

impl Checkpoint {
    /// Copies the cluster of a run, unless the real machine refuses that.
    fn of(executor: &mut Executor<'_>, records: Records) -> Option<Self> {
        // The repeater has the scenario of this run, with the code of its test.
        let repeater = executor.driver.sim.notebook_mut::<Notebook>().repeater.take();
        let point = BranchPoint::of(executor);
        executor.driver.set_repeater(repeater);

        let mut footprint = footprint(&point.sim)?;
        footprint.bytes += records.bytes() as u64;
        Some(Self { point, records, progress: progress(&executor.driver.sim), footprint })
    }
}
