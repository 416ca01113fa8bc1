//! Writes scenarios as people do: without defaults, and with one step per line in its shortest form.

use crate::shortest::shortest;
use crate::{NetworkOptions, RaftOptions, Scenario, StorageOptions};
use seaworthy_record::text::json::{one_line, value_of};
use serde::Serialize;
use serde_json::{Map, Value};

/// The fields of a file, in the best order for reading.
pub const FIELD_ORDER: [&str; 32] = [
    "name",
    "shows",
    "nodes",
    "roles",
    "seed",
    "implementation",
    "test_code",
    "not_for",
    "needs",
    "builtin_only",
    "check_anyway",
    "check_only",
    "check_steps",
    "may_do_nothing",
    "strict",
    "mutation",
    "members",
    "down",
    "initial",
    "past",
    "raft",
    "node_options",
    "program",
    "network",
    "storage",
    "clocks",
    "workload",
    "retry_after",
    "pins",
    "steps",
    "end",
    "expect",
];

impl Scenario {
    /// Returns the scenario as a short file without defaults. [`Scenario::parse`] reads it back.
    ///
    /// # Panics
    ///
    /// Never: every value of a scenario has a JSON form.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut fields = object(self);
        keep_unusual(&mut fields, "raft", &RaftOptions::default());
        keep_unusual(&mut fields, "network", &NetworkOptions::default());
        keep_unusual(&mut fields, "storage", &StorageOptions::default());

        let rest: Vec<String> =
            fields.keys().filter(|key| !FIELD_ORDER.contains(&key.as_str())).cloned().collect();
        let mut lines = Vec::new();
        for key in rest.iter().map(String::as_str).chain(FIELD_ORDER) {
            let Some(value) = fields.get(key) else { continue };
            let written = match value {
                Value::Array(steps) if key == "steps" && !steps.is_empty() => {
                    let steps: Vec<String> =
                        steps.iter().map(|step| format!("    {}", shortest(&one_line(step)))).collect();
                    format!("[\n{}\n  ]", steps.join(",\n"))
                }
                value => one_line(value),
            };
            lines.push(format!("  \"{key}\": {written}"));
        }

        format!("{{\n{}\n}}\n", lines.join(",\n"))
    }
}

fn object(value: &impl Serialize) -> Map<String, Value> {
    match value_of(value) {
        Value::Object(fields) => fields,
        other => unreachable!("options are objects, not {other:?}"),
    }
}

/// Returns the options that differ from the defaults, if any.
fn keep_unusual(fields: &mut Map<String, Value>, key: &str, usual: &impl Serialize) {
    let usual = object(usual);
    if let Some(Value::Object(own)) = fields.get_mut(key) {
        own.retain(|key, value| usual.get(key) != Some(value));
        if own.is_empty() {
            fields.remove(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_step_has_a_line_and_what_is_usual_is_left_out() {
        let text = r#"{ "name": "short", "nodes": 3, "raft": { "pre_vote": true }, "steps": [{ "sleep": "1ms" },
            { "crash": 0 }], "end": { "stop": "that is all" } }"#;
        let scenario = Scenario::parse("short", text).unwrap();
        let expected = "{\n  \"name\": \"short\",\n  \"nodes\": 3,\n  \"seed\": \"0x0\",\n  \"raft\": { \
            \"pre_vote\": true },\n  \"steps\": [\n    { \"sleep\": \"1ms\" },\n    { \"crash\": 0 }\n  \
            ],\n  \"end\": { \"stop\": \"that is all\" },\n  \"expect\": \"pass\"\n}\n";
        assert_eq!(scenario.to_text(), expected);
    }
}
