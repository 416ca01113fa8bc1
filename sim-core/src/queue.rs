//! The event queue: the next events in a sorted list, and the rest in a 4-ary heap.
//!
//! A key packs the time (64 bits), a random tie-break (32 bits) and the event (32 bits) into one integer, so
//! comparing two keys is one comparison. Events at the same time are ordered by the tie-break, and by the
//! event only if the tie-breaks are equal too.
//!
//! A small cluster has about 20 pending events. In a sorted list with the latest first, the next event is
//! removed from the end, and an event that is due immediately is added there, such as a sync on a disk
//! without latency. A heap would move both through all its levels. Events that do not fit into the short list
//! go to the heap.

use crate::VirtualTime;

/// The time of an event, its tie-break, and the event itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key(u128);

impl Key {
    #[inline]
    pub(crate) const fn new(due: VirtualTime, tie: u32, what: u32) -> Self {
        Self((due.nanos() as u128) << 64 | (tie as u128) << 32 | what as u128)
    }

    #[inline]
    pub(crate) const fn due(self) -> VirtualTime {
        VirtualTime::from_nanos((self.0 >> 64) as u64)
    }

    #[inline]
    pub(crate) const fn what(self) -> u32 {
        #[expect(clippy::cast_possible_truncation, reason = "the event is in the lowest 32 bits")]
        let what = self.0 as u32;
        what
    }
}

/// A priority queue of keys, smallest first.
#[derive(Clone, Debug)]
pub(crate) struct Queue {
    /// The next keys, latest first. Empty only if the whole queue is empty.
    near: Vec<Key>,
    /// The other keys. None is smaller than a key in `near`.
    far: Heap,
}

/// The largest number of sorted keys. Inserting moves half of them on average, so with more keys a heap would
/// be faster.
const NEAR_MAX: usize = 64;

impl Default for Queue {
    fn default() -> Self {
        Self { near: Vec::with_capacity(NEAR_MAX + 1), far: Heap::default() }
    }
}

impl Queue {
    #[inline]
    pub(crate) fn peek(&self) -> Option<Key> {
        self.near.last().copied()
    }

    #[inline]
    pub(crate) fn push(&mut self, key: Key) {
        if !self.far.is_empty() && self.near.first().is_some_and(|latest| key >= *latest) {
            return self.far.push(key);
        }
        // Most new keys are due soon, so few others must move.
        self.near.push(key);
        let mut keys = self.near.iter_mut().rev();
        if let Some(mut gap) = keys.next() {
            for earlier in keys.take_while(|other| **other < key) {
                *gap = *earlier;
                gap = earlier;
            }
            *gap = key;
        }
        if self.near.len() > NEAR_MAX {
            self.spill();
        }
    }

    #[inline]
    pub(crate) fn pop(&mut self) -> Option<Key> {
        let next = self.near.pop();
        if self.near.is_empty() && !self.far.is_empty() {
            self.refill();
        }
        next
    }

    /// Moves the later half of the sorted keys to the heap.
    #[cold]
    fn spill(&mut self) {
        for key in self.near.drain(..NEAR_MAX / 2) {
            self.far.push(key);
        }
    }

    /// Moves the next keys from the heap to the empty sorted list.
    #[cold]
    fn refill(&mut self) {
        self.near.extend(core::iter::from_fn(|| self.far.pop()).take(NEAR_MAX / 2));
        self.near.reverse();
    }

    /// Returns all keys in arbitrary order.
    pub(crate) fn keys(&self) -> impl Iterator<Item = Key> {
        self.near.iter().chain(&self.far.keys).copied()
    }

    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.near.len() + self.far.keys.len()
    }
}

/// A heap in which each key has up to four children that are not smaller.
#[derive(Clone, Debug, Default)]
struct Heap {
    keys: Vec<Key>,
}

const ARITY: usize = 4;

impl Heap {
    #[inline]
    fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    fn push(&mut self, key: Key) {
        let mut index = self.keys.len();
        self.keys.push(key);
        while index > 0 {
            let parent = (index - 1) / ARITY;
            if self.keys[parent] <= key {
                break;
            }
            self.keys[index] = self.keys[parent];
            index = parent;
        }
        self.keys[index] = key;
    }

    fn pop(&mut self) -> Option<Key> {
        let last = self.keys.pop()?;
        let Some(first) = self.keys.first().copied() else { return Some(last) };

        let heap = &mut self.keys[..];
        let mut index = 0;
        loop {
            let child = index * ARITY + 1;
            let Some(children) = heap.get(child..heap.len().min(child + ARITY)) else { break };
            if children.is_empty() {
                break;
            }

            let offset = least(children);
            let least = children[offset];
            if last <= least {
                break;
            }
            heap[index] = least;
            index = child + offset;
        }

        heap[index] = last;
        Some(first)
    }
}

/// Returns the position of the smallest key. The result is unpredictable, so for four keys this adds up
/// comparisons instead of branching.
#[inline]
fn least(children: &[Key]) -> usize {
    if let [a, b, c, d] = children {
        let left = usize::from(b < a);
        let right = 2 + usize::from(d < c);
        return left + (right - left) * usize::from(children[right] < children[left]);
    }
    let mut best = 0;
    for (offset, key) in children.iter().enumerate().skip(1) {
        if *key < children[best] {
            best = offset;
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RandomStream;

    #[test]
    fn keys_come_out_in_order() {
        let mut stream = RandomStream::new(1, "queue", 0);
        let mut queue = Queue::default();
        let mut sorted = std::collections::BTreeSet::new();
        for round in 0..20_000u32 {
            // Alternate between phases in which the queue grows beyond the sorted list and phases in which it
            // empties.
            let pushes = if round / 500 % 2 == 0 { 3 } else { 2 };
            if stream.below(5) < pushes {
                let key = Key::new(
                    VirtualTime::from_nanos(stream.below(50)),
                    crate::bits::upper(stream.bits()),
                    round,
                );
                queue.push(key);
                sorted.insert(key);
            } else {
                assert_eq!(queue.peek(), sorted.first().copied());
                assert_eq!(queue.pop(), sorted.pop_first());
            }
            assert_eq!(queue.len(), sorted.len());
        }
        while let Some(key) = sorted.pop_first() {
            assert_eq!(queue.pop(), Some(key));
        }
        assert_eq!(queue.pop(), None);
    }

    #[test]
    fn keys_are_ordered_by_time_then_tie_break_then_event() {
        let key = |due, tie, what| Key::new(VirtualTime::from_nanos(due), tie, what);
        assert!(key(1, u32::MAX, u32::MAX) < key(2, 0, 0));
        assert!(key(1, 1, u32::MAX) < key(1, 2, 0));
        let far = key(VirtualTime::MAX.nanos(), u32::MAX, 7);
        assert_eq!(far.due(), VirtualTime::MAX);
        assert_eq!(far.what(), 7);
    }
}
