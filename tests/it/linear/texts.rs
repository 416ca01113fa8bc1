//! Keys and values appear in messages and views as they were written.

use crate::support::{directory_with, fails, printed};
use serde_json::json;

/// Returns the steps of a scenario that puts `value`, and then fails at `step`.
fn steps(value: &str, step: &serde_json::Value) -> String {
    json!([{ "call": { "put": { "key": "Straße", "value": value } } }, step]).to_string()
}

fn wrong_get() -> serde_json::Value {
    json!({ "call": { "get": "Straße", "expect": { "value": "Bern" } } })
}

#[test]
fn a_failed_step_quotes_a_value_as_the_scenario_does() {
    let wrong_value = json!({ "assert": { "value": { "nodes": 0, "key": "Straße", "equals": "Bern" } } });
    for (value, shown) in [
        ("Zürich", "\"Zürich\""),
        ("Zu\u{308}rich नमस्ते", "\"Zu\u{308}rich नमस्ते\""),
        ("東京 🚆", "\"東京 🚆\""),
        ("C:\\dir \"x\"", r#""C:\\dir \"x\"""#),
        ("a\n\u{1b}[2J\u{202e}", r#""a\n\u{1b}[2J\u{202e}""#),
    ] {
        for step in [&wrong_get(), &wrong_value] {
            fails(&format!(r#""nodes": 1, "steps": {}"#, steps(value, step)), shown);
        }
    }
}

#[test]
fn a_signature_does_not_depend_on_how_a_value_is_quoted() {
    for value in ["Bonn", "a\\b\n", "Zürich"] {
        let outcome = fails(&format!(r#""nodes": 1, "steps": {}"#, steps(value, &wrong_get())), "returned");
        let signature = outcome.violation().expect("it fails").signature();
        assert_eq!(signature.as_str(), r#"expectation: unexpected_call_result in steps[#]: "": {"":""}"#);
    }
}

#[test]
#[ignore = "slow"]
fn every_view_shows_a_value_as_it_was_written() {
    let scenario = format!(r#"{{ "name": "city", "nodes": 1, "steps": {} }}"#, steps("Zürich", &wrong_get()));
    let directory = directory_with("written_values", &[("city.json", &scenario)]);
    let mut texts = Vec::new();
    for options in ["--html page.html --trace trace.ndjson", "--view table", "--view full", "--format json"] {
        texts.push(printed(&directory, &format!("run city.json {options}"), 1));
    }
    for file in ["page.html", "trace.ndjson"] {
        texts.push(std::fs::read_to_string(directory.join(file)).expect("the file is written"));
    }
    for text in texts {
        assert!(text.contains("Zürich") && !text.contains("xc3"), "{text}");
    }
}
