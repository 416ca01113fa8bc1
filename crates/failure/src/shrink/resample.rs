//! Looks for shorter failures of the same kind, with fewer nodes, fewer steps or another seed. They are
//! faster to shrink, and their results are shorter.

use super::plan::Plan;
use super::reducer::Reducer;
use super::simplify::{header, nodes};
use super::{Recorded, Size, plan};
use seaworthy_record::violation::Property;
use seaworthy_runner::Limits;
use seaworthy_scenario::{Scenario, Seed};
use sim_core::{RandomStream, Span};

/// A run with its scenario and its number of events.
pub(super) struct FailingVariant {
    pub(super) events: u64,
    pub(super) scenario: Scenario,
    pub(super) run: Recorded,
}

/// Adds a run to the list of the shortest if it fails in the same way and belongs there. Among equals, the
/// first that was found comes first. Returns whether it was added.
fn keep(shortest: &mut Vec<FailingVariant>, reducer: &Reducer, scenario: Scenario, run: Recorded) -> bool {
    let events = run.size().events();
    let index = shortest.partition_point(|one| one.events <= events);
    let is_known = shortest.iter().any(|one| one.events == events && one.scenario.seed == scenario.seed);
    if index >= KEPT || is_known || reducer.found(&run.outcome).is_none() {
        return false;
    }
    shortest.insert(index, FailingVariant { events, scenario, run });
    shortest.truncate(KEPT);
    true
}

/// The number of runs to shrink: which of them gives the shortest result is random. Each further run improves
/// the odds, but costs another shrink.
const KEPT: usize = 5;

/// Returns the shortest other runs that fail in the same way, the shortest first. They must have less than
/// half of the events, or just fewer events for a liveness violation. `limits` bound each run.
pub(super) fn runs(
    reducer: &mut Reducer,
    scenario: &Scenario,
    limits: Limits,
    before: Size,
) -> Vec<FailingVariant> {
    let mut found: Vec<FailingVariant> = Vec::new();
    // A liveness violation needs few steps or none, because the check comes at the end.
    let worth = if reducer.property.needs_live_end() { 1 } else { 2 };
    let longest = before.events().div_ceil(worth);

    let mut idle = 0;
    for number in 0.. {
        // The longer the shortest run is, the longer the search goes on.
        let shortest = found.first().map_or(longest, |one| one.events);
        if shortest == 0 || idle >= 100 + 10 * shortest {
            break;
        }
        idle += 1;

        let draws = &mut RandomStream::new(scenario.seed.0, "again", number);
        // Shorter runs are most likely similar to those that are short already.
        let base = draws.index(2 * KEPT);
        let base = found.get(base).map_or(scenario, |one| &one.scenario);
        let other = drawn(base, reducer.property, draws);
        if !reducer.may_run(&other) {
            continue;
        }

        let Some(run) = reducer.record(&other, limits) else { break };
        if run.size().events() < longest && keep(&mut found, reducer, other, run) {
            idle = 0;
        }
    }
    found
}

/// Runs the same scenario with the liveness check after a 64th of the time, then a 32nd, and so on up to a
/// half. If the cluster is already stuck by then, the run is much shorter. Returns `None` if it is not, if
/// the run is short, or if the budget does not allow such runs.
pub(super) fn with_earlier_check(
    reducer: &mut Reducer,
    scenario: &Scenario,
    run: &Recorded,
) -> Option<(Scenario, Recorded)> {
    let violation = run.outcome.violation().filter(|found| found.property == Property::Convergence)?;
    if run.is_endless() || run.size().events() < 1_000 {
        return None;
    }

    // A livelock needs its whole limit. Other runs need not last much longer than the original.
    let longest = if scenario.events_max.is_some() { u64::MAX } else { 2 * run.outcome.stats.events + 1_000 };
    let limits = Limits { events_max: reducer.limits.events_max.min(longest) };
    let whole = plan::timed(scenario, &run.failed_run(violation));

    (1..=6).rev().find_map(|half| {
        let over = Span::from_nanos(whole.over.nanos() >> half);
        let mut plan = Plan { over, ..whole.clone() };
        plan.events.retain(|event| event.at < over);
        let other = plan.scenario();
        if !reducer.may_run(&other) {
            return None;
        }
        let run = reducer.record(&other, limits)?;
        reducer.found(&run.outcome).is_some().then_some((other, run))
    })
}

