//! Takes the fields of a message one by one, with errors that name the field.

use super::error::LineError;
use seaworthy_record::text::short;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;

/// The type of a field.
pub(super) trait Field: DeserializeOwned {
    /// What an error calls it.
    const NAME: &str;
}

impl Field for bool {
    const NAME: &str = "true or false";
}

impl Field for u64 {
    const NAME: &str = "a whole number that is not negative";
}

impl Field for String {
    const NAME: &str = "a string";
}

impl Field for Option<String> {
    const NAME: &str = "a string or null";
}

impl Field for Vec<String> {
    const NAME: &str = "an array of strings";
}

impl Field for Vec<Option<String>> {
    const NAME: &str = "an array of strings and nulls";
}

impl Field for BTreeMap<String, Option<String>> {
    const NAME: &str = "an object whose values are strings or null";
}

impl Field for Value {
    const NAME: &str = "any JSON";
}

impl Field for Fields {
    const NAME: &str = "an object";
}

/// The fields of a JSON object that were not taken yet.
#[derive(serde::Deserialize)]
#[serde(transparent)]
pub(super) struct Fields(BTreeMap<String, Value>);

impl Fields {
    pub(super) fn parse(line: &[u8]) -> Result<Self, LineError> {
        serde_json::from_slice(line)
            .map_err(|error| LineError::NotJson(error.to_string().replace("line 1 ", "")))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Takes a field that must be there.
    pub(super) fn required<T: Field>(&mut self, name: &'static str) -> Result<T, LineError> {
        let Some(value) = self.0.remove(name) else {
            return Err(LineError::MissingField { name, expected: T::NAME });
        };
        T::deserialize(&value).map_err(|_| LineError::WrongType {
            name,
            found: short(&value.to_string()).into(),
            expected: T::NAME,
        })
    }

    /// Takes a field that may be left out or null.
    pub(super) fn optional<T: Field>(&mut self, name: &'static str) -> Result<Option<T>, LineError> {
        if self.0.get(name).is_none_or(Value::is_null) {
            self.0.remove(name);
            return Ok(None);
        }
        self.required(name).map(Some)
    }

    /// Checks that all fields were taken. One that is null counts as left out.
    pub(super) fn finish(self) -> Result<(), LineError> {
        match self.0.iter().find(|(_, value)| !value.is_null()) {
            Some((name, _)) => Err(LineError::UnknownField(short(name).into())),
            None => Ok(()),
        }
    }
}
