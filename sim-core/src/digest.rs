//! The digest of a run: a hash of all its records, in order.
//!
//! The hash function is fixed and the same on every platform: two lanes of multiply-and-rotate over 64-bit
//! words, and an avalanche step at the end. It is fast enough to be always on. It is not cryptographic.
//!
//! Every record enters the digest, whether or not an observer wants it. The text and the kind of a caption do
//! not, so rewording a caption changes no digest.

use crate::VirtualTime;

const LANE_A: u64 = 0x9e37_79b9_7f4a_7c15;
const LANE_B: u64 = 0xd6e8_feb8_6659_fd93;

/// A value that can be hashed into a [`Digest`].
///
/// The encoding must be unambiguous: begin each variant of an enum with its own number, and each sequence
/// with its length.
pub trait Encode {
    /// Hashes this value into `digest`.
    fn encode(&self, digest: &mut Digest);

    /// Returns whether dropping this value does nothing, so that the simulator can skip the drop. Override it
    /// for an enum whose frequent variants own no memory. If it returns true for a value that owns memory,
    /// the memory leaks.
    #[inline]
    fn owns_nothing(&self) -> bool
    where
        Self: Sized,
    {
        !core::mem::needs_drop::<Self>()
    }
}

impl Encode for () {
    fn encode(&self, _: &mut Digest) {}
}

impl Encode for u64 {
    fn encode(&self, digest: &mut Digest) {
        digest.word(*self);
    }
}

/// A hash over 64-bit words with 128 bits of state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Digest {
    a: u64,
    b: u64,
}

impl Default for Digest {
    fn default() -> Self {
        Self::new()
    }
}

impl Digest {
    /// Creates an empty digest.
    #[must_use]
    pub const fn new() -> Self {
        Self { a: 0x243f_6a88_85a3_08d3, b: 0x1319_8a2e_0370_7344 }
    }

    /// Hashes one word.
    #[inline]
    pub const fn word(&mut self, word: u64) {
        self.pair(word, 0);
    }

    /// Hashes two words at once. This is as strong as hashing them one after the other, and faster.
    #[inline]
    pub const fn pair(&mut self, first: u64, second: u64) {
        // For a fixed input, each lane is a bijection of its state (xor, odd multiplication, rotation), so no
        // input is ever lost. The lanes feed each other, so that order and position matter.
        let a = (self.a ^ first).wrapping_mul(LANE_A);
        let b = (self.b ^ second).wrapping_mul(LANE_B);
        self.a = a.rotate_left(29).wrapping_add(b);
        self.b = b.rotate_left(32) ^ self.a;
    }

    /// Adds two words to the next [`Self::pair`], which must follow. This is faster than a pair of their own,
    /// because the multiplications do not wait for the state. They spread the words, so that no small change
    /// of that pair cancels them.
    #[inline]
    pub(crate) const fn before_pair(&mut self, first: u64, second: u64) {
        self.a = self.a.wrapping_add(first.wrapping_mul(LANE_B));
        self.b = self.b.wrapping_add(second.wrapping_mul(LANE_A));
    }

    /// Hashes a text like [`Self::bytes`].
    pub fn text(&mut self, text: &str) {
        self.bytes(text.as_bytes());
    }

    /// Hashes a text of a program, except for numbers such as `0x7f3a`. Addresses move with each library.
    pub fn text_without_addresses(&mut self, text: &str) {
        let mut parts = text.split("0x");
        self.text(parts.next().unwrap_or_default());
        for part in parts {
            self.text(part.trim_start_matches(|letter: char| letter.is_ascii_hexdigit()));
        }
    }

    /// Hashes the length of `bytes`, and then the bytes in little-endian words.
    // Not inlined: an unoptimised caller would get an unoptimised copy, and one hashes the whole program.
    pub fn bytes(&mut self, bytes: &[u8]) {
        // Copying the last bytes into a word would call `memcpy`.
        let word = |bytes: &[u8]| match bytes.first_chunk() {
            Some(word) => u64::from_le_bytes(*word),
            None => bytes.iter().rfold(0, |word, byte| word << 8 | u64::from(*byte)),
        };
        self.word(bytes.len() as u64);
        let (pairs, rest) = bytes.as_chunks::<16>();
        for pair in pairs {
            self.pair(word(&pair[..8]), word(&pair[8..]));
        }
        if !rest.is_empty() {
            let (first, second) = rest.split_at(rest.len().min(8));
            self.pair(word(first), word(second));
        }
    }

    /// Returns the hash of everything so far. You can continue to hash afterwards.
    #[must_use]
    pub const fn value(&self) -> u64 {
        let mut x = self.a ^ self.b.rotate_left(17);
        x = (x ^ (x >> 32)).wrapping_mul(LANE_B);
        x = (x ^ (x >> 29)).wrapping_mul(LANE_A);
        x ^ (x >> 32)
    }
}

