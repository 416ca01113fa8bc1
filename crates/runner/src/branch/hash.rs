//! A hash of 128 bits for states. It is never stored or shown, so it may differ between platforms.

use core::hash::{Hash, Hasher};
use sim_core::Digest;

/// Feeds values into a [`Digest`].
#[derive(Default)]
pub(super) struct WideHasher(Digest);

impl WideHasher {
    /// Returns the hash.
    pub(super) fn value(mut self) -> u128 {
        let high = self.0.value();
        self.0.word(1);
        u128::from(high) << 64 | u128::from(self.0.value())
    }
}

impl Hasher for WideHasher {
    fn finish(&self) -> u64 {
        self.0.value()
    }

    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<8>();
        for word in words {
            self.0.word(u64::from_le_bytes(*word));
        }
        // The leading 1 marks the length of the rest.
        self.0.word(rest.iter().fold(1, |word, byte| word << 8 | u64::from(*byte)));
    }

    #[inline]
    fn write_u64(&mut self, number: u64) {
        self.0.word(number);
    }

    #[inline]
    fn write_usize(&mut self, number: usize) {
        self.0.word(number as u64);
    }
}

/// Returns the hash of a value.
pub(super) fn hash(value: impl Hash) -> u128 {
    let mut hasher = WideHasher::default();
    value.hash(&mut hasher);
    hasher.value()
}

/// Returns the hash of a number together with another hash.
#[must_use]
pub fn pair_hash(number: u32, other: u128) -> u128 {
    hash((number, other))
}
