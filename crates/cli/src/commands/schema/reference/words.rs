//! Describes a schema in words: the kind of a value, and tables of its fields or forms.

use super::groups::{rank, title};
use super::names::ALSO_KEYWORD;
use serde_json::{Map, Value};
use sim_core::order::sort_by_key;
use sim_core::text::{DURATION, PERCENTAGE};

/// Returns the name of the definition that a schema refers to.
pub(super) fn referred(schema: &Value) -> Option<&str> {
    schema.get("$ref")?.as_str()?.rsplit('/').next()
}

/// Returns the parts of a schema of which a value must match one.
pub(super) fn alternatives(schema: &Value) -> &[Value] {
    let parts = ["anyOf", "oneOf"].iter().find_map(|keyword| schema.get(*keyword)?.as_array());
    parts.map(Vec::as_slice).unwrap_or_default()
}

/// Returns the fields of an object.
pub(super) fn properties(schema: &Value) -> Option<&Map<String, Value>> {
    schema.get("properties")?.as_object()
}

/// Returns the fields of an object, required ones first.
pub(super) fn fields(schema: &Value) -> Vec<(&str, &Value)> {
    let mut fields: Vec<_> =
        properties(schema).into_iter().flatten().map(|(name, field)| (name.as_str(), field)).collect();
    sort_by_key(&mut fields, |(name, _)| (!is_required(schema, name), rank(name)));
    fields
}

/// Returns whether a field is required.
pub(super) fn is_required(schema: &Value, name: &str) -> bool {
    schema.get("required").and_then(Value::as_array).is_some_and(|names| names.iter().any(|one| one == name))
}

/// Returns the description of a schema on one line.
pub(super) fn description(schema: &Value) -> String {
    schema.get("description").and_then(Value::as_str).unwrap_or_default().replace('\n', " ")
}

/// Returns a link to a definition.
pub(super) fn link(name: &str) -> String {
    match name {
        "Step" => "[step](#steps)".to_owned(),
        "Predicate" => "[predicate](#predicates)".to_owned(),
        name => {
            let title = title(name).to_lowercase();
            format!("[{title}](#{})", title.replace(' ', "-"))
        }
    }
}

/// Returns the plural of a kind: `numbers`, `[latencies](#latency)`.
fn several(kind: &str) -> String {
    let (word, rest) =
        kind.split_once("](").map_or((kind, String::new()), |(word, rest)| (word, format!("]({rest}")));
    match word.strip_suffix('y') {
        Some(stem) => format!("{stem}ies{rest}"),
        None if word.ends_with("ch") => format!("{word}es{rest}"),
        None => format!("{word}s{rest}"),
    }
}

/// `a, b or c`.
fn either(mut parts: Vec<String>) -> String {
    parts.dedup();
    match parts.pop() {
        Some(last) if !parts.is_empty() => format!("{} or {last}", parts.join(", ")),
        last => last.unwrap_or_default(),
    }
}

/// Returns the kind of a value, in one or a few words.
pub(super) fn kind(schema: &Value) -> String {
    if let Some(name) = referred(schema) {
        return link(name);
    }
    let parts = alternatives(schema);
    if !parts.is_empty() && properties(schema).is_none() {
        return either(parts.iter().filter(|part| !is_null(part)).map(kind).collect());
    }
    if let Some(word) = schema.get("const") {
        return format!("`{word}`");
    }
    if let Some(words) = schema.get("enum").and_then(Value::as_array) {
        return either(words.iter().map(|word| format!("`{word}`")).collect());
    }

    let of_type = schema.get("type").and_then(|of| of.as_str().or_else(|| of.get(0)?.as_str()));
    match of_type.unwrap_or_default() {
        "integer" | "number" => "number".to_owned(),
        "boolean" => "`true` or `false`".to_owned(),
        "array" => list(schema),
        "object" => object(schema),
        _ => match schema.get("pattern").and_then(Value::as_str) {
            Some(DURATION) => "duration".to_owned(),
            Some(PERCENTAGE) => "percentage".to_owned(),
            _ => "text".to_owned(),
        },
    }
}