/// The digest after a certain number of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    /// The number of records.
    pub records: u64,
    /// The time of the last of them.
    pub at: VirtualTime,
    /// The digest.
    pub value: u64,
}

/// Digests taken during a run, at most [`Checkpoints::COUNT_MAX`] of them.
///
/// At first, one is taken every 16 records. When the list is full, every other checkpoint is removed and the
/// interval doubles. The positions depend only on the number of records, so two runs can be compared at the
/// same positions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoints {
    interval: u64,
    kept: Vec<Checkpoint>,
}

impl Default for Checkpoints {
    fn default() -> Self {
        Self { interval: Self::FIRST_INTERVAL, kept: Vec::new() }
    }
}

impl Checkpoints {
    /// The largest number of checkpoints.
    pub const COUNT_MAX: usize = 16;
    /// The number of records between checkpoints at the beginning of a run.
    pub const FIRST_INTERVAL: u64 = 16;

    /// Returns whether a checkpoint is due after `records` records.
    #[inline]
    #[must_use]
    pub const fn due(&self, records: u64) -> bool {
        // The interval is a power of two.
        records & (self.interval - 1) == 0
    }

    /// Adds a checkpoint, which must be [due](Self::due).
    #[cold]
    pub fn keep(&mut self, checkpoint: Checkpoint) {
        if self.kept.len() == Self::COUNT_MAX {
            self.interval *= 2;
            let interval = self.interval;
            self.kept.retain(|kept| kept.records % interval == 0);
        }
        if self.due(checkpoint.records) {
            self.kept.push(checkpoint);
        }
    }

    /// Returns the checkpoints, oldest first.
    #[must_use]
    pub fn as_slice(&self) -> &[Checkpoint] {
        &self.kept
    }

    /// Returns the positions of the checkpoints in a run of `records` records.
    #[must_use]
    pub fn places(records: u64) -> Vec<u64> {
        let count_max = Self::COUNT_MAX as u64;
        let mut interval = Self::FIRST_INTERVAL;
        while records / interval > count_max {
            interval *= 2;
        }
        (1..=records / interval).map(|k| k * interval).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(words: &[u64]) -> u64 {
        let mut digest = Digest::new();
        for word in words {
            digest.word(*word);
        }
        digest.value()
    }

    #[test]
    fn the_digest_never_changes_between_versions() {
        assert_eq!(of(&[]), 0x07a7_da40_54ba_bf34);
        assert_eq!(of(&[0]), 0x3ef0_c136_bf9c_88af);
        assert_eq!(of(&[1, 2, 3]), 0xddd6_ce3d_c06c_cd2a);
        let mut digest = Digest::new();
        digest.text("seaworthy");
        digest.pair(7, u64::MAX);
        assert_eq!(digest.value(), 0x4fa2_b977_0ed5_6d27);
    }

    #[test]
    fn order_length_and_every_bit_change_the_digest() {
        assert_ne!(of(&[1, 2]), of(&[2, 1]));
        assert_ne!(of(&[0]), of(&[0, 0]));
        let base = of(&[0, 0, 0]);
        let mut seen = std::collections::BTreeSet::from([base]);
        for index in 0..3 {
            for bit in 0..64 {
                let mut words = [0; 3];
                words[index] = 1 << bit;
                assert!(seen.insert(of(&words)), "word {index} bit {bit}");
            }
        }
    }

    #[test]
    fn small_words_before_a_pair_do_not_cancel_those_of_the_pair() {
        let hash = |number: u64| {
            let [first, second, third, fourth] = [0, 4, 8, 12].map(|shift| number >> shift & 15);
            let mut digest = Digest::new();
            digest.before_pair(first, second);
            digest.pair(third, fourth);
            digest.value()
        };
        assert_eq!((0..1 << 16).map(hash).collect::<std::collections::BTreeSet<u64>>().len(), 1 << 16);
    }

    #[test]
    fn flipping_one_bit_flips_about_half_of_the_digest() {
        let base = of(&[5, 6, 7, 8]);
        let total: u32 = (0..64).map(|bit| (base ^ of(&[5 ^ (1 << bit), 6, 7, 8])).count_ones()).sum();
        assert!((28 * 64..36 * 64).contains(&total), "mean of {} bits", total / 64);
    }

    #[test]
    fn checkpoints_are_few_and_their_positions_depend_only_on_the_number_of_records() {
        for length in [0, 15, 16, 255, 256, 257, 271, 272, 512, 513, 100_000] {
            let mut checkpoints = Checkpoints::default();
            for records in 1..=length {
                if checkpoints.due(records) {
                    checkpoints.keep(Checkpoint { records, at: VirtualTime::ZERO, value: records });
                }
            }
            let places: Vec<u64> = checkpoints.as_slice().iter().map(|c| c.records).collect();
            assert_eq!(places, Checkpoints::places(length), "after {length} records");
            assert!(places.len() <= Checkpoints::COUNT_MAX);
        }
    }
}
