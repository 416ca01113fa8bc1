//! The JSON schema of scenario files, generated from the types that read them.

use crate::document::Scenario;
use serde_json::Value;

/// Returns the JSON schema (draft 2020-12) of scenario files, for editors and other tools.
#[must_use]
pub fn schema() -> Value {
    schemars::schema_for!(Scenario).to_value()
}
