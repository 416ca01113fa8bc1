//! The chunks that a shard of a campaign still has to run.

use crate::results::{CHUNKS_MAX, CampaignResults};

/// A part of a campaign: every chunk whose number modulo `count` is `index`.
#[derive(Clone, Copy, Debug)]
pub struct Shard {
    /// The number of this shard, from 0.
    pub index: u64,
    /// The number of shards.
    pub count: u64,
}

impl Shard {
    /// The only shard of a campaign that is not divided.
    pub const WHOLE: Self = Self { index: 0, count: 1 };
}

/// The chunks of this shard that are not in the results, in order.
pub(crate) struct PendingChunks {
    /// Chunks that are missing before the last one in the results.
    missing: Vec<u64>,
    next: u64,
    every: u64,
    pub(crate) count: u64,
}

impl PendingChunks {
    pub(crate) fn of(results: &CampaignResults, Shard { index: shard, count: shards }: Shard) -> Self {
        let begun = results.chunks().next_back().map_or(0, |chunk| chunk.number + 1);
        let next = begun + (shards + shard - begun % shards) % shards;
        let own = (0..begun).filter(|chunk| chunk % shards == shard);
        let missing: Vec<u64> = own.filter(|chunk| !results.has(*chunk)).collect();
        let end = results.bound().map(|bound| bound.div_ceil(results.campaign().runs_per_chunk()));
        let later = end.unwrap_or(CHUNKS_MAX).saturating_sub(next).div_ceil(shards);
        let count = missing.len() as u64 + later;
        Self { missing, next, every: shards, count }
    }

    /// Returns how many of them come before the chunk of this shard with that number.
    pub(crate) fn count_before(&self, number: u64) -> u64 {
        self.missing.partition_point(|chunk| *chunk < number) as u64
            + number.saturating_sub(self.next) / self.every
    }

    pub(crate) fn chunk(&self, position: u64) -> u64 {
        let missing = self.missing.len() as u64;
        match usize::try_from(position).ok().and_then(|position| self.missing.get(position)) {
            Some(chunk) => *chunk,
            None => self.next + (position - missing) * self.every,
        }
    }
}
