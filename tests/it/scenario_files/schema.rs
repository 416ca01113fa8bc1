//! The JSON schema of scenarios: it is complete, and agrees with the reader.

use super::sites;
use crate::support::{program, text};
use regex::Regex;
use seaworthy_scenario::{Scenario, Spelling, document};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// Returns the committed schema. A test of `seaworthy-scenario` checks that it is current.
pub(super) fn schema() -> Value {
    serde_json::from_str(include_str!("../../../scenarios/scenario.schema.json")).expect("it is JSON")
}

/// Returns whether `value` matches `schema`. Panics on keywords that our schema does not use yet, so that
/// none is ignored.
pub(super) fn matches_schema(schema: &Value, value: &Value, root: &Value) -> bool {
    let Some(keywords) = schema.as_object() else {
        return schema.as_bool().expect("a schema is an object or a bool");
    };

    keywords.iter().all(|(keyword, rule)| match keyword.as_str() {
        "$schema" | "$defs" | "title" | "description" | "default" | "examples" | "format" => true,
        "pattern" => {
            value.as_str().is_none_or(|text| matches_pattern(rule.as_str().expect("a pattern"), text))
        }
        "$ref" => {
            let pointer =
                rule.as_str().and_then(|name| name.strip_prefix('#')).expect("references are local");
            matches_schema(root.pointer(pointer).expect("references have a target"), value, root)
        }
        "type" => match rule {
            Value::Array(types) => types.iter().any(|one| has_type(one, value)),
            one => has_type(one, value),
        },
        "enum" => rule.as_array().expect("a list").contains(value),
        "const" => rule == value,
        "anyOf" => rule.as_array().expect("a list").iter().any(|one| matches_schema(one, value, root)),
        "allOf" => rule.as_array().expect("a list").iter().all(|one| matches_schema(one, value, root)),
        "oneOf" => {
            rule.as_array().expect("a list").iter().filter(|one| matches_schema(one, value, root)).count()
                == 1
        }
        "not" => !matches_schema(rule, value, root),
        "required" => value.as_object().is_none_or(|object| {
            rule.as_array()
                .expect("a list")
                .iter()
                .all(|key| object.contains_key(key.as_str().expect("a key")))
        }),
        "properties" => value.as_object().is_none_or(|object| {
            let rules = rule.as_object().expect("an object");
            object
                .iter()
                .all(|(key, inner)| rules.get(key).is_none_or(|rule| matches_schema(rule, inner, root)))
        }),
        // In our schema, all keys of such an object must match its one pattern.
        "patternProperties" => value.as_object().is_none_or(|object| {
            let rules = rule.as_object().expect("an object");
            object.iter().all(|(key, inner)| {
                rules
                    .iter()
                    .all(|(pattern, rule)| matches_pattern(pattern, key) && matches_schema(rule, inner, root))
            })
        }),
        "additionalProperties" => value.as_object().is_none_or(|object| {
            let known = keywords.get("properties").and_then(Value::as_object);
            let is_known = |key: &str| {
                known.is_some_and(|known| known.contains_key(key))
                    || keywords.contains_key("patternProperties")
            };
            object.iter().all(|(key, inner)| is_known(key) || matches_schema(rule, inner, root))
        }),
        "items" => {
            value.as_array().is_none_or(|items| items.iter().all(|item| matches_schema(rule, item, root)))
        }
        "prefixItems" => value.as_array().is_none_or(|items| {
            items
                .iter()
                .zip(rule.as_array().expect("a list"))
                .all(|(item, rule)| matches_schema(rule, item, root))
        }),
        "minItems" => {
            value.as_array().is_none_or(|items| items.len() as u64 >= rule.as_u64().expect("a number"))
        }
        "maxItems" => {
            value.as_array().is_none_or(|items| items.len() as u64 <= rule.as_u64().expect("a number"))
        }
        "minLength" => {
            value.as_str().is_none_or(|text| text.len() as u64 >= rule.as_u64().expect("a number"))
        }
        "maxLength" => {
            value.as_str().is_none_or(|text| text.chars().count() as u64 <= rule.as_u64().expect("a number"))
        }
        "minimum" => whole(value).is_none_or(|number| Some(number) >= whole(rule)),
        "maximum" => whole(value).is_none_or(|number| Some(number) <= whole(rule)),
        other => panic!("this test does not know the keyword `{other}`"),
    })
}

