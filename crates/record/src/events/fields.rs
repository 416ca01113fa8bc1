//! One line of an events file: a JSON object whose fields are read by name. Errors name the position.

use crate::events::EventError;
use crate::json::{self, Field, Json, Spanned};
use crate::text::{escaped, short};
use core::fmt;
use core::ops::RangeInclusive;

/// The largest number in an events file, 2^53 - 1. Many JSON readers round larger ones.
pub const NUMBER_MAX: u64 = (1 << 53) - 1;

/// The fields of a line that have not been read yet.
#[derive(Debug)]
pub(super) struct Fields<'a> {
    text: &'a str,
    line: u64,
    list: Vec<Field<'a>>,
    /// The fields that were asked for, to list them if a field is unknown.
    asked: Vec<&'static str>,
}

impl<'a> Fields<'a> {
    /// Parses a line with this number, from 1.
    pub(super) fn parse(text: &'a str, line: u64) -> Result<Self, EventError> {
        let expected = "an object, such as {\"at\": 0, \"node\": \"a\", \"event\": \"crash\"}";
        let list = json::object(text, 0..text.len(), expected).map_err(|flaw| EventError {
            line,
            column: column(text, flaw.range.start),
            message: escaped(&flaw.message),
        })?;
        Ok(Self { text, line, list, asked: Vec::new() })
    }

    /// Creates an error at the field `name`, or at the beginning of the line if the field is missing.
    pub(super) fn wrong(&self, name: &str, message: impl fmt::Display) -> EventError {
        let message = format!("`{}`: {message}", escaped(&short(name)));
        EventError { line: self.line, column: column_of(self.text, name).unwrap_or(1), message }
    }

    /// Creates an error at the field `name`, which holds `value`.
    fn expected(&self, name: &str, value: &Spanned<'_>, what: impl fmt::Display) -> EventError {
        self.wrong(name, format_args!("found {}, expected {what}", self.found(value)))
    }

    fn found(&self, value: &Spanned<'_>) -> String {
        match &self.text[value.range.clone()] {
            text if text.starts_with('[') => "a list".to_string(),
            text if text.starts_with('{') => "an object".to_string(),
            text => escaped(&short(text)) + value.value.advice(),
        }
    }

