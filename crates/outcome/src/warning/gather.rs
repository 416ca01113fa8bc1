//! Finds the warnings of a run that has ended.

use super::{RunWarning, WarningFacts};
use crate::idle::{IdleReason, IdleStep};
use crate::stats::RunStats;
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::Recognition;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Scenario;

/// Returns the waivers, what went wrong after them, and the notes.
pub fn of_checks(judge: &Judge, recognition: Option<&Recognition>) -> Vec<RunWarning> {
    let mut warnings = Vec::new();
    if let Some(lost) = judge.lost_entry() {
        let index = lost.index;
        let facts = if lost.was_acknowledged {
            WarningFacts::LostWrite { index }
        } else {
            WarningFacts::LostEntry { index }
        };
        warnings.push(RunWarning::new(facts, &[Property::Durability]));
    }

    // The checks take what they cannot know of a program as waived, but no fault is to blame.
    let is_unchecked = |property: &Property| {
        recognition.iter().flat_map(|it| &it.unchecked).any(|(properties, _)| properties.contains(property))
    };
    for (index, (cause, because)) in judge.causes().iter().cloned().enumerate() {
        let waived: Vec<Property> = judge.waived_by(index).collect();
        if waived.is_empty() {
            warnings.push(RunWarning::new(WarningFacts::ChecksRestarted { cause, because }, &[]));
        } else if !waived.iter().all(is_unchecked) {
            let mut waiver = RunWarning::new(WarningFacts::Waiver { cause, because }, &waived);
            waiver.properties.retain(|property| !is_unchecked(property));
            warnings.push(waiver);
        }
    }

    for found in judge.tolerated() {
        warnings.push(RunWarning::new(
            WarningFacts::Breach { violation: found.clone().into() },
            &[found.property],
        ));
    }
    for (node, error) in judge.refusals() {
        warnings.push(RunWarning::new(WarningFacts::NodeStayedDown { node, error: error.to_string() }, &[]));
    }
    for note in judge.notes() {
        warnings
            .push(RunWarning::new(WarningFacts::Note { violation: note.clone().into() }, &[note.property]));
    }
    warnings
}

/// Returns the properties that are not checked in a whole program.
pub fn of_recognition(recognition: Option<&Recognition>) -> impl Iterator<Item = RunWarning> {
    recognition.into_iter().flat_map(|it| &it.unchecked).map(|(properties, because)| {
        RunWarning::new(WarningFacts::NotChecked { because: because.clone() }, properties)
    })
}

/// Returns why some rules of a step are off, if any are.
#[must_use]
pub fn of_conformance(judge: &Judge) -> Option<RunWarning> {
    let because = judge.conformance_gap()?.to_string();
    Some(RunWarning::new(WarningFacts::RulesOff { because }, &[]))
}

/// Returns the idle steps, and the `stop` that has ended the run.
///
/// If a step follows that `stop`, the warning of this step stands for both.
pub fn of_steps(idle_steps: Vec<IdleStep>, mut stopped_at: Option<&str>) -> Vec<RunWarning> {
    let mut warnings = Vec::new();
    for idle in idle_steps {
        let is_cut_off = idle.reason == IdleReason::Unreachable
            && stopped_at.is_some_and(|stop| follows(&idle.step, stop));
        let mut warning = RunWarning::from(idle);
        if is_cut_off {
            warning.properties.push(Property::Convergence);
            stopped_at = None;
        }
        warnings.push(warning);
    }

    if let Some(path) = stopped_at {
        let stop = RunWarning::new(WarningFacts::Stopped, &[Property::Convergence]);
        warnings.push(RunWarning { step: Some(path.to_string()), ..stop });
    }
    warnings
}

/// Returns whether `step` comes right after the step `earlier`, or after a step that contains it.
fn follows(step: &str, earlier: &str) -> bool {
    let Some((list, index)) = step.trim_end_matches(']').rsplit_once('[') else { return false };
    let before = index.parse::<usize>().ok().and_then(|index| index.checked_sub(1));
    before.is_some_and(|before| earlier.starts_with(&format!("{list}[{before}]")))
}

/// Returns what the calls of a run that has passed do not show.
pub fn of_clients(scenario: &Scenario, run_stats: &RunStats, judge: &Judge) -> Vec<RunWarning> {
    let workload = scenario.workload.as_ref();
    let was_waived = judge.waivers().iter().any(|(property, _)| *property == Property::Linearizability);

    let mut facts = Vec::new();
    if run_stats.calls == 0 && workload.is_none() && scenario.callers().is_empty() {
        facts.push(WarningFacts::NoCalls);
    } else if run_stats.answers == 0 {
        facts.push(WarningFacts::NoCallServed);
    } else {
        // A queue has its own rules.
        let is_queue =
            run_stats.server.as_ref().is_some_and(|run| run.activity.calls.contains_key("Enqueue"));
        if run_stats.operations_judged == 0 && !was_waived && !is_queue {
            facts.push(WarningFacts::NoCallChecked);
        }
        if workload.is_some_and(|it| it.mix.get > 0 && it.reads.local > 0) {
            facts.push(WarningFacts::LocalReads);
        }
    }
    facts.into_iter().map(|facts| RunWarning::new(facts, &[Property::Linearizability])).collect()
}

/// Returns the options that a user has set without effect. `unused` gives a sentence for each.
pub fn of_options(scenario: &Scenario, unused: impl FnOnce() -> Vec<String>) -> Vec<RunWarning> {
    if !scenario.origin.is_written() {
        return Vec::new();
    }
    unused().into_iter().map(|what| RunWarning::new(WarningFacts::UnusedOption { what }, &[])).collect()
}
