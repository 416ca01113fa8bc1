//! A loop that waits for another thread ends, and a computation is left alone, whatever the real clock says.

use crate::machine::Log;
use crate::programs::{Program, finish, run, start};
use seaworthy_kernel::{Library, Setup};
use sim_core::{DeathKind, ProcessId, Span};
use std::sync::{Arc, LazyLock};
use test_host::needs;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("busy_waits", &[]));

/// Returns a machine of a new campaign, on which a loop counts as a wait after this much real time.
fn impatient(names: &[&str], millis: u64) -> Setup {
    Setup { computation_max: Span::from_millis(millis), library: Arc::default(), ..PROGRAM.setup(names) }
}

/// Returns a machine of a campaign that has already seen some waits.
fn later(names: &[&str], library: Arc<Library>) -> Setup {
    Setup { library, ..PROGRAM.setup(names) }
}

/// Runs some waits twice, with different limits of real time, and checks that they end in the same way. The
/// second run also counts functions.
fn run_twice(names: &[&str]) -> Log {
    let first = run(impatient(names, 100), 1);
    let second = run(Setup { coverage: Some(PROGRAM.coverage()), ..impatient(names, 170) }, 1);
    assert_eq!(first.output().len(), names.len());
    assert!(first.output().iter().all(|line| line.contains("flag 1")), "{:?}", first.output());
    assert_eq!(first.output(), second.output());
    assert_eq!(first.digest, second.digest);
    first
}

#[test]
#[ignore = "slow"]
fn a_wait_that_changes_memory_ends_after_the_same_number_of_attempts_twice() {
    needs!(native_engine);
    let log = run_twice(&["count", "choose", "generate code", "count to limit"]);
    assert_eq!(log.repetitions, 4);
}

#[test]
#[ignore = "slow"]
fn a_wait_that_would_end_in_a_crash_lets_the_other_thread_run_in_the_same_way_twice() {
    needs!(native_engine);
    let [first, second] = [(); 2].map(|()| run(later(&["overflow", "give up"], Arc::default()), 1));

    assert_eq!(first.output().len(), 2, "{:?}", first.death);
    assert!(first.output().iter().all(|line| line.contains("flag 1")), "{:?}", first.output());
    assert_eq!(first.digest, second.digest);
}

#[test]
#[ignore = "slow"]
fn such_a_wait_also_ends_through_the_signal_of_a_timer_and_on_a_machine_with_shared_memory() {
    needs!(native_engine);
    let log = run(later(&["alarm", "shared memory"], Arc::default()), 1);

    assert_eq!(log.output().len(), 2, "{:?}", log.death);
    assert!(log.output().iter().all(|line| line.contains("flag 1")), "{:?}", log.output());
}

#[test]
#[ignore = "slow"]
fn earlier_runs_do_not_decide_whether_a_loop_that_ends_in_a_crash_is_paused() {
    needs!(native_engine);
    let first = impatient(&["count"], 100);
    let experienced = first.library.clone();
    run(first, 1);

    for library in [Arc::default(), experienced] {
        let log = finish(&mut start(vec![later(&["give up", "long rounds"], library)], 1));
        // Only the second loop aborts, so the first was paused.
        assert_eq!(log.end(), "the program was ended by SIGABRT");
        assert_eq!(log.repetitions, 1);
        assert_eq!(log.death.unwrap().kind, DeathKind::Panic);
    }
}

#[test]
#[ignore = "slow"]
fn a_crash_after_a_long_computation_keeps_its_verdict() {
    needs!(native_engine);
    let log = finish(&mut start(vec![later(&["checksum"], Arc::default())], 1));
    assert_eq!((log.death.unwrap().kind, log.repetitions), (DeathKind::Panic, 0));
}

#[test]
#[ignore = "slow"]
fn a_wait_with_a_rare_path_ends_in_the_same_way_twice() {
    needs!(native_engine);
    run_twice(&["rare path"]);
}

#[test]
#[ignore = "slow"]
fn a_wait_lets_go_of_a_lock_that_it_holds_at_its_head() {
    needs!(native_engine);
    run_twice(&["hold lock in a cycle", "hold lock"]);
}

#[test]
#[ignore = "slow"]
fn a_later_wait_in_the_same_loop_needs_no_repetition_on_any_machine() {
    needs!(native_engine);
    let mut sim = start(vec![impatient(&["count", "signals", "count"], 100); 2], 1);
    sim.run_until(sim.now().after(Span::from_secs(1)));

    let logs = [0, 1].map(|machine| sim.process(ProcessId(machine)).unwrap().log());
    assert_eq!(logs.map(|log| log.output().len()), [3, 3]);
    assert_eq!(logs[0].repetitions + logs[1].repetitions, 1);
}

#[test]
#[ignore = "slow"]
fn a_later_run_finds_the_same_wait_without_the_limit_and_has_the_same_digest() {
    needs!(native_engine);
    let first = impatient(&["choose"], 100);
    let second = Setup { computation_max: Span::from_secs(1 << 20), ..first.clone() };
    let logs = [first, second].map(|setup| run(setup, 1));
    assert_eq!(logs[0].output(), logs[1].output());
    assert_eq!(logs[0].digest, logs[1].digest);
}

#[test]
#[ignore = "slow"]
fn a_long_computation_lets_no_other_thread_run_whatever_earlier_runs_have_found() {
    needs!(native_engine);
    let first = impatient(&["wait in count_far"], 100);
    let library = first.library.clone();
    assert_eq!(run(first, 1).repetitions, 1);

    let log = run(later(&["compute in count_far", "divide", "x87"], library), 1);
    assert_eq!((log.output().len(), log.repetitions), (3, 0));
    assert!(log.output().iter().all(|line| line.contains("flag 0")), "{:?}", log.output());
}

#[test]
#[ignore = "slow"]
fn a_computation_is_not_paused_in_a_loop_in_which_a_thread_has_waited() {
    needs!(native_engine);
    let log = run(impatient(&["wait in count_down", "compute in count_down", "wait in count_down"], 100), 1);
    let flags = Vec::from_iter(log.output().iter().map(|line| line.contains("flag 1")));
    assert_eq!(flags, [true, false, true], "{:?}", log.output());
}

#[test]
#[ignore = "slow"]
fn a_wait_that_no_thread_ends_gives_no_verdict_before_a_liveness_check_would_give_up() {
    needs!(native_engine);
    let mut sim = start(vec![impatient(&["alone"], 100)], 1);
    let death = finish(&mut sim).death.unwrap();

    assert_eq!(death.kind, DeathKind::Unsupported, "{death:?}");
    assert!(death.message.contains("no other thread ends it"), "{death:?}");
    assert!(sim.now().nanos() < Span::from_secs(40).nanos(), "{}", sim.now());
}
