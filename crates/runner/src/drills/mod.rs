//! Checks service after the liveness check: each drill disturbs a healthy cluster in one routine way, and checks time
//! limits and sizes.
//!
//! `calm.rs` sets the cluster up and derives the time limits; the other files have the drills.

mod absence;
mod bounds;
mod calm;
mod followers;
mod members;
mod planned;
mod requests;

use crate::step_path::StepPath;
use crate::{Halt, Runner};
use calm::Calm;
use seaworthy_checker::violation::Property;
use seaworthy_scenario::Drill;
use sim_core::ProcessId;

/// Why a drill ends early.
enum Abort {
    /// The cluster is not made for it, for this reason.
    Skip(String),
    Halt(Halt),
}

impl From<Halt> for Abort {
    fn from(halt: Halt) -> Self {
        Self::Halt(halt)
    }
}

/// Skips the drill unless the cluster has what it needs.
fn require(is_met: bool, need: &str) -> Result<(), Abort> {
    if is_met { Ok(()) } else { Err(Abort::Skip(format!("it needs {need}"))) }
}

impl Runner<'_> {
    /// Runs drills on `nodes`, which agree under one leader and are all linked with each other.
    pub(crate) fn drills(&mut self, drills: &[Drill], nodes: &[ProcessId]) -> Result<(), Halt> {
        if drills.is_empty() || self.is_waived(Property::Convergence) {
            return Ok(());
        }
        let mut calm = match Calm::begin(self, nodes) {
            Ok(calm) => calm,
            Err(Abort::Halt(halt)) => return Err(halt),
            Err(Abort::Skip(why)) => {
                self.skip_drills(drills, &why);
                return Ok(());
            }
        };
        for drill in drills.iter().flat_map(Drill::expanded) {
            calm.run.path = StepPath::named(format!("drill {drill}"));
            calm.run.annotate(format_args!("service check `{drill}`"));
            match calm.drill(*drill) {
                Ok(()) => calm.run.drills_over += 1,
                Err(Abort::Halt(halt)) => return Err(halt),
                Err(Abort::Skip(why)) => calm.run.skip_drills(&[*drill], &why),
            }
        }
        Ok(())
    }

    /// Notes that drills were not run, so that a pass does not claim them.
    pub(crate) fn skip_drills(&mut self, drills: &[Drill], why: &str) {
        for drill in drills.iter().flat_map(Drill::expanded) {
            let text = format!("the drill `{drill}` was skipped: {why}");
            self.annotate(format_args!("service check `{drill}` is skipped: {why}"));
            if !self.skipped_drills.contains(&text) {
                self.skipped_drills.push(text);
            }
            self.drills_over += 1;
        }
    }
}

impl Calm<'_, '_> {
    fn drill(&mut self, drill: Drill) -> Result<(), Abort> {
        require(!self.run.is_waived(Property::Convergence), "disks that kept their data")?;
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
