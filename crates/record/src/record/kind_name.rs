//! The name of a kind of message that only its implementation knows.

use core::fmt;
use serde::{Deserialize, Serialize};

/// The name of a node's own kind of message: 1 to 24 ASCII letters, digits and `_`, so that every view can
/// show it as it is.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct KindName([u8; 24]);

impl KindName {
    /// Creates a name. Other characters become `_`, and a longer name is cut.
    #[inline]
    #[must_use]
    pub fn new(name: &str) -> Self {
        let mut bytes = [0; 24];
        bytes[0] = b'_';
        for (byte, character) in bytes.iter_mut().zip(name.chars()) {
            *byte = u8::try_from(character).ok().filter(u8::is_ascii_alphanumeric).unwrap_or(b'_');
        }
        Self(bytes)
    }

    /// Returns the name.
    #[inline]
    #[must_use]
    pub fn as_str(&self) -> &str {
        str::from_utf8(&self.0).expect("a name is ASCII").trim_end_matches('\0')
    }
}

impl From<String> for KindName {
    #[inline]
    fn from(name: String) -> Self {
        Self::new(&name)
    }
}

impl From<KindName> for String {
    #[inline]
    fn from(name: KindName) -> Self {
        name.as_str().into()
    }
}

impl fmt::Debug for KindName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::KindName;

    #[test]
    fn a_name_is_short_and_plain_also_from_a_file() {
        for (name, expected) in
            [("Ping2", "Ping2"), ("", "_"), ("<é\u{1b}\0>", "_____"), (&"a".repeat(99), &"a".repeat(24))]
        {
            assert_eq!(KindName::new(name).as_str(), expected);
            let read: KindName = serde_json::from_value(name.into()).unwrap();
            assert_eq!(serde_json::to_value(read).unwrap(), expected);
        }
    }
}
