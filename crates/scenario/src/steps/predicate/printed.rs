//! The predicate about the lines that programs print.

use crate::name::Name;
use crate::shorthand::shorthand;
use crate::target::Target;
use crate::wildcard::matches_part;
use serde::{Deserialize, Serialize};

/// A node has printed a line that contains a text. `bind` names the node that printed the last such line.
/// Takes the text, or an object. Only the lines of Go programs and servers are recorded: the scenario is
/// skipped for other nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Printed", transform = crate::transforms::text_with_examples))]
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

impl Printed {
    /// Returns whether a line contains the text.
    #[must_use]
    pub fn matches(&self, line: &str) -> bool {
        matches_part(&self.text, line)
    }
}
