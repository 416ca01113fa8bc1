//! How long to sleep.

use crate::form::{read_forms, schema, with_expected};
use serde::de::Error;
use serde::de::value::MapAccessDeserializer;
use serde::{Deserialize, Serialize, Serializer};
use sim_core::{Span, SpanError};

/// How long to sleep: a duration, or a range for a random one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sleep {
    /// This long.
    For(Span),
    /// A random duration between the two, both included.
    Between(Span, Span),
}

impl Serialize for Sleep {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::For(span) => span.serialize(serializer),
            Self::Between(shortest, longest) => (shortest, longest).serialize(serializer),
        }
    }
}

const EXPECTED: &str =
    "a duration with its unit, such as \"150ms\", or a range, such as [\"10ms\", \"500ms\"]";

read_forms!(
    Sleep,
    EXPECTED,
    text = |text| text
        .parse()
        .map(Sleep::For)
        .map_err(|error: SpanError| Error::custom(with_expected(&error, EXPECTED))),
    list = |range| <(Span, Span)>::deserialize(range)
        .map(|(shortest, longest)| Sleep::Between(shortest, longest)),
    object = |map| SleepFor::deserialize(MapAccessDeserializer::new(map)).map(|read| Sleep::For(read.span)),
);

/// A duration, written under `for` as in other steps.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
struct SleepFor {
    /// How long.
    #[serde(rename = "for")]
    span: Span,
}

schema!(Sleep, |generator| {
    "description": "Lets time pass: a duration, or a range for a random one.",
    "anyOf": [
        Span::json_schema(generator),
        <(Span, Span)>::json_schema(generator),
        SleepFor::json_schema(generator),
    ],
});
