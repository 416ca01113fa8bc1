//! What a campaign has seen but could not settle: failures that did not repeat, and runs that did not end.

use super::Extent;
use crate::conclusion::Warning;
use crate::failures::kind::{FailureKind, KINDS_EXAMINED_MAX};
use crate::failures::provisional::DroppedFailure;
use seaworthy_campaign::results::{CampaignResults, OverlongRun};
use seaworthy_failure::determinism::ADVICE;
use seaworthy_failure::report::Replay;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Violation;
use sim_core::small_map::SmallMap;

/// Returns the extent of a campaign that is otherwise complete, if a run may never end or a death has no run.
pub(super) fn limit(extent: Extent, results: &CampaignResults, replay: &Replay) -> Extent {
    if extent != Extent::Complete {
        return extent;
    }

    if let Some(OverlongRun { seed, trial, .. }) = results.overlong().next() {
        let verb = if replay.scenario.is_some() { "run" } else { "replay" };
        let command = Replay { trial: trial.clone(), ..replay.clone() }.command(verb, Some(seed.0));
        // A command without the campaign's file would draw a scenario.
        let lacks_file = results.campaign().scenario.is_some() && replay.scenario.is_none();
        let advice =
            if lacks_file { format!("its seed is {seed}") } else { format!("to check it: {command}") };
        return Extent::Incomplete(format!(
            "the time limit has ended a run that took far longer than any other, and may be a livelock; \
             {advice}"
        ));
    }
    match results.stray_exit() {
        Some(cause) => {
            Extent::Incomplete(format!("{} with `pipelining`, and no run has repeated that", escaped(cause)))
        }
        None => extent,
    }
}

/// Returns a warning for each failure that did not repeat.
pub(super) fn unrepeated(results: &CampaignResults, kinds: &[FailureKind<'_>]) -> Vec<Warning> {
    let mut failures = Vec::new();
    for kind in kinds.iter().filter(|kind| kind.is_unrepeated()) {
        let mut violations = kind.replayed.iter().flat_map(|run| &run.outcome.violations);
        let advice = if violations.any(Violation::is_unrepeated_death) {
            "look for a leak, corrupted memory, or a signal from outside".to_string()
        } else {
            format!("the node has changed or is not deterministic: {ADVICE}")
        };
        let fate = format!("did not repeat, so it is not shrunk and its replay may differ; {advice}");
        failures.push(DroppedFailure { seed: kind.group.shortest.full_seed(), fate });
    }

    // All runs whose replay differs are of one kind, which shows only one of them.
    let mut seeds = SmallMap::new();
    for found in results.failed().filter(|found| found.lacks_verdict()) {
        if let Some(message) = &found.message
            && seeds.len() < KINDS_EXAMINED_MAX
        {
            seeds.get_or_insert_with(&message.0, || found.full_seed());
        }
    }
    for (message, seed) in seeds {
        let fate = format!("did not repeat in its replay, so its run has no verdict: {}", escaped(message));
        failures.push(DroppedFailure { seed, fate });
    }
    failures.into_iter().map(Warning::Unrepeated).collect()
}
