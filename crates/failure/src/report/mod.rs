//! Reports of a run: a few lines of text, the commands that repeat it, JSON, and the heading of an HTML
//! report.

mod about;
mod command;
mod conditions;
mod json;
mod logs;
mod options;
pub mod page;
mod shell;
mod text;
mod variables;
mod warnings;

pub use about::{Likelihood, about, about_scenario, point_of_no_return, verdict};

pub use command::{Replay, Tool, argument};
pub use conditions::{Conditions, changed_settings, milder_disk};
pub use json::{SCHEMA_VERSION, document, run_json};
pub use json::{add_warnings, with_recognition};
pub use logs::{log_lines, logs_of, write_logs};
pub use shell::{Shell, quoted};
pub use text::text;
pub use text::{always_idle_lines, idle_lines, location, note, recognition, remarks};
pub use text::{clipped, finding, verdict_lines};
pub use variables::Variables;
pub use warnings::{Sentences, below_verdict};

use seaworthy_scenario::Scenario;

/// Returns the name of a scenario, with its node unless that is the built-in one.
#[must_use]
pub fn title(scenario: &Scenario) -> String {
    on_node(&scenario.name, scenario.implementation.as_deref())
}

/// Returns the node of a scenario, also if that is the built-in one.
#[must_use]
pub fn node(scenario: &Scenario) -> &str {
    scenario.implementation.as_deref().unwrap_or(seaworthy_node::BUILTIN)
}

/// Returns the name of a scenario with its node, for the verdict of a search.
#[must_use]
pub fn search_title(scenario: &Scenario) -> String {
    on_node(&scenario.name, Some(node(scenario)))
}

/// Returns the end of a result line, such as `  nodes: 3 master, 2 volume`. It is empty without roles.
#[must_use]
pub fn role_counts(scenario: &Scenario) -> String {
    let roles = scenario.nodes_by_role();
    let counts = Vec::from_iter(roles.iter().map(|(role, nodes)| format!("{} {role}", nodes.len())));
    if counts.is_empty() { String::new() } else { format!("  nodes: {}", counts.join(", ")) }
}

/// Returns "`what` on `node`", or only `what` for the built-in node.
pub fn on_node(what: &str, node: Option<&str>) -> String {
    node.map_or_else(|| what.to_string(), |node| format!("{what} on {node}"))
}
