//! Sorting for the code of faults and inspection, which runs rarely.
//!
//! The simulation is generic, so its user's crate compiles and optimises it. Each sort of the standard
//! library, also the one in `collect` for a `BTreeSet`, would add several kilobytes there. These functions
//! share one sort, which this crate compiles.

use core::cmp::Ordering;
use std::collections::BTreeSet;

/// Sorts by a key. Items with equal keys keep their order.
pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    for (one, other) in swaps(items.len(), &|one, other| key(&items[one]).cmp(&key(&items[other]))) {
        items.swap(one, other);
    }
}

/// Returns the set of these items.
pub(crate) fn set_of<T: Ord>(items: impl Iterator<Item = T>) -> BTreeSet<T> {
    let mut set = BTreeSet::new();
    set.extend(items);
    set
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
    fn every_short_list_is_sorted_as_by_the_standard_library() {
        for len in 0..=5 {
            for digits in 0..5_u32.pow(len) {
                let mut ours: Vec<_> = (0..len).map(|index| (digits / 5_u32.pow(index) % 5, index)).collect();
                let mut expected = ours.clone();
                expected.sort_by_key(|(key, _)| *key);
                sort_by_key(&mut ours, |(key, _)| *key);
                assert_eq!(ours, expected);
            }
        }
    }
}
