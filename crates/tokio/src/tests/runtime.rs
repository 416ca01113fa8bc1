//! Time, determinism, panics and crashes.

use super::{MS, Probe, Rig, append, millis, noop, setup, start};
use crate::{lock, random};
use seaworthy_node::{
    Action, Actions, Declaration, Event, Guest, GuestSettings, LocalTime, LogIndex, MessageFacts, Node,
    NodeId, Timer,
};
use sim_core::{DeathKind, catch_panic};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::task::{spawn_blocking, yield_now};
use tokio::time::{MissedTickBehavior, interval, sleep};

/// Logs a tick at once, and then one in each period.
async fn tick(probe: Probe, period: u64) {
    let mut ticks = interval(millis(period));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        probe.log("tick");
    }
}

#[test]
fn timers_read_their_exact_time_even_if_messages_come_between_milliseconds() {
    let mut rig = Rig::new(|probe| tick(probe, 7));
    rig.run_to(6 * MS + 400_000);
    rig.request(1, append(1, 0));
    rig.run_to(14 * MS + 700_000);
    rig.request(2, append(1, 0));
    rig.run_to(22 * MS);
    assert_eq!(
        rig.log(),
        ["0ns tick", "6.4ms serves 1", "7ms tick", "14ms tick", "14.7ms serves 2", "21ms tick"]
    );
}

#[test]
fn the_actions_of_a_timer_come_at_its_time() {
    let mut rig = Rig::new(|probe| async move {
        for sleep_ms in [1, 122, 5_000] {
            sleep(millis(sleep_ms)).await;
            probe.server.send(NodeId(1), append(0, 0));
        }
    });
    rig.run_to(6_000 * MS);
    assert_eq!(Vec::from_iter(rig.actions.iter().map(|(time, _)| time / MS)), [1, 123, 5_123]);
    assert_eq!(rig.wakes_at, u64::MAX);
}

#[test]
fn a_pause_fires_each_timer_once_at_its_end() {
    let mut rig = Rig::new(|probe| tick(probe, 20));
    rig.run_to(30 * MS);
    rig.host.now = LocalTime(1_000 * MS);
    rig.handle(Event::Timer(Timer::Batch));
    rig.run_to(1_025 * MS);
    assert_eq!(rig.log(), ["0ns tick", "20ms tick", "1s tick", "1.02s tick"]);
}

#[test]
fn time_goes_on_when_the_clock_jumps_back() {
    let mut rig = Rig::new(|probe| tick(probe, 20));
    rig.run_to(33 * MS);
    // The timer is due in 7 ms, whatever the clock shows.
    rig.wakes_at -= 30 * MS;
    rig.run_to(33 * MS);
    assert_eq!(rig.log(), ["0ns tick", "20ms tick", "40ms tick", "60ms tick"]);
}

/// Logs what an unbiased `select!` chooses, and random numbers from a task and from a blocking closure.
async fn choose(probe: Probe) {
    for _ in 0..20 {
        let branch = tokio::select! { () = async {} => 'a', () = async {} => 'b' };
        probe.log(branch);
    }
    probe.log(random());
    probe.log(spawn_blocking(random).await.unwrap());
}

#[test]
fn the_seed_decides_select_and_random_numbers() {
    let log = |seed| Rig::with(&start(seed), setup(choose), false).log();
    assert_eq!(log(1), log(1));
    assert_ne!(log(1)[..20], log(2)[..20]);
    assert_ne!(log(1)[20], log(2)[20]);
    assert_ne!(log(1)[20], log(1)[21]);
    assert!(catch_panic(random).unwrap_err().message.contains("only in the tasks of a node"));
}

#[tokio::test]
async fn a_node_runs_and_crashes_in_an_async_test_as_it_does_outside() {
    let log = || Rig::with(&start(1), setup(choose), false).log();
    let outside = std::thread::scope(|scope| scope.spawn(log).join().unwrap());
    assert_eq!((log(), outside.len()), (outside, 22));
}

