//! Names for nodes and moments.

use crate::form::{as_text, schema};
use crate::words::in_one_line;
use core::fmt;
use core::str::FromStr;

/// A name for nodes or a moment: `[a-z][a-z0-9_]*`, at most 40 characters, no reserved word.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(String);

/// Words that are targets themselves, and so cannot be names.
pub const RESERVED: &[&str] = &[
    "leader",
    "follower",
    "followers",
    "candidate",
    "candidates",
    "all",
    "but",
    "up",
    "crashed",
    "connected",
    "isolated",
    "voters",
    "learners",
    "members",
    "halted",
    "clients",
    "client",
    "minority",
    "majority",
    "others",
    "random",
    "with",
    "of",
    "term",
    "node",
    "none",
];

impl Name {
    /// The longest name, in characters.
    pub const LENGTH_MAX: usize = 40;

    /// Returns the name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Reads the name of a role. It may be a reserved word, because a target has `role` before it.
    ///
    /// # Errors
    ///
    /// If it has other characters than a name, or is too long.
    pub fn of_role(text: &str) -> Result<Self, String> {
        if RESERVED.contains(&text) { Ok(Self(text.to_owned())) } else { text.parse() }
    }
}

/// The name of a role in a file.
pub(crate) struct RoleName(pub(crate) Name);

impl FromStr for RoleName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Name::of_role(text).map(Self)
    }
}

impl<'de> serde::Deserialize<'de> for RoleName {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        crate::form::read_text(deserializer, "a name, such as \"proxy\"")
    }
}

schema!(RoleName, {
    "type": "string",
    "pattern": "^[a-z][a-z0-9_]*$",
    "maxLength": Name::LENGTH_MAX,
    "description": "The name of a role in the server configuration.",
});

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for Name {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let expected = "expected a lower-case letter, then lower-case letters, digits and `_`";
        if !is_identifier(text) {
            return Err(format!("`{}` is not a name: {expected}", in_one_line(text)));
        }
        if text.len() > Self::LENGTH_MAX {
            return Err(format!(
                "a name of {} characters: expected at most {}",
                text.len(),
                Self::LENGTH_MAX
            ));
        }
        if RESERVED.contains(&text) {
            return Err(format!("`{text}` is a reserved word: expected a name that is not a target already"));
        }
        Ok(Self(text.to_owned()))
    }
}

/// Returns whether `text` is `[a-z][a-z0-9_]*`, perhaps with `{round}` in it.
pub(crate) fn is_identifier(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_lowercase()) && is_plain(text)
}

as_text!(Name, "a name, such as \"old\"");

schema!(Name, {
    "type": "string",
    "pattern": "^[a-z]([a-z0-9_]|\\{round\\})*$",
    "maxLength": Name::LENGTH_MAX,
    "description": "A name for nodes or for a moment: a lower-case letter, then lower-case letters, digits \
        and `_`, at most 40 characters. Words that have a meaning as a target, such as `leader`, are \
        reserved.",
    "not": { "enum": RESERVED },
});

/// The part of a key or a name that a `repeat` replaces with the number of the round.
pub(crate) const ROUND: &str = "{round}";

/// Returns whether a text has only lower-case letters, digits, `_` and `{round}`.
fn is_plain(text: &str) -> bool {
    text.split(ROUND).flat_map(str::bytes).all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_lower_case_words_that_mean_nothing_yet() {
        for text in ["a", "old", "new_leader", "n2"] {
            assert_eq!(text.parse::<Name>().map(|name| name.to_string()), Ok(text.to_owned()));
        }
        for text in ["", "Old", "2n", "_a", "a b", "ä", "leader", "all", &"x".repeat(41)] {
            assert!(text.parse::<Name>().is_err(), "{text}");
        }
    }
}
