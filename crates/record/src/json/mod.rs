//! The fields of one event of a history or an event file: plain values and short lists, each with its
//! position. `read` takes them from JSON, and `syntax` words its errors.
//!
//! Recursion is limited to the depth of an event, so no file can overflow the stack. Deeper values are
//! allowed only in ignored fields.

mod read;
mod syntax;
#[cfg(test)]
mod tests;

pub use read::{event, object, string};

use crate::text::short;
use core::ops::Range;
use std::borrow::Cow;

/// A value, from JSON or from EDN.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Json<'t> {
    /// `null`, or `nil` in EDN.
    Null,
    /// `true` or `false`.
    Truth(bool),
    /// A whole number, as written.
    Number(&'t str),
    /// A string without its escapes, or a word of EDN.
    Text(Cow<'t, str>),
    /// A list within [`DEPTH_MAX`].
    List(Vec<Spanned<'t>>),
    /// An object, a nested list, or a number that is not whole: valid JSON, but not part of any event.
    Other(&'t str),
}

/// A value with its position in the text, in bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spanned<'t> {
    /// The value.
    pub value: Json<'t>,
    /// Where it is written.
    pub range: Range<usize>,
}

/// A field of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field<'t> {
    /// The name, without its escapes.
    pub name: Cow<'t, str>,
    /// Where the name is written, in bytes.
    pub name_range: Range<usize>,
    /// The value.
    pub value: Spanned<'t>,
}

/// An error at a position in the text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flaw {
    /// The position, in bytes.
    pub range: Range<usize>,
    /// What was found and what was expected. Further lines are help.
    pub message: String,
}

impl Flaw {
    /// Creates an error.
    pub fn new(range: Range<usize>, message: impl Into<String>) -> Self {
        Self { range, message: message.into() }
    }
}

impl Json<'_> {
    /// Describes the value in error messages.
    pub fn found(&self) -> String {
        match self {
            Self::Null => "null".to_string(),
            Self::Truth(truth) => truth.to_string(),
            Self::Number(number) => format!("the number {}", short(number)),
            Self::Text(text) => format!("the text \"{}\"", short(text)),
            Self::List(items) => format!("a list of {}", items.len()),
            Self::Other(text) if text.starts_with('{') => "an object".to_string(),
            Self::Other(text) if text.starts_with(['[', '(']) => "a list too deep inside lists".to_string(),
            Self::Other(text) if text.starts_with("#{") => "a set".to_string(),
            Self::Other(number) => format!("the number {}{}", short(number), self.advice()),
        }
    }

    /// Returns what an error adds after this value: a number such as `1e2` is whole, but is not read.
    pub fn advice(&self) -> &'static str {
        let is_number =
            |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || b"+-.eE".contains(&byte));
        match self {
            Self::Other(text) if is_number(text) && text.contains(['e', 'E']) => {
                " (write it without an exponent)"
            }
            _ => "",
        }
    }
}

/// How far an event may reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Within {
    /// It ends on its line.
    Line,
    /// It may take several lines.
    File,
}

/// Reports the first character of `rest`, where something else was expected.
pub fn unexpected(text: &str, rest: Range<usize>, within: Within, expected: &str) -> Flaw {
    let (found, length) = match text[rest.clone()].chars().next() {
        None if within == Within::File => ("the end of the file".to_string(), 0),
        None => ("the end of the line".to_string(), 0),
        Some(_) if text[rest.clone()].starts_with("```") => ("a Markdown fence".to_string(), 3),
        Some(c) if c.is_control() => (format!("the control character U+{:04X}", u32::from(c)), c.len_utf8()),
        Some(c) => (format!("`{c}`"), c.len_utf8()),
    };
    Flaw::new(rest.start..rest.start + length, format!("found {found}: expected {expected}"))
}

/// The maximum depth of nested lists: a key and a cas, whose two values may be lists too.
pub const DEPTH_MAX: usize = 3;

/// Refuses a field that occurs twice.
pub fn only_once(fields: &[Field<'_>], name: &str, range: &Range<usize>) -> Result<(), Flaw> {
    if fields.iter().any(|field| field.name == name) {
        let message = format!("`{}` appears twice in this event: expected each field once", short(name));
        return Err(Flaw::new(range.clone(), message));
    }
    Ok(())
}

/// Reports a string with an escape that is only half of a character.
pub fn half_a_pair(range: Range<usize>) -> Flaw {
    Flaw::new(range, "found half of a surrogate pair: expected both halves, such as \\ud83d\\ude00")
}