#[test]
fn tasks_that_yield_and_wake_each_other_finish_in_the_same_event() {
    let rig = Rig::new(|probe| async move {
        for _ in 0..500 {
            tokio::spawn(yield_now()).await.unwrap();
        }
        probe.log("done");
    });
    assert_eq!(rig.log(), ["0ns done"]);
}

#[test]
fn blocking_closures_run_in_order_after_their_task_yields() {
    for _ in 0..20 {
        let rig = Rig::new(|probe| async move {
            let [_, second] = ["first", "second"].map(|name| {
                let probe = probe.clone();
                spawn_blocking(move || probe.log(name))
            });
            std::thread::yield_now();
            probe.log("task");
            second.await.unwrap();
            probe.log("end");
        });
        assert_eq!(rig.log(), ["0ns task", "0ns first", "0ns second", "0ns end"]);
    }
}

/// Returns the kinds of the actions of a node that writes in a closure, and sends without waiting for it.
fn write_in_closure_and_send(seed: u64, message: MessageFacts) -> Vec<&'static str> {
    let script = move |probe: Probe| async move {
        let server = probe.server.clone();
        drop(spawn_blocking(move || drop(server.replace_log(LogIndex(1), [noop(0)]))));
        tokio::spawn(async move { probe.server.send(NodeId(1), message) });
    };
    let kind = |action: &Action<_>| if matches!(action, Action::Persist(_)) { "write" } else { "send" };
    Rig::with(&start(seed), setup(script), true).take_actions().iter().map(kind).collect()
}

#[test]
fn the_seed_lets_a_promise_overtake_the_write_of_a_closure_but_no_entries() {
    let orders = |message| BTreeSet::from_iter((0..16).map(|seed| write_in_closure_and_send(seed, message)));
    let promise = MessageFacts::AppendEntriesAccepted { term: 0, match_index: 1 };
    assert_eq!(orders(promise), BTreeSet::from([vec!["send", "write"], vec!["write", "send"]]));
    assert_eq!(orders(append(0, 0)), BTreeSet::from([vec!["write", "send"]]));
    assert!(
        (0..16)
            .all(|seed| write_in_closure_and_send(seed, promise) == write_in_closure_and_send(seed, promise))
    );
}

#[test]
fn a_panic_fails_the_node_with_its_own_message_and_line() {
    let mut rig = Rig::new(|_| async {
        sleep(millis(10)).await;
        panic!("in a task");
    });
    let in_task = catch_panic(|| rig.run_to(20 * MS)).unwrap_err();
    let in_closure = catch_panic(|| {
        drop(Rig::new(|_| async { spawn_blocking(|| panic!("in a \"closure\"")).await.unwrap() }));
    });

    for (report, message) in [(in_task, "in a task"), (in_closure.unwrap_err(), "in a \"closure\"")] {
        assert_eq!(report.message, message);
        assert!(report.place.starts_with("crates/tokio/src/tests/runtime.rs:"), "{report:?}");
    }
}

#[test]
fn a_closure_may_catch_its_own_panic() {
    let rig = Rig::new(|probe| async move {
        let has_panicked = spawn_blocking(|| std::panic::catch_unwind(|| panic!("handled")).is_err());
        probe.log(has_panicked.await.unwrap());
    });
    assert_eq!(rig.log(), ["0ns true"]);
}

#[test]
fn a_task_may_yield_until_a_closure_has_ended() {
    let script = |probe: Probe| async move {
        let closure = spawn_blocking(|| ());
        while !closure.is_finished() {
            yield_now().await;
        }
        probe.log("done");
    };
    for seed in 0..8 {
        assert_eq!(Rig::with(&start(seed), setup(script), false).log(), ["0ns done"]);
    }
}

#[test]
fn a_panic_quotes_no_task_id_and_no_instant() {
    let script = |_| async {
        let task = tokio::spawn(std::future::pending::<()>());
        task.abort();
        let error = task.await.unwrap_err();
        panic!("{error}, {error:?} at {:?} in term 4 of NodeId(2)", tokio::time::Instant::now());
    };
    let [first, second] = [(); 2].map(|()| catch_panic(|| drop(Rig::new(script))).unwrap_err());
    assert_eq!(first, second);
    assert!(first.message.starts_with("task # was cancelled, JoinError::Cancelled(Id(#))"), "{first:?}");
    assert!(first.message.ends_with("in term 4 of NodeId(2)"), "{first:?}");
}

