//! The checks of a user's state machine.

use crate::queue::*;
use crate::support::{assert_has, capsule, failure, found, runner};
use seaworthy::Run;
use seaworthy::prelude::*;
use seaworthy::record::{Action, Effect, Note, Outcome, Record};
use seaworthy::violation::{Property, RuleId};
use std::collections::BTreeSet;

/// Asserts that a search breaks a rule, and that at most `calls` calls remain after shrinking.
#[track_caller]
fn assert_found<const BUG: u8>(builder: Builder<Queue<BUG>>, rule: RuleId, calls: usize, parts: &[&str]) {
    let message = found(search_of(builder));
    assert_has(&message, parts);

    let capsule = capsule(&message);
    assert_eq!(capsule.violation.rule_id(), Some(rule), "{message}");
    let shrunk = capsule.reproduction.unwrap().scenario;
    assert!(shrunk.steps.iter().filter(|step| step.verb() == "call").count() <= calls, "{message}");
}

#[test]
#[ignore = "slow"]
fn a_snapshot_that_loses_the_ninth_job_is_found() {
    assert_found(
        queue::<SHORT_SNAPSHOT>(),
        RuleId::RestoredOtherState,
        9,
        &["taken: Queue {", "restored: Queue {"],
    );
}

#[test]
#[ignore = "slow"]
fn a_snapshot_that_cannot_be_read_is_found() {
    assert_found(queue::<UNREADABLE>(), RuleId::RestoreFailed, 1, &["unknown format"]);
}

#[test]
#[ignore = "slow"]
fn wrong_answers_to_commands_are_found() {
    assert_found(queue::<WRONG_END>(), RuleId::WrongAnswer, 4, &["the answer to Pop"]);
}

#[test]
#[ignore = "slow"]
fn wrong_answers_to_queries_are_found() {
    assert_found(queue::<WRONG_LENGTH>(), RuleId::WrongAnswer, 4, &["Some(2)", "the model: Some(3)"]);
}

#[test]
#[ignore = "slow"]
fn replicas_that_differ_are_shown_with_their_states_and_the_command() {
    let builder = Cluster::builder().machine::<Queue<GLOBAL_STATE>>();
    assert_found(
        builder,
        RuleId::ReplicasDiffer,
        1,
        &["after the command Push(", "earlier: Queue { jobs: ["],
    );
}

#[test]
#[ignore = "slow"]
fn state_that_equality_ignores_is_found_after_a_real_restore() {
    assert_found(
        Cluster::builder().machine::<Queue<COLD_CACHE>>(),
        RuleId::AnswersDiffer,
        6,
        &["differ in their answer"],
    );
}

#[test]
#[ignore = "slow"]
fn a_stale_query_is_not_linearizable() {
    let builder = queue::<CORRECT>().options(|raft| raft.noop_on_election = true);
    let test = |cluster: &mut Cluster<Queue<CORRECT>>| {
        cluster.wait_for_leader();
        let slow = cluster.select("follower 0")[0];
        cluster.step(json!({ "hold_applies": slow }));
        cluster.call(Command::Push(1)).unwrap();
        cluster.step(json!({ "call": { "to": slow, "op": { "query": "null" }, "kind": "follower" } }));
    };

    builder.run_seeds([0], test);
    let message = failure(|| builder.bug("read_before_applied").run_seeds([0], test));
    assert_eq!(capsule(&message).violation.property, Property::Linearizability, "{message}");
}

#[test]
#[ignore = "slow"]
fn a_search_makes_hundreds_of_calls_with_retries_reads_and_snapshots() {
    let mut runner = runner(1);
    let mut most_answers = 0;
    let mut seen = BTreeSet::new();
    for _ in 0..60 {
        let scenario = search_of(queue::<CORRECT>()).new_tree(&mut runner).unwrap().0;
        let mut records = Vec::new();
        let outcome = Run::new(&scenario).observer(&mut records).run().unwrap();
        assert!(outcome.verdict.as_expected(), "{outcome}");
        assert_eq!(Run::new(&scenario).run().unwrap(), outcome);

        let mut answers = 0;
        for (_, record) in &records {
            let Record::Noted { note, .. } = record else { continue };
            match note {
                Note::Return(back) if matches!(back.outcome, Outcome::Answer { .. }) => answers += 1,
                Note::Call(call) if matches!(call.action, Action::Query(_)) => {
                    seen.extend([call.read.name()])
                }
                Note::Apply { effect: Effect::Repeated, .. } if scenario.workload.is_none() => {
                    seen.extend(["retry"])
                }
                Note::Installed(_) => seen.extend(["snapshot"]),
                _ => {}
            }
        }
        most_answers = most_answers.max(answers);
    }

    assert!(most_answers > 250, "{most_answers}");
    assert_eq!(seen, ["follower", "lease", "log", "read_index", "retry", "snapshot"].into());
}

