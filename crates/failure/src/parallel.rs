//! Runs work on several threads and returns the results in order. Only this module uses threads.
//!
//! The results do not depend on which thread did which piece of work.

use seaworthy_runner::Watcher;
use std::collections::BTreeMap;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError, mpsc};

/// Whether to continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    /// Continue with the next result.
    Continue,
    /// Stop: later results are not needed.
    Stop,
}

/// Calls `work` for each index below `count` on `jobs` threads, and passes the results to `take` in order.
///
/// Starts no more work once `take` returns [`Flow::Stop`], or `work` returns `None` because its time is up.
/// `take` always sees the first results without a gap. All threads have the [`Watcher`] of the caller.
pub fn in_order<R: Send>(
    count: u64,
    jobs: usize,
    work: impl Fn(u64) -> Option<R> + Sync,
    mut take: impl FnMut(u64, R) -> Flow,
) {
    if jobs <= 1 {
        for index in 0..count {
            let Some(result) = work(index) else { return };
            if take(index, result) == Flow::Stop {
                return;
            }
        }
        return;
    }

    let queue =
        Queue { count, ahead_max: 64 * jobs as u64, state: Mutex::default(), changed: Condvar::new() };
    let (sender, receiver) = mpsc::channel();
    std::thread::scope(|scope| {
        let _stops = StopsWhenDropped(&queue);
        for _ in 0..jobs {
            let sender = sender.clone();
            let queue = &queue;
            let work = &work;
            let watcher = Watcher::current();
            scope.spawn(move || {
                let _watching = watcher.install();
                let _stops = StopsWhenDropped(queue);
                while let Some(index) = queue.next() {
                    let result = sim_core::catch(|| work(index));
                    let has_panicked = result.is_err();
                    if sender.send((index, result)).is_err() || has_panicked {
                        return;
                    }
                }
            });
        }
        drop(sender);

        let mut waiting = BTreeMap::new();
        let mut due = 0;
        for (index, result) in receiver {
            waiting.insert(index, result);
            while let Some(result) = waiting.remove(&due) {
                // A panic comes in its turn and with its message, as it would without threads.
                let result = result.unwrap_or_else(|panic| panic!("{} (at {})", panic.message, panic.place));
                if result.is_none_or(|result| take(due, result) == Flow::Stop) {
                    return;
                }
                due += 1;
                queue.change(|state| state.taken = due);
            }
        }
    });
}

/// Hands out the indexes below `count` in order.
struct Queue {
    count: u64,
    /// How far threads may run ahead, so that few results wait for their turn.
    ahead_max: u64,
    state: Mutex<QueueState>,
    changed: Condvar,
}

#[derive(Default)]
struct QueueState {
    next: u64,
    /// The number of results that the caller has taken.
    taken: u64,
    is_stopped: bool,
}

impl Queue {
    /// Returns the next index, or `None` if there is no more work. Blocks while that index is too far ahead.
    fn next(&self) -> Option<u64> {
        let is_over = |state: &QueueState| state.is_stopped || state.next >= self.count;
        let must_wait =
            |state: &mut QueueState| !is_over(state) && state.next - state.taken >= self.ahead_max;
        let mut state =
            self.changed.wait_while(self.lock(), must_wait).unwrap_or_else(PoisonError::into_inner);
        if is_over(&state) {
            return None;
        }

        let index = state.next;
        state.next += 1;
        Some(index)
    }

    fn change(&self, change: impl FnOnce(&mut QueueState)) {
        change(&mut self.lock());
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, QueueState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Stops the queue when a thread ends. After a panic, the others would wait for its result forever.
struct StopsWhenDropped<'a>(&'a Queue);

impl Drop for StopsWhenDropped<'_> {
    fn drop(&mut self) {
        self.0.change(|state| state.is_stopped = true);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn collect(count: u64, jobs: usize, stop_at: u64) -> Vec<(u64, u64)> {
        let mut taken = Vec::new();
        let work = |index: u64| {
            // Uneven work makes threads overtake each other.
            let rounds = (index * 7_919) % 5_000;
            Some((0..rounds).fold(index, |sum, k| std::hint::black_box(sum.wrapping_mul(31).wrapping_add(k))))
        };
        in_order(count, jobs, work, |index, result| {
            taken.push((index, result));
            if index == stop_at { Flow::Stop } else { Flow::Continue }
        });
        taken
    }

    #[test]
    fn results_come_in_order_and_are_the_same_for_any_number_of_jobs() {
        let one = collect(2_000, 1, u64::MAX);
        assert_eq!(one.len(), 2_000);
        for jobs in [2, 3, 8] {
            assert_eq!(collect(2_000, jobs, u64::MAX), one);
        }
    }

    #[test]
    fn stopping_leaves_no_gaps_in_the_results() {
        for jobs in [1, 2, 5] {
            let taken = collect(1_000_000, jobs, 137);
            assert_eq!(taken.len(), 138);
            assert_eq!(taken, collect(138, 1, u64::MAX));
        }
    }

    #[test]
    fn a_panic_in_any_thread_ends_the_campaign() {
        for jobs in [1, 2, 4] {
            let in_work = std::panic::catch_unwind(|| {
                let work = |index: u64| {
                    assert!(index != 500, "an injected panic");
                    Some(index)
                };
                in_order(1_000_000, jobs, work, |_, _| Flow::Continue);
            });
            assert!(in_work.is_err());
            let in_taking = std::panic::catch_unwind(|| {
                in_order(1_000_000, jobs, Some, |index, _| {
                    assert!(index != 500, "an injected panic");
                    Flow::Continue
                });
            });
            assert!(in_taking.is_err());
        }
    }

    #[test]
    fn threads_wait_for_a_slow_result_instead_of_running_ahead() {
        let (started, seen) = mpsc::channel();
        let seen = Mutex::new(seen);
        let work = |index: u64| {
            if index > 0 {
                started.send(index).unwrap();
                return Some(0);
            }
            let seen = seen.lock().unwrap();
            let ahead = seen.iter().take(127).count();
            // The other thread has reached the limit. Give it time to exceed it.
            Some(ahead + usize::from(seen.recv_timeout(core::time::Duration::from_millis(50)).is_ok()))
        };
        let mut results = Vec::new();
        in_order(1_000, 2, work, |_, ahead| {
            results.push(ahead);
            Flow::Continue
        });
        assert_eq!(results[0], 127);
        assert_eq!(results.len(), 1_000);
    }

    #[test]
    fn work_that_returns_none_ends_the_sequence() {
        for jobs in [1, 4] {
            let mut taken = Vec::new();
            in_order(
                1_000,
                jobs,
                |index| (index < 10).then_some(index),
                |_, index| {
                    taken.push(index);
                    Flow::Continue
                },
            );
            assert_eq!(taken, (0..10).collect::<Vec<_>>());
        }
    }
}
