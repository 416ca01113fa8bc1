//! Checks service after the liveness check: each drill disturbs a healthy cluster in one routine way, and
//! checks time limits and sizes.
//!
//! `healthy.rs` sets the cluster up and derives the time limits, and `aftermath.rs` waits for the end of old
//! faults. The other files have the drills.
//!
//! To add a drill, name it in `drill.rs` of `seaworthy-scenario`, and write it here. In `seaworthy-fuzz`, add
//! its kinds in `fault_kinds/`, and list it in `RARE_DRILLS` of `swarm/service.rs` if few nodes can run it.

mod absence;
mod aftermath;
mod bounds;
mod followers;
mod healthy;
mod members;
mod planned;
mod requests;
mod round_trips;

use crate::driver::liveness::Core;
use crate::driver::step_path::StepPath;
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use healthy::HealthyCluster;
use seaworthy_outcome::{RunWarning, WarningFacts};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{Connectivity, Drill};
use sim_core::record::MarkKind;

/// Why a drill ends early.
enum Abort {
    /// The cluster is not made for it, for this reason.
    Skip(String),
    Halt(Halt),
}

impl Abort {
    fn lacks(need: &str) -> Self {
        Self::Skip(format!("it needs {need}"))
    }
}

impl From<Halt> for Abort {
    fn from(halt: Halt) -> Self {
        Self::Halt(halt)
    }
}

/// Skips the drill unless the cluster has what it needs.
fn require(is_met: bool, need: &str) -> Result<(), Abort> {
    if is_met { Ok(()) } else { Err(Abort::lacks(need)) }
}

/// The progress of the drills of a run.
#[derive(Default)]
pub(crate) struct Drills {
    /// The number of drills that have passed or were skipped.
    finished: usize,
    /// The drills that were not run, each with its reason.
    pub(crate) skipped: Vec<RunWarning>,
}

impl Drills {
    /// Runs drills on a core that agrees under one leader.
    pub(crate) fn run(
        &mut self,
        executor: &mut Executor<'_>,
        drills: &[Drill],
        core: &Core,
    ) -> Result<(), Halt> {
        if matches!(core.connectivity, Connectivity::Bridge | Connectivity::Chain | Connectivity::Ring) {
            self.skip_rest(&mut executor.driver, drills, "it needs links between all healed nodes");
            return Ok(());
        }
        if drills.is_empty() || executor.driver.is_waived(Property::Convergence) {
            return Ok(());
        }

        let mut cluster = match HealthyCluster::begin(executor, &core.nodes) {
            Ok(cluster) => cluster,
            Err(Abort::Halt(halt)) => return Err(halt),
            Err(Abort::Skip(why)) => {
                self.skip_rest(&mut executor.driver, drills, &why);
                return Ok(());
            }
        };

        for drill in drills.iter().flat_map(Drill::expanded) {
            let driver = &mut cluster.executor.driver;
            driver.path = StepPath::named(format!("drill {drill}"));
            driver.annotate(MarkKind::Action, format_args!("service check `{drill}`"));

            match cluster.drill(*drill) {
                Ok(()) => self.finished += 1,
                Err(Abort::Halt(halt)) => return Err(halt),
                Err(Abort::Skip(why)) => self.skip(&mut cluster.executor.driver, *drill, &why),
            }
        }
        Ok(())
    }

    /// Skips all drills that have not finished.
    pub(crate) fn skip_rest(&mut self, driver: &mut Driver<'_>, drills: &[Drill], why: &str) {
        for drill in drills.iter().flat_map(Drill::expanded).skip(self.finished) {
            self.skip(driver, *drill, why);
        }
    }

    /// Notes that a drill was not run, so that a pass does not claim it.
    fn skip(&mut self, driver: &mut Driver<'_>, drill: Drill, why: &str) {
        driver.annotate(MarkKind::Action, format_args!("service check `{drill}` is skipped: {why}"));
        self.finished += 1;

        let warning = RunWarning::new(WarningFacts::SkippedDrill { drill, why: why.to_string() }, &[]);
        if !self.skipped.contains(&warning) {
            self.skipped.push(warning);
        }
    }
}

impl HealthyCluster<'_, '_> {
    fn drill(&mut self, drill: Drill) -> Result<(), Abort> {
        require(!self.executor.driver.is_waived(Property::Convergence), "disks that kept their data")?;
        // Nothing is written before `rejoin`, so that the log of its follower could win an election.
        self.traffic(drill != Drill::Rejoin)?;

        match drill {
            Drill::All => unreachable!("`expanded` replaces it"),
            Drill::Requests => self.all_requests(),
            Drill::SlowDisks => self.slow_disks(),
            Drill::Rejoin => self.rejoin(),
            Drill::CatchUp => self.catch_up(),
            Drill::SlowStateMachine => self.slow_state_machine(),
            Drill::Idle => self.idle(),
            Drill::Growth => self.growth(),
            Drill::Outage => self.outage(),
            Drill::Restarts => self.restarts(),
            Drill::SteadyLoad => self.steady_load(),
            Drill::Overload => self.overload(),
            Drill::Refill => self.refill(),
            Drill::ChangeMembers => self.change_members(),
            Drill::ReplaceNode => self.replace_node(),
            Drill::Transfer => self.transfer(),
            Drill::FailedTransfer => self.failed_transfer(),
            Drill::RollingRestart => self.rolling_restart(),
            Drill::RollingUpgrade => self.rolling_upgrade(),
            Drill::StuckFollower => self.stuck_follower(),
            Drill::RoundTrips => self.round_trips(),
            Drill::RemoveLeader => self.remove_leader(),
        }
        .or_else(|abort| match abort {
            // The next drill needs a cluster at rest.
            Abort::Skip(_) => self.settle().and(Err(abort)),
            Abort::Halt(_) => Err(abort),
        })?;

        self.settle()?;
        self.await_reads()
    }
}