fn matches_pattern(pattern: &str, text: &str) -> bool {
    static COMPILED: Mutex<BTreeMap<String, Regex>> = Mutex::new(BTreeMap::new());
    let mut compiled = COMPILED.lock().expect("every pattern is valid");
    compiled.entry(pattern.to_owned()).or_insert_with(|| Regex::new(pattern).expect(pattern)).is_match(text)
}

/// Returns the value of an integer. For JSON Schema, `5.0` is one.
fn whole(value: &Value) -> Option<i128> {
    let text = value.as_number()?.to_string();
    text.strip_suffix(".0").unwrap_or(&text).parse().ok()
}

fn has_type(name: &Value, value: &Value) -> bool {
    match name.as_str().expect("a type has a name") {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "integer" => whole(value).is_some(),
        "number" => value.is_number(),
        "boolean" => value.is_boolean(),
        "null" => value.is_null(),
        other => panic!("this test does not know the type `{other}`"),
    }
}

fn is_valid(value: &Value) -> bool {
    Scenario::parse("schema.json", &value.to_string()).is_ok()
}

#[test]
fn everything_in_the_schema_has_a_description() {
    fn undescribed(name: &str, schema: &Value, found: &mut Vec<String>) {
        let properties = schema.get("properties").and_then(Value::as_object);
        for (key, property) in properties.into_iter().flatten() {
            if property.get("description").is_none() && property.get("const").is_none() {
                found.push(format!("{name}.{key}"));
            }
        }
        for part in ["anyOf", "oneOf"].iter().filter_map(|keyword| schema.get(*keyword)?.as_array()).flatten()
        {
            undescribed(name, part, found);
        }
    }
    let schema = schema();
    let mut found = Vec::new();
    undescribed("scenario", &schema, &mut found);
    for (name, definition) in schema["$defs"].as_object().unwrap() {
        undescribed(name, definition, &mut found);
    }
    // In these, each key is a variant, and the variant has the description.
    found.retain(|name| {
        !["Step.", "Predicate.", "Pin.", "End.", "Expect.", "Latency.", "Core.", "Operation.", "CallAnswer."]
            .iter()
            .any(|tag| name.starts_with(tag))
    });
    assert_eq!(found, Vec::<String>::new());
}

