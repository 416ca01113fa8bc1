//! A loop that waits for another thread ends, and a computation is left alone, whatever the real clock says.

use crate::machine::Log;
use crate::programs::{Program, finish, run, skipped, start};
use seaworthy_program::DeathKind;
use sim_core::{ProcessId, Span};
use std::sync::LazyLock;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("busy_waits", &[]));

/// Runs some waits twice, and checks that they end in the same way.
fn run_twice(names: &[&str]) -> Log {
    let [first, second] = [1, 1].map(|seed| run(PROGRAM.setup(names), seed));
    assert_eq!(first.output().len(), names.len());
    assert!(first.output().iter().all(|line| line.contains("flag 1")), "{:?}", first.output());
    assert_eq!(first.output(), second.output());
    assert_eq!(first.digest, second.digest);
    first
}

#[test]
fn a_wait_that_changes_memory_ends_after_the_same_number_of_attempts_twice() {
    let log = run_twice(&["count", "choose", "generate code"]);
    assert_eq!(log.repetitions, 3);
}

#[test]
fn a_wait_lets_go_of_a_lock_that_it_holds_at_its_head() {
    run_twice(&["hold lock in a cycle", "hold lock"]);
}

#[test]
fn a_later_wait_in_the_same_loop_needs_no_repetition_on_any_machine() {
    let mut sim = start(vec![PROGRAM.setup(&["count", "count", "count"]); 2], 1);
    sim.run_until(sim.now().after(Span::from_secs(1)));

    let logs = [0, 1].map(|machine| sim.process(ProcessId(machine)).unwrap().log());
    assert_eq!(logs.map(|log| log.output().len()), [3, 3]);
    assert_eq!(logs[0].repetitions + logs[1].repetitions, 1);
}

#[test]
fn a_long_computation_takes_no_time_and_lets_no_other_thread_run() {
    let log = run(PROGRAM.setup(&["derive", "walk", "search"]), 1);
    assert_eq!(log.repetitions, 0);
    assert_eq!(log.output().len(), 3);
    assert!(log.output().iter().all(|line| line.contains("flag 0")), "{:?}", log.output());
}

#[test]
fn a_computation_is_not_paused_in_a_loop_in_which_a_thread_has_waited() {
    let log = run(PROGRAM.setup(&["wait in count_down", "compute in count_down", "wait in count_down"]), 1);
    let flags = Vec::from_iter(log.output().iter().map(|line| line.contains("flag 1")));
    assert_eq!(flags, [true, false, true], "{:?}", log.output());
}

#[test]
fn a_wait_that_no_thread_ends_gives_no_verdict_before_a_liveness_check_would_give_up() {
    let mut sim = start(vec![PROGRAM.setup(&["alone"])], 1);
    let death = finish(&mut sim).death.unwrap();

    assert_eq!(death.kind, DeathKind::Unsupported, "{death:?}");
    assert!(death.message.contains("no other thread ends it"), "{death:?}");
    assert!(sim.now().nanos() < Span::from_secs(40).nanos(), "{}", sim.now());
}

#[test]
fn a_wait_that_looks_like_a_computation_ends_at_the_limit_of_computations() {
    if std::env::var_os("SEAWORTHY_FULL_TESTS").is_none() {
        return skipped("only with SEAWORTHY_FULL_TESTS=1: it computes for 40 s");
    }
    run_twice(&["count to limit"]);
}
