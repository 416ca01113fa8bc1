//! Simplifies single steps.

use crate::shrink::plan::{Plan, TimedStep};
use crate::shrink::reducer::Reducer;
use seaworthy_scenario::{Call, Crash, CrashAt, DeliverOne, MemberChanges, Nodes, Propose, Step, Target};

/// Simplifies the commands and queries of a Rust test.
pub(crate) fn simpler_calls(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let Some(simplify) = plan.header.attachments.simpler_calls() else { return false };
    let events = plan.events.clone();
    for (index, event) in events.iter().enumerate() {
        let Step::Call(call) = &event.step else { continue };
        simplify(&call.op, &mut |op| {
            let mut candidate = plan.clone();
            candidate.events[index].step = Step::Call(Call { op, ..call.clone() });
            reducer.fails(&candidate).map(|_| *plan = candidate).is_some()
        });
    }
    plan.events != events
}

/// Replaces each step with a simpler one if the scenario still fails.
pub(crate) fn simpler(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut changed = false;
    let mut index = 0;
    while index < plan.events.len() {
        for step in simpler_than(&plan.events[index].step) {
            let mut candidate = plan.clone();
            candidate.events[index].step = step.clone();

            // The result must not have more events.
            if let Some(done) = reducer.fails(&candidate)
                && done.events.len() <= plan.events.len()
            {
                *plan = done;
                changed = true;
                break;
            }
        }
        index += 1;
    }
    changed
}

/// Merges consecutive proposals to the same node.
pub(crate) fn together(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut changed = false;
    let mut index = 0;
    while index < plan.events.len() {
        let (count, one) = at_once(&plan.events[index..]);
        let mut candidate = plan.clone();
        candidate.events.drain(index + 1..index + count.max(1));

        if count > 1
            && let Some(one) = one
        {
            candidate.events[index].step = Step::Propose(one);
            if let Some(done) = reducer.fails(&candidate)
                && done.events.len() < plan.events.len()
            {
                *plan = done;
                changed = true;
            }
        }
        index += count.max(1);
    }
    changed
}

/// Counts the proposals to the same node at the beginning, and returns the step that merges them.
fn at_once(events: &[TimedStep]) -> (usize, Option<Propose>) {
    let steps = events.iter().map_while(|event| match &event.step {
        Step::Propose(propose) => Some(propose),
        _ => None,
    });
    let Some(first) = steps.clone().next() else { return (0, None) };
    let steps = steps.take_while(|one| one.to == first.to);
    let many = steps.clone().map(|one| one.count.unwrap_or(1)).sum();
    let bytes = steps.clone().filter_map(|one| one.bytes).max();
    (steps.count(), Some(Propose { count: Some(many), bytes, ..first.clone() }))
}

/// Removes terms and numbers from deliveries that do not need them.
pub(crate) fn shorter_names(reducer: &mut Reducer, plan: &mut Plan) {
    for index in 0..plan.events.len() {
        let Some(Step::DeliverOne(one)) = plan.events.get(index).map(|event| event.step.clone()) else {
            continue;
        };
        let less = [
            DeliverOne { term: None, nth: None, ..one.clone() },
            DeliverOne { nth: None, ..one.clone() },
            DeliverOne { term: None, ..one.clone() },
        ];

        for less in less.into_iter().filter(|less| *less != one) {
            let mut candidate = plan.clone();
            candidate.events[index].step = Step::DeliverOne(less);
            if let Some(mut done) = reducer.fails(&candidate)
                && done.events.len() == plan.events.len()
            {
                keep_short_names(&mut done, &candidate);
                *plan = done;
                break;
            }
        }
    }
}

/// Restores short names: deliveries are logged with full names even where the candidate had less.
fn keep_short_names(done: &mut Plan, candidate: &Plan) {
    for (event, tried) in done.events.iter_mut().zip(&candidate.events) {
        if let Step::DeliverOne(one) = &mut event.step
            && let Step::DeliverOne(less) = &tried.step
            && (&one.from, &one.to, one.kind) == (&less.from, &less.to, less.kind)
        {
            one.term = less.term;
            one.nth = less.nth;
        }
    }
}

/// Returns simpler forms of a step, the simplest first.
fn simpler_than(step: &Step) -> Vec<Step> {
    match step {
        Step::DeliverOne(one) if one.copy => {
            vec![Step::DeliverOne(DeliverOne { copy: false, ..one.clone() })]
        }
        Step::Propose(propose) => {
            let less = [
                Propose { count: None, bytes: None, ..propose.clone() },
                Propose { bytes: None, ..propose.clone() },
            ];
            less.into_iter().filter(|less| less != propose).map(Step::Propose).collect()
        }

        Step::Crash(crash) if crash.keep.is_some() || crash.torn.is_some() => {
            vec![Step::Crash(Crash { keep: None, torn: None, ..crash.clone() })]
        }
        Step::Stall(stall) => [super::stalls::simpler(stall), fewer_targets(step)].concat(),
        // A site says more about the failure than a time does, and still fits after an edit.
        Step::CrashAt(_) | Step::KillAt(_) if step.site().is_some() => Vec::new(),
        Step::CrashAt(CrashAt { node, .. }) => vec![Step::Crash(Crash::of(node.clone()))],
        Step::KillAt(kill) => vec![Step::Kill(Nodes { nodes: kill.node.clone() })],
        Step::Shutdown(nodes) => vec![Step::Crash(Crash::of(nodes.nodes.clone()))],
        Step::Change(change) if change.changes.0.len() <= 1 => Vec::new(),
        Step::Change(change) => (0..change.changes.0.len())
            .map(|index| {
                let mut changes = change.changes.0.clone();
                changes.remove(index);
                Step::Change(seaworthy_scenario::Change { changes: MemberChanges(changes), ..change.clone() })
            })
            .collect(),
        step => fewer_targets(step),
    }
}

/// Returns the step with one target fewer in each of its lists.
fn fewer_targets(step: &Step) -> Vec<Step> {
    let mut own = step.clone();
    let lists: Vec<usize> = own
        .targets_mut()
        .into_iter()
        .map(|target| if let Target::List(items) = target { items.len() } else { 0 })
        .collect();
    let mut simpler = Vec::new();
    for (index, length) in lists.into_iter().enumerate().filter(|(_, length)| *length > 1) {
        for item in 0..length {
            let mut less = step.clone();
            if let Some(Target::List(items)) = less.targets_mut().into_iter().nth(index) {
                items.remove(item);
            }
            simpler.push(less);
        }
    }
    simpler
}
