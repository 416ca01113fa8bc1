//! The watchdog's thread, and its limits for one event.
//!
//! The watchdog counts its own rounds, so it stands still with a process that is stopped. On Linux, a busy
//! machine adds neither processor time nor sleep to a thread that computes.

use super::post::{Context, Post};
use super::probe::{self, Memory, Thread, Usage};
use super::runaway::{Runaway, Site};
use core::num::NonZeroU64;
use seaworthy_record::record::DeathKind;
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

/// The sleep between two rounds.
const ROUND: Duration = Duration::from_millis(50);

/// The processor time for one event, unless the user sets another limit.
const TIME_DEFAULT: Duration = Duration::from_secs(10);

/// A thread may sleep this many times as long. Where its processor time is unknown, all time counts as sleep.
const SLEEP_FACTOR: u32 = 3;

/// The growth of the process during one event, in GiB.
const GIB_MAX: u64 = 1;

/// The fewest page faults of a thread that is blamed for that memory: an eighth of it, in pages of 2 MiB.
const FAULTS_MIN: u64 = 64;

/// The bytes of the smallest page.
const PAGE: u64 = 4_096;

/// A thread that has run a node.
struct Watched {
    post: Arc<Post>,
    thread: Thread,
    /// Its call in the last round.
    word: Option<NonZeroU64>,
    /// Set from the second round of one call on.
    long_call: Option<LongCall>,
    /// Whether it was computing in such a call in the last round.
    is_busy: bool,
}

/// What a thread has used since its call was noticed.
#[derive(Clone, Copy, Debug, Default)]
struct LongCall {
    first: Usage,
    first_memory: Memory,
    processor_time: Duration,
    sleep: Duration,
    page_faults: u64,
    /// What the whole process has taken meanwhile.
    growth: Memory,
}

/// The page faults of all long calls.
#[derive(Clone, Copy, Debug)]
struct Faults {
    most: u64,
    total: u64,
}

static THREADS: Mutex<Vec<Watched>> = Mutex::new(Vec::new());
static TIME_LIMIT: Mutex<Duration> = Mutex::new(TIME_DEFAULT);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Sets the processor time that a Rust node gets for one event, in the whole process.
pub fn set_time_limit(limit: Duration) {
    *lock(&TIME_LIMIT) = limit;
}

/// Watches the current thread from now on. `site_of` describes the call in a word of its post.
#[cold]
pub(super) fn enlist(post: Arc<Post>, site_of: fn(NonZeroU64) -> Site) {
    static START: Once = Once::new();
    START.call_once(|| {
        // WebAssembly has no threads.
        if std::thread::Builder::new().name("watchdog".into()).spawn(move || patrol(site_of)).is_ok() {
            probe::install();
        }
    });
    probe::measure_stack();
    lock(&THREADS).push(Watched {
        post,
        thread: Thread::current(),
        word: None,
        long_call: None,
        is_busy: false,
    });
}

#[expect(clippy::disallowed_methods, reason = "the watchdog decides nothing in a run that ends")]
fn patrol(site_of: fn(NonZeroU64) -> Site) -> ! {
    loop {
        std::thread::sleep(ROUND);
        let limit = *lock(&TIME_LIMIT);
        let mut threads = lock(&THREADS);
        let Some((post, word, kind, message)) = inspect(&mut threads, limit, site_of) else { continue };

        let Site { node, event, .. } = site_of(word);
        let Context { replay, seed, shrinking } = post.context().clone();
        let runaway = Runaway { node, event, kind, message, seed, shrinking, replay };
        // A bug in the report must not leave the process hanging.
        probe::exit(sim_core::catch_panic(|| runaway.report()).unwrap_or(1));
    }
}

/// Makes one round. Returns a thread that has run away, with its call and its death.
fn inspect(
    threads: &mut Vec<Watched>,
    limit: Duration,
    site_of: fn(NonZeroU64) -> Site,
) -> Option<(Arc<Post>, NonZeroU64, DeathKind, String)> {
    if let Some((mark, kind, message)) = probe::held() {
        let post = &threads.iter().find(|watched| watched.post.number == mark)?.post;
        return Some((Arc::clone(post), post.word()?, kind, message.to_string()));
    }

    // A thread gives up its post when it ends, and also when it calls `exit`.
    threads.retain(|watched| Arc::strong_count(&watched.post) > 1 || watched.post.word().is_some());
    // A thread may wait for a lock that a busy one holds, such as that of the output.
    let counts_sleep = !threads.iter().any(|watched| watched.is_busy);
    threads.iter_mut().for_each(|watched| watched.measure(counts_sleep, site_of));

    let counts = threads.iter().filter_map(|watched| Some(watched.long_call?.page_faults));
    let faults = Faults { most: counts.clone().max()?, total: counts.sum() };
    threads.iter_mut().find_map(|watched| {
        let call = watched.long_call?;
        let (kind, message) = call.excess(limit, faults)?;
        let waits_for_reader = call.sleep > call.processor_time && probe::is_output_blocked();
        if watched.thread.is_traced() || waits_for_reader {
            watched.long_call = None;
            return None;
        }
        Some((Arc::clone(&watched.post), watched.word?, kind, message))
    })
}

