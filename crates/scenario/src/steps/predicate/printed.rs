//! The predicate about the lines that programs print.

use crate::name::Name;
use crate::shorthand::{or, shorthand};
use crate::target::Target;
use crate::wildcard::matches_part;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A node has printed a line that contains a text. `bind` names the node that printed the last such line.
/// Takes the text, or an object. Only the lines of Go programs and servers are recorded: the scenario is
/// skipped for other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(remote = "Self", deny_unknown_fields)]
#[schemars(rename = "Printed", transform = or_text)]
pub struct Printed {
    /// The text, in at most 4096 bytes. `*` stands for any characters.
    pub text: String,
    /// The nodes, of which one is enough. Default: all nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<Target>,
    /// Only lines since this mark. Default: in `until` and `always` since the step began, and elsewhere since
    /// the beginning of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Name>,
}

shorthand!(Printed, "a text, or an object with `text`", String, |text| Printed {
    text,
    nodes: None,
    since: None
});

/// Adds the short form, and the examples for the reference.
fn or_text(schema: &mut schemars::Schema) {
    or(schema, &serde_json::json!({ "type": "string" }));
    let full = serde_json::json!({ "text": "snapshot * saved", "nodes": 1, "since": "restarted" });
    schema.insert("examples".to_owned(), serde_json::json!(["became leader", full]));
}

impl Printed {
    /// Returns whether a line contains the text.
    #[must_use]
    pub fn matches(&self, line: &str) -> bool {
        matches_part(&self.text, line)
    }
}