    /// Takes a field, unless it is missing or null.
    fn take(&mut self, name: &'static str) -> Option<Spanned<'a>> {
        self.asked.push(name);
        let index = self.list.iter().position(|field| field.name == name)?;
        Some(self.list.swap_remove(index).value).filter(|field| field.value != Json::Null)
    }

    /// Drops these fields, whatever they hold.
    pub(super) fn ignore(&mut self, names: [&str; 3]) {
        self.list.retain(|field| !names.contains(&&*field.name));
    }

    /// Reads an optional field with `convert`, which returns `None` for a value that is not `what`.
    fn optional<T>(
        &mut self,
        name: &'static str,
        what: impl fmt::Display,
        convert: impl FnOnce(&Json<'a>) -> Option<T>,
    ) -> Result<Option<T>, EventError> {
        let Some(field) = self.take(name) else { return Ok(None) };
        convert(&field.value).map(Some).ok_or_else(|| self.expected(name, &field, what))
    }

    /// Reads a field that must be there, like [`Self::optional`].
    pub(super) fn required<T>(
        &mut self,
        name: &'static str,
        what: impl fmt::Display,
        convert: impl FnOnce(&Json<'a>) -> Option<T>,
    ) -> Result<T, EventError> {
        self.optional(name, &what, convert)?
            .ok_or_else(|| self.wrong(name, format_args!("missing, expected {what}")))
    }

    /// Reads an optional whole number from `least` to [`NUMBER_MAX`].
    pub(super) fn number_if_any(
        &mut self,
        name: &'static str,
        least: u64,
    ) -> Result<Option<u64>, EventError> {
        self.optional(name, format_args!("a whole number from {least} to {NUMBER_MAX}"), |value| {
            whole(value, least..=NUMBER_MAX)
        })
    }

    /// Reads a whole number from `least` to [`NUMBER_MAX`].
    pub(super) fn number(&mut self, name: &'static str, least: u64) -> Result<u64, EventError> {
        self.required(name, format_args!("a whole number from {least} to {NUMBER_MAX}"), |value| {
            whole(value, least..=NUMBER_MAX)
        })
    }

    /// Returns whether a field that has not been read yet is the number 0.
    pub(super) fn is_zero(&self, name: &str) -> bool {
        self.list.iter().any(|field| field.name == name && whole(&field.value.value, 0..=0).is_some())
    }

    /// Reads an optional whole number like [`Self::number_if_any`], but takes 0 for a missing one.
    pub(super) fn nonzero_if_any(
        &mut self,
        name: &'static str,
        least: u64,
    ) -> Result<Option<u64>, EventError> {
        let least = if self.is_zero(name) { 0 } else { least };
        Ok(self.number_if_any(name, least)?.filter(|number| *number > 0))
    }

    /// Takes a field if it is an empty string, and returns whether it was one.
    pub(super) fn take_if_empty(&mut self, name: &'static str) -> bool {
        let is_empty = |field: &Field<'_>| {
            field.name == name && matches!(&field.value.value, Json::Text(text) if text.is_empty())
        };
        let Some(index) = self.list.iter().position(is_empty) else { return false };
        self.list.swap_remove(index);
        true
    }

    /// Reads the index of an entry.
    pub(super) fn log_index(&mut self, name: &'static str) -> Result<u64, EventError> {
        let counts_from_zero = self.is_zero(name);
        self.number(name, 1).map_err(|mut error| {
            if counts_from_zero {
                error.message += ": if the log counts from 0, as in openraft, add 1 to every index";
            }
            error
        })
    }

    /// Reads an optional string.
    pub(super) fn text_if_any(&mut self, name: &'static str) -> Result<Option<Box<str>>, EventError> {
        self.optional(name, "a text", text)
    }

    /// Reads a string.
    pub(super) fn text(&mut self, name: &'static str) -> Result<Box<str>, EventError> {
        self.required(name, "a text", text)
    }

    /// Reads an optional boolean; false if it is missing.
    pub(super) fn flag(&mut self, name: &'static str) -> Result<bool, EventError> {
        Ok(self.optional(name, "true or false", truth)?.unwrap_or(false))
    }

    /// Reads a boolean.
    pub(super) fn yes_or_no(&mut self, name: &'static str) -> Result<bool, EventError> {
        self.required(name, "true or false", truth)
    }

    /// Reads an optional list of strings.
    pub(super) fn texts_if_any(&mut self, name: &'static str) -> Result<Option<Vec<String>>, EventError> {
        let Some(field) = self.take(name) else { return Ok(None) };
        let what = "a list of texts";
        let Json::List(list) = &field.value else { return Err(self.expected(name, &field, what)) };
        let item = |item: &Spanned<'_>| {
            let wrong =
                || self.wrong(name, format_args!("found {} in the list, expected {what}", self.found(item)));
            text(&item.value).map(String::from).ok_or_else(wrong)
        };
        list.iter().map(item).collect::<Result<_, _>>().map(Some)
    }

    /// Reads a list of strings.
    pub(super) fn texts(&mut self, name: &'static str) -> Result<Vec<String>, EventError> {
        let texts = self.texts_if_any(name)?;
        texts.ok_or_else(|| self.wrong(name, "missing, expected a list of texts"))
    }

    /// Reads a string that `find` knows. `known` lists those for an error.
    pub(super) fn word<T>(
        &mut self,
        name: &'static str,
        known: impl FnOnce() -> String,
        find: impl Fn(&str) -> Option<T>,
    ) -> Result<T, EventError> {
        let text = self.text(name)?;
        find(&text).ok_or_else(|| {
            self.wrong(
                name,
                format_args!("found \"{}\", expected one of {}", escaped(&short(&text)), known()),
            )
        })
    }

    /// Checks that only fields are left whose names begin with `x-`. Those are for the writer's own use.
    pub(super) fn finish(self) -> Result<(), EventError> {
        let Some(field) = self.list.iter().find(|field| !field.name.starts_with("x-")) else { return Ok(()) };
        let known = self.asked.join(", ");
        Err(self.wrong(
            &field.name,
            format_args!("unknown field, expected one of {known}, or a name that begins with x-"),
        ))
    }
}

/// Returns the value if it is a whole number within `range`.
pub(super) fn whole(value: &Json<'_>, range: RangeInclusive<u64>) -> Option<u64> {
    let Json::Number(digits) = value else { return None };
    digits.parse().ok().filter(|number| range.contains(number))
}

fn text(value: &Json<'_>) -> Option<Box<str>> {
    if let Json::Text(text) = value { Some(Box::from(&**text)) } else { None }
}

const fn truth(value: &Json<'_>) -> Option<bool> {
    if let Json::Truth(truth) = value { Some(*truth) } else { None }
}

/// Returns the column of the field `name` in a line, in characters, from 1.
pub fn column_of(line: &str, name: &str) -> Option<usize> {
    let fields = json::object(line, 0..line.len(), "an object").ok()?;
    fields.iter().find(|field| field.name == name).map(|field| column(line, field.name_range.start))
}

fn column(line: &str, offset: usize) -> usize {
    line.char_indices().take_while(|(at, _)| *at < offset).count() + 1
}

#[cfg(test)]
mod tests {
    use super::column_of;

    #[test]
    fn a_field_is_found_only_where_it_is_a_field() {
        let line = r#"{"é":{"a":1},"event":"role", "role" :["role",{"term":3}],"t\u0065rm":7}"#;
        for (name, begins) in
            [("é", "\"é\""), ("event", "\"event\""), ("role", "\"role\" :"), ("term", "\"t\\")]
        {
            let offset = line.find(begins).expect("the field is there");
            assert_eq!(column_of(line, name), Some(line[..offset].chars().count() + 1), "{name}");
        }
        for missing in ["a", "3", ""] {
            assert_eq!(column_of(line, missing), None, "{missing}");
        }
    }
}
