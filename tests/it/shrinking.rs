//! Shrinking finds a minimal reproduction that fails in the same way.

use crate::support::example_scenarios;
use seaworthy::capsule::{Answer, Capsule};
use seaworthy::execute::{Limits, Manner, Nearest, Outcome, run, run_logged};
use seaworthy::fuzz::{LIMITS, draw, run_seed};
use seaworthy::scenario::{End, Expect, Live, Scenario, Step};
use seaworthy::shrink::{REPLAYS_MAX, Shrunk, shrink};
use seaworthy::violation::Property;
use sim_core::Span;
use std::ops::RangeBounds;

/// Injected bugs that are found quickly and violate different properties, from votes and logs to sessions and liveness.
const BUGS: [&str; 12] = [
    "vote_not_persisted",
    "term_not_persisted_on_step_down",
    "up_to_date_by_index_only",
    "prior_term_commit_by_counting",
    "truncate_on_any_append",
    "commit_goes_back",
    "far_commit_panics",
    "follower_reads_alone",
    "change_before_own_commit",
    "retry_applied",
    "recovery_drops_last_entry",
    "pre_vote_not_refused",
];

/// Returns the first random run that fails with the bug.
fn first_failure(bug: &str) -> (Scenario, Outcome) {
    first_failure_in(bug, 7, 1..)
}

/// Returns the first failing run of a campaign, among clusters of the given sizes.
fn first_failure_in(bug: &str, campaign: u64, nodes: impl RangeBounds<u16>) -> (Scenario, Outcome) {
    let seeds = (0..2_000).map(|index| run_seed(campaign, index));
    let drawn = seeds.map(|seed| (seed, draw(seed))).filter(|(_, drawn)| nodes.contains(&drawn.nodes));
    let drawn = drawn.map(|(seed, drawn)| {
        let scenario = Scenario { mutation: Some(bug.to_string()), ..drawn };
        let outcome = run(&scenario, seed, LIMITS, ()).expect("the build has the bug").0;
        (scenario, outcome)
    });
    drawn
        .into_iter()
        .find(|(_, outcome)| outcome.violation().is_some())
        .expect("one of the first 2,000 runs fails")
}

fn shrunk(scenario: &Scenario, seed: u64) -> Shrunk {
    shrink(scenario, seed, LIMITS).expect("the build has the bug").expect("the run fails")
}

/// Returns whether a scenario fails like the minimal reproduction, executed exactly or approximately.
fn fails_like(scenario: &Scenario, result: &Shrunk) -> bool {
    let scenario = Scenario { expect: Expect::Pass, ..scenario.clone() };
    let expected = result.outcome.violation().expect("a minimal reproduction fails");
    let manners = [Manner::ToTheLetter, Manner::AsNear(Nearest::Oldest), Manner::AsNear(Nearest::Newest)];
    manners.into_iter().any(|manner| {
        let (outcome, (), _) =
            run_logged(&scenario, scenario.seed.0, LIMITS, (), manner).expect("the build has the bug");
        let same = |found: &seaworthy::violation::Violation| {
            found.property == expected.property && found.signature() == expected.signature()
        };
        outcome.violation().is_some_and(same)
    })
}

/// Returns the scenario without each of its events in turn. Sleeps and the initial holds are no events.
fn without_one_event(scenario: &Scenario) -> impl Iterator<Item = (Step, Scenario)> + '_ {
    (0..scenario.steps.len()).filter_map(|place| {
        let mut shorter = scenario.clone();
        let step = shorter.steps.remove(place);
        let is_event = !matches!(step, Step::Sleep(_) | Step::Hold(_) | Step::HoldTimers(_));
        is_event.then_some((step, shorter))
    })
}

