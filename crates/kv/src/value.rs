//! The value of a key: bytes, with a hash that is updated as they grow.
//!
//! Must not know what the bytes mean.

use core::fmt;
use core::hash::{Hash, Hasher};
use sim_core::Digest;
use std::sync::Arc;

/// The value of a key. Clones share the bytes.
///
/// Appending, including the update of the hash, takes time in proportion to the appended bytes (amortised).
/// Only a value that is still shared is copied first.
#[derive(Clone)]
pub struct Value {
    bytes: Arc<Vec<u8>>,
    /// The digest of all complete words of eight bytes.
    words: Digest,
}

impl Hash for Value {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_slice().hash(state);
    }
}

impl Value {
    /// Creates a value from bytes.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Self {
        let mut value = Self { bytes: Arc::new(bytes.to_vec()), words: Digest::new() };
        value.take_in(0);
        value
    }

    /// Returns the bytes.
    #[must_use]
    pub fn as_slice(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns the number of bytes.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.bytes.len() as u64
    }

    /// Returns whether the value is empty. A key with an empty value is not absent.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Appends `bytes`.
    pub fn append(&mut self, bytes: &[u8]) {
        let whole = self.bytes.len() / 8 * 8;
        Arc::make_mut(&mut self.bytes).extend_from_slice(bytes);
        self.take_in(whole);
    }

    /// Returns a hash of the bytes. It does not depend on the pieces in which they were appended.
    #[must_use]
    pub fn hash(&self) -> u64 {
        let mut digest = self.words;
        let mut last = [0; 8];
        let (_, rest) = self.bytes.as_chunks::<8>();
        last[..rest.len()].copy_from_slice(rest);
        digest.pair(u64::from_le_bytes(last), self.len());
        digest.value()
    }

    /// Adds the complete words from byte `from` on to the digest.
    fn take_in(&mut self, from: usize) {
        let (words, _) = self.bytes[from..].as_chunks::<8>();
        for word in words {
            self.words.word(u64::from_le_bytes(*word));
        }
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::new(text.as_bytes())
    }
}

// The digest is a function of the bytes.
impl PartialEq for Value {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl Eq for Value {}

impl fmt::Display for Value {
    /// Writes printable UTF-8 as it is and escapes everything else, so that the result is one line.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for chunk in self.bytes.utf8_chunks() {
            for c in chunk.valid().chars() {
                match u8::try_from(c) {
                    Ok(byte) if byte.is_ascii() => write!(f, "{}", byte.escape_ascii())?,
                    _ => write!(f, "{}", c.escape_debug())?,
                }
            }
            write!(f, "{}", chunk.invalid().escape_ascii())?;
        }
        Ok(())
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{self}\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_does_not_depend_on_how_a_value_was_appended() {
        let text: Vec<u8> = (0..40).collect();
        for length in 0..text.len() {
            let whole = Value::new(&text[..length]);
            for cut in 0..=length {
                let mut grown = Value::new(&text[..cut]);
                grown.append(&text[cut..length]);
                assert_eq!(grown.hash(), whole.hash(), "{cut} of {length}");
                assert_eq!(grown, whole, "{cut} of {length}");
            }
        }
    }

    #[test]
    fn different_values_have_different_hashes() {
        let texts = [&b""[..], b"\0", b"\0\0", b"abcdefgh", b"abcdefgh\0", b"abcdefg", b"hgfedcba"];
        let hashes: std::collections::BTreeSet<u64> =
            texts.iter().map(|text| Value::new(text).hash()).collect();
        assert_eq!(hashes.len(), texts.len());
    }

    #[test]
    fn appending_does_not_change_clones() {
        let mut value = Value::from("a");
        let before = value.clone();
        value.append(b"\n");
        assert_eq!(before.as_slice(), &b"a"[..]);
        assert_eq!(value.as_slice(), &b"a\n"[..]);
        assert_eq!(value.to_string(), "a\\n");
    }

    #[test]
    fn text_is_shown_as_it_was_written() {
        assert_eq!(Value::new(b"Z\xc3\xbcrich\0\xff").to_string(), r"Zürich\x00\xff");
    }
}
