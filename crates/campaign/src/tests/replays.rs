//! Tests of the replays that confirm verdicts, and of the warning about unsupported system calls.

use super::engine::Fake;
use super::{IDLE, RESTART, campaign, run, scenario, sweep};
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::determinism::needs_replay;
use seaworthy_failure::report::verdict_lines;
use seaworthy_failure::shrink::shrink;
use seaworthy_outcome::{Outcome, RunWarningKind, WarningSum};
use seaworthy_runner::Limits;

#[track_caller]
fn assert_names_the_call(error: &impl ToString) {
    let error = error.to_string();
    let lines = Vec::from_iter(error.lines().map(str::trim));
    assert!(lines[0].contains("gives two different runs of "), "{error}");
    assert_eq!(lines[1], "system call 2 is the first that differs");
    for line in &lines[2..4] {
        assert!(line.contains(" node 1, thread 100, at ") && line.contains("`getpid`"), "{error}");
    }
    assert_ne!(lines[2].rsplit(' ').next(), lines[3].rsplit(' ').next());
}

#[test]
fn a_failure_that_does_not_repeat_has_no_verdict() {
    let fake = Fake::register("failing");
    fake.switches().forgets = true;
    let scenario = scenario("failing", RESTART);
    let limits = Limits::of(&scenario);
    let outcome = sweep(&scenario, 1..2, 1).unwrap().remove(0);
    let capsule = Capsule::of(&scenario, &outcome, limits).unwrap().expect("the run fails");

    fake.switches().diverges = true;
    assert_names_the_call(&sweep(&scenario, 1..2, 1).unwrap()[0].violations[0]);
    assert_names_the_call(&shrink(&scenario, 1, limits).unwrap_err());
    assert_names_the_call(&capsule.replay().unwrap_err());
    assert_names_the_call(&capsule.try_nearby(2).map(drop).unwrap_err());
}

#[test]
fn the_seed_chooses_the_passes_that_are_replayed() {
    let fake = Fake::register("passing");
    fake.switches().diverges = true;
    let scenario = scenario("passing", IDLE);
    let pass = run(&scenario, 0);

    let is_replayed = |seed: &u64| needs_replay(&scenario, &Outcome { seed: *seed, ..pass.clone() });
    let replayed = Vec::from_iter((0..1_000).filter(is_replayed));
    assert!((30..70).contains(&replayed.len()), "{replayed:?}");

    let seed = replayed[1];
    let others = sweep(&scenario, replayed[0] + 1..seed.min(replayed[0] + 5), 1).unwrap();
    assert!(others.iter().all(|outcome| outcome.verdict.as_expected()));
    assert_names_the_call(&sweep(&scenario, seed..seed + 1, 1).unwrap()[0].violations[0]);
}

#[test]
#[ignore = "slow"]
fn a_campaign_replays_its_first_run() {
    Fake::register("first").switches().diverges = true;
    let (results, _) = campaign("first", 1).unwrap();
    let first = results.failed().next().unwrap();
    assert_eq!(first.run, 0);
    assert_eq!(first.signature.as_ref().unwrap().as_str(), "no_verdict: replay");
    assert_eq!(results.runs(), 8);
}

#[test]
fn a_panic_of_the_engine_is_raised_again_with_any_number_of_threads() {
    Fake::register("buggy").switches().panics = true;
    for jobs in [1, 2] {
        let panic = sim_core::catch_panic(|| sweep(&scenario("buggy", RESTART), 1..2, jobs)).unwrap_err();
        assert!(panic.message.contains("in the run with seed 0x1: the engine has a bug"), "{panic:?}");
    }
}

#[test]
fn unsupported_system_calls_get_one_line_in_a_pass_in_a_failure_and_in_a_sum() {
    const LINE: &str = "unsupported system calls: fallocate, io_uring_setup";
    let fake = Fake::register("refusing");
    let restart = scenario("refusing", RESTART);
    let pass = run(&restart, 1);
    fake.switches().forgets = true;
    let failure = run(&restart, 1);

    assert!(pass.verdict.as_expected() && !failure.verdict.as_expected());
    for outcome in [&pass, &failure] {
        let lines = verdict_lines(&restart, outcome);
        assert_eq!(
            Vec::from_iter(lines.iter().filter(|line| line.contains("unsupported"))),
            [&format!("  {LINE}")]
        );
    }

    let mut sum = WarningSum::of(&run(&scenario("refusing", IDLE), 0));
    sum.add(&pass);
    let read: WarningSum = serde_json::from_str(&serde_json::to_string(&sum).unwrap()).unwrap();
    let lines = read.lines(None, 2).into_iter().filter(|line| line.kind == RunWarningKind::UnsupportedCall);
    assert_eq!(Vec::from_iter(lines.map(|line| line.to_string())), [LINE]);
    assert!(!read.is_urgent());
}
