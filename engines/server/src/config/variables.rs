//! The variables that a template sees.

use super::ResolvedConfig;
use crate::server::{Placement, tree};
use minijinja::Value;
use seaworthy_scenario::project::SettingValue;
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;
use sim_core::tcp::address_of;

const NANOS_PER_MILLI: u64 = 1_000_000;

/// Variables by their names.
pub(super) type Variables = SmallMap<&'static str, Value>;

/// Returns what a template sees. Each engine gives its machines these names and addresses.
pub(super) fn variables(config: &ResolvedConfig, placement: &Placement) -> Variables {
    let layout = &placement.layout;
    let bugs =
        config.bugs.iter().map(|(name, _)| (name.clone(), (placement.bug.as_ref() == Some(name)).into()));
    let settings =
        placement.settings.iter().map(|(name, text)| (name.clone(), in_template(config.value(name, text))));

    let mut variables = of_node(placement.node, placement);
    variables.extend(of_group(&layout.nodes(|_| true), placement));
    variables.extend([
        ("members", placement.members.iter().map(|node| layout[ProcessId(*node)].host.as_str()).collect()),
        ("joining", placement.is_joining.into()),
        ("restart", placement.is_restart.into()),
        ("settings", object(settings)),
        ("bugs", object(bugs)),
        ("heartbeat_ms", (config.heartbeat_ns / NANOS_PER_MILLI).into()),
        ("election_timeout_ms", (config.election_timeout_ns[0] / NANOS_PER_MILLI).into()),
    ]);

    if !config.roles.is_empty() {
        let group = |name: &str| object(of_group(&layout.nodes(|node| node.role.name == name), placement));
        variables.insert("roles", object(config.role_names().into_iter().map(|name| (name, group(name)))));
    }
    if !config.output_names().is_empty() {
        // A `Filler` sets its value for each template.
        variables.insert("outputs", Value::UNDEFINED);
    }
    if let Some(node) = placement.subject {
        variables.insert("subject", object(of_node(node, placement)));
    }
    variables
}

fn of_node(index: u16, placement: &Placement) -> Variables {
    let node = &placement.layout[ProcessId(index)];
    let mut variables = SmallMap::from([
        ("index", index.into()),
        ("id", (index + 1).into()),
        ("host", node.host.as_str().into()),
        ("ip", address_of(ProcessId(index)).to_string().into()),
    ]);
    if !node.role.name.is_empty() {
        variables.extend([("role", node.role.name.as_str().into()), ("ordinal", node.ordinal.into())]);
    }
    variables
}

/// Returns the variables for all nodes, or for those of one role.
pub(super) fn of_group(nodes: &[ProcessId], placement: &Placement) -> Variables {
    SmallMap::from([
        ("count", nodes.len().into()),
        ("hosts", nodes.iter().map(|node| placement.layout[*node].host.as_str()).collect()),
        ("ips", nodes.iter().map(|node| address_of(*node).to_string()).collect()),
    ])
}

/// Returns a map for a template.
pub(super) fn object(entries: impl IntoIterator<Item = (impl Into<String>, Value)>) -> Value {
    tree(entries.into_iter().map(|(name, value)| (name.into(), value))).into()
}

/// Returns what a template sees of a setting.
fn in_template(value: SettingValue) -> Value {
    match value {
        SettingValue::Text(text) => text.as_str().into(),
        SettingValue::Boolean(is_on) => is_on.into(),
        SettingValue::Number(number) => number.as_i64().map_or_else(|| number.as_f64().into(), Value::from),
    }
}
