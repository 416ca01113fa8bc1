//! Gives the nodes of a scenario the roles of a server, and finds roles that the server does not have.

use crate::{NODES_MAX, Scenario, Step, Target};
use seaworthy_node::{Declaration, NodeRole};

const REMEDY: &str = "change `roles` and `nodes` in the scenario to match the server configuration";

fn roles_of(node: &Declaration) -> &[NodeRole] {
    node.server().map_or(&[], |offer| &offer.roles)
}

/// Makes the nodes of a scenario without `roles` the voters of a server that has roles, and adds the nodes of
/// its other roles. `count_of` gives their numbers.
pub fn assign_roles(scenario: &mut Scenario, node: &Declaration, count_of: &dyn Fn(&NodeRole) -> u16) {
    if roles_of(node).is_empty() || !scenario.roles.is_empty() {
        return;
    }

    let names = NodeRole::assign(roles_of(node), scenario.nodes, count_of);
    scenario.nodes = names.len().try_into().unwrap_or(u16::MAX);
    let role = |name: &&str| crate::Name::of_role(name).expect("a table has only valid names");
    scenario.roles = names.iter().map(role).collect();
}

/// Returns why the `roles` of a scenario do not suit a node, as words that follow its name.
#[must_use]
pub fn wrong_roles(scenario: &Scenario, node: &Declaration) -> Option<String> {
    let roles = roles_of(node);
    if roles.is_empty() {
        return (!scenario.roles.is_empty()).then(|| "has no roles".into());
    }
    if scenario.roles.len() != usize::from(scenario.nodes) {
        return Some(format!("needs a role for each node: {REMEDY}"));
    }

    let names = Vec::from_iter(roles.iter().map(|role| role.name.as_str()));
    if let Some(unknown) = scenario.roles.iter().find(|role| !names.contains(&role.as_str())) {
        return Some(format!("has no role `{unknown}`: its roles are {}; {REMEDY}", names.join(", ")));
    }

    let is_listed = |number| scenario.members.as_ref().is_none_or(|it| it.voters.contains(&number));
    let has_initial_member = |role: &NodeRole| {
        let mut own = (0..).zip(&scenario.roles).filter(|(_, name)| name.as_str() == role.name);
        own.any(|(number, _)| !role.votes || is_listed(number))
    };
    if let Some(missing) = roles.iter().find(|role| !has_initial_member(role)) {
        return Some(format!("needs an initial member with the role `{}`: {REMEDY}", missing.name));
    }

    // A file without `roles` was read before its targets could be checked.
    if scenario.nodes > NODES_MAX || scenario.has_step(&names_role) {
        let problems = scenario.clone().with_valid_labels().check().err()?;
        return Some(format!("cannot run this with its roles: {}", problems.first()?));
    }
    None
}

/// Returns why a scenario with roles is skipped for a node without any. A role that is only misspelt must not
/// lead to a skip, so a run refuses all other mistakes.
pub(crate) fn reason_to_skip(scenario: &Scenario, node: &Declaration) -> Option<String> {
    let needs_roles = || !scenario.roles.is_empty() || scenario.has_step(&names_role);
    (roles_of(node).is_empty() && needs_roles()).then(|| format!("{} has no roles", node.name()))
}

fn names_role(step: &Step) -> bool {
    step.named_targets().iter().any(|target| matches!(target, Target::Role { .. }))
}
