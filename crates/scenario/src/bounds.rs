//! Bounds on numbers in predicates.

use crate::form::{read_forms, schema};
use crate::name::Name;
use crate::shorthand::shorthand;
use core::fmt;
use serde::de::Error;
use serde::{Deserialize, Serialize, Serializer};

/// A number of nodes: exact, or an object with bounds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Count", transform = crate::transforms::or_count))]
pub struct Count {
    /// At least this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_least: Option<u64>,
    /// At most this many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_most: Option<u64>,
    /// Exactly this many.
    #[serde(alias = "exactly", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("also" = "exactly")))]
    pub equals: Option<u64>,
}

shorthand!(
    Count,
    "a number, or bounds such as {\"at_least\": 2}",
    u64,
    |number| Count::exactly(number),
    |count| match count {
        Count { at_least: None, at_most: None, equals } => equals.as_ref(),
        _ => None,
    }
);

impl Count {
    /// Returns the bound `exactly count`.
    #[must_use]
    pub const fn exactly(count: u64) -> Self {
        Self { at_least: None, at_most: None, equals: Some(count) }
    }

    /// Returns the bound `count or more`.
    #[must_use]
    pub const fn at_least(count: u64) -> Self {
        Self { at_least: Some(count), at_most: None, equals: None }
    }

    /// Returns whether `value` is within every bound.
    #[must_use]
    pub fn holds(&self, value: u64) -> bool {
        self.at_least.is_none_or(|least| value >= least)
            && self.at_most.is_none_or(|most| value <= most)
            && self.equals.is_none_or(|exact| value == exact)
    }

    /// Returns whether there is no bound.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        matches!(self, Self { at_least: None, at_most: None, equals: None })
    }
}

impl fmt::Display for Count {
    /// Writes `exactly 3`, `at least 2 and at most 4` or `any number`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bounds = [("exactly", self.equals), ("at least", self.at_least), ("at most", self.at_most)];
        let said: Vec<String> =
            bounds.iter().filter_map(|(word, bound)| bound.map(|bound| format!("{word} {bound}"))).collect();
        f.write_str(if said.is_empty() { "any number" } else { "" })?;
        f.write_str(&said.join(" and "))
    }
}

/// A term: a number, or the term remembered under a name by a mark or a binding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TermRef {
    /// This term.
    Number(u64),
    /// The term remembered under this name.
    Name(Name),
}

/// An index: a number, or the index remembered under the name of a mark.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IndexRef {
    /// This index.
    Number(u64),
    /// The index of the same kind remembered at this mark.
    Mark(Name),
}

/// Implements the form of a number that may also be a name that remembers a term or an index.
macro_rules! number_or_name {
    ($type:ident, $name:ident, $expected:literal, $description:literal) => {
        impl Serialize for $type {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                match self {
                    Self::Number(number) => serializer.serialize_u64(*number),
                    Self::$name(name) => name.serialize(serializer),
                }
            }
        }

        read_forms!(
            $type,
            $expected,
            number = |number| Ok($type::Number(number)),
            text = |text| text.parse().map($type::$name).map_err(Error::custom),
        );

        schema!($type, |generator| {
            "description": $description,
            "anyOf": [{ "type": "integer", "minimum": 0 }, generator.subschema_for::<Name>()],
        });
    };
}

number_or_name!(
    TermRef,
    Name,
    "the number of a term, or a name that remembers one",
    "The number of a term, or a name under which one is remembered."
);
number_or_name!(
    IndexRef,
    Mark,
    "an index, or the name of a mark",
    "An index, or the name of a mark at which one is remembered."
);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_include_their_ends() {
        let both = Count { at_least: Some(2), at_most: Some(4), equals: None };
        let held = |count: Count| (0..6).filter(|value| count.holds(*value)).collect::<Vec<u64>>();
        assert_eq!(held(both), [2, 3, 4]);
        assert_eq!(held(Count::exactly(3)), [3]);
        assert_eq!(held(Count::at_least(4)), [4, 5]);
        assert_eq!(held(Count { at_least: None, at_most: Some(1), equals: None }), [0, 1]);
        assert_eq!(held(Count::default()), [0, 1, 2, 3, 4, 5]);
        assert_eq!(both.to_string(), "at least 2 and at most 4");
        assert_eq!(Count::default().to_string(), "any number");
    }
}
