//! Removes all similar events at once: of one kind, on one link, at one node or line. This is cheap when
//! there are many events.

use crate::shrink::plan::Plan;
use crate::shrink::reducer::Reducer;
use core::cmp::Reverse;
use seaworthy_scenario::Step;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;

/// Names the group that a step belongs to.
type GroupOf = fn(&Step) -> Option<String>;

const GROUPINGS: [GroupOf; 6] = [
    |step| Some(step.verb().to_string()),
    |step| if let Step::Stall(stall) = step { stall.at.0.first().cloned() } else { None },
    |step| receiver(step).map(|to| format!("to {to}")),
    |step| of_delivery(step, |one| one.kind.map(|kind| kind.name().to_string())),
    |step| of_delivery(step, |one| Some(format!("{}>{}", one.from, one.to))),
    |step| of_delivery(step, |one| Some(format!("{}>{} {}", one.from, one.to, one.kind?.name()))),
];

fn of_delivery(
    step: &Step,
    name: impl FnOnce(&seaworthy_scenario::DeliverOne) -> Option<String>,
) -> Option<String> {
    if let Step::DeliverOne(one) = step { name(one) } else { None }
}

fn receiver(step: &Step) -> Option<String> {
    match step {
        Step::DeliverOne(one) => Some(one.to.to_string()),
        Step::Tick(tick) => Some(tick.nodes.to_string()),
        _ => None,
    }
}

/// Removes whole groups as long as the scenario still fails, the largest first.
pub(crate) fn fewer(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let before = plan.events.len();
    for group_of in GROUPINGS {
        let mut groups: SmallMap<String, usize> = SmallMap::new();
        for name in plan.events.iter().filter_map(|event| group_of(&event.step)) {
            *groups.get_or_default(name) += 1;
        }
        let mut groups: Vec<(String, usize)> = groups.into_iter().collect();
        sort_by_key(&mut groups, |(_, count)| Reverse(*count));

        for (name, _) in groups {
            let mut candidate = plan.clone();
            candidate.events.retain(|event| group_of(&event.step).as_ref() != Some(&name));
            let is_shorter = candidate.events.len() < plan.events.len();
            if is_shorter && let Some(done) = reducer.fails(&candidate) {
                *plan = done;
            }
        }
    }
    plan.events.len() < before
}
