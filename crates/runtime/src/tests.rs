//! Tests of the guarantees on the front page.

use crate::context::with_current;
use crate::*;
use std::future::{pending, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, mpsc};
use std::task::Poll;
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

fn spin() -> impl Future<Output = ()> {
    poll_fn(|context| {
        context.waker().wake_by_ref();
        Poll::Pending
    })
}

#[test]
fn sleeps_end_by_deadline_and_then_in_the_order_of_their_start() {
    let mut runtime = Runtime::new(0);
    let (log, logged) = mpsc::channel();
    for (name, seconds) in [('a', 2), ('b', 1), ('c', 2), ('d', 0), ('e', 3)] {
        let log = log.clone();
        runtime.spawn(async move {
            sleep(seconds * SECOND).await;
            log.send(name).unwrap();
        });
    }
    runtime.run_until_idle();
    assert_eq!(runtime.next_deadline(), Some(SECOND));
    runtime.advance_to(2 * SECOND);
    assert_eq!(logged.try_iter().collect::<String>(), "d");
    runtime.run_until_idle();
    assert_eq!(logged.try_iter().collect::<String>(), "bac");
    runtime.advance_to(SECOND);
    assert_eq!(runtime.now(), 2 * SECOND);
    assert_eq!(runtime.next_deadline(), Some(3 * SECOND));
}

#[test]
fn a_timeout_prefers_the_result_and_leaves_no_deadline_behind() {
    let mut runtime = Runtime::new(0);
    runtime.block_on(async {
        assert_eq!(timeout(SECOND, sleep(SECOND)).await, Ok(()));
        assert_eq!(timeout_at(3 * SECOND, sleep(Duration::MAX)).await, Err(Elapsed));
        assert_eq!(timeout(SECOND, spawn(async { 7 })).await, Ok(7));
    });
    assert_eq!(runtime.now(), 3 * SECOND);
    assert_eq!(runtime.next_deadline(), None);
}

#[test]
fn the_seed_alone_decides_a_run_also_on_another_thread() {
    let run = |mut runtime: Runtime| {
        let (log, logged) = mpsc::channel();
        for task in 0..20 {
            let log = log.clone();
            runtime.spawn(async move {
                sleep(Duration::from_millis(random() % 5)).await;
                log.send((task, now(), random())).unwrap();
            });
        }
        runtime.block_on(async { sleep(SECOND).await });
        logged.try_iter().collect::<Vec<_>>()
    };
    let first = run(Runtime::new(1));
    let moved = Runtime::new(1);
    assert_eq!(first, std::thread::scope(|scope| scope.spawn(|| run(moved)).join().unwrap()));
    assert_ne!(first, run(Runtime::new(2)));
}

#[test]
fn a_runtime_inside_a_task_has_its_own_clock() {
    Runtime::new(0).block_on(async {
        Runtime::new(0).block_on(async { sleep(SECOND).await });
        assert_eq!(now(), Duration::ZERO);
    });
}

#[test]
fn a_panic_reaches_the_caller_and_spares_other_tasks() {
    let mut runtime = Runtime::new(0);
    runtime.spawn(async { panic!("in a task") });
    let mut other = runtime.spawn(async { 7 });
    let panic = catch_unwind(AssertUnwindSafe(|| runtime.run_until_idle())).unwrap_err();
    assert_eq!(panic.downcast_ref(), Some(&"in a task"));
    assert_eq!(other.try_join(), None);
    assert!(catch_unwind(now).is_err(), "the runtime is still the current one");
    runtime.run_until_idle();
    assert_eq!((other.try_join(), other.try_join()), (Some(7), None));
}

#[test]
fn wakes_are_merged_and_never_reach_the_next_task_in_a_slot() {
    let mut runtime = Runtime::new(0);
    let (log, polls) = mpsc::channel();
    let mut finished = runtime.spawn(poll_fn(|context| {
        context.waker().wake_by_ref();
        Poll::Ready(context.waker().clone())
    }));
    runtime.spawn(poll_fn(move |context| {
        log.send(context.waker().clone()).unwrap();
        Poll::<()>::Pending
    }));
    runtime.run_until_idle();
    finished.try_join().unwrap().wake();
    runtime.run_until_idle();
    let waker = polls.try_recv().unwrap();
    assert_eq!(polls.try_iter().count(), 0);
    waker.wake_by_ref();
    waker.wake();
    runtime.run_until_idle();
    assert_eq!(polls.try_iter().count(), 1);
}

#[test]
fn dropping_the_runtime_frees_every_task() {
    struct SpawnsOnDrop;
    impl Drop for SpawnsOnDrop {
        fn drop(&mut self) {
            spawn(sleep(SECOND));
        }
    }
    let mut runtime = Runtime::new(0);
    // Every sleep and every task that has run keeps the shared state alive.
    let shared = runtime.block_on(async { with_current(Arc::downgrade) });
    runtime.spawn(async {
        let _guard = SpawnsOnDrop;
        spawn(timeout(SECOND, spawn(pending::<()>()))).await
    });
    runtime.run_until_idle();
    let never_polled = SpawnsOnDrop;
    runtime.spawn(async move { drop(never_polled) });
    drop(runtime);
    assert_eq!(shared.strong_count(), 0);
}

#[test]
#[should_panic = "livelock"]
fn a_task_that_never_waits_is_a_livelock() {
    let mut runtime = Runtime::new(0);
    runtime.spawn(spin());
    runtime.run_until_idle();
}

#[test]
#[should_panic = "livelock"]
fn blocking_on_a_future_that_never_waits_is_a_livelock() {
    Runtime::new(0).block_on(spin());
}

#[test]
#[should_panic = "deadlock"]
fn blocking_on_a_future_that_nothing_wakes_is_a_deadlock() {
    Runtime::new(0).block_on(pending::<()>());
}
