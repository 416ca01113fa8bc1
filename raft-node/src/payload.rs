//! The bytes of a command.

use core::fmt;
use core::hash::{Hash, Hasher};
use std::sync::Arc;

/// The bytes of a command. Up to [`Payload::INLINE_MAX`] bytes are stored inline, more behind a shared
/// pointer.
///
/// Cloning copies at most 24 bytes and never allocates, so the same command can be in the log, in a write and
/// in a message to each follower.
#[derive(Clone)]
pub struct Payload(Bytes);

#[derive(Clone)]
enum Bytes {
    Inline(Inline),
    Shared(Arc<[u8]>),
}

/// A short command, as three whole words. Unaligned pieces would stall the processor when an entry moves.
#[derive(Clone, Copy)]
#[repr(C, align(8))]
struct Inline {
    bytes: [u8; Payload::INLINE_MAX],
    len: u8,
    /// Provides a niche for the enclosing enums.
    _tag: bool,
}

impl Payload {
    /// The longest command that needs no allocation, in bytes.
    pub const INLINE_MAX: usize = 22;

    /// Copies `bytes`. Allocates if there are more than [`Payload::INLINE_MAX`].
    #[must_use]
    pub fn new(bytes: &[u8]) -> Self {
        if let (Some(len), true) = (u8::try_from(bytes.len()).ok(), bytes.len() <= Self::INLINE_MAX) {
            let mut inline = [0; Self::INLINE_MAX];
            inline[..bytes.len()].copy_from_slice(bytes);
            Self(Bytes::Inline(Inline { bytes: inline, len, _tag: false }))
        } else {
            Self(Bytes::Shared(Arc::from(bytes)))
        }
    }

    /// Returns the bytes.
    #[inline]
    #[must_use]
    pub fn as_slice(&self) -> &[u8] {
        match &self.0 {
            Bytes::Inline(inline) => &inline.bytes[..usize::from(inline.len)],
            Bytes::Shared(bytes) => bytes,
        }
    }

    /// Returns the number of bytes.
    #[inline]
    #[must_use]
    pub fn len(&self) -> usize {
        match &self.0 {
            Bytes::Inline(inline) => usize::from(inline.len),
            Bytes::Shared(bytes) => bytes.len(),
        }
    }

    /// Returns whether there are no bytes. An empty command is valid.
    #[inline]
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl Default for Payload {
    fn default() -> Self {
        Self::new(&[])
    }
}

impl From<&[u8]> for Payload {
    fn from(bytes: &[u8]) -> Self {
        Self::new(bytes)
    }
}

impl From<&str> for Payload {
    fn from(text: &str) -> Self {
        Self::new(text.as_bytes())
    }
}

// Payloads are equal if their bytes are equal, however they are stored.
impl PartialEq for Payload {
    fn eq(&self, other: &Self) -> bool {
        self.as_slice() == other.as_slice()
    }
}

impl Eq for Payload {}

impl Hash for Payload {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_slice().hash(state);
    }
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("\"")?;
        for chunk in self.as_slice().utf8_chunks() {
            for c in chunk.valid().chars() {
                match u8::try_from(c) {
                    Ok(byte) if byte.is_ascii() => write!(f, "{}", byte.escape_ascii())?,
                    _ => write!(f, "{}", c.escape_debug())?,
                }
            }
            write!(f, "{}", chunk.invalid().escape_ascii())?;
        }
        f.write_str("\"")
    }
}

#[cfg(test)]
mod tests {
    use core::hash::{Hash, Hasher};

    use super::{Bytes, Payload};

    #[test]
    fn a_payload_is_24_bytes_and_keeps_its_content() {
        assert_eq!(size_of::<Payload>(), 24);
        for len in [0, 1, 21, 22, 23, 255, 256, 5000] {
            let bytes: Vec<u8> = (0..len).map(|n| u8::try_from(n % 251).unwrap()).collect();
            let payload = Payload::new(&bytes);
            assert_eq!(payload.as_slice(), bytes);
            assert_eq!(payload.len(), bytes.len());
            assert_eq!(payload.is_empty(), bytes.is_empty());
            assert_eq!(payload, payload.clone());
        }
    }

    #[test]
    fn payloads_differ_when_their_bytes_or_lengths_differ() {
        assert_ne!(Payload::from("a"), Payload::from("b"));
        assert_ne!(Payload::new(&[0]), Payload::new(&[0, 0]));
        assert_eq!(format!("{:?}", Payload::from("x=\n1")), r#""x=\n1""#);
        assert_eq!(format!("{:?}", Payload::new(b"Z\xc3\xbcrich\0\xff")), r#""Zürich\x00\xff""#);
        assert_eq!(Payload::from(&b"a"[..]), Payload::from("a"));
    }

    /// Records its input instead of hashing it.
    #[derive(Default)]
    struct Recorder(Vec<u8>);

    impl Hasher for Recorder {
        fn write(&mut self, bytes: &[u8]) {
            self.0.extend_from_slice(bytes);
        }

        fn finish(&self) -> u64 {
            0
        }
    }

    #[test]
    fn equal_payloads_have_equal_hashes_however_they_are_stored() {
        let hashed = |payload: &Payload| {
            let mut recorder = Recorder::default();
            payload.hash(&mut recorder);
            recorder.0
        };
        let shared = Payload(Bytes::Shared((*b"a").into()));
        assert_eq!(hashed(&Payload::from("a")), hashed(&shared));
        assert_ne!(hashed(&Payload::from("a")), hashed(&Payload::from("b")));
    }
}