#[test]
fn reproductions_fail_in_the_same_way_and_need_every_event() {
    for bug in BUGS {
        let (scenario, outcome) = first_failure(bug);
        let violation = outcome.violation().expect("it failed");
        let result = shrunk(&scenario, outcome.seed);
        let found = result.outcome.violation().expect("a minimal reproduction fails");
        assert_eq!(found.property, violation.property, "{bug}");
        assert_eq!(found.signature(), violation.signature(), "{bug}");

        let read = Scenario::parse(bug, &result.scenario.to_text()).expect("it can be read");
        assert_eq!(read, result.scenario, "{bug}: the file is complete");
        let again = run(&read, read.seed.0, LIMITS, ()).expect("the build has the bug").0;
        assert_eq!((again.digest, again.records), (result.outcome.digest, result.outcome.records), "{bug}");
        assert!(again.verdict.as_expected(), "{bug}: the scenario expects the violation");
        let fixed = Scenario { mutation: None, ..read };
        let correct = run(&fixed, fixed.seed.0, LIMITS, ()).expect("no bug is named").0;
        assert_ne!(correct.violation().map(|found| found.property), Some(violation.property), "{bug}");

        assert!(result.size.events() <= result.before.events(), "{bug}");
        assert!(result.size.externals <= 12, "{bug}: {:?}", result.size);
        assert!(result.size.events() <= 30, "{bug}: {:?}", result.size);
        assert!(result.is_minimal, "{bug}: the budget ran out");
        for (step, shorter) in without_one_event(&result.scenario) {
            assert!(!fails_like(&shorter, &result), "{bug}: {step:?} is not needed");
        }
    }
}

#[test]
fn unneeded_clients_groups_and_nodes_are_removed() {
    let shrink_first = |bug: &str| {
        let (scenario, outcome) = first_failure(bug);
        shrunk(&scenario, outcome.seed)
    };
    let reads = shrink_first("follower_reads_alone");
    assert_eq!(reads.scenario.workload, None, "steps replace the workload");
    assert!(reads.scenario.nodes <= 3 && reads.size.events() <= 12, "{}", reads.scenario.to_text());
    let far = shrink_first("far_commit_panics");
    assert!(far.before.events() > 300 && far.size.events() <= 16, "{}", far.scenario.to_text());
    assert!(far.scenario.nodes <= 4, "one node takes over the work of another: {}", far.scenario.to_text());
    let (_, example) = example_scenarios()
        .into_iter()
        .find(|(_, scenario)| scenario.mutation.as_deref() == Some("joint_is_new"))
        .expect("every bug has an example scenario");
    let joint = shrunk(&example, example.seed.0);
    assert!(joint.size.events() <= 12, "{}", joint.scenario.to_text());
}

/// Shrinks the scenario in `text`.
fn shrink_text(text: &str) -> Shrunk {
    let scenario = Scenario::parse("told", text).unwrap_or_else(|error| panic!("{error:?}"));
    shrunk(&scenario, scenario.seed.0)
}

#[test]
fn proposals_to_one_node_are_merged() {
    let result = shrink_text(
        r#"{ "name": "many", "nodes": 1, "raft": { "snapshot_after": 10 }, "mutation": "compacted_beyond_snapshot",
            "steps": [{ "hold": "all" }, { "hold_timers": "all" }, { "campaign": 0 }, { "sleep": "2ms" },
                { "propose": { "to": 0, "command": "a" } }, { "propose": { "to": 0, "command": "b" } },
                { "propose": { "to": 0, "command": "c" } }, { "propose": { "to": 0, "command": "d" } },
                { "propose": { "to": 0, "command": "e", "count": 5 } }, { "propose": { "to": 0, "command": "f" } },
                { "propose": { "to": 0, "command": "g" } }, { "sleep": "5ms" }, { "compact": 0 }],
            "end": { "stop": "it is cut off" } }"#,
    );
    assert!(result.size.events() <= 3, "{}", result.scenario.to_text());
}

