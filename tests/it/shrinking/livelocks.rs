//! Shrinks runs that make no progress or never end.

use super::*;

/// No event of these runs can be removed, but a small cluster with other initial disks fails with fewer.
#[test]
#[ignore = "slow"]
fn livelocks_shrink_to_a_small_cluster() {
    // An election by hand, after which every node ignores a node in a later term.
    let deliver = |to: u16, from: u16, kind: &str| {
        format!(
            r#"{{ "deliver_one": {{ "from": {from}, "to": {to}, "kind": "{kind}" }} }}, {{ "sleep": "1ms" }}"#
        )
    };
    let steps = [
        r#"{ "hold": "all" }, { "hold_timers": "all" }, { "campaign": 0 }, { "sleep": "1ms" }"#.to_string(),
        deliver(2, 0, "RequestVote"),
        deliver(0, 2, "RequestVoteResponse"),
        r#"{ "campaign": 2 }"#.to_string(),
    ];
    let text = format!(
        r#"{{ "name": "later", "nodes": 3, "mutation": "higher_term_not_sent", "raft": {{ "check_quorum": true }},
            "steps": [{}] }}"#,
        steps.join(", ")
    );
    let scenario = Scenario::parse("later", &text).unwrap_or_else(|error| panic!("{error:?}"));

    let seeds = (0..200).filter(|seed| {
        let outcome =
            Run::unchecked(&scenario).seed(*seed).limits(LIMITS).run().expect("the build has the bug");
        outcome.violation().is_some_and(|found| found.property == Property::Convergence)
    });
    let results: Vec<Shrunk> = seeds.take(3).map(|seed| shrunk(&scenario, seed)).collect();
    assert!(!results.is_empty());
    for result in results {
        assert!(
            result.size.events() <= 2 && result.is_minimal,
            "{:?}\n{}",
            result.size,
            result.scenario.to_json()
        );
        assert!(fails_like(&result.scenario, &result), "it fails for the whole liveness check");
    }
}

/// The original run needed many events to get into the livelock. With the right initial disks, the lowest
/// limit is enough.
#[test]
#[ignore = "slow"]
fn livelocks_caused_by_disks_get_the_lowest_event_limit() {
    let (mut scenario, outcome) = first_failure_in("snapshot_never_done", 2, 5..=5);
    // The snapshot goes back and forth until the events run out.
    scenario.end = End::Live(Live { within: Some(Span::from_secs(3_600)), ..Live::default() });
    let result = shrunk(&scenario, outcome.seed);
    assert_eq!(result.scenario.events_max, Some(20_000), "{}", result.scenario.to_text());
}

