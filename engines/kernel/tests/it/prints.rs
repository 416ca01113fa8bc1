//! A print changes nothing else in a run.

use crate::machine::Request;
use crate::programs::{FIRST, Program, finish, run, start};
use sim_core::program::{PlannedStall, Stalls};
use sim_core::{DeathKind, Span};
use std::sync::LazyLock;
use test_host::needs;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("prints", &[]));

#[test]
fn threads_have_the_same_order_times_and_draws_with_and_without_prints() {
    needs!(native_engine);
    for seed in 0..8 {
        let [mute, loud] = ["mute", "loud"].map(|case| run(PROGRAM.setup(&[case]), seed));
        let (noise, events) = loud.output().split_at(240);
        assert_eq!(noise, ["noise"; 240]);
        assert_eq!(events.len(), 60);
        assert_eq!(events, mute.output(), "seed {seed}");
    }
}

#[test]
fn no_thread_stalls_at_a_print() {
    needs!(native_engine);
    let mut stalls = Stalls::default();
    for call in ["write", "writev", "getrandom"] {
        let call = Some(call.into());
        let span = Span::from_millis(1);
        stalls.plan(PlannedStall {
            file_site: None,
            call,
            is_after: None,
            frames: Vec::new(),
            nth: 1,
            span,
            kills: false,
        });
    }
    let mut sim = start(vec![PROGRAM.setup(&["loud"])], 1);
    assert!(sim.request(FIRST, Request::Stalls(stalls)));
    let calls = finish(&mut sim).stalled.into_iter().map(|stall| stall.site.call.to_string());
    assert_eq!(Vec::from_iter(calls), ["getrandom"]);
}

#[test]
#[ignore = "slow"]
fn a_loop_that_only_prints_lets_others_run_and_time_pass() {
    needs!(native_engine);
    let logs = [1, 1].map(|seed| run(PROGRAM.setup(&["wait"]), seed));
    assert!(logs[0].output().len() > 1_024);
    assert_eq!(logs[0].digest, logs[1].digest);
}

#[test]
#[ignore = "slow"]
fn an_endless_loop_of_prints_gives_no_verdict_after_30_seconds() {
    needs!(native_engine);
    let mut sim = start(vec![PROGRAM.setup(&["hang"])], 1);
    let death = finish(&mut sim).death.unwrap();
    assert_eq!(death.kind, DeathKind::Unsupported, "{death:?}");
    assert!(death.message.contains("only prints"), "{death:?}");
    assert_eq!(sim.now().nanos() / Span::from_secs(1).nanos(), 30);
}
