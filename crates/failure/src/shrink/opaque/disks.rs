//! Moves a failure to a milder disk: one with an ordered journal, on which writes tear only between sectors.
//!
//! A maintainer can dispute a failure that ext4 and XFS do not allow. So a shrink tries their journal first,
//! and again with several seeds on its result. If no seed fails, it counts how many do on the harsher disk:
//! the passes mean little if the failure is rare there too.

use crate::shrink::DiskTrial;
use crate::shrink::plan::Plan;
use crate::shrink::reducer::Reducer;
use seaworthy_outcome::{Outcome, PowerLosses};
use seaworthy_scenario::{Crash, CrashAt, CrashPoint, End, Journal, Seed, SetCrashMode, Step};

/// The number of seeds that are tried on the milder disk. More would make their passes more convincing, but
/// each costs up to two server runs beyond the budget.
pub(super) const SEEDS: u32 = 6;

/// Returns how the disks of a run have lost power.
pub(super) fn power_losses(outcome: &Outcome) -> PowerLosses {
    outcome.run_stats.server.as_ref().map(|run| run.power_losses).unwrap_or_default()
}

/// Gives all disks an ordered journal, for all crashes.
pub(super) fn add_journal(plan: &mut Plan) {
    plan.header.storage.journal = Journal::Ordered;
    for disk in plan.header.storage.nodes.values_mut() {
        disk.journal = None;
    }
    change_steps(plan, |step| {
        if let Step::Crash(Crash { journal, .. }) | Step::SetCrashMode(SetCrashMode { journal, .. }) = step {
            *journal = journal.and(Some(Journal::Ordered));
        }
    });
}

/// Lets each write survive a crash as a whole, or not at all.
pub(super) fn remove_tears(plan: &mut Plan) {
    plan.header.storage.torn = false;
    for disk in plan.header.storage.nodes.values_mut() {
        disk.torn = None;
    }
    change_steps(plan, |step| match step {
        Step::Crash(Crash { torn, .. }) => *torn = None,
        Step::SetCrashMode(SetCrashMode { torn, .. }) => *torn = torn.and(Some(false)),
        Step::CrashAt(CrashAt { when: when @ CrashPoint::Torn, .. }) => *when = CrashPoint::After,
        _ => {}
    });
}

fn change_steps(plan: &mut Plan, change: fn(&mut Step)) {
    let mut pending: Vec<&mut Step> = plan.events.iter_mut().map(|event| &mut event.step).collect();
    while let Some(step) = pending.pop() {
        change(step);
        match step {
            Step::If(condition) => pending.extend(condition.then.iter_mut().chain(&mut condition.otherwise)),
            Step::Repeat(repeat) => pending.extend(&mut repeat.steps),
            Step::Choose(branches) => {
                pending.extend(branches.iter_mut().flat_map(|branch| &mut branch.steps))
            }
            _ => {}
        }
    }
}

/// What a run of the trial shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Shown {
    Pass,
    SameFailure,
    OtherFailure,
}

/// Runs a plan. Returns `None` if the run has no verdict, or the user has ended the shrink.
fn run(reducer: &mut Reducer, plan: &Plan) -> Option<Shown> {
    let scenario = plan.scenario();
    if reducer.budget.is_stopped() || !reducer.may_run(&scenario) {
        return None;
    }

    let outcome = reducer.outcome(&scenario)?;
    Some(if outcome.violation().is_none() {
        Shown::Pass
    } else if reducer.found(&outcome).is_some() && (reducer.cause.is_none() || reducer.fails(plan).is_some())
    {
        Shown::SameFailure
    } else {
        Shown::OtherFailure
    })
}

/// Returns a plan with another seed, which uses the same cluster checkpoint if possible. Number 0 is its own
/// seed.
fn with_seed(plan: &Plan, number: u32) -> Plan {
    let mut other = plan.clone();
    other.header.seed = Seed(plan.header.seed.0 ^ u64::from(number));
    other
}

/// Gives a plan an ordered journal if it fails with one for any seed of the trial. Otherwise returns the
/// counts, unless a run has no verdict.
pub(super) fn try_journal(reducer: &mut Reducer, plan: &mut Plan) -> Option<DiskTrial> {
    // With other seeds, a correct cluster may miss a time limit that the file has set.
    let is_bounded = matches!(&plan.header.end, End::Live(live) if live.within.is_some());
    let seeds = if is_bounded { 1 } else { SEEDS };
    let mut trial = DiskTrial { seeds, failures_on_own_disk: 1, other_failures: 0 };

    let mut milder = plan.clone();
    add_journal(&mut milder);
    for number in 0..seeds {
        let candidate = with_seed(&milder, number);
        match run(reducer, &candidate)? {
            Shown::Pass => {}
            Shown::OtherFailure => trial.other_failures += 1,
            Shown::SameFailure => {
                *plan = candidate;
                // Nothing has tried to remove its steps on this disk.
                reducer.is_cut_short = true;
                return None;
            }
        }
    }

    for number in 1..seeds {
        trial.failures_on_own_disk +=
            u32::from(run(reducer, &with_seed(plan, number))? == Shown::SameFailure);
    }
    Some(trial)
}
