//! Reads and writes [`Facts`] through a JSON value, so that the code for all rules is compiled only once.
//!
//! The reader is not derived: serde would generate a visitor for each rule, which takes long to optimise.

use super::fields::{Fields, TAG};
use super::{Facts, RuleId};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

fn rule(fields: &Fields<'_>) -> serde_json::Result<RuleId> {
    let name: String = fields.get(TAG)?;
    // The usual error would list every rule.
    name.parse().map_err(|_| {
        let name = crate::text::short(&name);
        Error::custom(format!("unknown rule `{name}`: a later version may have written this file"))
    })
}

impl<'de> Deserialize<'de> for Facts {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let object = Map::deserialize(from)?;
        let fields = Fields(&object);
        rule(&fields).and_then(|rule| Self::from_fields(rule, &fields)).map_err(Error::custom)
    }
}

/// The facts of a violation, inside a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenRule(pub Box<Facts>);

impl BrokenRule {
    /// Wraps the facts of a violation.
    #[must_use]
    pub fn of(facts: Facts) -> Self {
        Self(Box::new(facts))
    }
}

impl<'de> Deserialize<'de> for BrokenRule {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        Option::deserialize(from)?.map(Self).ok_or_else(|| Error::missing_field(TAG))
    }
}

impl Serialize for BrokenRule {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to_value(Some(&self.0)).serialize(to)
    }
}

pub(super) fn serialize<S: Serializer>(facts: &Option<Box<Facts>>, to: S) -> Result<S::Ok, S::Error> {
    to_value(facts.as_deref()).serialize(to)
}

fn to_value(facts: Option<&Facts>) -> Value {
    serde_json::to_value(facts).expect("text, numbers, lists and objects only")
}

#[cfg(test)]
mod tests {
    use super::Facts;
    use serde_json::json;

    #[test]
    fn wrong_facts_are_refused_with_the_reason() {
        let cases = [
            (json!({ "index": 3, "last": 1 }), "missing field `rule`"),
            (json!({ "rule": "gap" }), "unknown rule `gap`: a later version may have written this file"),
            (json!({ "rule": "gap_in_log", "index": 3 }), "missing field `last`"),
            (json!({ "rule": "gap_in_log", "index": 3, "last": null }), "invalid type: null, expected u64"),
            (json!({ "rule": "gap_in_log", "end": 1 }), "unknown field `end`, expected `index` or `last`"),
        ];
        for (json, expected) in cases {
            assert_eq!(serde_json::from_value::<Facts>(json).unwrap_err().to_string(), expected);
        }
    }
}
