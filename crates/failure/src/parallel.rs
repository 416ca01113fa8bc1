//! Runs work on several threads and returns the results in order. No other module of this crate starts a
//! thread.
//!
//! The results do not depend on which thread did which piece of work.

use seaworthy_runner::Watcher;
use std::collections::{BTreeMap, VecDeque};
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
    take: impl FnMut(u64, R) -> Flow,
) {
    in_stages(count, jobs, work, &|_| 0, |result| result, take);
}

/// Does the same as [`in_order`], but passes each result through `finish` first. That begins only once `take`
/// has had as many results as its index `needs`. Meanwhile, the threads begin later work.
///
/// A later index must need at least as many results, and none may need its own.
pub fn in_stages<R: Send>(
    count: u64,
    jobs: usize,
    work: impl Fn(u64) -> Option<R> + Sync,
    needs: &(dyn Fn(u64) -> u64 + Sync),
    finish: impl Fn(R) -> R + Sync,
    mut take: impl FnMut(u64, R) -> Flow,
) {
    if jobs <= 1 {
        for index in 0..count {
            let Some(result) = work(index) else { return };
            if take(index, finish(result)) == Flow::Stop {
                return;
            }
        }
        return;
    }

    let state =
        Mutex::new(QueueState { next: 0, end: count, taken: 0, begun: VecDeque::new(), is_stopped: false });
    let queue = Queue { ahead_max: 64 * jobs as u64, needs, state, changed: Condvar::new() };
    let (sender, receiver) = mpsc::channel();
    std::thread::scope(|scope| {
        let _stops = StopsWhenDropped(&queue);
        for _ in 0..jobs {
            let sender = sender.clone();
            let queue = &queue;
            let work = &work;
            let finish = &finish;
            let watcher = Watcher::current();
            scope.spawn(move || {
                let _watching = watcher.install();
                let _stops = StopsWhenDropped(queue);
                while let Some((index, begun)) = queue.next() {
                    let is_ready = begun.is_some() || needs(index) == 0;
                    let result = match sim_core::catch(|| begun.or_else(|| work(index))) {
                        Ok(Some(begun)) if is_ready => sim_core::catch(|| Some(finish(begun))),
                        Ok(Some(begun)) => {
                            queue.put_back(index, begun);
                            continue;
                        }
                        ended => ended,
                    };

                    if !matches!(result, Ok(Some(_))) {
                        queue.change(|state| state.end = state.next);
                    }
                    if sender.send((index, result)).is_err() {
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

/// Hands out the indexes in order, and again those that have had to wait for earlier results.
struct Queue<'a, R> {
    /// How far threads may run ahead, so that few results wait for their turn.
    ahead_max: u64,
    needs: &'a (dyn Fn(u64) -> u64 + Sync),
    state: Mutex<QueueState<R>>,
    changed: Condvar,
}

struct QueueState<R> {
    next: u64,
    /// The first index whose work does not begin.
    end: u64,
    /// The number of results that the caller has taken.
    taken: u64,
    /// The results that are still to be finished, in order.
    begun: VecDeque<(u64, R)>,
    is_stopped: bool,
}

impl<R> Queue<'_, R> {
    /// Returns an index with its result if that can be finished, or else a new index. Blocks while there is
    /// neither, and returns `None` once there is no more work.
    fn next(&self) -> Option<(u64, Option<R>)> {
        let mut state = self.lock();
        while !state.is_stopped && state.taken < state.end {
            if state.begun.front().is_some_and(|(index, _)| (self.needs)(*index) <= state.taken) {
                return state.begun.pop_front().map(|(index, begun)| (index, Some(begun)));
            }
            if state.next < state.end && state.next - state.taken < self.ahead_max {
                state.next += 1;
                return Some((state.next - 1, None));
            }
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        None
    }

    fn put_back(&self, index: u64, begun: R) {
        self.change(|state| {
            let position = state.begun.partition_point(|(other, _)| *other < index);
            state.begun.insert(position, (index, begun));
        });
    }

    fn change(&self, change: impl FnOnce(&mut QueueState<R>)) {
        change(&mut self.lock());
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, QueueState<R>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Stops the queue when a thread ends. After a panic, the others would wait for its result forever.
struct StopsWhenDropped<'a, R>(&'a Queue<'a, R>);

impl<R> Drop for StopsWhenDropped<'_, R> {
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
    fn a_result_is_finished_once_and_only_after_those_that_it_needs() {
        for jobs in [1, 2, 7] {
            let taken = Mutex::new(Vec::new());
            let needs = |index: u64| index / 3 * 3;
            let finish = |index| {
                assert!(taken.lock().unwrap().len() as u64 >= needs(index));
                index + 1
            };
            in_stages(
                500,
                jobs,
                |index| (index < 400).then_some(index),
                &needs,
                finish,
                |_, result| {
                    taken.lock().unwrap().push(result);
                    Flow::Continue
                },
            );
            assert_eq!(taken.into_inner().unwrap(), Vec::from_iter(1..=400));
        }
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
