//! The point of no return: the moment after which every branch of a run fails.

use seaworthy_failure::point_of_no_return::{point_of_no_return, point_of_no_return_by_hand};
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_runner::Run;
use seaworthy_runner::{Limits, Reseed};
use seaworthy_scenario::Scenario;

/// The leader crashes, and the scenario expects a new one before any election timeout can expire.
const DOOMED: &str = r#"{ "name": "doomed", "nodes": 3, "raft": { "election_timeout": ["400ms", "500ms"] },
    "steps": [
        { "until": { "that": "single_leader", "within": "5s" } },
        { "sleep": "300ms" },
        { "crash": "leader" },
        { "sleep": "200ms" },
        { "assert": "single_leader" }
    ], "end": { "stop": "that is all" } }"#;

/// Whether the first election has a split vote depends only on the random election timeouts.
const OPEN: &str = r#"{ "name": "open", "nodes": 3, "raft": { "election_timeout": ["150ms", "170ms"] },
    "network": { "latency": { "constant": "8ms" } },
    "steps": [ { "sleep": "200ms" }, { "assert": "single_leader" } ], "end": { "stop": "that is all" } }"#;

fn parse(text: &str) -> Scenario {
    Scenario::parse("test.json", text).unwrap_or_else(|error| panic!("{}", error.render(false, 100)))
}

#[test]
#[ignore = "slow"]
fn runs_that_fail_with_every_seed_fail_from_the_start() {
    let found = point_of_no_return(&parse(DOOMED), 1, Limits::default()).expect("no bug is named");
    let found = found.expect("the run fails");
    let since = found.since.expect("no branch passes");
    assert_eq!((since.after.number, since.failed, since.of), (0, 100, 100));
    assert_eq!(found.before, None);
    assert!(found.course.iter().all(|moment| moment.failed == moment.of), "{:?}", found.course);
}

#[test]
#[ignore = "slow"]
fn split_votes_are_undecided_until_the_timers_fire() {
    let scenario = parse(OPEN);
    let fails = |seed: &u64| {
        Run::unchecked(&scenario).seed(*seed).run().expect("no bug is named").violation().is_some()
    };
    let share = (0..100).filter(fails).count();
    assert!((10..90).contains(&share), "{share} of 100 seeds fail");
    let seed = (0..100).find(fails).expect("some fail");
    let search = || {
        point_of_no_return(&scenario, seed, Limits::default()).expect("no bug is named").expect("it fails")
    };
    let found = search();
    assert_eq!(found, search(), "the search is deterministic");
    let first = found.course[0];
    assert!(first.after.number == 0 && first.failed < first.of, "{first:?}");
    let since = found.since.expect("the split vote is before the end");
    let before = found.before.expect("some branches pass at first");
    assert!(before.failed < before.of && before.after.number < since.after.number);
    // It is the second of two timers, or a vote that follows.
    let millis = since.after.at.nanos() / 1_000_000;
    assert!((150..=200).contains(&millis), "since {millis} ms");
    assert!(found.course.is_sorted_by_key(|moment| moment.after), "{:?}", found.course);
}

#[test]
fn passing_runs_have_no_point_of_no_return() {
    let passes = r#"{ "name": "quiet", "nodes": 3, "steps": [] }"#;
    assert_eq!(point_of_no_return(&parse(passes), 1, Limits::default()).expect("no bug is named"), None);
}

#[test]
#[ignore = "slow"]
fn branches_share_the_past_and_are_reproducible() {
    for index in 0..20 {
        let seed = run_seed(31, index);
        let scenario = draw(seed);
        let whole = Run::unchecked(&scenario).seed(seed).limits(LIMITS).run().expect("no bug is named");
        let branch = |after, next| {
            Run::new(&scenario)
                .seed(seed)
                .limits(LIMITS)
                .reseed(Reseed { after, next })
                .run()
                .expect("no bug is named")
        };

        let half = whole.records / 2;
        let one = branch(half, 1);
        let again = branch(half, 1);
        let other = branch(half, 2);
        assert_eq!(one, again);
        assert!(one.digest != whole.digest || other.digest != whole.digest, "seed {seed:#x}");
        for outcome in [&one, &other] {
            // The longer run has only a part of the other's checkpoints.
            let interval = outcome.checkpoints[0].records.max(whole.checkpoints[0].records);
            let past = |checkpoint: &&sim_core::Checkpoint| {
                checkpoint.records <= half && checkpoint.records.is_multiple_of(interval)
            };
            assert!(
                outcome.checkpoints.iter().filter(past).eq(whole.checkpoints.iter().filter(past)),
                "seed {seed:#x}"
            );
        }

        // A branch point after the end changes nothing.
        assert_eq!(branch(u64::MAX, 3), whole);
    }
}

