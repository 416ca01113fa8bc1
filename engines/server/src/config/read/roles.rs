//! Reads the `roles` of a server configuration. A role takes each key that it does not set from the table
//! around it.

use super::{Keys, alternatives, read_node, size};
use crate::ResolvedConfig;
use crate::config::values::{SpannedError, Text, Value, boolean, fields, table};
use seaworthy_node::NodeRole;
use seaworthy_scenario::{NODES_MAX, Name};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The keys of a role. The first [`OWN_KEYS`] belong to roles alone.
const KEYS: [&str; 19] = [
    "count",
    "votes",
    "serves_clients",
    "suffers_faults",
    "may_exit",
    "program",
    "arguments",
    "environment",
    "files",
    "before",
    "operator",
    "folders",
    "root",
    "working_directory",
    "user",
    "host",
    "memory",
    "disk",
    "panics",
];
const OWN_KEYS: usize = 5;

/// The hooks that only voting roles inherit from the enclosing table.
const VOTERS_COMMANDS: [&str; 3] = ["leader", "join", "remove"];

const ROLES_MAX: usize = 16;

/// One role, before its keys are read.
struct Written<'a> {
    name: Text<'a>,
    keys: Keys<'a>,
}

/// Reads a server configuration with `roles`.
pub(super) fn read(keys: Keys<'_>) -> Result<ResolvedConfig, SpannedError> {
    let written = find(keys)?;
    check_outer_keys(keys, &written)?;

    let mut roles: Vec<ResolvedConfig> = Vec::new();
    for role in &written {
        let has_voters = roles.iter().any(|earlier| earlier.role.votes);
        roles.push(role.read(has_voters)?);
    }
    check_cluster(&roles).map_err(|why| (written[0].name.span.clone(), why))?;

    let mut voting = roles.iter().filter(|table| table.role.votes);
    let mut server = voting.next().expect("that was checked").clone();
    let further: u16 = voting.map(|table| table.role.usual_count()).sum();
    server.sizes = server.role.counts.iter().map(|count| count + further).collect();
    server.roles = roles;
    Ok(server)
}

/// Returns the roles in the order of the file. Those of the table that this one is `like` come first.
fn find(keys: Keys<'_>) -> Result<Vec<Written<'_>>, SpannedError> {
    let mut all: Vec<Written<'_>> = Vec::new();
    for value in [keys.base, Some(keys.own)].into_iter().filter_map(|table| table?.get("roles")) {
        let mut entries = Vec::from_iter(table(value, "a table for each role: `[node.NAME.roles.ROLE]`")?);
        if !(1..=ROLES_MAX).contains(&entries.len()) {
            return Err((value.span(), format!("expected 1 to {ROLES_MAX} roles")));
        }
        entries.sort_by_key(|(name, _)| name.span().start);

        for (name, value) in entries {
            let name = Text { span: name.span(), text: name.get_ref() };
            let own = Some(role_table(value)?);
            match all.iter_mut().find(|earlier| earlier.name.text == name.text) {
                Some(earlier) => earlier.keys.role[0] = own,
                None => all.push(Written { name, keys: Keys { role: [None, own], ..keys } }),
            }
        }
    }
    Ok(all)
}

fn role_table<'a>(value: &'a Value<'a>) -> Result<&'a DeTable<'a>, SpannedError> {
    let role = table(value, "the table of a role")?;
    for key in role.keys() {
        let name: &str = key.get_ref();
        if name == "sizes" {
            return Err((key.span(), "a role has a `count` in place of `sizes`".into()));
        }
        if super::KEYS.contains(&name) && !KEYS.contains(&name) {
            return Err((
                key.span(),
                format!("`{name}` holds for the whole cluster: move it to `[node.NAME]`"),
            ));
        }
    }
    fields(role, KEYS)?;
    Ok(role)
}

