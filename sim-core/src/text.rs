//! Reading of values that files write as text, and their JSON schemas.

use core::fmt;
use core::marker::PhantomData;
use core::str::FromStr;
use serde::Deserializer;
use serde::de::{Error, Visitor};

/// The pattern of a [`Span`](crate::Span).
pub const DURATION: &str = "^[0-9]+(\\.[0-9]+)?(d|h|min|s|ms|us|ns)$";
/// The pattern of a [`Ratio`](crate::Ratio).
pub const PERCENTAGE: &str = "^[0-9]{1,3}(\\.[0-9]+)?%$";
/// The pattern of a [`Bandwidth`](crate::Bandwidth).
pub const BANDWIDTH: &str = "^(unlimited|0*[1-9][0-9]*([kMG]?B|[KMG]iB|[kMG]bit)/s)$";

/// Deserializes a text with [`FromStr`]. Errors name what was found and what was `expected`.
///
/// # Errors
///
/// If the value is not a text, or `T` cannot parse it.
pub fn read<'de, T, D>(deserializer: D, expected: &'static str) -> Result<T, D::Error>
where
    T: FromStr<Err: fmt::Display>,
    D: Deserializer<'de>,
{
    struct TextVisitor<T>(&'static str, PhantomData<T>);
    impl<T: FromStr<Err: fmt::Display>> Visitor<'_> for TextVisitor<T> {
        type Value = T;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }

        fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
            text.parse().map_err(|error| E::custom(with_expected(&error, self.0)))
        }
    }
    deserializer.deserialize_str(TextVisitor(expected, PhantomData))
}

/// Returns the error, with what was expected if it does not say so itself.
#[must_use]
pub fn with_expected(error: &impl fmt::Display, expected: &str) -> String {
    let error = error.to_string();
    if error.contains("expected") { error } else { format!("{error}: expected {expected}") }
}

/// Implements the schema of a type that is written as text.
#[cfg(feature = "schema")]
macro_rules! text_schema {
    ($type:ident, $pattern:expr) => {
        impl schemars::JsonSchema for crate::$type {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!({ "type": "string", "pattern": $pattern })
            }
        }
    };
}

#[cfg(feature = "schema")]
text_schema!(Span, DURATION);
#[cfg(feature = "schema")]
text_schema!(Ratio, PERCENTAGE);
#[cfg(feature = "schema")]
text_schema!(Bandwidth, BANDWIDTH);