fn list(schema: &Value) -> String {
    let item = schema.get("items").or_else(|| schema.get("prefixItems")?.get(0));
    let items = several(&item.map(kind).unwrap_or_default());
    let is_pair = schema.get("maxItems").and_then(Value::as_u64) == Some(2);
    if is_pair { format!("two {items}") } else { format!("list of {items}") }
}

fn object(schema: &Value) -> String {
    let by_number = schema.get("patternProperties").and_then(Value::as_object);
    if let Some(value) = by_number.and_then(|patterns| patterns.values().next()) {
        return format!("by number of the node: {}", kind(value));
    }
    if let Some(value) = schema.get("additionalProperties").filter(|value| value.is_object()) {
        return format!("by name: {}", kind(value));
    }
    let names: Vec<_> = fields(schema).into_iter().map(|(name, _)| format!("`{name}`")).collect();
    format!("object with {}", names.join(", "))
}

fn is_null(schema: &Value) -> bool {
    schema.get("type").and_then(Value::as_str) == Some("null")
}

/// Returns the tables of the forms of a value, unless one word describes it.
pub(super) fn tables(schema: &Value) -> String {
    if properties(schema).is_some() {
        return fields_table(schema, None);
    }
    let parts = alternatives(schema);
    if parts.iter().any(|part| part.get("description").is_some()) {
        return choices_table(parts, &[]);
    }
    let bare: Vec<&str> = parts.iter().flat_map(words).collect();
    let table = |part: &Value| match alternatives(part) {
        choices if !choices.is_empty() && properties(part).is_none() => choices_table(choices, &bare),
        _ => tables(part),
    };
    parts.iter().map(table).collect()
}

/// Returns the words that may stand alone.
pub(super) fn words(schema: &Value) -> impl Iterator<Item = &str> {
    schema.get("enum").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Finds an example value of a field.
pub(super) type ExampleFinder<'a> = &'a dyn Fn(&str, &Value) -> Option<String>;

/// Returns a row for each field, with an example of each if `given` finds them.
pub(super) fn fields_table(schema: &Value, given: Option<ExampleFinder<'_>>) -> String {
    let row = |(name, field): (&str, &Value)| {
        let must = if is_required(schema, name) { ", required" } else { "" };
        let example = given.map(|given| format!(" `{}` |", cell(&given(name, field).unwrap_or_default())));
        let example = example.unwrap_or_default();
        let also =
            field.get(ALSO_KEYWORD).and_then(Value::as_str).map(|other| format!(" Also written `{other}`."));
        let meaning = description(field) + &also.unwrap_or_default();
        format!("| `{name}` | {}{must} |{example} {} |\n", kind(field), cell(&meaning))
    };
    let rows: String = fields(schema).into_iter().map(row).collect();
    let (heading, rule) = if given.is_some() { (" for example |", "---|") } else { ("", "") };
    format!("\n| field | value |{heading} what it means |\n|---|---|{rule}---|\n{rows}")
}

/// Returns a row for each form of a value.
fn choices_table(choices: &[Value], bare: &[&str]) -> String {
    let row = |choice: &Value| {
        let mut meaning = description(choice);
        let form = match properties(choice).and_then(|fields| fields.iter().next()) {
            Some((name, inner)) => {
                for (field, schema) in fields(inner) {
                    meaning.push_str(&format!(" `{field}` ({}): {}", kind(schema), description(schema)));
                }
                let alone =
                    if bare.contains(&name.as_str()) { format!("`\"{name}\"` or ") } else { String::new() };
                format!("{alone}`{{ \"{name}\": … }}`: {}", kind(inner))
            }
            None => match choice.get("examples").and_then(Value::as_array) {
                Some(examples) => either(examples.iter().map(|example| format!("`{example}`")).collect()),
                None => kind(choice),
            },
        };
        format!("| {form} | {} |\n", cell(&meaning))
    };

    format!("\n| value | what it means |\n|---|---|\n{}", choices.iter().map(row).collect::<String>())
}

/// Escapes what would end a cell of a table.
fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}
