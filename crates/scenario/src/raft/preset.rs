//! Reads `"preset"` among the Raft options.
//!
//! A preset is resolved while a file is read, and is never written.
//! So a capsule keeps its meaning when a preset changes.

use crate::form::read_forms;
use crate::raft::RaftOptions;
use serde::de::value::StrDeserializer;
use serde::de::{DeserializeSeed, Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer, forward_to_deserialize_any};
use serde_json::{Map, Value};
use std::sync::OnceLock;

const KEY: &str = "preset";

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Preset {
    Production,
}

fn fields_of(options: &RaftOptions) -> Map<String, Value> {
    match serde_json::to_value(options) {
        Ok(Value::Object(fields)) => fields,
        other => unreachable!("options are an object, not {other:?}"),
    }
}

/// Adds the key to the schema of the options, with the values that it stands for.
#[cfg(test)]
pub(crate) fn describe(schema: &mut schemars::Schema) {
    let defaults = fields_of(&RaftOptions::default());
    let mut own = fields_of(&RaftOptions::production());
    own.retain(|key, value| defaults.get(key) != Some(value));
    let values: Vec<String> = own.iter().map(|(key, value)| format!("`{key}` {value}")).collect();
    let description =
        format!("Other defaults for the options that are not given. `production`: {}.", values.join(", "));
    if let Some(properties) = schema.get_mut("properties") {
        properties[KEY] = serde_json::json!({
            "description": description, "type": "string", "const": "production", "examples": ["production"],
        });
    }
}

impl Serialize for RaftOptions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Self::serialize(self, serializer)
    }
}

read_forms!(RaftOptions, "struct RaftOptions", object = |map| read_options(map),);

/// Reads the options, and takes those that are not given from the preset.
fn read_options<'de, A: MapAccess<'de>>(map: A) -> Result<RaftOptions, A::Error> {
    let mut entries = Entries { map, known: &[], given: Vec::new(), preset: None };
    let options = RaftOptions::deserialize(&mut entries)?;
    let Some(Preset::Production) = entries.preset else { return Ok(options) };
    let mut own = fields_of(&options);
    let mut merged = fields_of(&RaftOptions::production());
    for key in entries.given {
        // An option that is not written has its default.
        match own.remove(key) {
            Some(value) => merged.insert(key.to_owned(), value),
            None => merged.remove(key),
        };
    }
    RaftOptions::deserialize(Value::Object(merged)).map_err(A::Error::custom)
}

/// Passes all entries except the preset to the derived reader.
/// Nothing is buffered, so errors keep their positions.
struct Entries<A> {
    map: A,
    known: &'static [&'static str],
    given: Vec<&'static str>,
    preset: Option<Preset>,
}

impl<'de, A: MapAccess<'de>> Deserializer<'de> for &mut Entries<A> {
    type Error = A::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, A::Error> {
        visitor.visit_map(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        // `Error::unknown_field` takes a static list.
        static KNOWN: OnceLock<Vec<&str>> = OnceLock::new();
        self.known = KNOWN.get_or_init(|| [fields, &[KEY]].concat());
        visitor.visit_map(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Entries<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        while let Some(key) = self.map.next_key_seed(OneOf(self.known))? {
            if key != KEY {
                self.given.push(key);
                return seed.deserialize(StrDeserializer::new(key)).map(Some);
            }
            if self.preset.replace(self.map.next_value()?).is_some() {
                return Err(A::Error::duplicate_field(KEY));
            }
        }
        Ok(None)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// Reads one of these keys.
struct OneOf(&'static [&'static str]);

impl<'de> DeserializeSeed<'de> for OneOf {
    type Value = &'static str;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<&'static str, D::Error> {
        let key = String::deserialize(deserializer)?;
        self.0
            .iter()
            .copied()
            .find(|known| *known == key)
            .ok_or_else(|| D::Error::unknown_field(&key, self.0))
    }
}

#[cfg(test)]
mod tests {
    use crate::{RaftOptions, Scenario};
    use seaworthy_record::text::diagnostics::FileError;

    fn read(options: &str) -> Result<Scenario, FileError> {
        Scenario::parse("x.json", &format!("{{ \"name\": \"x\", \"nodes\": 3, \"raft\": {{\n{options} }} }}"))
    }

    #[test]
    fn options_before_and_after_the_preset_override_it_and_it_is_written_resolved() {
        assert_eq!(read("").unwrap().raft, RaftOptions::default());
        assert_eq!(read(r#""preset": "production""#).unwrap().raft, RaftOptions::production());
        let scenario = read(r#""pre_vote": false, "preset": "production", "snapshot_after": null"#).unwrap();
        let expected = RaftOptions { pre_vote: false, snapshot_after: None, ..RaftOptions::production() };
        assert_eq!(scenario.raft, expected);
        for text in [scenario.to_text(), scenario.to_json()] {
            assert!(!text.contains("preset"), "{text}");
            assert_eq!(Scenario::parse("x.json", &text).unwrap(), scenario);
        }
    }

    #[test]
    fn errors_next_to_a_preset_have_their_positions() {
        for (options, column, part) in [
            (r#""preset": "prod""#, 11, "production"),
            (r#""prest": "production""#, 1, "`preset`"),
            (r#""preset": "production", "pre_vote": 7"#, 37, "7"),
            (r#""preset": "production", "snapshot_after": 0"#, 43, "expected 1 to"),
        ] {
            let error = read(options).unwrap_err();
            let problem = &error.problems()[0];
            let text = error.render(false, 200);
            assert_eq!((problem.line(), problem.column()), (2, column), "{text}");
            assert!(text.contains(part), "{text}");
        }
    }
}
