//! Injected bugs: lists them, and adds one to the text of a scenario or removes it.

use jsonc_parser::ParseOptions;
use jsonc_parser::cst::{CstInputValue, CstObject, CstRootNode};
use seaworthy_runner::adapter::Mutation;
use serde_json::{Value, json};

const BUG: &str = "mutation";
const EXPECT: &str = "expect";

/// Returns every injected bug as JSON, with the property it violates and a description.
pub(crate) fn all() -> String {
    let row = |bug: &Mutation| json!({ "name": bug.name(), "breaks": bug.breaks(), "what": bug.what() });
    Value::from(Mutation::ALL.iter().map(row).collect::<Vec<_>>()).to_string()
}

/// Returns the scenario `text` of a question `{"text", "bug"}` with that injected bug, or with none if `bug`
/// is empty. If that changes the bug, the scenario no longer expects a violation. The rest of the text stays
/// as written. Returns an empty text if the scenario is not a JSON object.
pub(crate) fn with_bug(question: &str) -> String {
    let question: Value = serde_json::from_str(question).unwrap_or_default();
    let word = |name: &str| question[name].as_str().unwrap_or_default();
    let Ok(root) = CstRootNode::parse(word("text"), &ParseOptions::default()) else { return String::new() };
    let Some(scenario) = root.object_value() else { return String::new() };

    let bug = word("bug");
    if bug_of(&scenario).unwrap_or_default() != bug {
        remove(&scenario, EXPECT);
    }
    match scenario.get(BUG) {
        _ if bug.is_empty() => remove(&scenario, BUG),
        Some(property) => property.set_value(CstInputValue::from(bug)),
        None => {
            // Before the steps, where it is easy to see.
            let place = scenario.get("steps").map_or(0, |steps| steps.property_index());
            scenario.insert(place, BUG, CstInputValue::from(bug));
        }
    }

    root.to_string()
}

fn bug_of(scenario: &CstObject) -> Option<String> {
    scenario.get(BUG)?.value()?.as_string_lit()?.decoded_value().ok()
}

fn remove(scenario: &CstObject, name: &str) {
    if let Some(property) = scenario.get(name) {
        property.remove();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WITH_BUG: &str = r#"{ "mutation": "old", "expect": { "violation": "no_panic" }, "steps": [] }"#;

    fn with(text: &str, bug: &str) -> String {
        with_bug(&json!({ "text": text, "bug": bug }).to_string())
    }

    #[test]
    fn a_violation_is_expected_only_as_long_as_the_bug_is_the_same() {
        let parsed = |bug| serde_json::from_str::<Value>(&with(WITH_BUG, bug)).unwrap();
        assert_eq!(with(WITH_BUG, "old"), WITH_BUG);
        assert_eq!(parsed("new"), json!({ "mutation": "new", "steps": [] }));
        assert_eq!(parsed(""), json!({ "steps": [] }));
    }

    #[test]
    fn a_text_that_is_no_object_cannot_take_a_bug() {
        for text in ["", "[]", r#"{ "steps": [ }"#] {
            assert_eq!(with(text, "new"), "", "{text}");
        }
    }
}
