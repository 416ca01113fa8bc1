//! The JSON schema of scenario files, generated from the types that read them.

use crate::document::Scenario;
use schemars::Schema;
use schemars::transform::{RecursiveTransform, Transform};
use serde_json::{Map, Value, json};

/// A keyword of a field in [`documented_schema`]: its other name.
pub const ALSO_KEYWORD: &str = "also";

/// A keyword of a field there: the definition whose variants may take its place (`inline.rs`).
const INLINE: &str = "inline";

/// Returns the JSON schema (draft 2020-12) of scenario files, for editors and other tools.
#[must_use]
pub fn schema() -> Value {
    let documented = documented_schema();
    let definitions = documented["$defs"].clone();
    let mut schema = Schema::try_from(documented).expect("a schema is an object");
    RecursiveTransform(|object: &mut Schema| add_other_names(object, &definitions)).transform(&mut schema);
    schema.to_value()
}

/// Returns the schema with one name for each field, from which the reference is written.
#[must_use]
pub fn documented_schema() -> Value {
    let mut schema = schemars::schema_for!(Scenario);
    RecursiveTransform(limit).transform(&mut schema);
    RecursiveTransform(join_lines).transform(&mut schema);
    schema.to_value()
}

/// Lets an object have each field under one of its names.
fn add_other_names(object: &mut Schema, definitions: &Value) {
    let Some(Value::Object(fields)) = object.get_mut("properties") else { return };
    let mut others: Vec<(String, Map<String, Value>)> = Vec::new();
    for (name, field) in fields.iter_mut() {
        let Value::Object(field) = field else { continue };
        if let Some(Value::String(other)) = field.remove(ALSO_KEYWORD) {
            let mut renamed = Map::new();
            renamed.insert(other, field.clone().into());
            others.push((name.clone(), renamed));
        } else if let Some(Value::String(definition)) = field.remove(INLINE) {
            others.push((name.clone(), variants(&definitions[definition])));
        }
    }
    fields.extend(others.iter().flat_map(|(_, others)| others.clone()));

    let mut rules = Vec::new();
    for (name, others) in others {
        let names: Vec<&String> = [&name].into_iter().chain(others.keys()).collect();
        if remove_required(object, &name) {
            let forms: Vec<Value> = names.iter().map(|name| json!({ "required": [name] })).collect();
            rules.push(json!({ "oneOf": forms }));
        } else {
            rules.push(json!({ "not": { "required": names } }));
        }
    }
    if !rules.is_empty() {
        object.insert("allOf".to_owned(), rules.into());
    }
}

/// Makes a field optional. Returns whether it was required.
fn remove_required(object: &mut Schema, field: &str) -> bool {
    let Some(Value::Array(required)) = object.get_mut("required") else { return false };
    let position = required.iter().position(|name| name == field);
    position.map(|position| required.remove(position)).is_some()
}

/// Returns the schema of the value of each variant of an enum, with the description of the variant.
fn variants(schema: &Value) -> Map<String, Value> {
    let mut found = Map::new();
    for part in ["anyOf", "oneOf"].iter().filter_map(|keyword| schema.get(keyword)?.as_array()).flatten() {
        found.extend(variants(part));
    }
    for (name, value) in schema.get("properties").and_then(Value::as_object).into_iter().flatten() {
        let mut value = value.clone();
        value["description"] = schema["description"].clone();
        found.insert(name.clone(), value);
    }
    found
}

/// Puts each paragraph of a description on one line, so that the width of doc comments does not matter.
fn join_lines(schema: &mut Schema) {
    if let Some(Value::String(description)) = schema.get_mut("description") {
        let paragraphs: Vec<String> = description.split("\n\n").map(|text| text.replace('\n', " ")).collect();
        *description = paragraphs.join("\n\n");
    }
}

/// Adds the maximum of a 32-bit number, which validators do not take from its format.
fn limit(schema: &mut Schema) {
    if schema.get("format").is_some_and(|format| format == "uint32") && schema.get("maximum").is_none() {
        schema.insert("maximum".to_owned(), u32::MAX.into());
    }
}