#[test]
fn runs_can_branch_after_a_timer_that_a_step_fires() {
    let scenario = parse(
        r#"{ "name": "ticked", "nodes": 2, "raft": { "pre_vote": true },
        "steps": [{ "sleep": "1ms" }, { "tick": { "nodes": 0, "timer": "election" } }, { "sleep": "3ms" }],
        "end": { "stop": "that is all" } }"#,
    );
    let mut records = Vec::new();
    Run::unchecked(&scenario).seed(1).observer(&mut records).run().expect("no bug is named");
    let fired =
        |record: &seaworthy_record::record::Record| matches!(record, sim_core::Record::TimerFired { .. });
    let (tick, _) = records.iter().find(|(_, record)| fired(record)).expect("the step fires the timer");
    // The latency of the only message in flight is 1 to 5 ms, and is drawn again.
    let arrives = |next: &u64| {
        let reseed = Reseed { after: tick.number, next: *next };
        Run::new(&scenario)
            .seed(1)
            .limits(Limits::default())
            .reseed(reseed)
            .run()
            .expect("no bug is named")
            .stats
            .delivered
            > 0
    };
    let in_time = (0..20).filter(arrives).count();
    assert!((1..20).contains(&in_time), "it arrives within 3 ms in {in_time} of 20 branches");
}

#[test]
fn runs_that_are_too_long_to_branch_are_skipped() {
    let long = r#"{ "name": "long", "nodes": 3, "steps": [{ "sleep": "300s" }, { "assert": { "count": { "of": "leader",
        "equals": 3 } } }], "end": { "stop": "that is all" } }"#;
    let outcome = Run::unchecked(&parse(long)).seed(1).run().expect("no bug is named");
    assert!(outcome.violation().is_some() && outcome.stats.events > 16_000, "{}", outcome.stats.events);
    assert_eq!(point_of_no_return(&parse(long), 1, Limits::default()).expect("no bug is named"), None);
}

/// Figure 8 of the Raft paper with two nodes, delivery by delivery: node 1 leads term 1 and replicates an
/// entry to node 0. Node 0 leads term 2 and commits the entry by counting replicas.
#[cfg(feature = "mutations")]
const FIGURE_8: &str = r#"{ "name": "story", "nodes": 2, "mutation": "prior_term_commit_by_counting",
    "storage": { "write": { "constant": "1ms" } }, "expect": { "violation": "commit_legality" },
    "steps": [
        { "hold": "all" }, { "hold_timers": "all" },
        { "campaign": 1 }, { "sleep": "2ms" },
        { "deliver_one": { "from": 1, "kind": "RequestVote", "to": 0 } }, { "sleep": "1ms" },
        { "deliver_one": { "from": 0, "kind": "RequestVoteResponse", "to": 1 } },
        { "propose": { "command": "one", "to": 1 } },
        { "deliver_one": { "from": 1, "kind": "AppendEntries", "to": 0 } },
        { "deliver_one": { "from": 0, "kind": "AppendEntriesResponse", "to": 1 } },
        { "deliver_one": { "from": 1, "kind": "AppendEntries", "to": 0 } },
        { "campaign": 0 }, { "sleep": "2ms" },
        { "deliver_one": { "from": 0, "kind": "RequestVote", "to": 1 } }, { "sleep": "1ms" },
        { "deliver_one": { "from": 1, "kind": "RequestVoteResponse", "to": 0 } },
        { "deliver_one": { "from": 0, "kind": "AppendEntries", "to": 1 } },
        { "deliver_one": { "from": 1, "kind": "AppendEntriesResponse", "to": 0 } }
    ], "end": { "stop": "that is all" } }"#;

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn scenarios_by_hand_have_a_step_of_no_return() {
    let scenario = parse(FIGURE_8);
    let search = || point_of_no_return_by_hand(&scenario, Limits::default()).expect("the build has the bug");
    let found = search().expect("it is written by hand, and fails");
    assert_eq!(search().as_ref(), Some(&found), "the search is deterministic");
    let since = found.since.expect("it is before the last step");
    // The second election: both nodes have the old entry, so the next leader counts its replicas.
    assert_eq!((since.after.at.nanos(), since.failed, since.of), (3_000_000, 100, 100));
    let before = found.before.expect("some branches pass at first");
    assert!(before.failed < before.of && before.after.number < since.after.number, "{before:?}");
    assert!(found.course.is_sorted_by_key(|moment| moment.after) && found.course[0].failed == 0);
}

#[test]
fn other_scenarios_have_no_step_of_no_return() {
    let search =
        |text: &str| point_of_no_return_by_hand(&parse(text), Limits::default()).expect("no bug is named");
    assert_eq!(search(DOOMED), None);
    let held = r#"{ "name": "held", "nodes": 3, "end": { "stop": "that is all" },
        "steps": [{ "hold": "all" }, { "hold_timers": "all" }, { "campaign": 0 }] }"#;
    assert_eq!(search(held), None);
    let asserted =
        held.replace("{ \"campaign\": 0 }", "{ \"sleep\": \"1s\" }, { \"assert\": \"single_leader\" }");
    assert_eq!(search(&asserted), None, "a failed assertion is no fault of the cluster");
}
