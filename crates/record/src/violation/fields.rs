//! The fields of one rule in a file.

use serde::de::{DeserializeOwned, Error};
use serde_json::{Map, Value};

/// The field that holds the id of the rule.
pub(super) const TAG: &str = "rule";

/// The fields of one rule, as a file has them.
pub(super) struct Fields<'a>(pub(super) &'a Map<String, Value>);

impl Fields<'_> {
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