/// Finds the keys around the roles that would have no effect, or a surprising one.
fn check_outer_keys(keys: Keys<'_>, roles: &[Written<'_>]) -> Result<(), SpannedError> {
    let setup = keys.get("operator").and_then(|operator| operator.get_ref().get("setup"));
    for (key, value, remedy) in [
        ("sizes", keys.get("sizes"), "give each role a `count`"),
        ("setup", setup, "move it to the `operator` of the role whose first node runs it"),
    ] {
        if let Some(value) = value {
            return Err((value.span(), format!("a server with `roles` cannot have `{key}`: {remedy}")));
        }
    }

    let unused = |key: &str, value: &Value<'_>| {
        Err((value.span(), format!("this has no effect, because each role has its own `{key}`")))
    };
    for key in KEYS[OWN_KEYS..].iter().filter(|key| **key != "operator") {
        if let Some(value) = keys.own.get(*key)
            && roles.iter().all(|role| role.keys.of_role(key).is_some())
        {
            return unused(key, value);
        }
    }
    for (key, value) in commands(keys.own.get("operator"))? {
        if !roles.iter().any(|role| role.inherits(key.get_ref())) {
            return unused(key.get_ref(), &value);
        }
    }
    Ok(())
}

fn commands<'a>(operator: Option<&'a Value<'a>>) -> Result<DeTable<'a>, SpannedError> {
    Ok(operator.map(|value| table(value, "a table of commands")).transpose()?.cloned().unwrap_or_default())
}

fn check_cluster(tables: &[ResolvedConfig]) -> Result<(), String> {
    let roles = || tables.iter().map(|table| &table.role);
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

impl<'a> Written<'a> {
    /// Returns whether it takes this key from the `operator` around it.
    fn inherits(&self, key: &str) -> bool {
        let votes = self.keys.of_role("votes").and_then(|votes| votes.get_ref().as_bool()) == Some(true);
        let own = self.keys.of_role("operator").and_then(|operator| operator.get_ref().get(key));
        own.is_none() && (votes || !VOTERS_COMMANDS.contains(&key))
    }

    /// Returns its keys, with the inherited hooks added to `operator`.
    fn with_shared_commands(&self) -> Result<DeTable<'a>, SpannedError> {
        let mut all: DeTable<'a> =
            self.keys.role.into_iter().rev().flatten().flat_map(Clone::clone).collect();
        if let Some(shared) = (Keys { role: [None; 2], ..self.keys }).get("operator") {
            let mut own = commands(self.keys.of_role("operator"))?;
            own.extend(commands(Some(shared))?.into_iter().filter(|(key, _)| self.inherits(key.get_ref())));
            let key = Spanned::new(shared.span(), "operator".into());
            all.insert(key, Spanned::new(shared.span(), DeValue::Table(own)));
        }
        Ok(all)
    }

    /// Reads the role. `has_voters` says whether an earlier one votes.
    fn read(&self, has_voters: bool) -> Result<ResolvedConfig, SpannedError> {
        let Self { name, keys } = self;
        let error = |why: &str| (name.span.clone(), why.to_string());
        Name::of_role(name.text).map_err(|why| error(&why))?;
        if name.text.contains('{') {
            return Err(error("expected lower-case letters, digits and `_` in the name of a role"));
        }
        if keys.get("program").is_none() {
            return Err(error("this role has no `program`: name what its nodes run"));
        }

        let flag = |key: &str, default: bool| keys.of_role(key).map_or(Ok(default), boolean);
        let role = NodeRole {
            name: name.text.into(),
            counts: keys.of_role("count").map_or_else(|| Ok(vec![1]), counts)?,
            votes: flag("votes", false)?,
            serves_clients: flag("serves_clients", false)?,
            suffers_faults: flag("suffers_faults", true)?,
            may_exit: flag("may_exit", false)?,
            administration: Vec::new(),
        };
        if role.votes && has_voters && role.counts.len() > 1 {
            return Err(error("of the roles that vote, only the first can have several counts"));
        }
        if let Some(leader) = keys.of_role("operator").and_then(|operator| operator.get_ref().get("leader"))
            && !role.votes
        {
            return Err((leader.span(), "only a role that `votes` is asked whether it leads".into()));
        }

        let own = self.with_shared_commands()?;
        let mut server = read_node(Keys { role: [Some(&own), None], ..*keys })?;
        server.role = role;
        Ok(server)
    }
}

fn counts(value: &Value<'_>) -> Result<Vec<u16>, SpannedError> {
    if value.get_ref().is_array() { alternatives(value, size) } else { Ok(vec![size(value)?]) }
}