#[test]
fn voters_settings_and_the_liveness_check_are_simplified() {
    let result = shrink_text(
        r#"{ "name": "low", "nodes": 2, "members": { "voters": [0] }, "raft": { "snapshot_after": 5 },
            "mutation": "members_not_installed",
            "steps": [{ "hold": "all" }, { "hold_timers": "all" }, { "campaign": 0 }, { "sleep": "2ms" },
                { "propose": { "to": 0, "command": "x", "count": 8 } }, { "sleep": "2ms" },
                { "change": { "to": 0, "changes": "+1" } },
                { "deliver_one": { "from": 0, "to": 1, "kind": "AppendEntries" } }, { "sleep": "2ms" },
                { "deliver_one": { "from": 1, "to": 0, "kind": "AppendEntriesResponse" } },
                { "deliver_one": { "from": 0, "to": 1, "kind": "InstallSnapshot" } }],
            "end": { "stop": "it has the snapshot" } }"#,
    );
    assert!(
        result.scenario.raft.snapshot_after.is_some_and(|after| after < 5),
        "{}",
        result.scenario.to_text()
    );

    let (_, example) = example_scenarios()
        .into_iter()
        .find(|(_, scenario)| scenario.mutation.as_deref() == Some("truncate_on_any_append"))
        .expect("every bug has an example scenario");
    let alone = shrunk(&example, example.seed.0);
    let voters = alone.scenario.members.as_ref().map(|members| members.voters.len());
    assert!(voters == Some(1) && alone.size.events() <= 9, "{}", alone.scenario.to_text());

    let chain = shrink_text(
        r#"{ "name": "asked", "nodes": 5, "raft": { "check_quorum": true }, "mutation": "later_term_not_told",
            "seed": "0xaf22affe66de6694",
            "steps": [{ "hold": "all" }, { "hold_timers": "all" }, { "sleep": "1ms" },
                { "tick": { "nodes": 3, "timer": "election" } }, { "sleep": "1ms" },
                { "deliver_one": { "from": 3, "to": 4, "kind": "RequestVote" } }, { "sleep": "1ms" },
                { "deliver_one": { "from": 4, "to": 3, "kind": "RequestVoteResponse" } },
                { "deliver_one": { "from": 3, "to": 0, "kind": "RequestVote" } }, { "sleep": "1ms" },
                { "deliver_one": { "from": 0, "to": 3, "kind": "RequestVoteResponse" } },
                { "campaign": 4 }, { "sleep": "1ms" }],
            "end": { "live": { "core": { "quorum": { "connectivity": "chain" } } } } }"#,
    );
    assert_eq!(chain.scenario.end, End::Live(Live::default()), "{}", chain.scenario.to_text());
}

/// If the final disks are enough to fail with some seed, they become the initial disks, and all steps go.
#[test]
fn steps_are_replaced_by_the_disks_that_they_leave() {
    let result = shrink_text(
        r#"{ "name": "later", "nodes": 3, "raft": { "check_quorum": true }, "mutation": "later_term_not_told",
            "seed": "0x6c54ef0f8cabcb11", "storage": { "write": { "uniform": ["0ms", "24ms"] } },
            "steps": [{ "hold": "all" }, { "hold_timers": "all" }, { "sleep": "2ms" },
                { "tick": { "nodes": 1, "timer": "election" } }, { "sleep": "2ms" },
                { "deliver_one": { "from": 1, "to": 0, "kind": "RequestVote" } }, { "campaign": 0 }],
            "end": { "live": {} } }"#,
    );
    assert_eq!(result.size.events(), 0, "{}", result.scenario.to_text());
}