/// If the disks alone cause the livelock, the minimal reproduction has initial disks and no steps.
#[test]
#[ignore = "slow"]
fn livelocks_caused_by_disks_have_no_steps() {
    let shrink_failure = |bug: &str, (scenario, outcome): (Scenario, Outcome)| {
        assert_eq!(outcome.violation().map(|found| found.property), Some(Property::Convergence), "{bug}");
        let result = shrunk(&scenario, outcome.seed);
        assert_eq!(shrunk(&scenario, outcome.seed), result, "{bug}: shrinking is deterministic");
        assert!(fails_like(&result.scenario, &result) && result.is_minimal, "{bug}");
        result
    };

    let Shrunk { scenario, size, .. } =
        shrink_failure("pre_vote_not_refused", saved_failure("pre_vote_not_refused"));
    assert_eq!((scenario.steps.len(), scenario.nodes), (0, 2));
    let entries: usize = scenario.initial.values().map(|state| state.log.len()).sum();
    assert_eq!((size.deliveries, size.externals), (0, entries as u64));
    let terms: Vec<u64> = scenario.initial.values().map(|state| state.current_term()).collect();
    assert!(terms.iter().max() <= Some(&3) && entries <= 2, "{:?}", scenario.initial);

    let again = shrunk(&scenario, scenario.seed.0);
    assert_eq!(
        (&again.scenario.initial, again.scenario.steps.len(), again.size),
        (&scenario.initial, 0, size)
    );
    for key in scenario.initial.keys() {
        let mut shorter = scenario.clone();
        shorter.initial.remove(key);
        let outcome = Run::unchecked(&shorter)
            .seed(shorter.seed.0)
            .limits(LIMITS)
            .run()
            .expect("the build has the bug");
        assert_eq!(outcome.violation(), None, "the disk of node {key} is not needed");
    }

    // The example has initial disks and steps. The steps are replaced by the disks that they leave.
    let is_example = |path: &std::path::Path| path.ends_with("mutations/pre_vote_not_refused.json");
    let (_, example) =
        example_scenarios().into_iter().find(|(path, _)| is_example(path)).expect("there is one");
    assert!(!example.initial.is_empty());
    let result = shrunk(&example, example.seed.0).scenario;
    assert!(result.steps.is_empty() && !result.initial.is_empty(), "{result:?}");

    // Snapshots and logs are shortened too.
    let Shrunk { scenario, size, .. } =
        shrink_failure("snapshot_not_sent", first_failure_in("snapshot_not_sent", 7, 3..));
    assert!(scenario.steps.is_empty() && size.events() <= 4, "{:?}", scenario.initial);

    // With little time for the liveness check, some seeds fail even without the bug.
    let log: Vec<&str> = vec![r#"{ "term": 1, "command": "a" }"#; 4];
    let initial = format!(r#""initial": {{ "0": {{ "log": [{}] }} }}"#, log.join(", "));
    for within in [300, 350, 400, 450] {
        let end = format!(r#""end": {{ "live": {{ "within": "{within}ms" }} }}"#);
        let text = format!(
            r#"{{ "name": "w", "nodes": 3, "mutation": "rejections_ignored", {initial}, "steps": [], {end} }}"#
        );
        let scenario = Scenario::parse("w", &text).unwrap_or_else(|error| panic!("{error:?}"));
        for seed in [0, 6, 10, 11] {
            let Some(result) = shrink(&scenario, seed, LIMITS).expect("the build has the bug") else {
                continue;
            };
            let passes = |scenario: &Scenario, seed: u64| {
                let correct = Scenario { mutation: None, expect: Expect::Pass, ..scenario.clone() };
                Run::unchecked(&correct)
                    .seed(seed)
                    .limits(LIMITS)
                    .run()
                    .expect("no bug is named")
                    .violation()
                    .is_none()
            };
            assert!(
                !passes(&scenario, seed) || passes(&result.scenario, result.scenario.seed.0),
                "{within} ms, seed {seed}: {:?}",
                result.scenario
            );
        }
    }
}

#[test]
fn livelocks_are_shrunk_within_the_budget() {
    let (_, example) = example_scenarios()
        .into_iter()
        .find(|(_, scenario)| scenario.mutation.as_deref() == Some("leader_not_heard"))
        .expect("every bug has an example scenario");
    let result = shrunk(&example, example.seed.0);
    assert_eq!(result.outcome.violation().map(|found| found.property), Some(Property::Convergence));
    assert!(result.replays <= REPLAYS_MAX + 2, "{}", result.replays);
}

/// These runs hit the event limit before their steps are done.
#[test]
fn livelocks_are_shrunk_with_and_without_a_liveness_check() {
    for end in [r#"{ "live": {} }"#, r#"{ "stop": "nobody waits for it" }"#] {
        let text = format!(
            r#"{{ "name": "long", "nodes": 3, "steps": [{{ "crash": 0 }}, {{ "sleep": "90s" }}], "end": {end} }}"#
        );
        let scenario =
            Scenario::parse("long", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
        let limits = Limits { events_max: 400 };
        let result = shrink(&scenario, 1, limits).expect("no bug is named").expect("it fails");
        assert_eq!(
            result.outcome.violation().map(|found| found.property),
            Some(Property::Convergence),
            "{end}"
        );
        assert!(result.scenario.steps.len() <= 2, "{}", result.scenario.to_text());
        assert_eq!(result.scenario.events_max, Some(400), "the file gives the same run");
    }
}

/// Shrinks a run that exceeds `events_max` events.
fn shrink_livelock(text: &str, events_max: u64) -> Shrunk {
    let scenario =
        Scenario::parse("storm", text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let limits = Limits { events_max };
    let result = shrink(&scenario, 1, limits).expect("no bug is named").expect("it fails");
    let again = Run::unchecked(&result.scenario).seed(result.scenario.seed.0).run().expect("no bug");
    assert_eq!(again, result.outcome, "the file gives the same run");
    assert_eq!(again.stats.events, result.scenario.events_max.expect("the file has an event limit"));
    result
}

/// The heartbeats are ten times too frequent. The event limit saves users from waiting for the end of the
/// run.
#[test]
#[ignore = "slow"]
fn livelock_reproductions_keep_their_cause_and_get_an_event_limit() {
    let text = r#"{ "name": "storm", "nodes": 3, "raft": { "heartbeat": "5ms", "pre_vote": true },
        "steps": [{ "crash": 0 }, { "sleep": "900s" }, { "restart": 0 }, { "sleep": "900s" }] }"#;
    let found = shrink_livelock(text, 150_000);
    let result = &found.scenario;
    assert!(found.is_minimal, "{}", result.to_text());
    assert_eq!(result.events_max, Some(20_000), "{}", result.to_text());
    assert_eq!(result.raft.heartbeat, Span::from_millis(5), "{}", result.to_text());
    assert_eq!(found.outcome.ending, None, "like the original run, it does not finish its steps");
    assert!(!result.raft.pre_vote && result.steps.len() <= 2, "{}", result.to_text());
    assert_eq!(shrink_livelock(text, 150_000), found, "shrinking is deterministic");
}

/// A tenth of the event limit is not enough here, because the cluster is idle at first.
#[test]
#[ignore = "slow"]
fn late_livelocks_keep_the_whole_event_limit() {
    let text = r#"{ "name": "late", "nodes": 3, "steps": [{ "sleep": "900s" }],
        "workload": { "clients": 9, "operations": 1000000, "think": ["0ms", "0ms"], "start": "160s" } }"#;
    let result = shrink_livelock(text, 60_000).scenario;
    assert_eq!(result.events_max, Some(60_000), "{}", result.to_text());
    assert!(result.workload.is_some(), "{}", result.to_text());
}

/// A candidate is no livelock if it is busy only during the liveness check, or ends in twice the time. If no
/// candidate with a low limit is left, the whole limit is tried, with its own budget.
#[test]
#[ignore = "slow"]
fn livelocks_that_fit_no_lower_limit_keep_the_whole_one() {
    for (text, limit) in [
        (
            r#"{ "name": "busy", "nodes": 3, "steps": [{ "sleep": "1000s" }], "workload": { "clients": 8 } }"#,
            40_000,
        ),
        (
            r#"{ "name": "late", "nodes": 3, "raft": { "heartbeat": "200ms", "election_timeout": ["2s", "3s"] },
            "steps": [{ "sleep": "10s" }, { "repeat": { "times": 1000, "steps": [{ "propose": "x" }, { "sleep": "1ms" }] } },
                { "sleep": "1000s" }], "end": { "stop": "nobody is asked to live" } }"#,
            2_000,
        ),
    ] {
        let result = shrink_livelock(text, limit);
        assert_eq!(result.outcome.ending, None, "{}", result.scenario.to_text());
        assert!(result.scenario.events_max.is_some_and(|own| own <= limit));
    }
}

/// A scenario may lower the limit of the caller, and raise the default.
#[test]
fn scenarios_may_set_their_own_event_limit() {
    let mut scenario =
        Scenario::parse("long", r#"{ "name": "long", "nodes": 3, "steps": [{ "sleep": "60s" }] }"#)
            .unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let events = |scenario: &Scenario, limits| {
        let outcome = Run::unchecked(scenario).seed(1).limits(limits).run().expect("no bug is named");
        (outcome.stats.events, outcome.violation().map(|found| found.property))
    };
    let (whole, violation) = events(&scenario, Limits::of(&scenario));
    assert!(whole > 1_000 && violation.is_none(), "{whole}");
    assert_eq!(Limits::of(&scenario), Limits::default());
    scenario.events_max = Some(500);
    let livelock = (500, Some(Property::Convergence));
    assert_eq!(events(&scenario, Limits::default()), livelock);
    assert_eq!(events(&scenario, Limits { events_max: 400 }), (400, Some(Property::Convergence)));
    scenario.events_max = Some(60_000_000);
    assert_eq!(Limits::of(&scenario), Limits { events_max: 60_000_000 });
    assert_eq!(events(&scenario, Limits::of(&scenario)), (whole, None));
}
