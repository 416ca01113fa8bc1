//! The forms of a target in the JSON schema.

use schemars::Schema;
use serde_json::{Value, json};

/// Returns the regular expression of a target as text. It cannot count brackets.
pub(crate) fn pattern() -> String {
    let word = r"[0-9]+|[a-z]([a-z0-9_]|\{round\})*";
    let numbered = r"(leader\s+of\s+term|follower)\s+[0-9]+|role\s+[a-z][a-z0-9_]*(\s+[0-9]+)?";
    let one = format!(r"{numbered}|m(in|aj)ority\s+with\s+leader|(client\s+)?({word})|\[\s*\]");
    let item = format!(r"\s*(all\s+but\s+|(all\s+but)?\[\s*)*({one})[\s\]]*");
    format!("{item}(,{item})*")
}

/// Turns the variants and their documentation ("`up`: every node that …") into forms with their meaning.
pub(super) fn forms(schema: &mut Schema) {
    let variants =
        schema.remove("oneOf").and_then(|variants| variants.as_array().cloned()).unwrap_or_default();
    let form = |variant: &Value| {
        let description = variant["description"].as_str().unwrap_or_default().replace('\n', " ");
        let (written, meaning) = description.split_once("`: ").unwrap_or_default();
        let written: Vec<&str> = written.trim_start_matches('`').split("` or `").collect();
        let inner = variant["properties"].as_object().and_then(|fields| fields.values().next());

        let mut form = match inner {
            // Numbers and lists are not written as text.
            Some(inner) if serde_json::from_str::<Value>(written[0]).is_ok() => inner.clone(),
            Some(_) => {
                json!({ "type": "string", "pattern": format!("^{}$", pattern()), "examples": written })
            }
            None => json!({ "const": written[0] }),
        };
        form["description"] = meaning.into();
        form
    };

    schema.insert("anyOf".to_owned(), variants.iter().map(form).collect());
}
