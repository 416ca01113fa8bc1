//! Finds the faults that a later step or the liveness check ends before any time has passed.

use seaworthy_scenario::{Step, Target};

/// The most steps after a fault that are examined. A run finds the ends that come later.
const LOOKAHEAD: usize = 16;

/// Returns whether the first of these steps is such a fault. `is_healed` says that the liveness check follows
/// the last one.
pub(super) fn lasts_no_time(steps: &[Step], is_healed: bool) -> bool {
    let Some((fault, later)) = steps.split_first().filter(|(first, _)| is_lasting(first)) else {
        return false;
    };

    for step in later.iter().take(LOOKAHEAD) {
        if ends(step, fault) {
            return true;
        }
        if !is_lasting(step) && !matches!(step, Step::Note(_) | Step::Mark(_)) {
            return false;
        }
    }
    is_healed && later.len() <= LOOKAHEAD
}

/// Returns whether a step begins a fault that needs time, whatever the state of the cluster.
fn is_lasting(step: &Step) -> bool {
    match step {
        Step::Partition(partition) => partition.groups.len() > 1,
        _ => matches!(step, Step::Isolate(_) | Step::Cut(_) | Step::Clog(_) | Step::Pause(_)),
    }
}

/// Returns whether a step ends all of a fault.
fn ends(step: &Step, fault: &Step) -> bool {
    match (fault, step) {
        (Step::Pause(paused), Step::Resume(resumed)) => covers(&resumed.nodes, &paused.nodes),
        (Step::Pause(_), _) => false,
        (Step::Isolate(isolated), Step::Reconnect(reconnected)) => {
            covers(&reconnected.nodes, &isolated.nodes)
        }
        (_, step) => matches!(step, Step::Heal),
    }
}

/// Returns whether a target has all nodes that an earlier one had, although a fault came between them.
fn covers(later: &Target, earlier: &Target) -> bool {
    let is_fixed = earlier.literal().is_some() || matches!(earlier, Target::Named(_) | Target::All);
    is_fixed && later == earlier
}
