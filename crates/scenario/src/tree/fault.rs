//! Errors of serde, in the words of the format.

use crate::path::{Path, Segment};
use crate::words::{self, in_one_line};
use core::fmt;
use jsonc_parser::common::Range;
use serde::de::{Error, Expected, Unexpected};

/// How the message about an unknown field begins.
pub(crate) const UNKNOWN_FIELD: &str = "unknown field";

/// What the reader expected. Advice starts from it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Clue {
    #[default]
    None,
    /// One of these words.
    Words(&'static [&'static str]),
    /// An object with this field.
    Missing(&'static str),
    /// A value of another type.
    OtherType,
    /// A comma.
    Comma,
    /// The end of the list.
    ShorterList,
    /// Each key only once.
    Repeated,
    /// Something that another part of the scenario defines: a name, a client or a state machine.
    Undefined,
    /// A higher number in `nodes`. The form of the step is right.
    MoreNodes,
}

impl Clue {
    pub(crate) const fn words(self) -> &'static [&'static str] {
        if let Self::Words(expected) = self { expected } else { &[] }
    }
}

/// The first value that does not fit, and where it is.
#[derive(Debug)]
pub(crate) struct Fault {
    /// The first line says what is wrong; further lines are help.
    pub(crate) message: String,
    pub(crate) range: Option<Range>,
    pub(crate) clue: Clue,
    /// The keys and indexes from the value up to the document.
    reversed: Vec<Segment>,
}

impl Fault {
    /// Sets the position of the fault, unless a more exact one is known.
    pub(crate) fn at(mut self, range: Range) -> Self {
        self.range.get_or_insert(range);
        self
    }

    /// Adds the key or index under which the value is.
    pub(crate) fn within(mut self, segment: Segment) -> Self {
        self.reversed.push(segment);
        self
    }

    pub(crate) fn path(&self) -> Path {
        Path(self.reversed.iter().rev().cloned().collect())
    }

    /// Translates Rust names in messages of derived code into words of JSON.
    fn expected(expected: &dyn Expected) -> String {
        let text = expected.to_string();
        let mut words = text.split(' ');
        let first = (words.next().unwrap_or(""), words.next().unwrap_or(""));

        match first {
            ("u8", "") => format!("a whole number from 0 to {}", u8::MAX),
            ("u16", "") => format!("a whole number from 0 to {}", u16::MAX),
            ("u32", "") => format!("a whole number from 0 to {}", u32::MAX),
            ("u64" | "usize", "") => format!("a whole number from 0 to {}", u64::MAX),
            ("struct", _) | ("a", "map") => "an object".to_owned(),
            ("enum", "Property") => "the name of a property".to_owned(),
            ("enum", _) | ("variant", _) => "a word".to_owned(),
            ("a", "sequence") => "a list".to_owned(),
            ("a", "boolean") => "true or false".to_owned(),
            ("a", "string") => "text in quotes".to_owned(),
            // Ranges are the only lists of fixed length.
            ("tuple", "variant") | ("a", "tuple") => {
                "the shortest and the longest duration, such as [\"150ms\", \"300ms\"]".to_owned()
            }
            _ => text,
        }
    }

    fn found(unexpected: &Unexpected<'_>) -> String {
        match unexpected {
            Unexpected::Bool(truth) => truth.to_string(),
            Unexpected::Unsigned(number) => format!("the number {number}"),
            Unexpected::Signed(number) => format!("the number {number}"),
            Unexpected::Str(text) => format!("the text \"{}\"", in_one_line(text)),
            Unexpected::Unit | Unexpected::Option => "null".to_owned(),
            Unexpected::Seq => "a list".to_owned(),
            Unexpected::Map => "an object".to_owned(),
            Unexpected::Other(words) => (*words).to_owned(),
            other => other.to_string(),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl core::error::Error for Fault {}

impl Error for Fault {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self { message: message.to_string(), range: None, clue: Clue::None, reversed: Vec::new() }
    }

    fn invalid_type(unexpected: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let expected = Self::expected(expected);
        let fault = Self::custom(format!("found {}: expected {expected}", Self::found(&unexpected)));
        Self { clue: Clue::OtherType, ..fault }
    }

    fn invalid_value(unexpected: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::invalid_type(unexpected, expected)
    }

    fn invalid_length(length: usize, expected: &dyn Expected) -> Self {
        let items = if length == 1 { "1 element" } else { &format!("{length} elements") };
        Self::custom(format!("a list with {items}: expected {}", Self::expected(expected)))
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        let what = match expected {
            ["sleep", ..] => "step",
            ["single_leader", ..] => "predicate",
            ["get", "put", ..] => "operation",
            ["election_safety", ..] => "property",
            ["RequestVote", ..] => "kind of message",
            _ => "word",
        };
        Self::unknown(what, variant, expected)
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        Self::unknown("field", field, expected)
    }

    fn duplicate_field(field: &'static str) -> Self {
        Self::custom(format!("`{field}` is given under two of its names: expected only one"))
    }

    fn missing_field(field: &'static str) -> Self {
        let fault = Self::custom(format!("`{field}` is missing: expected the field `{field}` here"));
        Self { clue: Clue::Missing(field), ..fault }
    }
}

impl Fault {
    fn unknown(what: &str, word: &str, expected: &'static [&'static str]) -> Self {
        let listed = words::listed(what, words::best(word, expected), expected);
        let fault = Self::custom(format!("unknown {what} `{}`: expected {listed}", in_one_line(word)));
        Self { clue: Clue::Words(expected), ..fault }
    }
}
