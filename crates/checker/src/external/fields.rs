//! One line of an events file: a JSON object whose fields are read by name, with errors that name the position.

use crate::external::EventError;
use core::fmt;
use seaworthy_text::escaped;
use serde::Deserialize;
use serde::de::{Deserializer, Error, MapAccess, Visitor};
use serde_json::Value;

/// The largest number in an events file, 2^53 - 1. Many JSON readers round larger ones.
pub const NUMBER_MAX: u64 = (1 << 53) - 1;

/// The fields of a line that have not been read yet.
#[derive(Debug)]
pub(super) struct Fields<'a> {
    text: &'a str,
    line: u64,
    list: Vec<(String, Value)>,
    /// The fields that were asked for, to list them if a field is unknown.
    asked: Vec<&'static str>,
}

struct List(Vec<(String, Value)>);

impl<'de> Deserialize<'de> for List {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Object;
        impl<'de> Visitor<'de> for Object {
            type Value = List;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object, such as {\"at\": 0, \"node\": \"a\", \"event\": \"crash\"}")
            }

            fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<List, M::Error> {
                let mut list: Vec<(String, Value)> = Vec::new();
                while let Some((name, value)) = map.next_entry::<String, Value>()? {
                    if list.iter().any(|(known, _)| *known == name) {
                        return Err(Error::custom(format!("`{}` stands twice", short(&name))));
                    }
                    list.push((name, value));
                }
                Ok(List(list))
            }
        }
        deserializer.deserialize_map(Object)
    }
}

/// Returns a short text without control characters.
fn short(text: &str) -> String {
    let mut some: String = text.chars().take(48).collect();
    if some.len() < text.len() {
        some.push('…');
    }
    escaped(&some)
}