/// No event of these runs can be removed, but a small cluster with other initial disks fails with fewer.
#[test]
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
        r#"{{ "name": "later", "nodes": 3, "mutation": "later_term_not_told", "raft": {{ "check_quorum": true }},
            "steps": [{}] }}"#,
        steps.join(", ")
    );
    let scenario = Scenario::parse("later", &text).unwrap_or_else(|error| panic!("{error:?}"));
    let seeds = (0..200).filter(|seed| {
        let outcome = run(&scenario, *seed, LIMITS, ()).expect("the build has the bug").0;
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

#[test]
fn shrinking_is_deterministic() {
    for bug in ["truncate_on_any_append", "pre_vote_not_refused"] {
        let (scenario, outcome) = first_failure(bug);
        let (one, two) = (shrunk(&scenario, outcome.seed), shrunk(&scenario, outcome.seed));
        assert_eq!(one.scenario.to_text(), two.scenario.to_text(), "{bug}");
        assert_eq!(one, two, "{bug}");
    }
}

#[test]
fn shrinking_again_never_adds_events() {
    for bug in ["up_to_date_by_index_only", "follower_reads_alone"] {
        let (scenario, outcome) = first_failure(bug);
        let once = shrunk(&scenario, outcome.seed);
        let twice = shrunk(&once.scenario, once.scenario.seed.0);
        assert!(twice.size <= once.size, "{bug}: {:?}, then {:?}", once.size, twice.size);
    }
}

/// The same bug fails sooner in another random run, which has its own seed.
#[test]
fn reproductions_may_use_a_smaller_cluster_and_another_seed() {
    let (scenario, outcome) = first_failure_in("leader_drops_uncommitted", 7, 5..);
    let result = shrunk(&scenario, outcome.seed);
    assert!(result.before.events() > 60, "{:?}", result.before);
    assert!(
        result.scenario.nodes < scenario.nodes && result.size.events() <= 8,
        "{}",
        result.scenario.to_text()
    );
    assert_ne!(result.scenario.seed.0, outcome.seed, "{}", result.scenario.to_text());
    assert_eq!(result.outcome.seed, result.scenario.seed.0);

    let capsule = Capsule::of(&scenario, &outcome, LIMITS).expect("the build has the bug");
    let mut capsule = capsule.expect("it failed");
    assert!(capsule.shrink().expect("the build has the bug"));
    let kept = capsule.story.as_ref().map(|kept| kept.scenario.clone());
    assert_eq!(kept, Some(result.scenario), "the capsule has it");
    let replayed = capsule.replay().expect("the build has the bug");
    assert_eq!(replayed.answer, Answer::Reproduced, "each by its own seed");
}

/// The first result needs all of its 123 events. Another run with the same elections needs 17.
#[test]
fn long_reproductions_are_randomized_again() {
    let (scenario, outcome) = first_failure_in("commit_not_capped", 6, 5..=5);
    let result = shrunk(&scenario, outcome.seed);
    assert!(result.size.events() <= 17, "{:?}\n{}", result.size, result.scenario.to_text());
    assert!(fails_like(&result.scenario, &result));
}

/// The original run needed many events to get into the livelock. With the right initial disks, the lowest limit is enough.
#[test]
fn livelocks_caused_by_disks_get_the_lowest_event_limit() {
    let (mut scenario, outcome) = first_failure_in("snapshot_never_done", 2, 5..=5);
    // The snapshot goes back and forth until the events run out.
    scenario.end = End::Live(Live { within: Some(Span::from_secs(3_600)), ..Live::default() });
    let result = shrunk(&scenario, outcome.seed);
    assert_eq!(result.scenario.events_max, Some(20_000), "{}", result.scenario.to_text());
}

/// If the disks alone cause the livelock, the minimal reproduction has initial disks and no steps.
#[test]
fn livelocks_caused_by_disks_have_no_steps() {
    let shrink_first = |bug: &str| {
        let (scenario, outcome) = first_failure_in(bug, 7, 3..);
        assert_eq!(outcome.violation().map(|found| found.property), Some(Property::Convergence), "{bug}");
        let result = shrunk(&scenario, outcome.seed);
        assert_eq!(shrunk(&scenario, outcome.seed), result, "{bug}: shrinking is deterministic");
        assert!(fails_like(&result.scenario, &result) && result.is_minimal, "{bug}");
        result
    };
    let Shrunk { scenario, size, .. } = shrink_first("pre_vote_not_refused");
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
        let (outcome, ()) = run(&shorter, shorter.seed.0, LIMITS, ()).expect("the build has the bug");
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
    let Shrunk { scenario, size, .. } = shrink_first("snapshot_not_sent");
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
                run(&correct, seed, LIMITS, ()).expect("no bug is named").0.violation().is_none()
            };
            assert!(
                !passes(&scenario, seed) || passes(&result.scenario, result.scenario.seed.0),
                "{within} ms, seed {seed}: {:?}",
                result.scenario
            );
        }
    }
}

/// Initial disks cannot express which configuration a node believes in, so events or another cluster must lead there. Setting up
/// a small cluster counts towards the budget, and a second candidate is dropped if it costs too much.
#[test]
fn shrinking_costs_a_bounded_number_of_replays() {
    let shrink_first = |bug: &str, campaign: u64| {
        let (scenario, outcome) = first_failure_in(bug, campaign, 3..);
        shrunk(&scenario, outcome.seed)
    };
    let results: Vec<Shrunk> =
        (7..10).map(|campaign| shrink_first("learner_refuses_vote", campaign)).collect();
    let shortest = results.iter().map(|result| result.size.events()).min();
    assert!(shortest.is_some_and(|events| (1..=6).contains(&events)), "{shortest:?}");
    let replays: u32 = results.iter().map(|result| result.replays).sum();
    assert!(replays <= 12_000, "{replays}: if only events counted, it would be 20,000");
    let replays = shrink_first("read_before_applied", 9).replays;
    assert!(replays <= 2_900, "{replays}: if the second candidate were shrunk completely, it would be 3,200");
}

#[test]
fn passing_runs_and_unknown_bugs_cannot_be_shrunk() {
    let seed = run_seed(7, 0);
    assert_eq!(shrink(&draw(seed), seed, LIMITS).expect("no bug is named"), None);
    let unknown = Scenario { mutation: Some("nobody_has_this".to_string()), ..draw(seed) };
    assert!(shrink(&unknown, seed, LIMITS).is_err());
}

