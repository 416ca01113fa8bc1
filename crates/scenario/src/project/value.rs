//! The value of a setting.
//!
//! Scenarios, reports and accepted failures name a value by its text. Only templates see its type.

use super::forms::Form;
use super::scalars::ALTERNATIVES;
use core::fmt;
use serde::Serialize;
use serde_json::Number;

/// The value of a setting in a server configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum SettingValue {
    /// A string, which is true in a condition unless it is empty.
    Text(String),
    /// A boolean.
    Boolean(bool),
    /// A number. Its text is the one that JSON prints, such as `1.5` for `1.50`.
    Number(Number),
}

impl Form for SettingValue {
    const EXPECTED: &'static str = "a string, a number, `true` or `false`";
    const EXPECTED_LIST: &'static str = ALTERNATIVES;

    fn of_text(text: &str) -> Result<Self, String> {
        Ok(Self::Text(text.into()))
    }

    fn of_number(number: Number) -> Result<Self, String> {
        Ok(Self::Number(number))
    }

    fn of_boolean(is_on: bool) -> Result<Self, String> {
        Ok(Self::Boolean(is_on))
    }
}

impl fmt::Display for SettingValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => text.fmt(f),
            Self::Boolean(is_on) => is_on.fmt(f),
            Self::Number(number) => number.fmt(f),
        }
    }
}
