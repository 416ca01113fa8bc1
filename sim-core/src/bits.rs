//! Integer arithmetic that turns random bits into numbers.

/// Returns the upper 32 bits.
#[inline]
pub(crate) const fn upper(word: u64) -> u32 {
    (word >> 32) as u32
}

/// Returns the lower 32 bits.
#[inline]
pub(crate) const fn lower(word: u64) -> u32 {
    #[expect(clippy::cast_possible_truncation, reason = "only the lower half is wanted")]
    let lower = word as u32;
    lower
}

/// Returns the upper half of a product: `draw / 2^64 * bound`, which is below `bound`.
#[inline]
pub(crate) const fn multiply_high(draw: u64, bound: u64) -> u64 {
    ((draw as u128 * bound as u128) >> 64) as u64
}
