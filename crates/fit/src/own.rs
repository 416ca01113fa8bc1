//! Checks the settings, operations and drills that a node names, and a scenario's choice among its settings.

use seaworthy_node::Declaration;
use seaworthy_scenario::{Drill, Name, Scenario};
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::escaped;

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
    for (name, value) in &scenario.program.settings {
        let Some(setting) = node.settings().iter().find(|setting| setting.name == *name) else {
            let shown: Vec<String> = node.settings().iter().map(|one| escaped(&one.name)).collect();
            let hint = did_you_mean(name, shown.iter().map(String::as_str));
            return Some(format!("has no setting `{}`{hint}", escaped(name)));
        };
        if !setting.values.contains(value) {
            let values = setting.values.join(", ");
            return Some(escaped(&format!("has no value `{value}` for `{name}`: expected one of {values}")));
        }
    }
    None
}
