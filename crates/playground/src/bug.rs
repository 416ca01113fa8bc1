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
/// is empty. Without a bug the scenario no longer expects a violation. The rest of the text stays as written.
/// Text that is not a JSON object is returned unchanged.
pub(crate) fn with_bug(question: &str) -> String {
    let question: Value = serde_json::from_str(question).unwrap_or_default();
    let word = |name: &str| question[name].as_str().unwrap_or_default();
    let text = word("text");
    let Ok(root) = CstRootNode::parse(text, &ParseOptions::default()) else { return text.to_string() };
    let Some(scenario) = root.object_value() else { return text.to_string() };

    match word("bug") {
        "" => {
            remove(&scenario, BUG);
            remove(&scenario, EXPECT);
        }
        bug => match scenario.get(BUG) {
            Some(property) => property.set_value(CstInputValue::from(bug)),
            None => {
                // Before the steps, where it is easy to see.
                let place = scenario.get("steps").map_or(0, |steps| steps.property_index());
                scenario.insert(place, BUG, CstInputValue::from(bug));
            }
        },
    }

    root.to_string()
}

fn remove(scenario: &CstObject, name: &str) {
    if let Some(property) = scenario.get(name) {
        property.remove();
    }
}
