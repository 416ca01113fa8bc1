//! Resolves the `roles` of a server configuration. A role inherits each key that it does not set.

use super::{resolve_role, sizes};
use crate::config::ResolvedConfig;
use seaworthy_node::NodeRole;
use seaworthy_scenario::project::forms::Entries;
use seaworthy_scenario::project::keys::{Hooks, RoleConfig, ServerConfig};
use seaworthy_scenario::project::place::{ConfigError, Located, Text};
use seaworthy_scenario::{NODES_MAX, Name};

const ROLES_MAX: usize = 16;

/// Checks how many roles one `[node.NAME]` has.
pub(super) fn check_number(keys: &ServerConfig) -> Result<(), ConfigError> {
    match &keys.roles {
        Some(roles) if !(1..=ROLES_MAX).contains(&roles.value.0.len()) => {
            Err(roles.error(format!("expected 1 to {ROLES_MAX} roles")))
        }
        _ => Ok(()),
    }
}

/// Resolves a server configuration with one or more roles. `keys` are its `own` and those that it inherits.
pub(super) fn resolve(
    written: &Entries<RoleConfig>,
    own: &ServerConfig,
    keys: &ServerConfig,
) -> Result<ResolvedConfig, ConfigError> {
    check_outer_keys(keys)?;
    check_effects(own, &Vec::from_iter(written.0.iter().map(|(_, role)| &role.value)))?;

    let mut roles: Vec<ResolvedConfig> = Vec::new();
    for (name, role) in &written.0 {
        let has_voters = roles.iter().any(|earlier| earlier.role.votes);
        roles.push(resolve_one(name, &role.value, keys, has_voters)?);
    }
    let (first, _) = &written.0[0];
    check_cluster(&roles).map_err(|why| first.error(why))?;

    let mut voting = roles.iter().filter(|config| config.role.votes);
    let mut server = voting.next().expect("that was checked").clone();
    let further: u16 = voting.map(|config| config.role.usual_count()).sum();
    server.sizes = server.role.counts.iter().map(|count| count + further).collect();
    server.roles = roles;
    Ok(server)
}

/// Refuses the keys around the roles that would have a surprising effect.
fn check_outer_keys(keys: &ServerConfig) -> Result<(), ConfigError> {
    let setup = keys.operator.as_ref().and_then(|hooks| hooks.value.get("setup"));
    for (key, value, remedy) in [
        ("sizes", keys.get("sizes"), "give each role a `count`"),
        ("setup", setup, "move it to the `operator` of the role whose first node runs it"),
    ] {
        if let Some(value) = value {
            return Err(value.error(format!("a server with `roles` cannot have `{key}`: {remedy}")));
        }
    }
    Ok(())
}

/// Refuses the keys and hooks around the roles that no role inherits.
fn check_effects(own: &ServerConfig, roles: &[&RoleConfig]) -> Result<(), ConfigError> {
    let unused = |key: &str| format!("this has no effect, because each role has its own `{key}`");
    for &key in RoleConfig::KEYS.iter().filter(|key| **key != "operator") {
        if let Some(value) = own.get(key)
            && roles.iter().all(|role| role.get(key).is_some())
        {
            return Err(value.error(unused(key)));
        }
    }

    let Some(shared) = &own.operator else { return Ok(()) };
    for &key in Hooks::KEYS {
        let inherits = |role: &&RoleConfig| {
            let has_own = role.operator.as_ref().is_some_and(|hooks| hooks.value.get(key).is_some());
            !has_own && inheritable(role, &shared.value).get(key).is_some()
        };
        if let Some(value) = shared.value.get(key)
            && !roles.iter().any(inherits)
        {
            return Err(value.error(unused(key)));
        }
    }
    Ok(())
}

fn check_cluster(configs: &[ResolvedConfig]) -> Result<(), String> {
    let roles = || configs.iter().map(|config| &config.role);
    if !roles().any(|role| role.votes) {
        return Err("no role votes: set `votes = true` for the nodes that form the quorum".into());
    }
    if !roles().any(|role| role.serves_clients) {
        return Err(
            "no role serves clients: set `serves_clients = true` for the nodes that take calls".into()
        );
    }
    if !roles().any(|role| role.suffers_faults) {
        return Err("no role suffers faults, so a search would test nothing".into());
    }

    let most: u16 = roles().filter_map(|role| role.counts.iter().max()).sum();
    if most > NODES_MAX {
        return Err(format!("these roles can have {most} nodes together: expected at most {NODES_MAX}"));
    }
    Ok(())
}

fn flag(key: Option<&Located<bool>>, default: bool) -> bool {
    key.map_or(default, |key| key.value)
}

/// Returns the shared hooks that a role can inherit. Those about members are only for voters.
fn inheritable(role: &RoleConfig, shared: &Hooks) -> Hooks {
    if flag(role.votes.as_ref(), false) {
        return shared.clone();
    }
    Hooks { leader: None, join: None, remove: None, ..shared.clone() }
}

/// Resolves a role. `has_voters` says whether an earlier one votes.
fn resolve_one(
    name: &Text,
    written: &RoleConfig,
    outer: &ServerConfig,
    has_voters: bool,
) -> Result<ResolvedConfig, ConfigError> {
    Name::of_role(&name.value).map_err(|why| name.error(why))?;
    if name.value.contains('{') {
        return Err(name.error("expected lower-case letters, digits and `_` in the name of a role"));
    }
    if written.program.is_none() && outer.program.is_none() {
        return Err(name.error("this role has no `program`: name what its nodes run"));
    }

    let role = NodeRole {
        name: name.value.clone(),
        counts: written.count.as_ref().map_or_else(|| Ok(vec![1]), |count| sizes(&count.to_list()))?,
        votes: flag(written.votes.as_ref(), false),
        serves_clients: flag(written.serves_clients.as_ref(), false),
        suffers_faults: flag(written.suffers_faults.as_ref(), true),
        may_exit: flag(written.may_exit.as_ref(), false),
        administration: Vec::new(),
    };
    if role.votes && has_voters && role.counts.len() > 1 {
        return Err(name.error("of the roles that vote, only the first can have several counts"));
    }
    let own_hooks = written.operator.clone().map(|hooks| hooks.value).unwrap_or_default();
    if let Some(leader) = &own_hooks.leader
        && !role.votes
    {
        return Err(leader.error("only a role that `votes` is asked whether it leads"));
    }

    let mut keys = written.clone().into_shared().or(outer.clone());
    if let Some(shared) = &outer.operator {
        keys.operator = Some(shared.place.holding(own_hooks.or(inheritable(written, &shared.value))));
    }
    Ok(ResolvedConfig { role, ..resolve_role(&keys)? })
}
