//! Checked access to the memory of a program. No address or length from a program is trusted.

/// The most memory that a program can have.
pub(super) const SIZE_MAX: usize = 256 << 20;

/// What a server or its client exports, to get more [`spare`] memory.
pub(super) const LARGE: &str = "large";

/// Returns the free memory with which a program starts. Few need more, which matters because a memory cannot
/// shrink for its next user.
pub(super) const fn spare(is_large: bool) -> usize {
    if is_large { 116 << 20 } else { 12 << 20 }
}

fn range(address: u64, length: u64) -> Option<std::ops::Range<usize>> {
    Some(address.try_into().ok()?..address.checked_add(length)?.try_into().ok()?)
}

/// Returns the bytes at an address.
pub(super) fn bytes(memory: &[u8], address: impl Into<u64>, length: impl Into<u64>) -> Option<&[u8]> {
    memory.get(range(address.into(), length.into())?)
}

/// Returns the bytes at an address, for writing.
pub(super) fn bytes_mut(memory: &mut [u8], address: impl Into<u64>, length: usize) -> Option<&mut [u8]> {
    memory.get_mut(range(address.into(), length as u64)?)
}

/// Writes bytes to an address.
pub(super) fn write(memory: &mut [u8], address: impl Into<u64>, bytes: &[u8]) -> Option<()> {
    bytes_mut(memory, address, bytes.len()).map(|target| target.copy_from_slice(bytes))
}

/// Reads four bytes.
pub(super) fn half(memory: &[u8], address: u64) -> Option<u32> {
    Some(u32::from_le_bytes(bytes(memory, address, 4_u64)?.try_into().ok()?))
}

/// Reads eight bytes, the size of Go's pointers.
pub(super) fn word(memory: &[u8], address: u64) -> Option<u64> {
    Some(u64::from_le_bytes(bytes(memory, address, 8_u64)?.try_into().ok()?))
}

/// Reads consecutive words.
pub(super) fn words<const COUNT: usize>(memory: &[u8], address: u64) -> Option<[u64; COUNT]> {
    let (words, _) = bytes(memory, address, 8 * COUNT as u64)?.as_chunks();
    Some(std::array::from_fn(|index| u64::from_le_bytes(words[index])))
}
