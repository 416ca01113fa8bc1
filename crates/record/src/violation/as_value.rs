//! Reads and writes [`Facts`] through a JSON value, so that the code for all rules is compiled only once.
//!
//! The reader is not derived: serde would generate a visitor for each rule, which takes long to optimise.

use super::{BrokenRule, Facts, RuleId};
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

/// The field that holds the id of the rule.
const TAG: &str = "rule";

/// The fields of one rule, as a file has them.
pub(super) struct Fields<'a>(&'a Map<String, Value>);

impl Fields<'_> {
    fn rule(&self) -> serde_json::Result<RuleId> {
        let name: String = self.get(TAG)?;
        // The usual error would list every rule.
        name.parse().map_err(|_| {
            let name = seaworthy_text::short(&name);
            Error::custom(format!("unknown rule `{name}`: a later version may have written this file"))
        })
    }

    /// Refuses all fields except the tag and `names`.
    #[inline(never)]
    pub(super) fn allow_only(&self, names: &'static [&'static str]) -> serde_json::Result<()> {
        match self.0.keys().find(|key| *key != TAG && !names.contains(&key.as_str())) {
            Some(unknown) => Err(Error::unknown_field(unknown, names)),
            None => Ok(()),
        }
    }

    /// Reads a field. Only an `Option` may be missing.
    // Compiled once for each type, not for each field.
    #[inline(never)]
    pub(super) fn get<T: DeserializeOwned>(&self, name: &'static str) -> serde_json::Result<T> {
        let value = self.0.get(name);
        T::deserialize(value.unwrap_or(&Value::Null))
            .map_err(|error| if value.is_some() { error } else { Error::missing_field(name) })
    }
}

impl<'de> Deserialize<'de> for Facts {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let object = Map::deserialize(from)?;
        let fields = Fields(&object);
        fields.rule().and_then(|rule| Self::from_fields(rule, &fields)).map_err(Error::custom)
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
