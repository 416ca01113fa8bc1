//! Tests of what the targeted search learns from records, and of what it keeps and reports.

use crate::trials::points::{InjectionPoint, Kind, Sighting, VISITS_MAX};
use crate::trials::{InjectionPoints, ObservedRun, Reach, Trial, TrialPlanner};
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::record::{FileAction, FileOperation, Hash64, ProgramNote, Record};
use seaworthy_runner::Run;
use seaworthy_scenario::{Scenario, Seed};
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::sync::LazyLock;

fn noted(node: u16, note: ProgramNote) -> Record {
    Record::Noted { process: ProcessId(node), note: note.into() }
}

pub(super) fn file(node: u16, action: FileAction, path: &str) -> Record {
    noted(node, ProgramNote::File(FileOperation::new(1, action, path)))
}

pub(super) fn printed(node: u16, line: &str) -> Record {
    noted(node, ProgramNote::Printed(line.into()))
}

fn sync(node: u16) -> Record {
    file(node, FileAction::Sync, "/log")
}

/// Shows a passing run, each of whose steps takes 100ns. Each record has its step and its time in that step.
pub(super) fn observed<T>(
    scenario: &Scenario,
    records: &[(usize, u64, Record)],
    observe: impl FnOnce(ObservedRun<'_>) -> T,
) -> T {
    static PASSED: LazyLock<Outcome> = LazyLock::new(|| Run::new(&Scenario::new("passes", 1)).run().unwrap());

    let stamp = |number: usize, step: usize, nanos| Stamp {
        number: number as u64,
        at: VirtualTime::from_nanos(100 * step as u64 + nanos),
    };
    let start = |step| stamp(records.partition_point(|record| record.0 < step), step, 0);
    let numbered = (1..).zip(records);
    observe(ObservedRun {
        scenario,
        outcome: &Outcome { seed: scenario.seed.0, ..PASSED.clone() },
        records: &Vec::from_iter(
            numbered.map(|(number, (step, nanos, record))| (stamp(number, *step, *nanos), record.clone())),
        ),
        step_starts: &Vec::from_iter((0..=scenario.steps.len()).map(start)),
    })
}

fn scenario(steps: &str) -> Scenario {
    let mut scenario = Scenario::new("observed", 3);
    scenario.steps = serde_json::from_str(&format!("[{steps}]")).unwrap();
    scenario
}

const SLEEP: &str = r#"{ "sleep": "100ns" }"#;

fn points(scenario: &Scenario, records: &[(usize, u64, Record)]) -> Vec<InjectionPoint> {
    observed(scenario, records, TrialPlanner::points_of).all.into_values().collect()
}

#[test]
fn a_trial_returns_only_to_a_visit_at_which_the_steps_can_be_cut() {
    let line = || printed(1, "ready");
    for (step, nanos, record, expected) in [
        (SLEEP, 40, line(), Some((0, 40))),
        (SLEEP, 0, line(), Some((0, 1))),
        (SLEEP, 40, sync(1), Some((0, 39))),
        (r#"{ "shutdown": 1 }"#, 40, sync(1), Some((0, 0))),
        (r#"{ "shutdown": 1 }"#, 40, line(), None),
        (r#"{ "shutdown": 1 }"#, 100, line(), Some((1, 0))),
        (r#"{ "await_service": 1 }"#, 40, sync(1), None),
    ] {
        let points = points(&scenario(step), &[(0, nanos, record)]);
        let place = points[0].sightings.first().map(|it| (it.place.step, it.place.offset.nanos()));
        assert_eq!(place, expected, "{step} {nanos}");
    }
}

#[test]
fn a_parent_has_passed_within_the_model_and_has_finished_its_bootstrap() {
    let start = r#"{ "start_clients": {} }"#;
    for (first, during_bootstrap, verdict, expected) in [
        (SLEEP, false, Verdict::Passed, 1),
        (SLEEP, false, Verdict::Undecided, 0),
        (r#"{ "wipe": 2 }"#, false, Verdict::Passed, 0),
        (SLEEP, true, Verdict::Passed, 0),
        (start, true, Verdict::Passed, 1),
    ] {
        let mut scenario = scenario(&format!("{first}, {SLEEP}"));
        scenario.program.while_forming = during_bootstrap;
        let points = observed(&scenario, &[(1, 5, sync(0))], |run| {
            TrialPlanner::points_of(ObservedRun {
                outcome: &Outcome { verdict, ..run.outcome.clone() },
                ..run
            })
        });
        let sightings = Vec::from_iter(points.all.values().map(|point| point.sightings.len()));
        assert_eq!(sightings, [expected], "{first} {during_bootstrap} {verdict:?}");
    }
}

#[test]
fn a_site_counts_the_visits_of_nodes_and_only_the_faults_that_hit_it() {
    let crash = |node, operation| Record::Crashed {
        process: ProcessId(node),
        writes_lost: 0,
        synced_lost: 0,
        operation,
    };
    let error = noted(0, ProgramNote::FileFailed(FileOperation::new(1, FileAction::Sync, "/log")));
    for (second, expected) in [
        (sync(1), (2, false, false)),
        (sync(3), (1, false, false)),
        (crash(0, Some(1)), (1, true, false)),
        (crash(0, Some(2)), (1, false, false)),
        (crash(0, None), (1, false, false)),
        (crash(1, Some(1)), (1, false, false)),
        (error, (1, false, true)),
    ] {
        let site = points(&scenario(SLEEP), &[(0, 1, sync(0)), (0, 2, second.clone())]).remove(0);
        assert_eq!((site.visits, site.has_crash, site.has_error), expected, "{second:?}");
    }
}

#[test]
fn a_run_costs_its_system_calls_its_restarts_and_a_copy_of_each_node() {
    let calls = noted(0, ProgramNote::SystemCalls { count: 7, hash: Hash64(0), observed: Vec::new() });
    let restart = Record::Booted { process: ProcessId(0), life: 2 };
    let records = [(0, 1, calls.clone()), (0, 2, sync(0)), (0, 3, restart), (0, 4, calls)];
    let points = observed(&scenario(SLEEP), &records, TrialPlanner::points_of);
    assert_eq!(points.random_cost, 2 * 7 + 4 * 500);
    assert_eq!(points.all.values().next().unwrap().sightings[0].cost, 7);
}

fn sighting(parent: &str, cost: u64) -> Sighting {
    let parent = parent.parse::<Trial>().unwrap();
    Sighting { seed: Seed(0), parent, place: "1,0,0".parse().unwrap(), cost }
}

fn only(name: &str, point: InjectionPoint) -> InjectionPoints {
    InjectionPoints { all: [(name.to_string(), point)].into(), ..InjectionPoints::default() }
}

fn site() -> InjectionPoint {
    InjectionPoint { kind: Kind::Site, ..InjectionPoint::default() }
}

#[test]
fn an_injection_point_keeps_its_faults_its_cheapest_sighting_and_the_latest_ones() {
    for (first_cost, expected) in [(1, [1, 4, 5, 6]), (9, [2, 4, 5, 6])] {
        let sightings = vec![sighting("restart", first_cost)];
        let mut all = only("site", InjectionPoint { has_crash: true, has_error: true, sightings, ..site() });
        for cost in 2..=6 {
            let sightings = vec![sighting("restart", cost)];
            all.merge(&only("site", InjectionPoint { failures: 1, skips: 2, sightings, ..site() }));
        }

        let point = &all.all["site"];
        assert_eq!(Vec::from_iter(point.sightings.iter().map(|it| it.cost)), expected);
        assert_eq!((point.has_crash, point.has_error, point.failures, point.skips), (true, true, 5, 10));
    }
}

#[test]
fn a_chunk_stores_only_what_adds_to_the_known_injection_points() {
    let seen = |parents: &[&str]| InjectionPoint {
        sightings: parents.iter().map(|parent| sighting(parent, 0)).collect(),
        ..site()
    };
    let visited = |visits| InjectionPoint { visits, ..site() };
    let faults = |has_crash, has_error| InjectionPoint { has_crash, has_error, ..site() };
    let parents = ["random", "restart", "restart+kill,0,1,0,0"];

    for (known, found, expected) in [
        (visited(VISITS_MAX - 2), visited(5), Some(visited(2))),
        (visited(VISITS_MAX), visited(5), None),
        (faults(true, false), faults(true, true), Some(faults(false, true))),
        (faults(false, true), faults(true, true), Some(faults(true, false))),
        (seen(&["random"]), seen(&parents), Some(seen(&parents))),
        (seen(&["random", "random"]), seen(&parents), Some(seen(&["restart"]))),
    ] {
        let mut news = only("site", found);
        news.retain_news(&only("site", known));
        assert_eq!(news.all.remove("site"), expected);
    }
}

#[test]
fn the_reach_lists_what_was_not_tried_and_has_a_trend_from_four_chunks_with_trials() {
    let tried = |skips| InjectionPoint {
        kind: Kind::Stage,
        tries: [("kill".into(), 2)].into(),
        skips,
        ..InjectionPoint::default()
    };
    let chunks = [
        ("crashed", InjectionPoint { has_crash: true, ..site() }, 1),
        ("failed", InjectionPoint { has_error: true, ..site() }, 1),
        ("tried", tried(1), 1),
        ("skipped", tried(2), 1),
        ("untouched", site(), 0),
    ]
    .map(|(name, point, targeted_cost)| InjectionPoints { targeted_cost, ..only(name, point) });

    let reach = Reach::of(&chunks.each_ref());
    assert_eq!(reach.sites_without_crash, ["failed", "untouched"]);
    assert_eq!(reach.sites_without_error, ["crashed", "untouched"]);
    assert_eq!(reach.untried_points, ["skipped"]);
    assert_eq!((reach.sites, reach.other_points, reach.new_in_last_quarter), (3, 2, Some(2)));
    assert_eq!(Reach::of(&chunks.each_ref()[1..]).new_in_last_quarter, None);

    let sites = reach.untried_sites();
    assert!(sites.iter().map(|line| line.rsplit(' ').next().unwrap()).eq(["untouched", "failed", "crashed"]));
    assert_eq!([0, 1, 3].map(|sites_max| reach.lines(sites_max, "").len()), [3, 4, 5]);
}
