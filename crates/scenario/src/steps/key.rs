//! Keys of the key-value store, as a scenario writes them.

use crate::form::{as_text, schema};
use core::fmt;
use core::str::FromStr;

/// A key of the key-value store: any text of 1 to 1000 characters. `k7` is key 7 of the workload; any other
/// text is a key that the workload does not use.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key(String);

impl Key {
    /// The longest key, in characters.
    pub const LENGTH_MAX: usize = 1_000;

    /// Returns the key as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the workload key that it names, if any.
    #[must_use]
    pub fn number(&self) -> Option<u32> {
        let digits = self.0.strip_prefix('k')?;
        let number = digits.parse().ok()?;
        // Only one spelling counts: `k07` is an ordinary name.
        (format!("{number}") == digits).then_some(number)
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for Key {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let length = text.chars().count();
        if !(1..=Self::LENGTH_MAX).contains(&length) {
            return Err(format!("a key of {length} characters: expected 1 to {}", Self::LENGTH_MAX));
        }
        Ok(Self(text.to_owned()))
    }
}

as_text!(Key, "a key, such as \"x\"");

schema!(Key, {
    "type": "string",
    "minLength": 1,
    "maxLength": Key::LENGTH_MAX,
    "description": "A key: any text of 1 to 1000 characters. `k7` is key 7 of the workload, and any other \
        text a key of its own.",
});