#[test]
fn a_replica_is_lost_in_a_crash_and_restored_from_the_leader() {
    let mut cluster = queue::<CORRECT>().options(|raft| raft.snapshot_after = Some(2)).start();
    cluster.crash(0);
    for job in 0..20 {
        cluster.send("producer", Command::Push(job));
    }
    cluster.step(json!({ "await_clients": {} }));
    assert_eq!(cluster.node(0).machine(), None);

    cluster.restart(0);
    cluster.wait_until(|view| view.node(0).machine().unwrap().jobs.iter().copied().eq(0..20));
    assert!(cluster.node(0).log().len() < 20);
}

#[test]
fn a_forced_cluster_keeps_the_state() {
    let mut cluster = queue::<CORRECT>().start();
    cluster.call(Command::Push(7)).unwrap();
    cluster.advance(secs(1));
    cluster.crash("all");
    cluster.step(json!({ "force_new_cluster": 1 }));
    assert_eq!(cluster.call(Command::Pop), Ok(Some(7)));
}

#[test]
#[ignore = "slow"]
fn a_state_machine_runs_on_another_raft_and_with_any_timeouts() {
    let timed = |shortest| {
        queue::<CORRECT>().options(move |raft| {
            raft.election_timeout = (millis(shortest), millis(2 * shortest));
            raft.heartbeat = millis(shortest / 5);
        })
    };
    for builder in [queue().raft(crate::raft::implementation("host", "1", false)), timed(5), timed(10_000)] {
        runner(20).run(&search_of(builder), |scenario| check(&scenario)).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn a_waiver_for_raft_does_not_excuse_the_machine() {
    let message = failure(|| {
        let builder =
            queue::<WRONG_LENGTH>().configure(|scenario| scenario.check_only = vec![Property::NoPanic]);
        let mut cluster = builder.start();
        for job in 0..3 {
            cluster.call(Command::Push(job)).unwrap();
        }
        cluster.query(()).unwrap();
    });
    assert_eq!(capsule(&message).violation.rule_id(), Some(RuleId::WrongAnswer));
}

#[test]
#[ignore = "slow"]
fn the_liveness_check_waits_for_a_long_queue_of_calls() {
    let slow = |scenario: &mut Scenario| scenario.network.latency = sim_core::Latency::Constant(millis(10));
    let mut cluster = queue::<CORRECT>().configure(slow).start();
    for _ in 0..4_000 {
        cluster.send("busy", Command::Pop);
    }
    assert_eq!(cluster.finish().outcome.run_stats.answers, 4_000);
}

#[test]
#[ignore = "slow"]
fn a_bug_in_raft_is_not_blamed_on_the_machine() {
    let message = found(search_of(queue::<CORRECT>().bug("prior_term_commit_by_counting")));
    let capsule = capsule(&message);
    assert_eq!(capsule.violation.property, Property::CommitLegality);
    assert!(capsule.reproduction.unwrap().size.events() <= 25, "{message}");
}

#[test]
#[ignore = "slow"]
fn the_strategies_that_try_branches_run_the_machine() {
    for strategy in [seaworthy_fuzz::Strategy::Explore, seaworthy_fuzz::Strategy::Crashes] {
        let search =
            search_of(queue::<CORRECT>().invariant("true", |_| true)).strategy(strategy).calls(5..=20);
        runner(5).run(&search, |scenario| check(&scenario)).unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn a_panic_in_the_first_state_of_a_model_has_a_capsule() {
    #[derive(Clone)]
    struct Unready;
    impl Default for Unready {
        fn default() -> Self {
            panic!("no configuration")
        }
    }
    impl Model<Queue<CORRECT>> for Unready {
        fn apply(&mut self, _: &Command) -> Option<usize> {
            None
        }
        fn query(&self, (): &()) -> Option<usize> {
            None
        }
    }

    assert_found(queue::<CORRECT>().model::<Unready>(), RuleId::Panicked, 0, &["no configuration"]);
}
