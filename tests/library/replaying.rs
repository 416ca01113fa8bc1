//! Runs the tests of `failing.rs` in a process of their own, and then their replay lines.

use crate::support::{assert_has, capsule, folder, in_posix_form, line};
use std::path::Path;
use std::process::Command;

const COMMANDS: &str = "the commands in log order";
pub(crate) const EVENTS: &str = "the decisive events";

/// Runs this test program in a new folder as `cargo test` would for the line, and returns what the failed
/// test prints.
fn run(command: &str, directory: &str) -> String {
    let (variables, arguments) = command.split_once("cargo test ").unwrap();
    let test = arguments.split(' ').find(|word| word.starts_with("failing::")).unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .current_dir(folder(directory))
        .envs([
            ("WITH_BUGS", "1"),
            ("RUST_BACKTRACE", "0"),
            ("RUST_TEST_NOCAPTURE", "0"),
            ("CARGO_PKG_NAME", "seaworthy"),
        ])
        .env_remove("NEXTEST")
        .envs(variables.split_whitespace().map(|variable| variable.split_once('=').unwrap()))
        .args([test, "--exact"])
        .output()
        .unwrap();

    let printed = String::from_utf8(output.stdout).unwrap();
    assert_has(&printed, &["0 passed; 1 failed"]);
    in_posix_form(printed.split("failures:\n").nth(1).unwrap().trim().to_string())
}

/// Returns the part from the finding to the replay line.
fn ours(printed: &str) -> &str {
    &printed[printed.find("FAIL ").unwrap()..printed.find("replay: ").unwrap()]
}

#[track_caller]
fn assert_replays(test: &str, parts: &[&str]) {
    let first = run(
        &format!("PROPTEST_RNG_SEED=1 cargo test -p seaworthy failing::{test} -- --exact"),
        &format!("{test}/here"),
    );
    assert_has(&first, parts);
    assert_has(&first, &["replay: SEAWORTHY_SEED=0x"]);
    assert!(first.lines().count() <= 40, "{first}");

    let report = Path::new(line(&first, "report: "));
    // The report escapes the quotes of a command for Windows.
    let command = if cfg!(windows) {
        "cargo test --config "
    } else {
        line(&first, "replay: ").split_once(" | ").unwrap().0
    };
    assert_has(&std::fs::read_to_string(report).unwrap(), &[command]);
    assert_eq!(
        report
            .parent()
            .unwrap()
            .read_dir()
            .unwrap()
            .filter(|it| it.as_ref().unwrap().path().is_file())
            .count(),
        2,
        "one report, and one capsule or scenario"
    );

    let again =
        run(&format!("SEAWORTHY_SHRINK=1 {}", line(&first, "replay: ")), &format!("{test}/elsewhere"));
    assert_eq!(ours(&again).replace("elsewhere", "here"), ours(&first));
}

#[test]
#[ignore = "slow"]
fn a_broken_invariant_replays() {
    assert_replays(
        "invariant",
        &["the invariant \"the queue is short\" is false", COMMANDS, "file to commit: "],
    );
}

#[test]
#[ignore = "slow"]
fn a_replay_does_not_shrink_again() {
    let first = run("PROPTEST_RNG_SEED=1 cargo test failing::invariant", "unshrunk/here");
    assert!(capsule(&first).reproduction.is_some());

    let again = run(line(&first, "replay: "), "unshrunk/elsewhere");
    assert!(capsule(&again).reproduction.is_none());
    assert_eq!(line(&again, "replay: "), line(&first, "replay: "));
}

#[test]
#[ignore = "slow"]
fn a_retry_under_nextest_repeats_the_cases_of_the_first_attempt() {
    let failed_seed = |variables: &str| {
        let command = format!("SEAWORTHY_SHRINK=0 {variables} cargo test failing::retried");
        line(&run(&command, "retries"), "replay: ").split(' ').next().unwrap().to_string()
    };

    let first = failed_seed("NEXTEST_RUN_ID=a NEXTEST_ATTEMPT=1");
    assert_eq!(failed_seed("NEXTEST_RUN_ID=a NEXTEST_ATTEMPT=2"), first);
    assert_ne!(failed_seed("NEXTEST_RUN_ID=b NEXTEST_ATTEMPT=1"), first);
    assert_ne!(failed_seed("NEXTEST_RUN_ID=a NEXTEST_STRESS_CURRENT=1"), first);

    let chosen = |run| failed_seed(&format!("NEXTEST_RUN_ID={run} PROPTEST_RNG_SEED=1"));
    assert_eq!(chosen("a"), chosen("b"));
}

