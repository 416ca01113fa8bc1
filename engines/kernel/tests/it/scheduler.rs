//! A seed decides all that a program sees, and our own gaps give no verdict.

use crate::machine::{Log, Request};
use crate::programs::{FIRST, Program, finish, run, start};
use seaworthy_kernel::Setup;
use sim_core::{DeathKind, Span};
use std::collections::BTreeSet;
use std::sync::LazyLock;
use test_host::needs;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("scheduler", &[]));

#[test]
#[ignore = "slow"]
fn a_seed_gives_the_same_run_twice_whether_the_program_is_static_or_dynamic() {
    needs!(native_engine);
    for flags in [&["-static"][..], &["-static-pie"], &["-no-pie"], &[]] {
        let program = Program::compile("scheduler", flags);
        let logs = [1, 1, 2].map(|seed| run(program.setup(&["race", "chance"]), seed));
        assert_eq!(logs[0].output(), logs[1].output());
        assert_eq!(logs[0].digest, logs[1].digest);
        assert_ne!(logs[0].output(), logs[2].output());
    }
}

#[test]
fn seeds_give_many_orders_of_threads() {
    needs!(native_engine);
    let orders: BTreeSet<_> =
        (0..12).map(|seed| run(PROGRAM.setup(&["race"]), seed).output().to_vec()).collect();
    assert!(orders.len() >= 8, "{orders:?}");
}

#[test]
#[ignore = "slow"]
fn a_patched_cpuid_gives_the_same_run_as_a_trapped_one() {
    needs!(native_engine);
    let logs = [true, false].map(|traps_cpuid| run(Setup { traps_cpuid, ..PROGRAM.setup(&["chance"]) }, 1));
    assert_eq!(logs[0].digest, logs[1].digest);
    assert_eq!(logs[1].output().last().unwrap(), "core 0, rdrand 0");
}

#[test]
fn a_thread_that_spins_or_polls_the_clock_lets_time_pass_in_the_same_way_twice() {
    needs!(native_engine);
    let logs = [3, 3].map(|seed| run(PROGRAM.setup(&["spin", "poll"]), seed));
    assert_eq!(logs[0].output(), logs[1].output());
    assert_eq!(logs[0].digest, logs[1].digest);
}

#[test]
#[ignore = "slow"]
fn a_loop_that_counts_in_memory_takes_no_time() {
    needs!(native_engine);
    // The names have the same length, so the stacks are equal.
    let logs = ["count", "other"].map(|name| run(PROGRAM.setup(&[name, "chance"]), 1));
    let time = |log: &Log| log.output().iter().find(|line| line.starts_with("time")).unwrap().clone();
    assert_eq!(time(&logs[0]), time(&logs[1]));
}

#[test]
#[ignore = "slow"]
fn an_endless_loop_gives_no_verdict_before_a_liveness_check_would_give_up() {
    needs!(native_engine);
    let mut sim = start(vec![PROGRAM.setup(&["hang"])], 1);
    let death = finish(&mut sim).death.unwrap();

    assert_eq!(death.kind, DeathKind::Unsupported, "{death:?}");
    assert!(death.message.contains("spins in a loop"), "{death:?}");
    assert!(sim.now().nanos() < Span::from_secs(40).nanos(), "{}", sim.now());
}

#[test]
#[ignore = "slow"]
fn a_signal_for_a_program_without_a_real_process_gives_no_verdict() {
    needs!(native_engine);
    let program = Program::compile("scheduler", &[]);
    let mut original = start(vec![program.setup(&["catch", "sleep"])], 1);
    original.run_until(original.now().after(Span::from_secs(1)));
    let kill = format!("kill -KILL {}", program.real_process());
    assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    let mut copy = original.clone();

    assert!(copy.request(FIRST, Request::Terminate));
    let death = finish(&mut copy).death.unwrap();
    assert_eq!(death.kind, DeathKind::Unsupported, "{death:?}");
}

#[test]
#[ignore = "slow"]
fn a_frequent_call_gets_a_shortcut() {
    needs!(native_engine);
    let program = Program::compile("scheduler", &[]);
    let mut sim = start(vec![program.setup(&["sleep", "many calls", "for ever"])], 1);

    // Only the page of the shortcuts has code that comes from no file.
    let [before, after] = [1, 100].map(|seconds| {
        sim.run_until(sim.now().after(Span::from_secs(seconds)));
        let maps = std::fs::read_to_string(format!("/proc/{}/maps", program.real_process())).unwrap();
        maps.lines().filter(|line| line.contains("xp 00000000 00:00 0")).count()
    });
    assert_eq!(after, before + 1);
}

#[test]
fn the_return_from_a_signal_gets_no_shortcut() {
    needs!(native_engine);
    assert_eq!(run(PROGRAM.setup(&["many signals"]), 1).output(), ["handled"]);
}

#[test]
#[ignore = "slow"]
fn a_copy_of_a_running_machine_continues_like_the_original() {
    needs!(native_engine);
    let mut original = start(vec![PROGRAM.setup(&["race", "sleep", "race", "chance"])], 1);
    original.run_until(original.now().after(Span::from_secs(1)));
    let mut copy = original.clone();

    let expected = finish(&mut original);
    drop(original);
    let found = finish(&mut copy);
    assert_eq!(found.output(), expected.output());
    assert_eq!(found.digest, expected.digest);
}

#[test]
#[ignore = "slow"]
fn each_end_of_a_program_has_its_kind_and_its_cause() {
    needs!(native_engine);
    let cases = [
        ("fault", DeathKind::Fatal, "SIGSEGV"),
        ("abort", DeathKind::Panic, "SIGABRT"),
        ("memory", DeathKind::Unsupported, "more than 16 MiB"),
        ("memory in calls", DeathKind::Unsupported, "more than 16 MiB"),
        ("nest", DeathKind::Unsupported, "signal frame"),
        ("flood", DeathKind::Unsupported, "1024 pending signals"),
        ("deep", DeathKind::Fatal, "SIGSEGV"),
        ("deep with a higher limit", DeathKind::Unsupported, "8 MiB of stack"),
    ];
    for (name, kind, cause) in cases {
        let death = run(Setup { memory_max: 16 << 20, ..PROGRAM.setup(&[name]) }, 1).death.unwrap();
        assert_eq!(death.kind, kind, "{death:?}");
        assert!(death.message.contains(cause), "{death:?}");
    }
}

#[test]
fn sigterm_ends_a_program_that_does_not_catch_it() {
    needs!(native_engine);
    let mut sim = start(vec![PROGRAM.setup(&["for ever"])], 1);
    sim.run_until(sim.now().after(Span::from_secs(1)));
    assert!(sim.request(FIRST, Request::Terminate));
    assert_eq!(finish(&mut sim).end(), "the program was ended by SIGTERM");
}

#[test]
fn an_unsupported_call_is_reported() {
    needs!(native_engine);
    let log = run(PROGRAM.setup(&["refused"]), 1);
    assert!(log.output().is_empty());
    assert_eq!(Vec::from_iter(log.unsupported), ["io_uring_setup"]);
}
