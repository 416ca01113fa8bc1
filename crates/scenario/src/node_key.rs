//! Node numbers as keys of objects.

use crate::form::{as_text, schema};
use crate::words::in_one_line;

/// A node number as the key of an object: `"2"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeKey(pub u16);

impl core::fmt::Display for NodeKey {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        self.0.fmt(f)
    }
}

impl core::str::FromStr for NodeKey {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let number = text.parse().ok().map(Self);
        // Only one spelling counts: "02" and "2" would be two keys for one node.
        number.filter(|key| key.to_string() == text).ok_or_else(|| {
            format!(
                "`{}` is not the number of a node: expected a number as text, such as \"2\"",
                in_one_line(text)
            )
        })
    }
}

as_text!(NodeKey, "the number of a node as text, such as \"2\"");

schema!(inline NodeKey, { "type": "string", "pattern": "^(0|[1-9][0-9]{0,2})$" });
