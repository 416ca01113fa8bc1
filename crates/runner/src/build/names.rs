//! Looks up what a scenario names: its implementation of Raft and its injected bug.

use crate::driver::user_code::UserCode;
use crate::setup::Bug;
use crate::unavailable::Unavailable;
use seaworthy_node::{
    Abilities, BUILTIN, Convention, Declaration, Difference, Feature, IdleChoice, Implementation, Tampering,
};
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::escaped;
use seaworthy_scenario::Scenario;

/// Returns the injected bug with this name.
pub fn injected_bug(name: &str) -> Result<Bug, Unavailable> {
    #[cfg(feature = "mutations")]
    let bug = name.parse::<Bug>().map_err(|error| error.to_string());
    #[cfg(not(feature = "mutations"))]
    let bug = Err(format!("the injected bug `{name}` needs a build with `--features mutations`"));
    bug.map_err(|message| Unavailable { name: name.to_owned(), message })
}

/// Returns the injected bug that a scenario names, if its node can have it. Returns `None` for a bug that
/// the node switches on itself.
pub fn mutation(scenario: &Scenario) -> Result<Option<Bug>, Unavailable> {
    if let Some(name) = &scenario.mutation
        && let Some(node) = implementation(scenario)?
        && node.declaration().abilities().owns_bugs
    {
        let names = || node.declaration().bugs().iter().map(|(name, _)| name.as_str());
        if names().any(|own| own == name) {
            return check_effect(name, &node, scenario).map(|()| None);
        }

        let shown: Vec<String> = names().map(escaped).collect();
        let kind = if node.declaration().server().is_some() { "a server" } else { "a Go program" };
        let node = node.declaration().name();
        let hint = did_you_mean(name, shown.iter().map(String::as_str));
        let message = format!("{node} is {kind}, and has no injected bug `{}`{hint}", escaped(name));
        return Err(Unavailable { name: name.clone(), message });
    }

    let bug = scenario.mutation.as_deref().map(injected_bug).transpose()?;
    if let Some(bug) = bug
        && let Some(implementation) = implementation(scenario)?
    {
        check_bug(bug, implementation.declaration())?;
    }
    Ok(bug)
}

/// Fails if a server's injected bug changes nothing, so that a pass would say nothing about it.
fn check_effect(name: &str, node: &Implementation, scenario: &Scenario) -> Result<(), Unavailable> {
    let bug = IdleChoice::Bug { name: name.to_owned() };
    let is_idle = |version: &Implementation| {
        let Some(offer) = version.declaration().server() else { return false };
        let roles = scenario.roles.iter().filter_map(|name| offer.role(name.as_str()));
        let others = roles.filter(|role| !role.votes).count();
        let has_size =
            offer.sizes.iter().any(|voters| usize::from(*voters) + others == usize::from(scenario.nodes));
        has_size && offer.idle_choices.contains(&bug)
    };
    if is_idle(node) && node.previous().is_none_or(is_idle) {
        let message = format!("{bug}\nuse `bugs.{name}` in a template of {}", node.declaration().name());
        return Err(Unavailable { name: name.to_owned(), message });
    }
    Ok(())
}

/// Fails if a node cannot have a bug.
#[cfg(feature = "mutations")]
pub(super) fn check_bug(bug: Bug, node: &Declaration) -> Result<(), Unavailable> {
    let name = bug.name();
    let message = if bug.of_node().is_some() && node.name() != BUILTIN {
        format!("the injected bug `{name}` exists only in the built-in node")
    } else if let Some(feature) = bug.needs().iter().find(|feature| !node.has(**feature)) {
        format!("the injected bug `{name}` needs {feature}, which {} lacks", node.name())
    } else {
        return Ok(());
    };
    Err(Unavailable { name: name.to_owned(), message })
}

#[cfg(not(feature = "mutations"))]
pub(super) const fn check_bug(bug: Bug, _: &Declaration) -> Result<(), Unavailable> {
    match bug {}
}

/// Returns the bug if it tampers with the events and actions of a node.
pub(super) const fn tampering(bug: Bug) -> Option<Tampering> {
    #[cfg(feature = "mutations")]
    if let Bug::Tampering(tampering) = bug {
        return Some(tampering);
    }
    let _: Bug = bug;
    None
}

/// Returns the registered implementation for `name` or `name@version`.
pub fn named_implementation(label: &str) -> Result<Implementation, Unavailable> {
    seaworthy_node::find(label).ok_or_else(|| {
        let all = seaworthy_node::registered();
        let names: Vec<&str> = all.iter().map(|one| one.declaration().name()).collect();
        let message = format!(
            "this program has no node `{}`, only {}: add the --node-command or --go that starts it, \
             or use the program that registers it{}",
            escaped(label),
            names.join(", "),
            did_you_mean(label, names.iter().copied())
        );
        Unavailable { name: label.to_owned(), message }
    })
}

/// Returns the implementation that a scenario names, if its test attached it or this program registered it.
#[must_use]
pub fn node_of(scenario: &Scenario) -> Option<Implementation> {
    let label = scenario.implementation.as_deref()?;
    let attached = UserCode::of(scenario).and_then(|code| code.node.as_ref());
    let is_named = |node: &&Implementation| label.split('@').next() == Some(node.declaration().name());
    attached.filter(is_named).cloned().or_else(|| seaworthy_node::find(label))
}

/// Returns the implementation that a scenario names, unless it is the built-in one.
pub fn implementation(scenario: &Scenario) -> Result<Option<Implementation>, Unavailable> {
    let look_up = |label| node_of(scenario).map_or_else(|| named_implementation(label), Ok);
    let named = scenario.implementation.as_deref().map(look_up).transpose()?;
    Ok(named.filter(|named| named.declaration().name() != BUILTIN))
}

/// Returns the abilities of the node that a scenario names. An unknown node has those of the built-in one.
#[must_use]
pub fn abilities(scenario: &Scenario) -> Abilities {
    node_of(scenario).map(|node| node.declaration().abilities()).unwrap_or_default()
}

/// Returns a field and an error message if the scenario names an injected bug, a difference or a feature that
/// does not exist. A build without injected bugs accepts every name of one.
#[must_use]
pub fn unknown_name(scenario: &Scenario) -> Option<(&'static str, String)> {
    let names =
        || Difference::ALL.iter().map(|one| one.name()).chain(Convention::ALL.iter().map(|one| one.name()));
    if let Some(name) = scenario.not_for.iter().find(|name| names().all(|known| known != *name)) {
        let all = names().collect::<Vec<_>>().join(", ");
        let hint = did_you_mean(name, names());
        let error =
            format!("there is no difference or convention `{}`: expected one of {all}{hint}", escaped(name));
        return Some(("not_for", error));
    }

    if let Some(error) = scenario.needs.iter().find_map(|name| name.parse::<Feature>().err()) {
        return Some(("needs", error));
    }

    // Another implementation may be a program with bugs of its own. That is checked once it is running.
    let is_builtin = |label: &str| label.split('@').next() == Some(BUILTIN);
    let name = scenario.mutation.as_deref()?;
    if !scenario.implementation.as_deref().is_none_or(is_builtin) {
        return None;
    }

    let unknown = injected_bug(name).err()?;
    cfg!(feature = "mutations").then_some(("mutation", unknown.message))
}