/// Draws a variant of the scenario, mostly with another seed and with fewer nodes and steps.
fn drawn(scenario: &Scenario, property: Property, draws: &mut RandomStream) -> Scenario {
    let mut plan = plan::written(scenario);
    let other = Seed(draws.bits());
    if !draws.one_in(4) {
        plan.header.seed = other;
    }
    if !property.needs_live_end() {
        plan.header.end = plan::over();
    }

    let count = draws.between(1, u64::from(scenario.nodes));
    while u64::from(plan.header.nodes) > count {
        let gone = draws.below(u64::from(plan.header.nodes));
        plan = nodes::without(&plan, u16::try_from(gone).expect("there are no more nodes"));
    }
    if draws.coin() {
        header::some(&mut plan.header, draws);
    }

    // Keep no steps, all of them, or a part.
    let quarters = draws.below(5);
    plan.keep_quarters(quarters, draws);
    if plan.scenario().check().is_err() {
        // Remove steps that refer to nodes that are gone.
        let header = plan.header.clone();
        plan.events
            .retain(|event| Scenario { steps: vec![event.step.clone()], ..header.clone() }.check().is_ok());
    }
    plan.scenario()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shrink::budget::SHARE;
    use seaworthy_record::violation::Violation;
    use seaworthy_scenario::{RaftOptions, Sleep, Step};
    use sim_core::{Span, Stamp, VirtualTime};

    /// Returns a scenario with three nodes and special settings in which nothing happens.
    fn scenario() -> Scenario {
        let text = r#"{ "name": "again", "nodes": 3, "down": [2], "raft": { "pre_vote": true, "check_quorum": true },
            "storage": { "torn": true }, "steps": [{ "sleep": "1s" }, { "crash": 0 }, { "crash": 1 }] }"#;
        Scenario::parse("again", text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)))
    }

    fn others() -> impl Iterator<Item = Scenario> {
        (0..200).map(|number| {
            drawn(&scenario(), Property::ElectionSafety, &mut RandomStream::new(1, "again", number))
        })
    }

    #[test]
    fn variants_are_never_larger_than_the_original() {
        let own = scenario();
        let raft = RaftOptions::default();
        assert!(others().any(|other| other.raft == own.raft) && others().any(|other| other.raft == raft));
        assert!(others().any(|other| other.down.is_empty() && other.storage == own.storage));
        assert!(others().any(|other| other.storage != own.storage));
        assert!((1..=3).all(|nodes| others().any(|other| other.nodes == nodes)));
        assert!((0..=3).all(|steps| others().any(|other| other.steps.len() == steps)));
        assert!(others().any(|other| other.seed == own.seed) && others().any(|other| other.seed != own.seed));
        assert!(others().all(|other| other.nodes <= 3 && other.steps.len() <= 3));
    }

    #[test]
    fn the_liveness_check_moves_to_the_earliest_time_at_which_it_fails() {
        // A leader answers within 100 ms, but no election finishes in that time.
        let asked = |steps: &str| {
            let end = r#"{ "live": { "within": "100ms" } }"#;
            let text = format!(r#"{{ "name": "dead", "nodes": 3, "steps": [{steps}], "end": {end} }}"#);
            let scenario = Scenario::parse("dead", &text).unwrap_or_else(|error| panic!("{error:?}"));
            let limits = Limits::default();
            let run = Recorded::run(&scenario, 1, limits).expect("no bug is named");
            let mut reducer =
                Reducer::new(&scenario, run.outcome.violation().expect("there is no leader"), limits);
            let found = with_earlier_check(&mut reducer, &scenario, &run);
            let over = |run: &Recorded| run.outcome.ending.expect("it reaches its end").at.nanos();
            let found = found.map(|(other, found)| (over(&found) * 64 / over(&run), other.steps.len()));
            (found, reducer.budget.runs)
        };
        let dies = |at: u64| {
            format!(
                r#"{{ "sleep": "{at}0s" }}, {{ "crash": "all" }}, {{ "sleep": "{}0s" }}, {{ "note": "over" }}"#,
                64 - at
            )
        };
        assert_eq!(asked(&dies(3)), (Some((4, 3)), 3), "it fails after 40 s, but not after 10 or 20");
        assert_eq!(asked(&dies(20)), (Some((32, 3)), 6));
        assert_eq!(asked(&dies(40)), (None, 6), "it does not fail in the first half");
        assert_eq!(asked(r#"{ "sleep": "1s" }, { "crash": "all" }"#), (None, 0), "a short run is skipped");
    }

    #[test]
    fn the_search_stays_within_its_budget_of_events() {
        let looked = |limits: Limits| {
            let never = Stamp { number: 0, at: VirtualTime::ZERO };
            let violation = Violation::new(Property::ElectionSafety, never, None, "never".into());
            let mut reducer = Reducer::new(&scenario(), &violation, limits);
            reducer.budget.allow(SHARE);
            let size = Size { deliveries: 1_000_000, externals: 0 };
            let mut long = scenario();
            long.steps[0] = Step::Sleep(Sleep::For(Span::from_secs(360_000)));
            assert!(runs(&mut reducer, &long, limits, size).is_empty());
            (reducer.budget.runs, reducer.budget.events)
        };
        // The next run might exceed the rest of the budget.
        let (replays, events) = looked(Limits { events_max: SHARE / 2 });
        assert!(replays > 0 && (SHARE / 2 + 1..=SHARE).contains(&events), "{replays} {events}");
        assert_eq!(looked(Limits { events_max: SHARE + 1 }), (0, 0));
    }
}
