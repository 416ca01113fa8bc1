//! Adds to a derived schema what the derive cannot know: short forms, fields that exclude each other, and
//! examples. A type names one of these functions with `schemars(transform = …)`.

use schemars::{Schema, json_schema};
use serde_json::{Value, json};

/// Makes the schema of a full form accept `short` too, with the description outside.
fn or(schema: &mut Schema, short: &Value) {
    let mut full = core::mem::take(schema).to_value();
    let description = full.as_object_mut().and_then(|object| object.remove("description"));
    let mut either = json_schema!({ "anyOf": [short, full] });
    if let Some(description) = description {
        either.insert("description".to_owned(), description);
    }
    *schema = either;
}

/// Applies [`or`] to an enum whose variants may be written as a bare word.
pub(crate) fn or_word(schema: &mut Schema, words: &[&str]) {
    or(schema, &json!({ "enum": words }));
}

/// Returns the schema of an object in which these fields are there, and not null.
fn given(fields: &[&str]) -> Schema {
    let nulls: Vec<Schema> =
        fields.iter().map(|field| json_schema!({ "properties": { *field: { "const": null } } })).collect();
    json_schema!({ "required": fields, "not": { "anyOf": nulls } })
}

pub(crate) fn or_target(schema: &mut Schema) {
    or(schema, &json!({ "$ref": "#/$defs/Target" }));
}

pub(crate) fn or_targets(schema: &mut Schema) {
    or(schema, &json!({ "type": "array", "items": { "$ref": "#/$defs/Target" }, "minItems": 1 }));
}

pub(crate) fn target_with_example(schema: &mut Schema) {
    or_target(schema);
    schema.insert("examples".to_owned(), json!(["all"]));
}

pub(crate) fn two_ways(schema: &mut Schema) {
    let ways = json!([given(&["between", "and"]), given(&["from", "to"])]);
    schema.insert("oneOf".to_owned(), ways);
}

pub(crate) fn nodes_or_ends(schema: &mut Schema) {
    let ways = json!([given(&["nodes"]), given(&["from", "to"])]);
    schema.insert("oneOf".to_owned(), ways);
    or_target(schema);
}

pub(crate) fn latency_or_drop(schema: &mut Schema) {
    let dropped = json!({ "required": ["drop"], "properties": { "drop": { "const": true } } });
    schema.insert("oneOf".to_owned(), json!([given(&["latency"]), dropped]));
}

pub(crate) fn or_predicate(schema: &mut Schema) {
    or(schema, &json!({ "$ref": "#/$defs/Predicate" }));
}

pub(crate) fn or_steps(schema: &mut Schema) {
    or(schema, &json!({ "type": "array", "items": { "$ref": "#/$defs/Step" } }));
}

pub(crate) fn or_key(schema: &mut Schema) {
    or(schema, &json!({ "$ref": "#/$defs/Key" }));
}

pub(crate) fn or_read_kind(schema: &mut Schema) {
    or(schema, &json!({ "$ref": "#/$defs/ReadKind" }));
}

pub(crate) fn or_changes(schema: &mut Schema) {
    or(schema, &json!({ "$ref": "#/$defs/MemberChanges" }));
}

pub(crate) fn or_text(schema: &mut Schema) {
    or(schema, &json!({ "type": "string" }));
}

pub(crate) fn or_short_text(schema: &mut Schema) {
    or(schema, &json!({ "type": "string", "maxLength": 200 }));
}

/// Adds the short form, and the examples for the reference.
pub(crate) fn text_with_examples(schema: &mut Schema) {
    or_text(schema);
    let full = json!({ "text": "snapshot * saved", "nodes": 1, "since": "restarted" });
    schema.insert("examples".to_owned(), json!(["became leader", full]));
}

pub(crate) fn or_count(schema: &mut Schema) {
    or(schema, &json!({ "type": "integer", "minimum": 0 }));
}

pub(crate) fn or_index(schema: &mut Schema) {
    or(schema, &json!({ "type": "integer", "minimum": 1 }));
}

pub(crate) fn or_term(schema: &mut Schema) {
    or(schema, &json!({ "type": "integer", "minimum": 1, "maximum": 1_u64 << 53 }));
}

pub(crate) fn or_live(schema: &mut Schema) {
    or_word(schema, &["live"]);
}

pub(crate) fn or_quorum(schema: &mut Schema) {
    or_word(schema, &["quorum"]);
}

/// Describes a predicate, with the forms that are a bare word.
pub(crate) fn bare_predicates(schema: &mut Schema) {
    or_word(
        schema,
        &[
            "single_leader",
            "no_leader",
            "terms_agree",
            "logs_equal",
            "synced",
            "machine_equal",
            "clients_done",
        ],
    );
}
