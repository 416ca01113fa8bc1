//! Decides which earlier chunks the trials of a chunk learn from.
//!
//! The chunks of a shard form *waves*. The trials of a wave begin once all earlier waves are done, and know
//! only those. So they can run on any number of threads with the same result. The first waves have one chunk
//! each, because most is learned there. Later ones are wider, and their chunks divide the injection points
//! among them.
//!
//! The results store everything that a chunk learned, so a resumed campaign chooses the same trials. If a
//! wave has fewer chunks than there are threads, several threads work on each chunk (`pieces.rs`).

use crate::Shard;
use crate::results::{CampaignResults, Chunk};
use core::ops::Range;
use seaworthy_fuzz::trials::{InjectionPoints, Share};
use sim_core::small_map::SmallMap;
use std::sync::{Arc, Mutex, MutexGuard};

/// A wave is one chunk wider for each of this many chunks before it. Faster growth would need fewer
/// forecasts, but more chunks would choose their trials without each other's results.
const CHUNKS_PER_LANE: u64 = 2;

/// The widest wave. The limit keeps a long campaign learning, but also caps the trials that can run at once.
const LANES_MAX: u64 = 64;

/// Returns the wave of a chunk. Both count only the chunks of one shard.
const fn wave_of(index: u64) -> Range<u64> {
    let mut first = 0;
    loop {
        let lanes = 1 + first / CHUNKS_PER_LANE;
        if lanes >= LANES_MAX {
            first += (index - first) / LANES_MAX * LANES_MAX;
            return first..first + LANES_MAX;
        }
        if index < first + lanes {
            return first..first + lanes;
        }
        first += lanes;
    }
}

/// What the chunks of a shard have learned.
pub(super) struct Waves {
    shard: Shard,
    learned: Mutex<Learned>,
}

#[derive(Default)]
struct Learned {
    /// The sum of the waves that are over.
    known: Arc<InjectionPoints>,
    /// The later chunks, by their numbers.
    later: SmallMap<u64, InjectionPoints>,
}

impl Waves {
    /// Begins with the chunks of an earlier command.
    pub(super) fn new(shard: Shard, results: &CampaignResults) -> Self {
        let waves = Self { shard, learned: Mutex::default() };
        for chunk in results.chunks().filter(|chunk| chunk.number % shard.count == shard.index) {
            waves.add(chunk);
        }
        waves
    }

    /// Returns the number of the first chunk in the wave of this one.
    pub(super) const fn first_of(&self, number: u64) -> u64 {
        wave_of(number / self.shard.count).start * self.shard.count + self.shard.index
    }

    /// Returns the place of a chunk in its wave.
    pub(super) const fn lane_of(&self, number: u64) -> Share {
        let index = number / self.shard.count;
        let wave = wave_of(index);
        Share { index: index - wave.start, count: wave.end - wave.start }
    }

    /// Adds a chunk, in place of a part of it.
    pub(super) fn add(&self, chunk: &Chunk) {
        if let Some(trials) = &chunk.trials {
            self.learned().later.insert(chunk.number, trials.aiming.learned().clone());
        }
    }

    /// Returns what the waves before a chunk have learned. All their chunks must have been added.
    pub(super) fn known_to(&self, number: u64) -> Arc<InjectionPoints> {
        let Learned { known, later } = &mut *self.learned();
        let first = self.first_of(number);
        for (_, earlier) in later.range(..first) {
            Arc::make_mut(known).merge(earlier);
        }
        later.retain(|chunk, _| *chunk >= first);
        Arc::clone(known)
    }

    fn learned(&self) -> MutexGuard<'_, Learned> {
        self.learned.lock().expect("no thread panics with this lock")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waves_follow_each_other_without_a_gap_and_grow_up_to_their_limit() {
        let mut widths = Vec::new();
        let mut first = 0;
        while first < 1_000 {
            let wave = wave_of(first);
            assert_eq!(wave.start, first);
            assert!(wave.clone().all(|index| wave_of(index) == wave));
            widths.push(wave.end - first);
            first = wave.end;
        }
        assert_eq!(widths[..8], [1, 1, 2, 3, 4, 6, 9, 14]);
        assert!(widths.is_sorted() && widths.last() == Some(&LANES_MAX));
    }
}
