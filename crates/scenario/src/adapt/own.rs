//! Checks the settings, operations and drills that a node names, and a scenario's choice among its settings.

use crate::{Drill, Name, RestartWith, Scenario, Step, Version};
use seaworthy_node::{Declaration, Implementation, Setting};
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::escaped;
use std::collections::BTreeMap;

/// Returns what is wrong with the names that a node declares, as words that follow its own name.
#[must_use]
pub fn misdeclared(node: &Declaration) -> Option<String> {
    for (index, setting) in node.settings().iter().enumerate() {
        if setting.values.is_empty() {
            return Some(format!("declares no value for the setting `{}`", escaped(&setting.name)));
        }
        if node.settings()[..index].iter().any(|other| other.name == setting.name) {
            return Some(format!("declares the setting `{}` twice", escaped(&setting.name)));
        }
    }

    if let Some(why) = node.operations().iter().find_map(|name| name.parse::<Name>().err()) {
        return Some(format!("declares an invalid operation: {}", escaped(&why)));
    }

    let drills = || Drill::EACH.iter().map(ToString::to_string);
    let unknown = node.drills().iter().find(|name| drills().all(|drill| drill != **name))?;
    let known = Vec::from_iter(drills()).join(", ");
    Some(format!("declares the drill `{}`: expected one of {known}", escaped(unknown)))
}

/// Returns which of a scenario's settings a node lacks, as words that follow its name.
#[must_use]
pub fn lacking_setting(scenario: &Scenario, node: &Declaration) -> Option<String> {
    lacking_among(&scenario.program.settings, node)
}

/// Returns a scenario without the choices that a node lacks. A previous version uses its defaults for those.
#[must_use]
pub fn with_known_settings(mut scenario: Scenario, node: &Declaration) -> Scenario {
    scenario.program.settings.retain(|name, value| {
        node.settings().iter().any(|setting| setting.name == *name && accepts(node, setting, value))
    });
    scenario
}

/// Describes the first `restart_with` whose settings fit none of the implementations of a cluster.
#[must_use]
pub fn wrong_restart(steps: &[Step], nodes: &[&Implementation]) -> Option<String> {
    steps.iter().find_map(|step| match step {
        Step::RestartWith(restart) => lacking_in_restart(restart, nodes),
        _ => step.blocks().into_iter().find_map(|steps| wrong_restart(steps, nodes)),
    })
}

fn lacking_in_restart(restart: &RestartWith, nodes: &[&Implementation]) -> Option<String> {
    let settings = restart.settings.as_ref()?;
    let mut versions = Vec::new();
    if restart.version != Some(Version::Previous) {
        versions.extend_from_slice(nodes);
    }
    if restart.version != Some(Version::Current) {
        versions.extend(nodes.iter().filter_map(|node| node.previous()));
    }

    let mut first = None;
    for node in versions.into_iter().map(Implementation::declaration) {
        if !node.settings().is_empty() {
            let why = lacking_among(settings, node)?;
            first.get_or_insert_with(|| format!("`restart_with`: {} {why}", node.label()));
        }
    }
    first
}

fn lacking_among(chosen: &BTreeMap<String, String>, node: &Declaration) -> Option<String> {
    for (name, value) in chosen {
        let Some(setting) = node.settings().iter().find(|setting| setting.name == *name) else {
            let shown: Vec<String> = node.settings().iter().map(|one| escaped(&one.name)).collect();
            let hint = did_you_mean(name, shown.iter().map(String::as_str));
            return Some(format!("has no setting `{}`{hint}", escaped(name)));
        };
        if !accepts(node, setting, value) {
            let expected = if takes_numbers(node, setting) {
                format!("a whole number from 0 to {}", u32::MAX)
            } else {
                format!("one of {}", setting.values.join(", "))
            };
            return Some(escaped(&format!("has no value `{value}` for `{name}`: expected {expected}")));
        }
    }
    None
}

/// Returns whether a scenario may choose a value.
fn accepts(node: &Declaration, setting: &Setting, value: &String) -> bool {
    setting.values.contains(value) || takes_numbers(node, setting) && is_whole(value)
}

/// Returns whether a server lists only whole numbers for a setting. Any other one will then do.
fn takes_numbers(node: &Declaration, setting: &Setting) -> bool {
    node.server().is_some() && setting.values.iter().all(|value| is_whole(value))
}

fn is_whole(text: &str) -> bool {
    text.parse::<u32>().is_ok_and(|number| number.to_string() == text)
}
