//! With one seed, `seaworthy fuzz` and `Search::run_for` make the same runs and trials, with one verdict.

use super::Project;
use super::trials::{results, with_lock_file};
use crate::support::text;
use seaworthy::prelude::*;
use seaworthy_campaign::results::{CampaignResults, FailedRun};
use seaworthy_runner::{Watcher, Watching};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use test_host::{needs, skipped};

/// Names the project file for [`a_timed_search_reports_its_runs`].
const PROJECT: &str = "FRONT_END_PROJECT";

/// Names an injected bug of the built-in node for that test.
const BUG: &str = "FRONT_END_BUG";

const UNPOISONED: &str = "no test panics under this lock";

/// Searches, and prints the seed of each run. The other tests start it with a variable and a seed.
#[test]
fn a_timed_search_reports_its_runs() {
    let seeds = Arc::new(Mutex::new(Vec::new()));
    let drawn = Arc::clone(&seeds);
    let mut builder = Cluster::builder().shrink(false);
    let mut time = Duration::from_secs(600);
    let mut _watching = None;

    if let Some(project) = std::env::var_os(PROJECT) {
        builder = builder.server(Server::from_project(std::path::absolute(project).unwrap(), "store"));
        _watching = Some(watch_server_runs(drawn));
    } else {
        builder = builder.configure(move |scenario| drawn.lock().unwrap().push(scenario.seed.0));
        match std::env::var_os(BUG) {
            Some(bug) => builder = builder.bug(bug.to_str().unwrap()),
            None => time = Duration::ZERO,
        }
    }

    let result = sim_core::catch_panic(|| builder.search().run_for(time));
    let seeds = seeds.lock().unwrap();
    match result {
        Ok(()) => assert_eq!(seeds.len(), 1),
        Err(failure) => panic!("seeds: {seeds:?}\n{}", failure.message),
    }
}

/// Adds the seed of each run of a server to a list when the run ends.
fn watch_server_runs(seeds: Arc<Mutex<Vec<u64>>>) -> Watching {
    let running = Mutex::new(None);
    Watcher::show_with(move |position| {
        let mut running = running.lock().expect(UNPOISONED);
        match position {
            Some(position) => *running = Some(position.seed),
            None => seeds.lock().expect(UNPOISONED).extend(running.take()),
        }
    })
}

/// Returns what [`a_timed_search_reports_its_runs`] prints with these variables. It must fail.
fn failed_test(project: &Project, variables: &[(&str, &str)]) -> String {
    let mut command = Command::new(std::env::current_exe().expect("the tests have a program"));
    command.args(["servers::front_ends::a_timed_search_reports_its_runs", "--exact", "--nocapture"]);
    command.current_dir(project.path()).env("PROPTEST_RNG_SEED", "3").envs(variables.iter().copied());

    let output = command.output().expect("the tests start again");
    assert!(!output.status.success(), "{}", text(&output.stderr));
    text(&output.stderr)
}

/// Returns the seeds of the runs and trials of a failed Rust test, and its replay line.
fn search_in_test(project: &Project, variable: &str, value: &str) -> (Vec<u64>, String) {
    let printed = failed_test(project, &[(variable, value)]);
    let line = |label| printed.lines().rev().find_map(|line| line.strip_prefix(label)).expect(&printed);
    (serde_json::from_str(line("seeds: ")).expect("it is a list"), line("replay: ").to_string())
}

/// Returns the results of the command line, and their only failure.
fn search_in_program(project: &Project, options: &str) -> (CampaignResults, FailedRun) {
    project.ends(&format!("fuzz {options} --max-fail 1 --jobs 2 --no-capsule --results all.jsonl"), 1, &[]);
    let results = results(project, "all.jsonl");
    let failed = results.failed().next().expect("the campaign has failed").clone();
    (results, failed)
}

/// Returns the seeds of the random runs that have passed.
fn passed_seeds(results: &CampaignResults) -> Vec<u64> {
    results.chunks().flat_map(|chunk| &chunk.figures).map(|figures| figures.0.0).collect()
}

#[track_caller]
fn assert_replays(line: &str, failed: &FailedRun) {
    assert!(line.contains(&format!("SEAWORTHY_SEED={} ", failed.seed)), "{line}");
    assert!(line.contains(&format!("{:016x}", failed.digest.digest)), "{line}");
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "mutations")]
fn both_front_ends_make_the_same_runs_of_the_built_in_node() {
    let project = Project(crate::support::directory_with("front-ends-builtin", &[]));
    let bug = "duplicate_votes_counted";
    let (results, failed) = search_in_program(&project, &format!("--seed 3 --runs 10000 --mutation {bug}"));
    let (seeds, line) = search_in_test(&project, BUG, bug);

    assert!(failed.run > 0);
    assert_eq!(seeds, [passed_seeds(&results), vec![failed.seed.0]].concat());
    assert_replays(&line, &failed);
}

#[test]
#[ignore = "slow"]
fn both_front_ends_make_the_same_runs_and_trials_of_a_server() {
    needs!(native_engine);
    let project = with_lock_file("front-ends");
    let (results, failed) = search_in_program(&project, "--seed 3 --runs 400");
    let (seeds, line) = search_in_test(&project, PROJECT, "seaworthy.toml");

    assert!(results.trials() > 1);
    // The first run and the failure are replayed. With this seed, the sample of replays has no other run.
    assert_eq!(seeds.len() as u64, results.runs_and_trials() + 2);
    let mut in_order = seeds.iter();
    assert!(passed_seeds(&results).iter().all(|seed| in_order.any(|other| other == seed)), "{seeds:?}");

    assert_replays(&line, &failed);
    assert!(line.contains(&failed.trial.expect("only a trial finds the bug").to_string()), "{line}");
}

#[test]
#[ignore = "slow"]
fn a_test_reports_a_server_that_does_not_repeat_itself_and_so_does_its_replay_line() {
    needs!(native_engine);
    if !is_x86_feature_detected!("rdrand") {
        return skipped("the processor has no `rdrand`");
    }
    let project = super::verdicts::project("front-ends-rdrand", r#"-DSYNC="on" -DDELAY=1 -DRANDOM"#);
    let (seeds, _) = search_in_test(&project, PROJECT, "seaworthy.toml");
    let seed = seeds[0].to_string();

    for replay in [&[][..], &[("SEAWORTHY_SEED", seed.as_str())]] {
        let printed = failed_test(&project, &[&[(PROJECT, "seaworthy.toml")], replay].concat());
        let start = format!("seed {:#x} gives two different runs", seeds[0]);
        assert!(printed.lines().any(|line| line.starts_with(&start)), "{printed}");
    }
}