fn found(value: &Value) -> String {
    match value {
        Value::Array(_) => "found a list".to_string(),
        Value::Object(_) => "found an object".to_string(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {
            format!("found {}", short(&value.to_string()))
        }
    }
}

impl<'a> Fields<'a> {
    /// Parses a line with this number, from 1.
    pub(super) fn parse(text: &'a str, line: u64) -> Result<Self, EventError> {
        match serde_json::from_str::<List>(text) {
            Ok(List(list)) => Ok(Self { text, line, list, asked: Vec::new() }),
            Err(error) => {
                let said = error.to_string();
                let said = said.rsplit_once(" at line ").map_or(said.as_str(), |(said, _)| said);
                let before = text.char_indices().take_while(|(place, _)| place + 1 < error.column());
                let message = format!("not a JSON object: {}", escaped(said));
                Err(EventError { line, column: before.count() + 1, message })
            }
        }
    }

    /// Creates an error at the field `name`, or at the beginning of the line if the field is missing.
    pub(super) fn wrong(&self, name: &str, message: impl fmt::Display) -> EventError {
        let column = place_of(self.text, name).unwrap_or(1);
        EventError { line: self.line, column, message: format!("`{name}`: {message}") }
    }

    /// Creates an error at the field `name`, which holds `value`.
    pub(super) fn expected(&self, name: &str, value: &Value, what: &str) -> EventError {
        self.wrong(name, format_args!("{}, expected {what}", found(value)))
    }

    /// Takes a field, unless it is missing or null.
    pub(super) fn take(&mut self, name: &'static str) -> Option<Value> {
        self.asked.push(name);
        let place = self.list.iter().position(|(known, _)| known == name)?;
        Some(self.list.swap_remove(place).1).filter(|value| !value.is_null())
    }

    /// Takes a field that must be there.
    pub(super) fn need(&mut self, name: &'static str, what: &str) -> Result<Value, EventError> {
        self.take(name).ok_or_else(|| self.wrong(name, format_args!("missing, expected {what}")))
    }

    /// Reads an optional whole number from `least` to [`NUMBER_MAX`].
    pub(super) fn number_if_any(
        &mut self,
        name: &'static str,
        least: u64,
    ) -> Result<Option<u64>, EventError> {
        let Some(value) = self.take(name) else { return Ok(None) };
        match value.as_u64().filter(|number| (least..=NUMBER_MAX).contains(number)) {
            Some(number) => Ok(Some(number)),
            None => Err(self.expected(name, &value, &whole(least))),
        }
    }

    /// Reads a whole number from `least` to [`NUMBER_MAX`].
    pub(super) fn number(&mut self, name: &'static str, least: u64) -> Result<u64, EventError> {
        match self.number_if_any(name, least)? {
            Some(number) => Ok(number),
            None => Err(self.wrong(name, format_args!("missing, expected {}", whole(least)))),
        }
    }

    /// Reads an optional string.
    pub(super) fn text_if_any(&mut self, name: &'static str) -> Result<Option<Box<str>>, EventError> {
        match self.take(name) {
            None => Ok(None),
            Some(Value::String(text)) => Ok(Some(text.into())),
            Some(value) => Err(self.expected(name, &value, "a text")),
        }
    }

    /// Reads a string.
    pub(super) fn text(&mut self, name: &'static str) -> Result<Box<str>, EventError> {
        match self.need(name, "a text")? {
            Value::String(text) => Ok(text.into()),
            value => Err(self.expected(name, &value, "a text")),
        }
    }

    /// Reads an optional boolean; false if it is missing.
    pub(super) fn flag(&mut self, name: &'static str) -> Result<bool, EventError> {
        match self.take(name) {
            None => Ok(false),
            Some(Value::Bool(flag)) => Ok(flag),
            Some(value) => Err(self.expected(name, &value, "true or false")),
        }
    }

    /// Reads a boolean.
    pub(super) fn yes_or_no(&mut self, name: &'static str) -> Result<bool, EventError> {
        match self.need(name, "true or false")? {
            Value::Bool(flag) => Ok(flag),
            value => Err(self.expected(name, &value, "true or false")),
        }
    }

    /// Reads an optional list of strings.
    pub(super) fn texts_if_any(&mut self, name: &'static str) -> Result<Option<Vec<String>>, EventError> {
        let Some(value) = self.take(name) else { return Ok(None) };
        let what = "a list of texts";
        let Value::Array(list) = value else { return Err(self.expected(name, &value, what)) };
        let text = |value| match value {
            Value::String(text) => Ok(text),
            value => Err(self.wrong(name, format_args!("{} in the list, expected {what}", found(&value)))),
        };
        list.into_iter().map(text).collect::<Result<_, _>>().map(Some)
    }

    /// Reads a list of strings.
    pub(super) fn texts(&mut self, name: &'static str) -> Result<Vec<String>, EventError> {
        let texts = self.texts_if_any(name)?;
        texts.ok_or_else(|| self.wrong(name, "missing, expected a list of texts"))
    }

    /// Reads a string that `find` knows.
    pub(super) fn word<T>(
        &mut self,
        name: &'static str,
        known: &str,
        find: impl Fn(&str) -> Option<T>,
    ) -> Result<T, EventError> {
        let text = self.text(name)?;
        find(&text).ok_or_else(|| {
            self.wrong(name, format_args!("found \"{}\", expected one of {known}", short(&text)))
        })
    }

    /// Checks that only fields are left whose names begin with `x-`. Those are for the writer's own use.
    pub(super) fn finish(self) -> Result<(), EventError> {
        match self.list.iter().find(|(name, _)| !name.starts_with("x-")) {
            None => Ok(()),
            Some((name, _)) => {
                let message = format!(
                    "unknown field, expected one of {}, or a name that begins with x-",
                    self.asked.join(", ")
                );
                Err(EventError { message: format!("`{}`: {message}", short(name)), ..self.wrong(name, "") })
            }
        }
    }
}

/// Returns the column of the field `name` in a JSON object, in characters, from 1. Equal names in values and in inner objects do
/// not count.
pub(super) fn place_of(text: &str, name: &str) -> Option<usize> {
    let mut depth = 0_u32;
    let mut is_key = false;
    let mut string: Option<usize> = None;
    let mut is_escaped = false;
    for (place, byte) in text.bytes().enumerate() {
        match (string, byte) {
            (Some(_), _) if is_escaped => is_escaped = false,
            (Some(_), b'\\') => is_escaped = true,
            (Some(begin), b'"') => {
                string = None;
                let is_it = |key: String| key == name;
                if is_key && serde_json::from_str(&text[begin..=place]).is_ok_and(is_it) {
                    return Some(text[..begin].chars().count() + 1);
                }
                is_key = false;
            }
            (Some(_), _) => {}
            (None, b'"') => string = Some(place),
            (None, b'{' | b'[') => {
                depth += 1;
                is_key = depth == 1;
            }
            (None, b'}' | b']') => depth = depth.saturating_sub(1),
            (None, b',') => is_key = depth == 1,
            (None, _) => {}
        }
    }
    None
}

fn whole(least: u64) -> String {
    format!("a whole number from {least} to {NUMBER_MAX}")
}

#[cfg(test)]
mod tests {
    use super::place_of;

    #[test]
    fn a_field_is_found_only_where_it_is_a_field() {
        let line = r#"{"é":{"a":1},"event":"role", "role" :["role",{"term":3}],"t\u0065rm":7}"#;
        for (name, begins) in
            [("é", "\"é\""), ("event", "\"event\""), ("role", "\"role\" :"), ("term", "\"t\\")]
        {
            let place = line.find(begins).expect("the field is there");
            assert_eq!(place_of(line, name), Some(line[..place].chars().count() + 1), "{name}");
        }
        for missing in ["a", "3", ""] {
            assert_eq!(place_of(line, missing), None, "{missing}");
        }
    }
}
