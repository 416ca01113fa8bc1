//! Numbering of messages, timers and writes within an epoch, so a change in one does not renumber another.

/// The number of past epochs that are remembered.
const PAST_MAX: usize = 1_024;

/// Counts from 0 in each epoch. If more than [`PAST_MAX`] epochs are in use, the lowest is forgotten and
/// restarts at 0.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Ordinals {
    epoch: u64,
    next: u32,
    /// Past epochs and the next number of each, sorted. Epochs usually increase, so new entries usually go to
    /// the end.
    past: Vec<(u64, u32)>,
}

impl Ordinals {
    /// Returns the next number of `epoch`.
    #[inline]
    pub(crate) fn take(&mut self, epoch: u64) -> u32 {
        if epoch != self.epoch {
            self.switch(epoch);
        }
        let ordinal = self.next;
        self.next = ordinal.wrapping_add(1);
        ordinal
    }

    #[cold]
    fn switch(&mut self, epoch: u64) {
        // Usually both epochs are newer than all past ones, and nothing needs to be searched.
        let is_newest = self.past.last().is_none_or(|(last, _)| *last < epoch.min(self.epoch));
        if is_newest && self.past.len() < PAST_MAX {
            if self.next > 0 {
                self.past.push((self.epoch, self.next));
            }
            self.epoch = epoch;
            self.next = 0;
            return;
        }

        let next = match self.index(epoch) {
            Ok(index) => self.past.remove(index).1,
            Err(_) => 0,
        };
        if self.next > 0
            && let Err(index) = self.index(self.epoch)
        {
            self.past.insert(index, (self.epoch, self.next));
            if self.past.len() > PAST_MAX {
                self.past.remove(0);
            }
        }
        self.epoch = epoch;
        self.next = next;
    }

    fn index(&self, epoch: u64) -> Result<usize, usize> {
        self.past.binary_search_by_key(&epoch, |(epoch, _)| *epoch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_epoch_has_its_own_count() {
        let mut ordinals = Ordinals::default();
        let taken = [1, 1, 2, 1, 2, 2, 3, 1, 2, 3, 0, 0, 1].map(|epoch| ordinals.take(epoch));
        assert_eq!(taken, [0, 1, 0, 2, 1, 2, 0, 3, 3, 1, 0, 1, 4]);
    }

    #[test]
    fn interleaved_epochs_keep_their_counts_and_memory_is_bounded() {
        let mut ordinals = Ordinals::default();
        for round in 0..5 {
            for epoch in 0..1_000 {
                assert_eq!(ordinals.take(epoch), round);
            }
        }
        for epoch in 0..10_000 {
            ordinals.take(epoch);
        }
        assert_eq!(ordinals.past.len(), PAST_MAX);
        assert_eq!(ordinals.take(0), 0, "the lowest epoch was forgotten");
        assert_eq!(ordinals.take(9_998), 1);
    }
}
