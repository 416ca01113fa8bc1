//! A list by log index that forgets its beginning, so that the memory of oracles does not grow with a cluster
//! that compacts its logs.

use std::collections::BTreeMap;

/// Items by index, from 1. Those up to the base are forgotten.
///
/// Items usually arrive in order. Only a broken cluster leaves gaps, but items after a gap are kept too.
#[derive(Clone, Debug, Hash)]
pub(super) struct LogWindow<T> {
    /// The last forgotten index.
    base: u64,
    items: Vec<T>,
    /// The index of the first stored item. Some items at the front may be forgotten but not yet removed.
    begin: u64,
    /// Items after a gap.
    after_gap: BTreeMap<u64, T>,
}

impl<T> Default for LogWindow<T> {
    fn default() -> Self {
        Self { base: 0, items: Vec::new(), begin: 1, after_gap: BTreeMap::new() }
    }
}

impl<T> LogWindow<T> {
    /// Creates an empty window that begins after `base`.
    pub(super) const fn after(base: u64) -> Self {
        Self { base, items: Vec::new(), begin: base + 1, after_gap: BTreeMap::new() }
    }

    /// Returns the last forgotten index, or 0.
    #[inline]
    pub(super) const fn base(&self) -> u64 {
        self.base
    }

    /// Returns the last index before the first gap.
    #[inline]
    pub(super) fn last_index(&self) -> u64 {
        self.begin + self.items.len() as u64 - 1
    }

    #[inline]
    pub(super) fn get(&self, index: u64) -> Option<&T> {
        if index <= self.base {
            return None;
        }
        let offset = usize::try_from(index - self.begin).unwrap_or(usize::MAX);
        match self.items.get(offset) {
            None if !self.after_gap.is_empty() => self.after_gap.get(&index),
            item => item,
        }
    }

    /// Replaces the item at an index. Does nothing if there is none.
    pub(super) fn replace(&mut self, index: u64, item: T) {
        if index <= self.base {
            return;
        }
        let own = usize::try_from(index - self.begin).ok().and_then(|offset| self.items.get_mut(offset));
        if let Some(old) = own.or_else(|| self.after_gap.get_mut(&index)) {
            *old = item;
        }
    }

    /// Adds an item. Does nothing if the index has an item or is forgotten.
    #[inline]
    pub(super) fn insert(&mut self, index: u64, item: T) {
        if index == self.last_index() + 1 {
            self.items.push(item);
            if !self.after_gap.is_empty() {
                self.join();
            }
        } else if index > self.last_index() {
            self.after_gap.entry(index).or_insert(item);
        }
    }

    /// Appends items after the last one.
    #[inline]
    pub(super) fn extend(&mut self, items: impl Iterator<Item = T>) {
        self.items.extend(items);
        if !self.after_gap.is_empty() {
            // Items after a gap were there first.
            let last = self.last_index();
            self.after_gap.retain(|index, _| *index > last);
            self.join();
        }
    }

    /// Returns how many forgotten items are still stored at the front.
    fn stale(&self) -> usize {
        usize::try_from(self.base + 1 - self.begin)
            .expect("what is forgotten and still there fits into memory")
    }

    /// Moves the items that no longer follow a gap into the list.
    #[cold]
    fn join(&mut self) {
        while let Some(item) = self.after_gap.remove(&(self.last_index() + 1)) {
            self.items.push(item);
        }
    }

    /// Returns the remembered items up to the first gap, in order.
    pub(super) fn items(&self) -> &[T] {
        &self.items[self.stale()..]
    }

    /// Forgets all items up to `index`.
    pub(super) fn forget(&mut self, index: u64) {
        if index <= self.base {
            return;
        }

        let last = self.last_index();
        self.base = index;
        if !self.after_gap.is_empty() {
            self.after_gap = self.after_gap.split_off(&(index + 1));
        }
        if index >= last {
            self.items.clear();
            self.begin = index + 1;
            self.join();
        } else if self.stale() * 2 >= self.items.len() {
            // At least half of the items are dropped, which pays for moving the others.
            self.items.drain(..self.stale());
            self.begin = index + 1;
        }

        if self.items.capacity() > 64 && self.items.capacity() > 4 * self.items.len() {
            self.items.shrink_to(2 * self.items.len());
        }
    }

    /// Returns for how many items memory is allocated.
    #[cfg(test)]
    pub(super) fn room(&self) -> usize {
        self.items.capacity() + self.after_gap.len()
    }
}

#[cfg(test)]
mod tests {
    use super::LogWindow;