#[test]
fn the_schema_and_the_reader_accept_the_same_scenarios() {
    let schema = schema();
    let everything =
        Scenario::parse("everything.json", include_str!("../malformed/everything.json")).unwrap();
    let written: Value = serde_json::from_str(&everything.to_json()).unwrap();
    let with_steps = |steps: Value| json!({ "name": "x", "nodes": 5, "steps": steps });

    for good in [
        written,
        json!({ "name": "x", "nodes": 1 }),
        json!({
            "$schema": "s",
            "name": "x",
            "nodes": 255,
            "seed": 7,
            "end": { "live": { "within": "20s" } }
        }),
        with_steps(json!(["heal", { "heal": {} }, "drop_pending", { "crash": { "nodes": "leader" } }])),
        with_steps(json!([
            { "assert": "synced" },
            { "assert": { "up": 3 } },
            { "assert": { "up": { "exactly": 3 } } }
        ])),
        with_steps(json!([
            { "hold": { "nodes": "all" } },
            { "release": "all" },
            { "cut": { "from": 0, "to": [1, 2] } }
        ])),
        json!({ "name": "x", "nodes": 4, "members": { "voters": [0], "learners": [1] }, "down": [3],
            "workload": {},
            "initial": { "0": { "term": 3, "vote": 1, "log": [1, { "term": 2, "command": "x" }] } },
            "storage": { "crash": "any", "torn": true, "capacity": 9, "nodes": { "1": { "crash": "lose" } } },
            "clocks": { "2": { "drift": "-2%", "offset": "5s" } }, "end": { "live": { "core": "quorum" } } }),
        json!({
            "name": "x",
            "nodes": 1,
            "end": { "live": { "core": { "quorum": { "connectivity": "ring" } } } }
        }),
        with_steps(json!([
            "deliver",
            "shuffle",
            "unpin",
            "leave_joint",
            "stop",
            { "stop": "enough" },
            { "note": "n" }
        ])),
        with_steps(json!([
            { "change": "+4" },
            { "change": ["learner +3", "-1"] },
            { "change": { "changes": "-leader" } }
        ])),
        with_steps(json!([
            { "crash_at": { "node": 0, "operation": "+3" } },
            { "crash": { "nodes": 0, "keep": "prefix" } }
        ])),
        with_steps(
            json!([{ "deliver": { "count": "until_quiet" } }, { "deliver": { "to": 1, "count": 3 } }]),
        ),
        with_steps(json!([{ "call": { "op": { "get": "x" }, "expect": { "value": "1" } } }, "await_clients",
            { "call": { "op": { "cas": { "key": "x", "value": "1" } }, "expect": "mismatch" } },
            { "assert": "clients_done" }, { "hold": { "from": 0, "to": "client caller" } }])),
        with_steps(json!([{ "assert": { "members": { "of": 0, "voters": [0], "outgoing": [] } } },
            { "mark": "m" },
            { "assert": { "index": { "of": 0, "which": "base", "at_least": "m", "at_most": 9 } } }])),
        with_steps(
            json!([{ "sleep": ["1ms", "2ms"] }, { "mark": "m" }, { "assert": { "term": { "above": "m" } } }]),
        ),
    ] {
        assert!(matches_schema(&schema, &good, &schema), "the schema refuses {good}");
        assert!(is_valid(&good), "the reader refuses {good}");
    }

    for bad in [
        json!([]),
        json!({ "name": "x" }),
        json!({ "name": "x", "nodes": 0 }),
        json!({ "name": "x", "nodes": 3, "nods": 3 }),
        json!({ "name": "x", "nodes": 3, "raft": [] }),
        with_steps(json!([{ "isolte": 0 }])),
        with_steps(json!([{ "isolate": 0, "crash": 0 }])),
        with_steps(json!([{ "isolate": true }])),
        with_steps(json!([{ "cut": { "between": 0, "to": 1 } }])),
        with_steps(json!([{ "hold": { "capture": true } }])),
        with_steps(json!([{ "assert": { "committed": {} } }])),
        with_steps(json!([{ "assert": "committed" }])),
        with_steps(json!([{ "repeat": { "times": 0, "steps": ["heal"] } }])),
        json!({ "name": "x", "nodes": 3, "members": { "voters": [] } }),
        json!({ "name": "x", "nodes": 3, "storage": { "capacity": 0 } }),
        json!({ "name": "x", "nodes": 3, "raft": { "snapshot_chunk": 0 } }),
        json!({ "name": "x", "nodes": 3, "end": { "live": { "core": "ring" } } }),
        json!({ "name": "x", "nodes": 3, "initial": { "0": { "log": [0] } } }),
        json!({ "name": "x", "nodes": 3, "workload": { "clients": 1001 } }),
        with_steps(json!([{ "change": [] }])),
        with_steps(json!([{ "deliver": { "count": 0 } }])),
        with_steps(json!([{ "crash_at": { "node": 0, "operation": 0 } }])),
        with_steps(json!([{ "rot": { "nodes": 0, "file": "log", "bits": 9 } }])),
        with_steps(json!([{ "call": { "op": { "get": { "value": "x" } } } }])),
        with_steps(json!([{ "call": { "op": { "get": "x" }, "expect": "value" } }])),
        with_steps(json!([{ "assert": "members" }])),
        with_steps(json!(["change"])),
        with_steps(json!([{ "until": { "within": "1s" } }])),
        with_steps(json!([{ "until": { "that": "synced", "no_leader": 0 } }])),
        with_steps(json!([{ "always": { "synced": 0, "for": "1s", "during": "1s" } }])),
        with_steps(json!([{ "assert": { "synced": { "nodes": 0, "among": 0 } } }])),
    ] {
        assert!(!matches_schema(&schema, &bad, &schema), "the schema accepts {bad}");
        assert!(!is_valid(&bad), "the reader accepts {bad}");
    }
}

