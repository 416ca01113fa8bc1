//! Runs work on several threads and returns the results in order. No other module of this crate starts a
//! thread.
//!
//! The results do not depend on which thread did which piece of work.

mod queue;
mod series;

pub use queue::{Ending, Queue, Report, Task};
pub use series::{Next, Series, Unwanted, complete};

use core::convert::Infallible;
use seaworthy_node::watchdog;
use seaworthy_runner::Watcher;
use sim_core::small_map::SmallMap;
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
    in_series(count, jobs, &Whole(work), take);
}

/// Does the same as [`in_order`] for work whose pieces any thread can make.
pub fn in_series<S>(count: u64, jobs: usize, series: &S, mut take: impl FnMut(u64, S::State) -> Flow)
where
    S: Series<State: Send, Piece: Send + Sync, Made: Send> + Sync,
{
    if jobs <= 1 {
        for index in 0..count {
            let Some(mut state) = series.begin(index) else { return };
            complete(series, &mut state);
            if take(index, state) == Flow::Stop {
                return;
            }
        }
        return;
    }

    let shared = &Shared { queue: Mutex::new(Queue::new(series, count, jobs)), changed: Condvar::new() };
    let (sender, receiver) = mpsc::channel();
    std::thread::scope(|scope| {
        let _stops = StopsWhenDropped(shared);
        for _ in 0..jobs {
            let sender = sender.clone();
            let watcher = Watcher::current();
            let context = watchdog::Context::current();
            scope.spawn(move || {
                let _watching = watcher.install();
                let _context = context.install();
                let _stops = StopsWhenDropped(shared);
                shared.work(series, &sender);
            });
        }
        drop(sender);

        let mut waiting = SmallMap::new();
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
                shared.lock().note_taken();
                shared.changed.notify_all();
            }
        }
    });
}

/// Work without pieces: each series ends when it has begun.
struct Whole<F>(F);

impl<R, F: Fn(u64) -> Option<R>> Series for Whole<F> {
    type State = R;
    type Piece = Infallible;
    type Made = ();
    type Tools = ();

    fn begin(&self, index: u64) -> Option<R> {
        self.0(index)
    }

    fn needs(&self, _: u64) -> u64 {
        0
    }

    fn next(&self, _: &mut R, _: bool) -> Next<Infallible> {
        Next::End
    }

    fn forecast(&self, _: &R) -> Vec<Infallible> {
        Vec::new()
    }

    fn make(&self, _: &Infallible, (): &mut (), _: &Unwanted) {}

    fn add(&self, _: &mut R, _: &Infallible, (): ()) {}
}

/// The queue of all threads.
struct Shared<'a, S: Series> {
    queue: Mutex<Queue<'a, S>>,
    changed: Condvar,
}

impl<'a, S: Series> Shared<'a, S> {
    /// Performs tasks until there are no more, and sends the result of each series that ends.
    fn work(&self, series: &S, results: &mpsc::Sender<(u64, Ending<S>)>) {
        let mut tools = S::Tools::default();
        let mut queue = self.lock();
        while !queue.is_over() {
            let Some(task) = queue.take_task() else {
                queue = self.changed.wait(queue).unwrap_or_else(PoisonError::into_inner);
                continue;
            };
            drop(queue);
            let report = task.perform(series, &mut tools);

            // The thread keeps the lock until it has its next task, so it tends to stay with its series.
            queue = self.lock();
            self.changed.notify_all();
            if queue.add(report).is_some_and(|ended| results.send(ended).is_err()) {
                return;
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Queue<'a, S>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Stops the queue when a thread ends. After a panic, the others would wait for its result forever.
struct StopsWhenDropped<'s, 'a, S: Series>(&'s Shared<'a, S>);

impl<S: Series> Drop for StopsWhenDropped<'_, '_, S> {
    fn drop(&mut self) {
        self.0.lock().stop();
        self.0.changed.notify_all();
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

    /// Series that count to 6, and wait after 2 until they are ready. Each forecast has a wrong piece.
    #[derive(Default)]
    struct Counting {
        taken: Mutex<Vec<Vec<u64>>>,
    }

    struct Counted {
        index: u64,
        made: Vec<u64>,
    }

    /// A piece that panics once it is dropped, and never ends otherwise.
    const WRONG: u64 = 99;

    impl Series for Counting {
        type State = Counted;
        type Piece = u64;
        type Made = u64;
        type Tools = ();

        fn begin(&self, index: u64) -> Option<Self::State> {
            (index < 40).then_some(Counted { index, made: Vec::new() })
        }

        fn needs(&self, index: u64) -> u64 {
            index / 3 * 3
        }

        fn next(&self, Counted { index, made }: &mut Counted, is_ready: bool) -> Next<u64> {
            assert!(!is_ready || self.taken.lock().unwrap().len() as u64 >= self.needs(*index));
            match made.len() as u64 {
                2 if !is_ready => Next::Wait,
                6 => Next::End,
                count => Next::Piece(count),
            }
        }

        fn forecast(&self, Counted { made, .. }: &Counted) -> Vec<u64> {
            [WRONG].into_iter().chain(made.len() as u64 + 1..8).collect()
        }

        fn make(&self, piece: &u64, (): &mut (), unwanted: &Unwanted) -> u64 {
            if *piece == WRONG {
                while !unwanted.is_set() {
                    std::thread::yield_now();
                }
                panic!("an injected panic");
            }
            piece + 1
        }

        fn add(&self, counted: &mut Counted, _: &u64, made: u64) {
            counted.made.push(made);
        }
    }

    #[test]
    fn a_series_gets_only_the_pieces_that_it_asks_for_and_a_wrong_forecast_is_abandoned() {
        for jobs in [1, 2, 7] {
            let series = Counting::default();
            in_series(50, jobs, &series, |_, Counted { made, .. }| {
                series.taken.lock().unwrap().push(made);
                Flow::Continue
            });
            assert_eq!(series.taken.into_inner().unwrap(), [[1, 2, 3, 4, 5, 6]; 40]);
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