impl Watched {
    fn measure(&mut self, counts_sleep: bool, site_of: fn(NonZeroU64) -> Site) {
        let word = self.post.word();
        if core::mem::replace(&mut self.word, word) != word || word.is_none() {
            self.long_call = None;
            self.is_busy = false;
            return;
        }

        let mut usage = self.thread.usage().unwrap_or_else(|| Usage { is_asleep: true, ..Usage::default() });
        self.is_busy = !usage.is_asleep;
        usage.is_asleep &= counts_sleep && word.is_some_and(|word| !site_of(word).may_sleep);
        let memory = probe::memory().unwrap_or_default();
        let first = LongCall { first: usage, first_memory: memory, ..LongCall::default() };
        self.long_call.get_or_insert(first).update(usage, memory);
    }
}

impl LongCall {
    fn update(&mut self, usage: Usage, memory: Memory) {
        self.processor_time = usage.processor_time.saturating_sub(self.first.processor_time);
        self.page_faults = usage.page_faults.saturating_sub(self.first.page_faults);
        self.growth.resident_bytes = memory.resident_bytes.saturating_sub(self.first_memory.resident_bytes);
        self.growth.page_faults = memory.page_faults.saturating_sub(self.first_memory.page_faults);
        if usage.is_asleep {
            self.sleep += ROUND;
        }
    }

    /// Returns whether the call has taken too much memory. Linux counts memory only for the whole process, so
    /// the call with the most page faults is blamed, unless other code explains half of the growth.
    fn takes_too_much(&self, faults: Faults) -> bool {
        let Memory { resident_bytes, page_faults } = self.growth;
        let taken_elsewhere = page_faults.saturating_sub(faults.total).saturating_mul(PAGE);
        resident_bytes >= GIB_MAX << 30
            && self.page_faults >= faults.most.max(FAULTS_MIN)
            && taken_elsewhere < resident_bytes / 2
    }

    /// Returns the death of a call beyond a limit.
    fn excess(&self, limit: Duration, faults: Faults) -> Option<(DeathKind, String)> {
        let sleep_max = limit.saturating_mul(SLEEP_FACTOR);
        if self.takes_too_much(faults) {
            Some((DeathKind::OutOfMemory, format!("out of memory: it took {GIB_MAX} GiB without returning")))
        } else if self.processor_time >= limit {
            let what = format!("endless or busy loop: it used {limit:?} of processor time without returning");
            Some((DeathKind::Hang, what))
        } else if self.sleep >= sleep_max {
            let what = format!("fatal error: it has not returned after {sleep_max:?}, and may be deadlocked");
            Some((DeathKind::Fatal, what))
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the death of a call that takes no memory, and looks the same in all its rounds.
    fn death_after(rounds: u32, usage: Usage) -> Option<DeathKind> {
        let mut call = LongCall::default();
        (0..rounds).for_each(|_| call.update(usage, Memory::default()));
        call.excess(TIME_DEFAULT, Faults { most: 0, total: 0 }).map(|(kind, _)| kind)
    }

    #[test]
    fn a_thread_that_waits_for_a_processor_is_never_accused() {
        let after = |seconds| Usage { processor_time: Duration::from_secs(seconds), ..Usage::default() };
        assert_eq!(death_after(100_000, after(9)), None);
        assert_eq!(death_after(1, after(10)), Some(DeathKind::Hang));
    }

    #[test]
    fn a_thread_may_sleep_three_times_as_long_as_it_may_compute() {
        let asleep = Usage { is_asleep: true, ..Usage::default() };
        assert_eq!(death_after(599, asleep), None);
        assert_eq!(death_after(600, asleep), Some(DeathKind::Fatal));
    }

    #[test]
    fn only_the_call_that_touches_the_most_pages_is_blamed_for_the_memory() {
        // The page faults are those of this call, of another long call, and of other code.
        let is_blamed = |resident_bytes, [own, rival, elsewhere]: [u64; 3]| {
            let mut call = LongCall::default();
            let memory = Memory { resident_bytes, page_faults: own + rival + elsewhere };
            call.update(Usage { page_faults: own, ..Usage::default() }, memory);
            call.takes_too_much(Faults { most: own.max(rival), total: own + rival })
        };
        assert!(is_blamed(1 << 30, [500, 0, 2_000]));
        assert!(is_blamed(1 << 30, [140_000, 135_000, 0]));
        assert!(!is_blamed(1 << 29, [500, 0, 0]));
        assert!(!is_blamed(1 << 30, [500, 900, 0]));
        assert!(!is_blamed(1 << 30, [3, 0, 0]));
        assert!(!is_blamed(1 << 30, [500, 0, 260_000]));
    }
}
