//! Finds the warnings of a run that has ended.

use super::{Caveat, CaveatFacts};
use crate::idle::{IdleReason, IdleStep};
use crate::stats::RunStats;
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::Recognition;
use seaworthy_record::violation::Property;
use seaworthy_scenario::Scenario;

/// Returns the waivers, what went wrong after them, and the notes.
pub fn of_checks(judge: &Judge, recognition: Option<&Recognition>) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    if let Some(lost) = judge.lost_entry() {
        let index = lost.index;
        let facts = if lost.was_acknowledged {
            CaveatFacts::LostWrite { index }
        } else {
            CaveatFacts::LostEntry { index }
        };
        caveats.push(Caveat::new(facts, &[Property::Durability]));
    }

    // The checks take what they cannot know of a program as waived, but no fault is to blame.
    let is_unchecked = |property: &Property| {
        recognition.iter().flat_map(|it| &it.unchecked).any(|(properties, _)| properties.contains(property))
    };
    for (index, (cause, because)) in judge.causes().iter().cloned().enumerate() {
        let waived: Vec<Property> = judge.waived_by(index).collect();
        if waived.is_empty() {
            caveats.push(Caveat::new(CaveatFacts::ChecksRestarted { cause, because }, &[]));
        } else if !waived.iter().all(is_unchecked) {
            let mut waiver = Caveat::new(CaveatFacts::Waiver { cause, because }, &waived);
            waiver.properties.retain(|property| !is_unchecked(property));
            caveats.push(waiver);
        }
    }

    for found in judge.tolerated() {
        caveats.push(Caveat::new(CaveatFacts::Breach { violation: found.clone().into() }, &[found.property]));
    }
    for (node, error) in judge.refusals() {
        caveats.push(Caveat::new(CaveatFacts::NodeStayedDown { node, error: error.to_string() }, &[]));
    }
    for note in judge.notes() {
        caveats.push(Caveat::new(CaveatFacts::Note { violation: note.clone().into() }, &[note.property]));
    }
    caveats
}

/// Returns the properties that are not checked in a whole program.
pub fn of_recognition(recognition: Option<&Recognition>) -> impl Iterator<Item = Caveat> {
    recognition.into_iter().flat_map(|it| &it.unchecked).map(|(properties, because)| {
        Caveat::new(CaveatFacts::NotChecked { because: because.clone() }, properties)
    })
}

/// Returns why some rules of a step are off, if any are.
#[must_use]
pub fn of_conformance(judge: &Judge) -> Option<Caveat> {
    let because = judge.conformance_gap()?.to_string();
    Some(Caveat::new(CaveatFacts::RulesOff { because }, &[]))
}

/// Returns the idle steps, and the `stop` that has ended the run.
///
/// If a step follows that `stop`, the warning of this step stands for both.
pub fn of_steps(idle_steps: Vec<IdleStep>, mut stopped_at: Option<&str>) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for idle in idle_steps {
        let is_cut_off = idle.reason == IdleReason::Unreachable
            && stopped_at.is_some_and(|stop| follows(&idle.step, stop));
        let mut caveat = Caveat::from(idle);
        if is_cut_off {
            caveat.properties.push(Property::Convergence);
            stopped_at = None;
        }
        caveats.push(caveat);
    }

    if let Some(path) = stopped_at {
        let stop = Caveat::new(CaveatFacts::Stopped, &[Property::Convergence]);
        caveats.push(Caveat { step: Some(path.to_string()), ..stop });
    }
    caveats
}

/// Returns whether `step` comes right after the step `earlier`, or after a step that contains it.
fn follows(step: &str, earlier: &str) -> bool {
    let Some((list, index)) = step.trim_end_matches(']').rsplit_once('[') else { return false };
    let before = index.parse::<usize>().ok().and_then(|index| index.checked_sub(1));
    before.is_some_and(|before| earlier.starts_with(&format!("{list}[{before}]")))
}

/// Returns what the calls of a run that has passed do not show.
pub fn of_clients(scenario: &Scenario, run_stats: &RunStats, judge: &Judge) -> Vec<Caveat> {
    let workload = scenario.workload.as_ref();
    let was_waived = judge.waivers().iter().any(|(property, _)| *property == Property::Linearizability);

    let mut facts = Vec::new();
    if run_stats.calls == 0 && workload.is_none() && scenario.callers().is_empty() {
        facts.push(CaveatFacts::NoCalls);
    } else if run_stats.answers == 0 {
        facts.push(CaveatFacts::NoCallServed);
    } else {
        // A queue has its own rules.
        let is_queue =
            run_stats.server.as_ref().is_some_and(|run| run.activity.calls.contains_key("Enqueue"));
        if run_stats.operations_judged == 0 && !was_waived && !is_queue {
            facts.push(CaveatFacts::NoCallChecked);
        }
        if workload.is_some_and(|it| it.mix.get > 0 && it.reads.local > 0) {
            facts.push(CaveatFacts::LocalReads);
        }
    }
    facts.into_iter().map(|facts| Caveat::new(facts, &[Property::Linearizability])).collect()
}

/// Returns the options that a user has set without effect. `unused` gives a sentence for each.
pub fn of_options(scenario: &Scenario, unused: impl FnOnce() -> Vec<String>) -> Vec<Caveat> {
    if !scenario.origin.is_written() {
        return Vec::new();
    }
    unused().into_iter().map(|what| Caveat::new(CaveatFacts::UnusedOption { what }, &[])).collect()
}
