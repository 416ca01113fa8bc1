//! Derives the other forms of a value's JSON from its compact text.
//!
//! serde generates the writer of a type again for each formatter, and for `to_value`. For a scenario, each
//! copy is half a megabyte of code.

use serde::{Deserialize, Serialize};
use serde_json::Value;

fn compact(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("text, numbers, lists and objects only")
}

/// Returns the same as `serde_json::to_value`, for a value without floats.
pub fn value_of(value: &impl Serialize) -> Value {
    parsed(&compact(value))
}

/// Returns the same as `serde_json::to_string_pretty`.
pub fn indented(value: &impl Serialize) -> String {
    with_indentation(&compact(value))
}

/// Returns a value on one line, with a space after each comma and colon, and inside braces.
pub fn one_line(value: &impl Serialize) -> String {
    with_spaces(&compact(value))
}

fn parsed(compact: &str) -> Value {
    let mut source = serde_json::Deserializer::from_str(compact);
    // The text is as deep as the value that has just been written.
    source.disable_recursion_limit();
    Value::deserialize(&mut source).expect("what is written is JSON")
}

fn with_indentation(compact: &str) -> String {
    let mut text = String::new();
    let mut depth = 0;
    for (c, is_quoted) in characters(compact) {
        let is_end = !is_quoted && matches!(c, '}' | ']');
        let is_first = !is_quoted && text.ends_with(['{', '[']);
        let follows_comma = !is_quoted && text.ends_with(',');
        depth -= usize::from(is_end);
        // An empty list or object stays on its line.
        if follows_comma || is_first != is_end {
            text.push('\n');
            text.push_str(&"  ".repeat(depth));
        }

        text.push(c);
        match c {
            '{' | '[' if !is_quoted => depth += 1,
            ':' if !is_quoted => text.push(' '),
            _ => {}
        }
    }
    text
}

fn with_spaces(compact: &str) -> String {
    let mut text = String::new();
    for (c, is_quoted) in characters(compact) {
        if !is_quoted && (c == '}' || text.ends_with(['{', ',', ':'])) {
            text.push(' ');
        }
        text.push(c);
    }
    text
}

/// Returns each character, and whether it continues or ends a string.
fn characters(compact: &str) -> impl Iterator<Item = (char, bool)> {
    let mut is_in_string = false;
    let mut is_escaped = false;
    compact.chars().map(move |c| {
        let is_quoted = is_in_string;
        is_in_string ^= c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        (c, is_quoted)
    })
}

#[cfg(test)]
mod tests {
    use super::{indented, one_line, value_of};
    use serde_json::{Value, json};

    #[test]
    fn the_forms_are_those_of_serde_json() {
        let texts = json!(["", "{", "[", ",", "]}", "a:\"b\",", "\\", "\\\"", "é\n"]);
        let value = json!({ "texts": texts, "{,": [[], {}, [[1]], { "a": {} }], "z": [-1, u64::MAX, null] });
        assert_eq!(indented(&value), serde_json::to_string_pretty(&value).unwrap());
        assert_eq!(value_of(&value), value);

        let deep = (0..200).fold(Value::Null, |inner, _| Value::Array(vec![inner]));
        assert_eq!(value_of(&deep), deep);
    }

    #[test]
    fn a_line_has_spaces_only_outside_its_strings() {
        let value = json!({ "a": [1, "{,:}", []], "b": {} });
        assert_eq!(one_line(&value), r#"{ "a": [1, "{,:}", []], "b": { } }"#);
    }
}