#[test]
fn a_task_that_never_waits_is_a_hang() {
    let spin = |_| async {
        loop {
            yield_now().await;
        }
    };
    assert_eq!(catch_panic(|| drop(Rig::new(spin))).unwrap_err().kind, Some(DeathKind::Hang));
}

/// Starts a node as the simulator does, with the watchdog.
fn start_as_guest<F: Future<Output = ()> + Send + 'static>(script: fn(Probe) -> F) {
    let settings = GuestSettings {
        implementation: crate::implementation::<Probe>(Declaration::new("probe", "1"), setup(script)),
        nodes: 3,
        chosen: Arc::default(),
        tampering: None,
        may_be_cloned: false,
        life: 1,
        is_repairing: false,
    };
    Guest::start(&settings, &start(0), &mut Actions::default());
}

fn call_without_end(probe: &Probe) {
    loop {
        probe.server.request_snapshot();
    }
}

#[test]
#[ignore = "slow"]
fn a_task_or_a_closure_that_keeps_calling_its_server_is_a_hang() {
    let in_task = catch_panic(|| start_as_guest(|probe| async move { call_without_end(&probe) }));
    let in_closure = catch_panic(|| {
        start_as_guest(|probe| async { drop(spawn_blocking(move || call_without_end(&probe))) })
    });
    for report in [in_task.unwrap_err(), in_closure.unwrap_err()] {
        assert_eq!(
            (report.kind, report.place.as_str()),
            (Some(DeathKind::Hang), "on its start"),
            "{report:?}"
        );
    }
}

fn spin() {
    loop {
        std::hint::spin_loop();
    }
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn the_watchdog_ends_a_loop_on_each_thread_that_a_node_uses() {
    const CASE: &str = "SEAWORTHY_TOKIO_LOOP";
    if let Some(case) = std::env::var_os(CASE) {
        seaworthy_node::watchdog::set_time_limit(millis(200));
        let outer = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let _context = (case == "async_test").then(|| outer.enter());
        return match case.to_str() {
            Some("closure") => start_as_guest(|_| async { drop(spawn_blocking(spin)) }),
            _ => start_as_guest(|_| async { spin() }),
        };
    }

    for case in ["task", "closure", "async_test"] {
        let mut command = std::process::Command::new(std::env::current_exe().unwrap());
        command.args(["--include-ignored", "the_watchdog_ends_a_loop"]).env(CASE, case);
        let output = command.output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(101), "{case}: {errors}");
        assert!(errors.contains("node 0 ") && errors.contains("processor time"), "{case}: {errors}");
    }
}

/// Uses the runtime when it is dropped, and then panics.
struct Guard(Probe);

impl Drop for Guard {
    fn drop(&mut self) {
        tokio::spawn(async {});
        let _ = random();
        self.0.log("dropped");
        panic!("in a destructor");
    }
}

#[test]
fn a_crash_drops_all_tasks_and_leaks_nothing() {
    let rig = Rig::new(|probe| async move {
        let guard = Guard(probe);
        let _ = guard.0.server.call(NodeId(1), append(1, 0)).await;
    });
    let log = Arc::clone(&rig.log);
    drop(rig);
    assert_eq!(*lock(&log), ["0ns dropped"]);
    assert_eq!(Arc::strong_count(&log), 1);
}

#[test]
fn events_wait_for_a_slow_start() {
    let mut slow = setup(|_| async {});
    slow.start_delay = millis(11);
    let mut rig = Rig::with(&start(0), slow, false);
    rig.request(1, append(1, 0));
    rig.request(2, append(1, 0));
    rig.run_to(20 * MS);
    assert_eq!(rig.log(), ["11ms serves 1", "11ms serves 2"]);
}
