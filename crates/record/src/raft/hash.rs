//! The hashes of commands, logs and states.

use core::fmt;
use core::str::FromStr;
use serde::{Deserialize, Serialize};
use sim_core::Digest;

/// A 64-bit hash, written as 16 hexadecimal digits (JSON numbers lose bits above 2^53).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Hash64(pub u64);

impl Hash64 {
    /// The hash of an entry without a command, such as a leader's no-op.
    pub const NOOP: Self = Self(0);

    /// Returns the hash of a command's bytes.
    #[inline]
    #[must_use]
    pub fn of_command(bytes: &[u8]) -> Self {
        let mut digest = Digest::new();
        digest.bytes(bytes);
        // 0 is reserved for the no-op.
        Self(digest.value().max(1))
    }

    /// Returns the hash of a log that continues a log with the hash `self` by one entry.
    ///
    /// Two logs have equal hashes at an index exactly if they are identical up to it, except for collisions.
    #[inline]
    #[must_use]
    pub fn then(self, term: u64, command: Self) -> Self {
        let mut digest = Digest::new();
        digest.pair(self.0, term);
        digest.word(command.0);
        Self(digest.value())
    }
}

impl fmt::Display for Hash64 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl FromStr for Hash64 {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match u64::from_str_radix(text, 16) {
            Ok(hash) if text.len() == 16 && !text.starts_with('+') => Ok(Self(hash)),
            _ => Err(format!("`{text}` is not a hash: expected 16 hexadecimal digits")),
        }
    }
}

impl Serialize for Hash64 {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Hash64 {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <std::borrow::Cow<'de, str>>::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}
