//! Reads one event with `serde_json`.
//!
//! Names and values are taken as `RawValue`s, which are slices of the text. So each has a position, no number
//! is rounded, and an ignored field may be nested to any depth.

use super::{DEPTH_MAX, Field, Flaw, Json, Spanned, Within, half_a_pair, only_once, syntax, unexpected};
use core::fmt;
use core::ops::Range;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::borrow::Cow;

/// The characters that JSON allows between values.
const SPACE: [char; 4] = [' ', '\t', '\r', '\n'];

/// Returns the fields of the object that fills the line `line` of `text`.
/// `expected` describes it, in case something else is there.
///
/// # Errors
///
/// As [`event`], or if something follows the object.
pub fn object<'t>(text: &'t str, line: Range<usize>, expected: &str) -> Result<Vec<Field<'t>>, Flaw> {
    let (fields, end) = event(text, line.clone(), Within::Line, expected)?;
    let rest = without_space(text, end..line.end);
    if rest.is_empty() {
        return Ok(fields);
    }

    let has_return = text[end..rest.start].contains('\r');
    let why = if has_return { "a carriage return alone does not end it" } else { "one event a line" };
    Err(unexpected(text, rest, Within::Line, &format!("the end of the line: {why}")))
}

/// Returns the fields of the object that `rest` of `text` begins with, and the position after it.
/// `expected` describes it, in case something else is there.
///
/// # Errors
///
/// If there is no valid object, or if a field occurs twice.
pub fn event<'t>(
    text: &'t str,
    rest: Range<usize>,
    within: Within,
    expected: &str,
) -> Result<(Vec<Field<'t>>, usize), Flaw> {
    let rest = without_space(text, rest);
    let source = &text[rest.clone()];
    if !source.starts_with('{') {
        return Err(unexpected(text, rest, within, expected));
    }

    let mut parts = Vec::new();
    let parsed = serde_json::Deserializer::from_str(source).deserialize_map(Parts(&mut parts));
    let after_parts = parts.last().map_or(rest.start + 1, |last| range_of(text, last).end);
    let next = without_space(text, after_parts..rest.end);
    if let Err(error) = parsed {
        let progress = syntax::Progress { parts: parts.len(), is_at_end: next.is_empty() };
        return Err(syntax::flaw(text, rest, within, &error, progress));
    }

    let mut fields = Vec::with_capacity(parts.len() / 2);
    for [name, value] in parts.as_chunks::<2>().0 {
        let name_range = range_of(text, name);
        let name = unquoted(text, name_range.clone())?;
        only_once(&fields, &name, &name_range)?;
        fields.push(Field { name, name_range, value: spanned(text, value, 0)? });
    }
    // The closing brace is next.
    Ok((fields, next.start + 1))
}

/// Returns the string that begins at `start` of an event that was read, and the position after it.
///
/// # Errors
///
/// If an escape is only half of a character.
pub fn string(text: &str, start: usize) -> Result<(Cow<'_, str>, usize), Flaw> {
    let mut source = serde_json::Deserializer::from_str(&text[start..]);
    let raw = <&RawValue>::deserialize(&mut source).expect("the event is valid JSON");
    let range = range_of(text, raw);
    let end = range.end;
    Ok((unquoted(text, range)?, end))
}

/// Collects the names and values of an object in turn. After an error, they show how far it is valid.
struct Parts<'a, 't>(&'a mut Vec<&'t RawValue>);

impl<'t> Visitor<'t> for Parts<'_, 't> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'t>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some(name) = map.next_key::<&'t RawValue>()? {
            self.0.push(name);
            self.0.push(map.next_value::<&'t RawValue>()?);
        }
        Ok(())
    }
}

/// Returns a range of `text` without the white space that it begins with.
fn without_space(text: &str, range: Range<usize>) -> Range<usize> {
    let end = range.end;
    end - text[range].trim_start_matches(SPACE).len()..end
}

/// Returns the position of a value that was read from `text`.
fn range_of(text: &str, raw: &RawValue) -> Range<usize> {
    let start = raw.get().as_ptr().addr() - text.as_ptr().addr();
    start..start + raw.get().len()
}

/// Converts a value that is inside `depth` lists.
fn spanned<'t>(text: &'t str, raw: &RawValue, depth: usize) -> Result<Spanned<'t>, Flaw> {
    let range = range_of(text, raw);
    let written = &text[range.clone()];
    let value = match written.as_bytes()[0] {
        b'n' => Json::Null,
        b't' => Json::Truth(true),
        b'f' => Json::Truth(false),
        b'"' => Json::Text(unquoted(text, range.clone())?),
        b'[' if depth < DEPTH_MAX => {
            let items: Vec<&RawValue> = serde_json::from_str(written).expect("a raw value is valid JSON");
            let items = items.into_iter().map(|item| spanned(text, item, depth + 1));
            Json::List(items.collect::<Result<_, _>>()?)
        }
        b'[' | b'{' => Json::Other(written),
        _ => number(written),
    };
    Ok(Spanned { value, range })
}

/// Converts a valid number.
fn number(written: &str) -> Json<'_> {
    // Spreadsheets and data frames write whole numbers so.
    let digits = written.strip_suffix(".0").unwrap_or(written);
    if digits == "-0" || digits.contains(['.', 'e', 'E']) {
        Json::Other(digits)
    } else {
        Json::Number(digits)
    }
}

/// Returns the characters of the valid string that fills `range` of `text`.
fn unquoted(text: &str, range: Range<usize>) -> Result<Cow<'_, str>, Flaw> {
    let inside = &text[range.start + 1..range.end - 1];
    if !inside.contains('\\') {
        return Ok(Cow::Borrowed(inside));
    }
    match serde_json::from_str::<String>(&text[range.clone()]) {
        Ok(characters) => Ok(Cow::Owned(characters)),
        // The form of each escape is known to be right.
        Err(_) => Err(half_a_pair(range)),
    }
}
