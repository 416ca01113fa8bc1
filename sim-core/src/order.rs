//! Sorting for code that runs rarely, such as that of faults, reports and the end of a run.
//!
//! Each sort of the standard library, also the one in `collect` for a `BTreeSet`, adds about 10 KB of machine
//! code, which every build optimises. These functions share one sort, which this crate compiles.

use crate::small_map::{SmallMap, SmallSet};
use core::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// Sorts by a key. Items with equal keys keep their order.
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |one, other| key(one).cmp(&key(other)));
}

/// Does the same as [`sort_by_key`], but computes each key only once.
pub fn sort_by_cached_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let keys = Vec::from_iter(items.iter().map(key));
    for (one, other) in swaps(keys.len(), &|one, other| keys[one].cmp(&keys[other])) {
        items.swap(one, other);
    }
}

/// Sorts in ascending order.
pub fn sort<T: Ord>(items: &mut [T]) {
    sort_by(items, T::cmp);
}

fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    for (one, other) in swaps(items.len(), &|one, other| compare(&items[one], &items[other])) {
        items.swap(one, other);
    }
}

/// Keeps the entries whose values `keep` accepts. Unlike `BTreeMap::retain`, it is compiled once for each
/// type of map. It rebuilds the tree, so use it only for small maps.
pub fn retain_values<K: Ord, V>(map: &mut BTreeMap<K, V>, keep: &dyn Fn(&mut V) -> bool) {
    for (key, mut value) in core::mem::take(map) {
        if keep(&mut value) {
            map.insert(key, value);
        }
    }
}

/// Returns the set of these items.
pub fn set_of<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeSet<T> {
    let mut set = BTreeSet::new();
    set.extend(items);
    set
}

/// Returns the map of these entries. Of two with the same key, the later one stays.
pub fn map_of<K: Ord, V>(entries: impl IntoIterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut map = BTreeMap::new();
    map.extend(entries);
    map
}

/// Returns the set of these items in time n log n, for a set of any size that does not change later.
pub fn sorted_set<T: Ord>(items: impl IntoIterator<Item = T>) -> SmallSet<T> {
    let mut items = Vec::from_iter(items);
    sort(&mut items);
    SmallSet::from_iter(items)
}

/// Returns the map of these entries in time n log n, for a map of any size whose keys do not change later.
/// Of two entries with the same key, the later one stays.
pub fn sorted_map<K: Ord, V>(entries: impl IntoIterator<Item = (K, V)>) -> SmallMap<K, V> {
    let mut entries = Vec::from_iter(entries);
    sort_by(&mut entries, |(one, _), (other, _)| one.cmp(other));
    SmallMap::from_iter(entries)
}

/// Returns the swaps that sort `len` items, which `compare` knows by their indexes.
#[inline(never)]
fn swaps(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    // For each index, the index of the item that belongs there.
    let mut sources: Vec<usize> = (0..len).collect();
    sources.sort_by(|one, other| compare(*one, *other));

    let mut swaps = Vec::new();
    for start in 0..len {
        // The item of `start` travels along its cycle, and each swap puts another item where it belongs.
        let mut at = start;
        while sources[at] != start && sources[at] != at {
            let source = core::mem::replace(&mut sources[at], at);
            swaps.push((at, source));
            at = source;
        }
        sources[at] = at;
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sorted_maps_and_sets_have_the_contents_of_trees() {
        let entries = [(3, 'a'), (1, 'b'), (3, 'c'), (2, 'd'), (1, 'e')];
        assert!(sorted_map(entries).into_iter().eq(map_of(entries)));
        let keys = entries.map(|(key, _)| key);
        assert!(sorted_set(keys).into_iter().eq(set_of(keys)));
    }

    #[test]
    fn every_short_list_is_sorted_as_by_the_standard_library() {
        for len in 0..=5 {
            for digits in 0..5_u32.pow(len) {
                let mut ours: Vec<_> = (0..len).map(|index| (digits / 5_u32.pow(index) % 5, index)).collect();
                let mut expected = ours.clone();
                expected.sort_by_key(|(key, _)| *key);
                let mut cached = ours.clone();
                sort_by_key(&mut ours, |(key, _)| *key);
                sort_by_cached_key(&mut cached, |(key, _)| *key);
                assert_eq!(ours, expected);
                assert_eq!(cached, expected);
            }
        }
    }
}