/// Returns other ways to write a value, and other values.
fn variations(value: &Value) -> Vec<String> {
    let mut all = ["null", "true", "0", "{}", "[]", "\"\""].map(String::from).to_vec();
    all.push(format!("[{value}]"));
    match value {
        Value::Number(number) => {
            all.extend(
                ["N.0", "N.5", "-N", "\"N\"", "\"node N\"", "1N0000000000"]
                    .map(|form| form.replace('N', &number.to_string())),
            );
        }
        Value::Bool(truth) => all.push(format!("\"{truth}\"")),
        Value::String(text) => {
            let unit = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(0);
            let forms =
                [format!("{} {}", &text[..unit], &text[unit..]), text.to_uppercase(), text.replace('_', "-")];
            all.extend(
                forms
                    .into_iter()
                    .chain([format!("+{text}"), format!("{text}{{round}}")])
                    .map(|text| json!(text).to_string()),
            );
        }
        Value::Array(items) => all.extend(items.first().map(Value::to_string)),
        Value::Null | Value::Object(_) => {}
    }
    all
}

/// Returns a text with the regular spellings, and asserts that each was found where it is reported.
fn regular(text: &str) -> String {
    let mut lines: Vec<String> = text.lines().map(String::from).collect();
    for Spelling { line, column, found, regular } in Scenario::irregular_spellings(text).into_iter().rev() {
        let line = &mut lines[line - 1];
        let start = line.char_indices().nth(column - 1).expect("the column is in the line").0;
        let end = (start + found.len()).min(line.len());
        assert_eq!(line[start..end], found);
        line.replace_range(start..end, &regular);
    }
    lines.join("\n")
}

#[test]
#[ignore = "slow"]
fn the_schema_and_the_reader_agree_on_every_field_in_every_spelling() {
    let schema = schema();
    let mut respelt = 0;
    let mut disagreements = Vec::new();
    let accepts = |text: &str| matches_schema(&schema, &serde_json::from_str(text).expect(text), &schema);
    for site in sites() {
        for variation in variations(site.value()) {
            let text = site.with(&variation).replace('\n', " ");
            let regular = regular(&text);
            respelt += usize::from(regular != text);
            // Only the reader finds contradictions, such as a node that does not exist.
            let disagreement = match document::<Scenario>(&regular) {
                Ok(scenario) if scenario.check().is_ok() && !accepts(&regular) => {
                    "the schema refuses it".to_owned()
                }
                Err(error) if accepts(&text) => error,
                _ => continue,
            };
            disagreements.push(format!("{} = {variation}: {disagreement}", site.pointer));
        }
    }
    assert!(disagreements.is_empty() && respelt > 300, "{respelt} respelt\n{}", disagreements.join("\n"));
}

#[test]
fn validate_shows_the_regular_spellings() {
    let path = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("irregular.json");
    let file = r#"{ "name": "x", "nodes": 4.0, "down": "3",
  "steps": [{ "dropPending": {} }, { "sleep": "9 ms" }] }"#;
    std::fs::write(&path, file).unwrap();
    let output = program().arg("validate").arg(&path).output().unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert_eq!(
        text(&output.stdout).lines().skip(1).map(str::trim).collect::<Vec<_>>(),
        [
            "the regular spellings, which the JSON schema accepts:",
            "line 1, column 25: write 4 instead of 4.0",
            "line 1, column 38: write [3] instead of \"3\"",
            "line 2, column 15: write \"drop_pending\" instead of \"dropPending\"",
            "line 2, column 47: write \"9ms\" instead of \"9 ms\"",
        ]
    );
}
