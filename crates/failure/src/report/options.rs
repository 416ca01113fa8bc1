//! The options of a scenario that a reader of its report needs.

use seaworthy_record::text::json::value_of;
use seaworthy_scenario::Scenario;
use serde_json::Value;

/// Returns the timeouts, and the options that differ from their defaults. A minimal reproduction has only
/// those that it needs.
pub(super) fn options(scenario: &Scenario) -> Vec<String> {
    let own = value_of(scenario);
    let usual = value_of(&Scenario::new("usual", scenario.nodes));
    let is_needed = |name: &str| {
        ["election_timeout", "heartbeat"].contains(&name)
            || name == "clock_drift_max" && scenario.raft.lease_reads
    };

    let mut options = Vec::new();
    for group in ["raft", "program", "members", "node_options", "clocks", "network", "storage"] {
        for (name, value) in own[group].as_object().into_iter().flatten() {
            if *value != usual[group][name] || group == "raft" && is_needed(name) {
                let name = if group == "raft" { name.clone() } else { format!("{group}.{name}") };
                options.push(if *value == true { name } else { format!("{name} {}", words(value)) });
            }
        }
    }

    if scenario.raft.lease_reads {
        options.push("a lease must end before the shortest election timeout".to_string());
    }
    options
}

fn words(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => match &items[..] {
            [Value::String(least), Value::String(most)] => format!("{least} to {most}"),
            _ => format!("[{}]", items.iter().map(words).collect::<Vec<_>>().join(", ")),
        },
        Value::Object(fields) => {
            format!(
                "({})",
                fields
                    .iter()
                    .map(|(name, value)| format!("{name} {}", words(value)))
                    .collect::<Vec<_>>()
                    .join(", ")
            )
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_timeouts_and_unusual_options_are_listed() {
        let text = r#"{ "name": "a", "nodes": 3, "raft": { "pre_vote": true, "priority": 0 }, "network": { "loss": "1%" } }"#;
        let mut listed = options(&Scenario::parse("a.json", text).unwrap());
        listed.sort();
        assert_eq!(
            listed,
            ["election_timeout 150ms to 300ms", "heartbeat 50ms", "network.loss 1%", "pre_vote"]
        );
    }
}