#[test]
#[ignore = "slow"]
fn a_failed_assertion_replays() {
    assert_replays("assertion", &["it panicked at ", "failing.rs:", EVENTS, "scenario: "]);
}

#[test]
#[ignore = "slow"]
fn a_panic_replays() {
    assert_replays(
        "panic",
        &["FAIL no_panic", "the queue is full", "queue.rs:", COMMANDS, "file to commit: "],
    );
}

#[test]
#[ignore = "slow"]
fn a_wrong_answer_of_a_state_machine_replays() {
    assert_replays("machine", &["the answer to Pop", "the model: Some(", COMMANDS, "file to commit: "]);
}

#[test]
#[ignore = "slow"]
fn a_bug_in_a_raft_replays() {
    assert_replays("raft", &["FAIL commit_legality on mine@1", EVENTS, "file to commit: "]);
}

#[test]
#[ignore = "slow"]
fn a_capsule_runs_with_the_code_of_its_test() {
    let command = "cargo test -p seaworthy failing::machine -- --exact";
    let first = run(&format!("PROPTEST_RNG_SEED=1 {command}"), "file/here");
    let name = crate::support::capsule_path(&first).file_name().unwrap().to_str().unwrap();

    let again = run(&format!("SEAWORTHY_FILE=../here/.seaworthy/{name} {command}"), "file/elsewhere");
    assert_eq!(ours(&again).replace("elsewhere", "here"), ours(&first));
}

#[test]
fn the_variable_replaces_the_seeds_of_a_test_and_must_be_a_seed() {
    let printed =
        run("SEAWORTHY_SEED=banana cargo test -p seaworthy failing::assertion -- --exact", "banana");
    assert_has(&printed, &["SEAWORTHY_SEED=banana: "]);

    let elects_4 = |seed: &u64| {
        let mut cluster = seaworthy::testing::Cluster::builder().nodes(5).seed(*seed).start();
        let old = cluster.wait_for_leader();
        cluster.crash(old);
        cluster.wait_for_leader() == 4
    };
    let seed = (1_000..1_100).find(elects_4).unwrap();
    let printed = run(
        &format!("SEAWORTHY_SEED={seed} cargo test -p seaworthy failing::assertion -- --exact"),
        "other_seed",
    );
    assert_has(&printed, &[&format!("replay: SEAWORTHY_SEED={seed:#x} ")]);
}

#[test]
#[ignore = "slow"]
fn a_scenario_file_gets_the_invariants_of_a_search() {
    let push = serde_json::json!({ "call": { "op": { "execute": r#"{"Push":1}"# } } });
    let file = serde_json::json!({
        "name": "pushes", "nodes": 1, "test_code": { "machine": true }, "steps": [push, push, push]
    });
    std::fs::write(folder("written").join("pushes.json"), file.to_string()).unwrap();

    let printed = run(
        "SEAWORTHY_FILE=../pushes.json cargo test -p seaworthy failing::invariant -- --exact",
        "written/run",
    );
    assert_has(&printed, &["\"the queue is short\" is false"]);
}

#[test]
#[ignore = "slow"]
fn under_a_time_limit_the_line_comes_before_shrinking() {
    for variable in ["NEXTEST", "PROPTEST_FORK"] {
        let output = Command::new(std::env::current_exe().unwrap())
            .current_dir(folder(variable))
            .env_remove("NEXTEST")
            .envs([("WITH_BUGS", "1"), ("PROPTEST_RNG_SEED", "1"), (variable, "true")])
            .args(["failing::machine", "--exact"])
            .output()
            .unwrap();

        let printed = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        let (early, late) = printed.split_once("Test failed: ").expect(&printed);
        assert_has(early, &["found a failure, and shrinks it\nFAIL state_machine_safety", "\nexplain: "]);
        assert_eq!(line(early, "replay: "), line(late, "replay: "));
    }
}

#[test]
fn a_test_that_passes_under_a_waiver_says_so() {
    let output = Command::new(std::env::current_exe().unwrap())
        .env("SEAWORTHY_FILE", "scenarios/clock/lease_beyond_bound.json")
        .args(["readme::the_scenario_files_pass", "--exact"])
        .output()
        .unwrap();
    assert!(output.status.success());
    assert_has(&String::from_utf8(output.stderr).unwrap(), &["lease_beyond_bound.json: ", "read_safety"]);
}
