//! The keys for links, disks and single nodes that apply to nothing.

use super::{UnusedKeys, changed_fields, fields};
use crate::{End, Family, LinkRule, NetworkOptions, NodeKey, Scenario, Step};
use sim_core::Ratio;
use std::collections::BTreeSet;

pub(super) fn find(scenario: &Scenario, unused: &mut UnusedKeys) {
    of_nodes(scenario, unused);
    of_links(scenario, unused);
    of_replaced_links(&scenario.network.links, unused);
    of_disks(scenario, unused);
}

fn of_nodes(scenario: &Scenario, unused: &mut UnusedKeys) {
    for node in scenario.past.iter().flat_map(|past| past.behind.keys()) {
        if !scenario.is_initial_member(node.0) {
            unused
                .add(format!("past.behind.{node}"), "on a node that is not in `members`: its disk is empty");
        }
    }

    let may_start = |step: &Step| matches!(step.family(), Family::Processes | Family::Members);
    if matches!(scenario.end, End::Stop(_)) && !scenario.improvises() && !scenario.has_step(&may_start) {
        for key in scenario.down.iter().flat_map(|node| scenario.keys_of_node(*node)) {
            unused.add(key, "on a node that is `down` and never starts");
        }
    }
}

fn of_links(scenario: &Scenario, unused: &mut UnusedKeys) {
    let network = &scenario.network;
    if scenario.nodes == 1 && !scenario.has_clients() && scenario.implementation.is_none() {
        for option in changed_fields(network).keys() {
            unused.add(format!("network.{option}"), "on a single node without clients");
        }
    }

    let numbered = network.links.iter().enumerate();
    let mut rules = Vec::from_iter(numbered.map(|(index, rule)| (format!("network.links[{index}]"), rule)));
    for step in scenario.all_steps() {
        if let Step::SetLink(rule) = step {
            rules.push(("set_link".to_owned(), rule));
        }
    }

    let mut shares = rules.iter().filter_map(|(_, rule)| rule.reorder).chain([network.reorder]);
    if shares.any(|share| share > Ratio::ZERO) {
        return;
    }
    if network.reorder_by != NetworkOptions::default().reorder_by {
        unused.add("network.reorder_by", "without `reorder`");
    }
    for (parent, rule) in rules {
        if rule.reorder_by.is_some_and(|span| span != network.reorder_by) {
            unused.add(format!("{parent}.reorder_by"), "without `reorder`");
        }
    }
}

fn of_replaced_links(rules: &[LinkRule], unused: &mut UnusedKeys) {
    let mut replaced = BTreeSet::new();
    for (index, rule) in rules.iter().enumerate().rev() {
        let ends = format!("{} to {}", rule.from, rule.to);
        for option in fields(rule).keys().filter(|key| !matches!(key.as_str(), "from" | "to")) {
            if !replaced.insert((ends.clone(), option.clone())) {
                unused.add(format!("network.links[{index}].{option}"), "when a later rule replaces it");
            }
        }
    }
}

fn of_disks(scenario: &Scenario, unused: &mut UnusedKeys) {
    let storage = &scenario.storage;
    if storage.nodes.len() == usize::from(scenario.nodes) {
        for option in changed_fields(storage).keys() {
            if storage.nodes.values().all(|disk| fields(disk).contains_key(option)) {
                unused.add(format!("storage.{option}"), "when `storage.nodes` replaces it for every node");
            }
        }
    }

    let may_fill = storage.capacity.is_some() || storage.nodes.values().any(|disk| disk.capacity.is_some());
    if !may_fill && !scenario.improvises() && !scenario.has_step(&may_lead_to_crash) {
        for key in ["crash", "keep", "torn", "journal"].into_iter().flat_map(|it| scenario.crash_keys(it)) {
            unused.add(key, "without a power loss, such as a `crash`");
        }
    }
}

/// Returns false only for a step that certainly leaves all writes on their disks.
const fn may_lead_to_crash(step: &Step) -> bool {
    use Step::*;
    match step {
        Kill(_) | Restart(_) | Pause(_) | Resume(_) | SetClock(_) | SetCrashMode(_) | SlowDisk(_) => false,
        Replace(_) | ForceNewCluster(_) => true,
        _ => matches!(step.family(), Family::Processes | Family::Disks),
    }
}

impl Scenario {
    /// Returns whether a node is in the initial configuration.
    #[doc(hidden)]
    #[must_use]
    pub fn is_initial_member(&self, node: u16) -> bool {
        self.members.as_ref().is_none_or(|it| it.voters.contains(&node) || it.learners.contains(&node))
    }

    /// Returns the keys that set the options, the clock or the disk of one node.
    #[doc(hidden)]
    #[must_use]
    pub fn keys_of_node(&self, node: u16) -> Vec<String> {
        let node = NodeKey(node);
        let parents = [
            ("node_options", self.node_options.contains_key(&node)),
            ("clocks", self.clocks.contains_key(&node)),
            ("storage.nodes", self.storage.nodes.contains_key(&node)),
        ];
        parents.iter().filter(|(_, is_set)| *is_set).map(|(parent, _)| format!("{parent}.{node}")).collect()
    }

    /// Returns the keys in `storage` and in steps that give an option of crashes another value than its
    /// default.
    #[doc(hidden)]
    #[must_use]
    pub fn crash_keys(&self, option: &str) -> Vec<String> {
        let mut parents = vec![("storage".to_owned(), changed_fields(&self.storage))];
        for (node, disk) in &self.storage.nodes {
            parents.push((format!("storage.nodes.{node}"), fields(disk)));
        }
        for step in self.all_steps() {
            match step {
                Step::Crash(crash) => parents.push((step.verb().to_owned(), fields(crash))),
                Step::SetCrashMode(mode) => parents.push((step.verb().to_owned(), fields(mode))),
                _ => {}
            }
        }

        let is_default = |value: &serde_json::Value| *value == false || value == "lose" || value == "none";
        parents.retain(|(_, fields)| fields.get(option).is_some_and(|value| !is_default(value)));
        parents.iter().map(|(parent, _)| format!("{parent}.{option}")).collect()
    }
}
