//! Writes a part of the syntax tree as JSON on one line.

use jsonc_parser::ast::{ObjectProp, Value};

/// Returns a text as JSON.
pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// Returns a value as JSON on one line.
pub(super) fn written(value: &Value<'_>) -> String {
    match value {
        Value::StringLit(text) => quoted(&text.value),
        Value::NumberLit(number) => plain_number(number.value),
        Value::BooleanLit(truth) => truth.value.to_string(),
        Value::NullKeyword(_) => "null".to_owned(),
        Value::Array(array) => {
            format!("[{}]", array.elements.iter().map(written).collect::<Vec<_>>().join(", "))
        }
        Value::Object(fields) => object(&fields.properties.iter().map(entry).collect::<Vec<_>>()),
    }
}

/// Returns a field as JSON on one line.
pub(super) fn entry(property: &ObjectProp<'_>) -> String {
    format!("{}: {}", quoted(property.name.as_str()), written(&property.value))
}

/// Returns an object of these entries.
pub(super) fn object(entries: &[String]) -> String {
    if entries.is_empty() { "{}".to_owned() } else { format!("{{ {} }}", entries.join(", ")) }
}

/// Returns a number as JSON allows it: decimal, without a plus, with digits on both sides of a point.
fn plain_number(number: &str) -> String {
    let number = number.trim_start_matches('+').trim_end_matches('.');
    let hexadecimal = number.strip_prefix("0x").or_else(|| number.strip_prefix("0X"));
    if let Some(value) = hexadecimal.and_then(|digits| u64::from_str_radix(digits, 16).ok()) {
        return value.to_string();
    }
    if number.starts_with('.') { format!("0{number}") } else { number.to_owned() }
}
