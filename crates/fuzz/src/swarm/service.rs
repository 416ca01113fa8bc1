//! Draws the options about service, and a drill for the calm period at the end.

use seaworthy_scenario::{Core, Drill, End, Scenario};
use sim_core::RandomStream;

/// One in this many runs that heal all nodes has a drill. With one in every run, fewer runs would search for
/// safety bugs.
const DRILL_ONE_IN: u64 = 8;

/// The drills that few nodes have the features for. The strategy `operations` draws them.
pub(crate) const RARE_DRILLS: [Drill; 11] = [
    Drill::SteadyLoad,
    Drill::Growth,
    Drill::Outage,
    Drill::Restarts,
    Drill::Overload,
    Drill::Refill,
    Drill::ChangeMembers,
    Drill::ReplaceNode,
    Drill::RollingUpgrade,
    Drill::StuckFollower,
    Drill::RoundTrips,
];

pub(crate) fn draw(stream: &mut RandomStream, scenario: &mut Scenario) {
    let Scenario { raft, end, .. } = scenario;
    let mut drill = None;
    if let End::Live(live) = end
        && live.core == Core::All
        && stream.one_in(DRILL_ONE_IN)
    {
        let usual: Vec<Drill> =
            Drill::EACH.iter().copied().filter(|drill| !RARE_DRILLS.contains(drill)).collect();
        drill = Some(*stream.pick(&usual));
        live.drills.extend(drill);
    }

    raft.transfer_on_shutdown = stream.one_in(8) || drill == Some(Drill::RollingRestart);
    if stream.one_in(8) || drill == Some(Drill::SlowStateMachine) {
        raft.unapplied_entries = Some(stream.between(1, 6));
    }
    if drill == Some(Drill::CatchUp) && !stream.one_in(4) {
        // The hard case: a snapshot takes longer to send than to become outdated.
        raft.snapshot_after = Some(1);
        raft.snapshot_keep = 0;
        raft.snapshot_chunk = 4;
    } else if raft.snapshot_after.is_some() && stream.one_in(4) {
        raft.catch_up_keep = stream.below(4);
    }
}
