//! A search for a given time. Each test has no time or ends at a failure, so no clock decides it.

use super::queue::{Command, queue};
use super::server;
use crate::support::{assert_has, failure, line, paste};
use core::time::Duration;
use seaworthy::prelude::*;
use seaworthy::scenario::{Keep, Step};
use test_host::needs;

const SEARCH: &str = "servers::timed::a_queue_survives_the_search";

/// Far more than it takes to find a bug.
const LONG: Duration = Duration::from_secs(600);

/// Its random runs have no faults, so only a trial can find the bug.
#[test]
fn a_queue_survives_the_search() {
    needs!(native_engine);
    let builder = queue().bug_from_env("QUEUE_BUG").configure(|it| {
        it.steps.retain(|step| matches!(step, Step::Sleep(_) | Step::Call(_)));
        it.storage.crash = Keep::Lose;
        it.storage.torn = false;
    });
    let commands = prop_oneof![(0..10_u32).prop_map(Command::Push), Just(Command::Pop)];
    let time = if std::env::var_os("QUEUE_BUG").is_some() { LONG } else { Duration::ZERO };
    builder.search().commands(commands).queries(Just(())).calls(12..=12).run_for(time);
}

#[test]
#[ignore = "slow"]
fn a_search_without_time_makes_one_run_and_says_what_it_has_not_tried() {
    needs!(native_engine);
    let (has_passed, printed) = paste(SEARCH, "PROPTEST_RNG_SEED=1");
    assert!(has_passed, "{printed}");
    assert_has(&printed, &["1 run on store@local", "file sites: ", "no crash and no error: "]);
}

#[test]
#[ignore = "slow"]
fn a_trial_finds_the_same_failure_twice_and_its_lines_need_no_search() {
    needs!(native_engine);
    let search = || paste(SEARCH, "PROPTEST_RNG_SEED=1 QUEUE_BUG=no_sync").1;
    let failed = search();
    let replay = line(&failed, "replay: ");
    assert_has(&failed, &["FAIL linearizability", "capsule: ", "report: "]);
    assert_has(replay, &["SEAWORTHY_TRIAL="]);
    assert_eq!(line(&search(), "replay: "), replay);

    assert_eq!(line(&paste(SEARCH, replay).1, "replay: "), replay);
    let (has_ended_well, explained) = paste(SEARCH, line(&failed, "explain: "));
    assert!(has_ended_well && explained.contains("linearizability"), "{explained}");

    let (has_passed, printed) = paste(SEARCH, "SEAWORTHY_SEED=1 SEAWORTHY_TRIAL=restart");
    assert!(has_passed && printed.contains("1 trial on store@local"), "{printed}");
}

#[test]
#[ignore = "slow"]
fn a_wrong_trial_fails_the_test() {
    needs!(native_engine);
    for (variables, error) in [
        ("SEAWORTHY_TRIAL=restart", "needs the SEAWORTHY_SEED"),
        ("SEAWORTHY_SEED=1 SEAWORTHY_TRIAL=rest", "this is not a trial"),
        ("SEAWORTHY_SEED=1 SEAWORTHY_TRIAL=election", "does not fit"),
    ] {
        let (has_passed, printed) = paste(SEARCH, variables);
        assert!(!has_passed && printed.contains(error), "{printed}");
    }
}

#[test]
#[ignore = "slow"]
fn a_search_takes_steps_that_no_trial_could_cut() {
    needs!(native_engine);
    let step = Step::from_json(r#"{ "repeat": { "times": 2, "steps": [{ "sleep": "10ms" }] } }"#).unwrap();
    let builder = Cluster::builder().server(server()).configure(move |it| it.steps = vec![step.clone()]);
    builder.search().run_for(Duration::ZERO);
}

#[test]
fn another_node_gets_a_random_run_even_without_time() {
    let builder = Cluster::builder().shrink(false).invariant("nothing holds", |_| false);
    let message = failure(|| builder.search().run_for(Duration::ZERO));
    assert_has(&message, &["nothing holds", "replay: SEAWORTHY_SEED="]);
}

#[test]
fn an_invalid_scenario_is_reported_at_the_line_of_the_search() {
    let search = Cluster::builder().configure(|it| it.nodes = 0).search();
    let place = format!("{}:{}:", file!(), line!() + 1);
    let message = failure(|| search.run_for(Duration::ZERO));
    assert!(message.starts_with(&place), "{message}");
    assert_has(&message, &["replay: SEAWORTHY_SEED="]);
}
