//! Shrinking finds a minimal reproduction that fails in the same way.

mod causes;
mod livelocks;

use crate::support::example_scenarios;
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_failure::shrink::{REPLAYS_MAX, Shrunk, shrink};
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Property;
use seaworthy_runner::{Limits, Manner, Nearest, Run};
use seaworthy_scenario::{End, Expect, Live, Scenario, Step};
use sim_core::Span;
use std::ops::RangeBounds;

/// Injected bugs that are found quickly and violate different properties, from votes and logs to sessions and
/// liveness.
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

fn saved_failure(bug: &str) -> (Scenario, Outcome) {
    let scenario = crate::support::saved_draw(bug).1;
    let outcome =
        Run::unchecked(&scenario).seed(scenario.seed.0).limits(LIMITS).run().expect("the build has the bug");
    (scenario, outcome)
}

/// Returns the first failing run of a campaign, among clusters of the given sizes.
fn first_failure_in(bug: &str, campaign: u64, nodes: impl RangeBounds<u16>) -> (Scenario, Outcome) {
    let seeds = (0..2_000).map(|index| run_seed(campaign, index));
    let drawn = seeds.map(|seed| (seed, draw(seed))).filter(|(_, drawn)| nodes.contains(&drawn.nodes));
    let drawn = drawn.map(|(seed, drawn)| {
        let scenario = Scenario { mutation: Some(bug.to_string()), ..drawn };
        let outcome =
            Run::unchecked(&scenario).seed(seed).limits(LIMITS).run().expect("the build has the bug");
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
    let manners = [Manner::Strict, Manner::AsNear(Nearest::Oldest), Manner::AsNear(Nearest::Newest)];
    manners.into_iter().any(|manner| {
        let outcome =
            Run::unchecked(&scenario).limits(LIMITS).manner(manner).run().expect("the build has the bug");
        let same = |found: &seaworthy_record::violation::Violation| {
            found.property == expected.property && found.signature() == expected.signature()
        };
        outcome.violation().is_some_and(same)
    })
}

/// Returns the scenario without each of its events in turn. Sleeps and the initial holds are no events.
fn without_one_event(scenario: &Scenario) -> impl Iterator<Item = (Step, Scenario)> + '_ {
    (0..scenario.steps.len()).filter_map(|position| {
        let mut shorter = scenario.clone();
        let step = shorter.steps.remove(position);
        let is_event = !matches!(step, Step::Sleep(_) | Step::Hold(_) | Step::HoldTimers(_));
        is_event.then_some((step, shorter))
    })
}

#[test]
#[ignore = "slow"]
fn reproductions_fail_in_the_same_way_and_need_every_event() {
    for bug in BUGS.into_iter().step_by(test_host::bulk(3, 1)) {
        let (scenario, outcome) = first_failure(bug);
        let violation = outcome.violation().expect("it failed");
        let result = shrunk(&scenario, outcome.seed);
        let found = result.outcome.violation().expect("a minimal reproduction fails");
        assert_eq!(found.property, violation.property, "{bug}");
        assert_eq!(found.signature(), violation.signature(), "{bug}");

        let read = Scenario::parse(bug, &result.scenario.to_text()).expect("it can be read");
        assert_eq!(read, result.scenario, "{bug}: the file is complete");
        let again =
            Run::unchecked(&read).seed(read.seed.0).limits(LIMITS).run().expect("the build has the bug");
        assert_eq!((again.digest, again.records), (result.outcome.digest, result.outcome.records), "{bug}");
        assert!(again.verdict.as_expected(), "{bug}: the scenario expects the violation");
        let fixed = Scenario { mutation: None, ..read };
        let correct =
            Run::unchecked(&fixed).seed(fixed.seed.0).limits(LIMITS).run().expect("no bug is named");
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
#[ignore = "slow"]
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
#[ignore = "slow"]
fn a_wrong_step_that_a_later_record_could_explain_shrinks_to_plain_steps() {
    let result = shrink_text(
        r#"{ "name": "stale", "nodes": 3, "seed": "0x8ebea50f77789c58", "mutation": "stale_term_votes_counted",
            "steps": [{ "provoke": { "length": 1, "on": ["two_leaders", "transfer", "old_message"],
                "with": ["pause", "hold_writes"] } }], "end": { "stop": "it is cut off" } }"#,
    );
    let is_plain = |step: &Step| !matches!(step, Step::Provoke(_));
    assert!(result.scenario.steps.iter().all(is_plain), "{}", result.scenario.to_text());
}

#[test]
#[ignore = "slow"]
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
#[ignore = "slow"]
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
        r#"{ "name": "asked", "nodes": 5, "raft": { "check_quorum": true }, "mutation": "higher_term_not_sent",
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
#[ignore = "slow"]
fn steps_are_replaced_by_the_disks_that_they_leave() {
    let result = shrink_text(
        r#"{ "name": "later", "nodes": 3, "raft": { "check_quorum": true }, "mutation": "higher_term_not_sent",
            "seed": "0x6c54ef0f8cabcb11", "storage": { "write": { "uniform": ["0ms", "24ms"] } },
            "steps": [{ "hold": "all" }, { "hold_timers": "all" }, { "sleep": "2ms" },
                { "tick": { "nodes": 1, "timer": "election" } }, { "sleep": "2ms" },
                { "deliver_one": { "from": 1, "to": 0, "kind": "RequestVote" } }, { "campaign": 0 }],
            "end": { "live": {} } }"#,
    );
    assert_eq!(result.size.events(), 0, "{}", result.scenario.to_text());
}

#[test]
#[ignore = "slow"]
fn shrinking_is_deterministic() {
    for bug in ["truncate_on_any_append", "pre_vote_not_refused"] {
        let (scenario, outcome) = first_failure(bug);
        let one = shrunk(&scenario, outcome.seed);
        let two = shrunk(&scenario, outcome.seed);
        assert_eq!(one.scenario.to_text(), two.scenario.to_text(), "{bug}");
        assert_eq!(one, two, "{bug}");
    }
}

#[test]
#[ignore = "slow"]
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
#[ignore = "slow"]
fn reproductions_may_use_a_smaller_cluster_and_another_seed() {
    let (scenario, outcome) = saved_failure("leader_drops_uncommitted");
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
    let kept = capsule.reproduction.as_ref().map(|kept| kept.scenario.clone());
    assert_eq!(kept, Some(result.scenario), "the capsule has it");
    let replayed = capsule.replay().expect("the build has the bug");
    assert_eq!(replayed.answer, Answer::Reproduced, "each by its own seed");
}

#[test]
#[ignore = "slow"]
fn a_failure_that_needs_several_elections_among_five_nodes_shrinks_to_few_events() {
    let (scenario, outcome) = first_failure_in("commit_not_capped", 6, 5..=5);
    let result = shrunk(&scenario, outcome.seed);
    assert!(result.size.events() <= 17, "{:?}\n{}", result.size, result.scenario.to_text());
    assert!(fails_like(&result.scenario, &result));
}

/// Initial disks cannot express which configuration a node believes in, so events or another cluster must
/// lead there. Setting up a small cluster counts towards the budget, and a second candidate is dropped if it
/// costs too much.
#[test]
#[ignore = "slow"]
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
    let (scenario, outcome) = saved_failure("read_before_applied");
    let replays = shrunk(&scenario, outcome.seed).replays;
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

#[test]
#[ignore = "slow"]
fn a_kill_at_a_storage_operation_becomes_a_plain_kill() {
    let text = r#"{ "name": "s", "nodes": 1, "mutation": "recovery_drops_last_entry", "steps": [
        { "sleep": "1s" }, { "propose": "x" }, { "sleep": "1s" },
        { "kill_at": { "node": 0, "operation": "next", "when": "before" } }, { "propose": "y" },
        { "sleep": "1s" }, { "restart": 0 }] }"#;
    let steps = shrunk(&Scenario::parse("s.json", text).expect("it is valid"), 0).scenario.steps;
    assert!(steps.iter().any(|step| matches!(step, Step::Kill(_))), "{steps:?}");
}

#[test]
#[ignore = "slow"]
fn the_cost_of_a_long_initial_log_leaves_enough_budget_to_remove_it() {
    let scenario = crate::support::scenario(
        r#""mutation": "append_answered_before_durable", "past": { "index": 100000, "entries": 100000 },
        "workload": { "clients": 3, "operations": 50 }, "steps": [{ "sleep": "1s" }]"#,
    );
    let shrunk = shrink(&scenario, 77, LIMITS).expect("the build has the bug").expect("the run fails");
    assert!(shrunk.is_minimal && shrunk.scenario.past.is_none(), "{}", shrunk.scenario.to_text());
}