#[test]
fn failed_assertions_keep_the_steps_of_the_file() {
    let text = r#"{ "name": "wrong", "nodes": 5, "seed": 3, "steps": [
        { "until": { "that": "single_leader", "bind": "l" } }, { "propose": "x" }, { "sleep": "50ms" },
        { "crash": "follower 0" }, { "restart": "crashed" }, { "assert": { "up": 4 } } ] }"#;
    let scenario = Scenario::parse("wrong", text).expect("it can be read");
    let result = shrink(&scenario, 3, Limits::default()).expect("no bug is named").expect("it fails");
    assert_eq!(result.scenario.expect, Expect::Violation(Property::Expectation));
    assert_eq!(result.scenario.steps.len(), 1, "{}", result.scenario.to_text());
    assert_eq!(result.scenario.steps[0].verb(), "assert");
}

#[test]
fn livelocks_are_shrunk_within_the_budget() {
    let (_, example) = example_scenarios()
        .into_iter()
        .find(|(_, scenario)| scenario.mutation.as_deref() == Some("leader_not_heard"))
        .expect("every bug has an example scenario");
    let result = shrunk(&example, example.seed.0);
    assert_eq!(result.outcome.violation().map(|found| found.property), Some(Property::Convergence));
    assert!(result.replays <= REPLAYS_MAX + 2_002, "{}", result.replays);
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

#[test]
fn long_violations_are_cut_to_a_valid_description() {
    let asked: Vec<String> =
        (0..40).map(|node| format!(r#"{{ "role": {{ "of": {}, "is": "leader" }} }}"#, node % 3)).collect();
    let text = format!(
        r#"{{ "name": "wordy", "nodes": 3, "steps": [{{ "sleep": "1s" }}, {{ "assert": {{ "all": [{}] }} }}] }}"#,
        asked.join(", ")
    );
    let scenario =
        Scenario::parse("wordy", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let result = shrink(&scenario, 1, LIMITS).expect("no bug is named").expect("it fails");
    let read = Scenario::parse("story", &result.scenario.to_text());
    assert_eq!(read.unwrap_or_else(|error| panic!("{}", error.render(false, 100))), result.scenario);
}

#[test]
fn reproductions_with_nested_steps_are_not_called_minimal() {
    let shrink_first = |steps: &str| {
        let text = format!(
            r#"{{ "name": "blocks", "nodes": 3, "steps": [{steps}, {{ "assert": "single_leader" }}] }}"#
        );
        let scenario =
            Scenario::parse("blocks", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
        shrink(&scenario, 1, LIMITS).expect("no bug is named").expect("it fails")
    };
    assert!(shrink_first(r#"{ "sleep": "1ms" }"#).is_minimal);
    // The assertion is in the block, next to a step that is not needed.
    let asserted = r#"{ "until": { "that": "single_leader", "within": "5s" } },
        { "repeat": { "times": 1, "steps": [{ "sleep": "1ms" }, { "assert": { "up": 2 } }] } }"#;
    let kept = shrink_first(asserted);
    let has_block = kept.scenario.steps.iter().any(|step| matches!(step, Step::Repeat(_)));
    assert!(has_block && !kept.is_minimal, "{}", kept.scenario.to_text());
}

/// Shrinks a run that exceeds `events_max` events.
fn shrink_livelock(text: &str, events_max: u64) -> Shrunk {
    let scenario =
        Scenario::parse("storm", text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)));
    let limits = Limits { events_max };
    let result = shrink(&scenario, 1, limits).expect("no bug is named").expect("it fails");
    let (again, ()) = run(&result.scenario, result.scenario.seed.0, Limits::default(), ()).expect("no bug");
    assert_eq!(again, result.outcome, "the file gives the same run");
    assert_eq!(again.stats.events, result.scenario.events_max.expect("the file has an event limit"));
    result
}

/// The heartbeats are ten times too frequent. The event limit saves users from waiting for the end of the run.
#[test]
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
fn late_livelocks_keep_the_whole_event_limit() {
    let text = r#"{ "name": "late", "nodes": 3, "steps": [{ "sleep": "900s" }],
        "workload": { "clients": 9, "operations": 1000000, "think": ["0ms", "0ms"], "start": "160s" } }"#;
    let result = shrink_livelock(text, 60_000).scenario;
    assert_eq!(result.events_max, Some(60_000), "{}", result.to_text());
    assert!(result.workload.is_some(), "{}", result.to_text());
}

/// A candidate is no livelock if it is busy only during the liveness check, or ends in twice the time. If no candidate with a low
/// limit is left, the whole limit is tried, with its own budget.
#[test]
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
        let (outcome, ()) = run(scenario, 1, limits, ()).expect("no bug is named");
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