    fn of(indexes: &[u64]) -> LogWindow<u64> {
        let mut above = LogWindow::default();
        for index in indexes {
            above.insert(*index, *index * 10);
        }
        above
    }

    #[test]
    fn an_item_is_found_at_its_index_until_it_is_forgotten() {
        let mut above = of(&[1, 2, 3, 4]);
        assert_eq!([0, 1, 4, 5].map(|index| above.get(index).copied()), [None, Some(10), Some(40), None]);
        above.forget(1);
        above.forget(0);
        assert_eq!([1, 2, 4].map(|index| above.get(index).copied()), [None, Some(20), Some(40)]);
        assert_eq!(above.base(), 1);
        assert_eq!(above.last_index(), 4);
        assert_eq!(above.items(), [20, 30, 40].as_slice());
        above.insert(1, 0);
        above.insert(2, 0);
        above.insert(4, 0);
        assert!(above.after_gap.is_empty());
        above.insert(5, 50);
        above.forget(3);
        assert_eq!(above.get(3), None);
        assert_eq!(above.items(), [40, 50].as_slice());
    }

    #[test]
    fn forgetting_beyond_the_end_leaves_an_empty_window() {
        let mut above = of(&[1, 2, 3]);
        above.forget(7);
        assert_eq!(above.base(), 7);
        assert_eq!(above.last_index(), 7);
        assert_eq!(above.get(3), None);
        above.insert(8, 80);
        assert_eq!(above.get(8), Some(&80));
    }

    #[test]
    fn items_after_a_gap_join_when_the_gap_closes() {
        let mut above = of(&[1, 4, 5, 9]);
        assert_eq!(above.last_index(), 1);
        assert_eq!(above.get(4), Some(&40));
        assert_eq!(above.get(9), Some(&90));
        above.insert(2, 20);
        above.insert(3, 30);
        assert_eq!(above.last_index(), 5);
        assert_eq!(above.get(5), Some(&50));
        above.forget(8);
        assert_eq!(above.last_index(), 9);
        assert_eq!(above.get(9), Some(&90));
    }

    #[test]
    fn memory_follows_the_number_of_items() {
        let mut above = LogWindow::default();
        for index in 1..100_000 {
            above.insert(index, index);
            above.forget(index.saturating_sub(100));
            assert!(above.room() <= 1_024, "at {index}");
        }
        assert_eq!(above.items().len(), 100);
    }

    #[test]
    fn a_window_may_begin_after_a_base() {
        let mut above = LogWindow::after(5);
        assert_eq!(above.base(), 5);
        assert_eq!(above.last_index(), 5);
        above.insert(5, 50);
        above.insert(6, 60);
        assert_eq!(above.get(5), None);
        assert_eq!(above.get(6), Some(&60));
        assert_eq!(above.items(), [60].as_slice());
    }

    #[test]
    fn appended_items_replace_items_after_a_gap() {
        let mut above = of(&[1, 3, 5, 6, 9]);
        above.extend([21, 31, 41, 51].into_iter());
        assert_eq!(above.last_index(), 6);
        assert_eq!(above.items(), [10, 21, 31, 41, 51, 60].as_slice());
        assert_eq!(above.get(9), Some(&90));
        assert_eq!(above.after_gap.len(), 1);
    }

    #[test]
    fn items_after_a_gap_are_forgotten_too() {
        let mut above = of(&[1, 4, 5, 9]);
        above.forget(5);
        assert_eq!(above.get(5), None);
        assert_eq!(above.get(9), Some(&90));
        assert_eq!(above.after_gap.len(), 1);
        above.forget(9);
        assert_eq!(above.get(9), None);
        assert_eq!(above.after_gap.len(), 0);
        assert_eq!(above.last_index(), 9);
    }

    #[test]
    fn memory_is_released_if_less_than_a_quarter_is_used() {
        let mut above = LogWindow::default();
        for index in 1..=1_024 {
            above.insert(index, index);
        }
        let room = above.room();
        above.forget(768);
        assert_eq!(above.items().len(), 256);
        assert_eq!(above.room(), room);
        above.forget(1_000);
        assert!((48..=64).contains(&above.room()), "{}", above.room());
        assert_eq!(above.items().first(), Some(&1_001));
        // A small allocation is kept.
        let mut small = LogWindow { items: Vec::with_capacity(64), ..LogWindow::default() };
        let room = small.room();
        small.insert(1, 1);
        small.forget(1);
        assert_eq!(small.items().len(), 0);
        assert_eq!(small.room(), room);
    }
}
