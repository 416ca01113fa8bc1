//! Checks a [`ServerConfig`], and fills in its defaults and what it inherits. It looks at no other file.

mod events;
mod files;
mod native;
mod roles;
#[cfg(test)]
mod tests;

use super::{ResolvedConfig, Template};
use core::fmt::{Debug, Display};
use core::ops::RangeInclusive;
use seaworthy_node::{Declaration, FaultTolerance};
use seaworthy_outcome::WarningKind;
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use seaworthy_scenario::NODES_MAX;
use seaworthy_scenario::project::forms::{Entries, Form};
use seaworthy_scenario::project::keys::ServerConfig;
use seaworthy_scenario::project::place::{ConfigError, List, Located, Text};
use seaworthy_scenario::project::scalars::{Mebibytes, Tolerance, WarningName, main_package};
use seaworthy_scenario::project::{NodeSection, SettingValue};
use sim_core::Span;

const SIZE_DEFAULT: u16 = 3;
const ELECTION_TIMEOUT_DEFAULT: Span = Span::from_secs(1);
const INTERVAL_MIN: Span = Span::from_millis(1);
const INTERVAL_MAX: Span = Span::from_secs(60);

/// The memory and disk limits that a server configuration can set, in MiB.
const LIMITS: RangeInclusive<u64> = 1..=1 << 20;

/// A server of a project file.
#[derive(Debug)]
pub struct ConfiguredServer {
    /// The directory of its client, if that is in Go.
    pub directory: Option<String>,
    /// All else.
    pub server: ResolvedConfig,
}

/// Reads and resolves the server configuration of `node`, which is one of `nodes`.
///
/// # Errors
///
/// If it is invalid, or has no client.
pub fn resolve(node: &NodeSection<'_>, nodes: &[NodeSection<'_>]) -> Result<ConfiguredServer, ConfigError> {
    let configured = resolve_with_any_client(&node.name, &node.read::<ServerConfig>()?, nodes)?;
    let lacking = match &configured.server.native {
        _ if configured.directory.is_some() => return Ok(configured),
        Some(native) if native.client.is_some() => return Ok(configured),
        Some(_) => "`client`: name its command, or with `go` the directory of a Go client",
        None => "`go`: name the directory of its client",
    };
    Err(node.name.error(format!("this node has no {lacking}")))
}

/// Resolves a server configuration that may lack a client.
pub(super) fn resolve_with_any_client(
    name: &Text,
    own: &ServerConfig,
    nodes: &[NodeSection<'_>],
) -> Result<ConfiguredServer, ConfigError> {
    let base = own.like.as_ref().map(|like| base(like, own, nodes)).transpose()?.unwrap_or_default();
    Declaration::try_new(&name.value, "0").map_err(|why| name.error(why))?;
    roles::check_number(&base)?;
    roles::check_number(own)?;
    let keys = own.clone().over(base);

    for [one, other] in [["server", "program"], ["go", "client"]] {
        if let (Some(_), Some(value)) = (keys.get(one), keys.get(other)) {
            return Err(value.error(format!("a node has a `{one}` or a `{other}`, not both")));
        }
    }
    if keys.server.is_none() && keys.program.is_none() && keys.roles.is_none() {
        return Err(name.error("this node has no `server` and no `program`: name what its nodes run"));
    }

    let mut server = match &keys.roles {
        Some(all) if keys.server.is_none() => roles::resolve(&all.value, own, &keys)?,
        _ => resolve_role(&keys)?,
    };
    server.name.clone_from(&own.like.as_ref().unwrap_or(name).value);
    server.variant = own.like.is_some().then(|| name.value.clone());
    server.version = own.version.as_ref().map(version).transpose()?;
    Ok(ConfiguredServer { directory: keys.go.as_ref().map(directory).transpose()?, server })
}

/// Returns the keys that `own` can inherit from the node that it is `like`.
fn base(like: &Text, own: &ServerConfig, nodes: &[NodeSection<'_>]) -> Result<ServerConfig, ConfigError> {
    let name = like.value.as_str();
    let Some(node) = nodes.iter().find(|node| node.name.value == name) else {
        let advice = did_you_mean(name, nodes.iter().map(|node| node.name.value.as_str()));
        return Err(like.error(format!("this file has no node `{}`{advice}", short(name))));
    };
    if node.get("like").is_some() || !node.is_server() {
        return Err(like.error("expected a node that has a `program` or a `server`, and no `like`"));
    }

    // A variant that sets one of two alternatives inherits neither.
    let mut base = node.read::<ServerConfig>()?;
    if own.server.is_some() || own.program.is_some() {
        base.server = None;
        base.program = None;
    }
    if own.go.is_some() || own.client.is_some() {
        base.go = None;
        base.client = None;
    }
    Ok(base)
}

/// Resolves the keys for the nodes of one role, or for all nodes of a server without roles.
fn resolve_role(keys: &ServerConfig) -> Result<ResolvedConfig, ConfigError> {
    let election_timeout_ns = election_timeout(keys.election_timeout.as_ref())?;
    let mut server = ResolvedConfig {
        package: keys.server.as_ref().map(package).transpose()?.unwrap_or_default(),
        native: native::resolve(keys)?,
        host: keys.host.as_ref().map(template),
        arguments: keys.arguments.iter().flat_map(|list| &list.value).map(template).collect(),
        sizes: keys.sizes.as_ref().map_or_else(|| Ok(vec![SIZE_DEFAULT]), sizes)?,
        election_timeout_ns,
        heartbeat_ns: heartbeat(keys.heartbeat.as_ref(), election_timeout_ns[0])?,
        disk: keys.disk.as_ref().map(limit).transpose()?,
        start_interval: Span::from_nanos(keys.start_interval.as_ref().map_or(Ok(0), interval_ns)?),
        fault_tolerance: keys.fault_tolerance.as_ref().map(fault_tolerance).unwrap_or_default(),
        compares_replicas: keys.compares_replicas.as_ref().is_some_and(|key| key.value),
        fail_on: keys.fail_on.as_ref().map(warning_kinds).transpose()?.unwrap_or_default(),
        events: keys.events.as_ref().map(events::resolve).transpose()?,
        ..ResolvedConfig::default()
    };

    for (name, value) in entries(keys.environment.as_ref(), check_variable)? {
        server.environment.push((name.into(), template(value)));
    }
    files::add(keys.files.as_ref(), &mut server)?;
    for (name, values) in entries(keys.settings.as_ref(), check_name)? {
        server.add_setting(name, alternatives(values, check_setting)?);
    }
    for (name, description) in entries(keys.bugs.as_ref(), check_name)? {
        server.bugs.push((name.into(), description.value.clone()));
    }
    Ok(server)
}

const fn fault_tolerance(tolerance: &Located<Tolerance>) -> FaultTolerance {
    match tolerance.value {
        Tolerance::Minority => FaultTolerance::Minority,
        Tolerance::Voters(count) => FaultTolerance::Voters(count),
    }
}

/// Returns the kinds in an order that does not depend on that of the list.
fn warning_kinds(list: &Located<List<WarningName>>) -> Result<Vec<WarningKind>, ConfigError> {
    let mut named: Vec<WarningKind> = Vec::new();
    for name in &list.value {
        named.push(name.value.0.parse().map_err(|why: String| name.error(why))?);
    }
    Ok(WarningKind::ALL.iter().copied().filter(|kind| named.contains(kind)).collect())
}

fn package(text: &Text) -> Result<String, ConfigError> {
    main_package(&text.value).map_err(|why| text.error(why))
}

fn directory(text: &Text) -> Result<String, ConfigError> {
    if text.value.is_empty() {
        return Err(text.error("expected a directory, such as \".\""));
    }
    Ok(text.value.clone())
}

fn version(text: &Text) -> Result<String, ConfigError> {
    Declaration::try_new("server", &text.value).map_err(|why| text.error(why))?;
    Ok(text.value.clone())
}

fn template(text: &Text) -> Template {
    Template { text: text.value.clone(), place: text.place.clone() }
}

/// Returns the values of a list, which must be one or more with different texts.
fn alternatives<T: Clone + Debug + Display>(
    list: &Located<List<T>>,
    check: fn(&Located<T>) -> Result<(), ConfigError>,
) -> Result<Vec<T>, ConfigError> {
    const ALTERNATIVES_MAX: usize = 64;

    if !(1..=ALTERNATIVES_MAX).contains(&list.value.len()) {
        return Err(list.error(format!("expected 1 to {ALTERNATIVES_MAX} values")));
    }

    let mut all: Vec<T> = Vec::new();
    for item in &list.value {
        check(item)?;
        let text = item.value.to_string();
        if all.iter().map(T::to_string).any(|earlier| earlier == text) {
            return Err(item.error("the list has this value already"));
        }
        all.push(item.value.clone());
    }
    Ok(all)
}

/// Checks the names of a key's entries, and returns the entries in the order of those.
fn entries<T>(
    key: Option<&Located<Entries<T>>>,
    check: impl FnMut(&str) -> Result<(), &'static str>,
) -> Result<Vec<(&str, &Located<T>)>, ConfigError> {
    match key {
        Some(key) => sorted(&key.value, check),
        None => Ok(Vec::new()),
    }
}

fn sorted<T>(
    written: &Entries<T>,
    mut check: impl FnMut(&str) -> Result<(), &'static str>,
) -> Result<Vec<(&str, &Located<T>)>, ConfigError> {
    const ENTRIES_MAX: usize = 256;

    let mut in_order = Vec::from_iter(&written.0);
    in_order.sort_by(|one, other| one.0.value.cmp(&other.0.value));

    let mut all: Vec<(&str, &Located<T>)> = Vec::new();
    for (name, value) in in_order {
        if all.len() == ENTRIES_MAX {
            return Err(name.error(format!("expected at most {ENTRIES_MAX} keys in this table")));
        }
        // Only a test can do that.
        if all.last().is_some_and(|(earlier, _)| *earlier == name.value) {
            return Err(name.error("this name is set twice"));
        }
        check(&name.value).map_err(|why| name.error(why))?;
        all.push((name.value.as_str(), value));
    }
    Ok(all)
}

fn check_variable(name: &str) -> Result<(), &'static str> {
    let is_valid = !name.is_empty() && !name.contains(['=', '\0']);
    is_valid.then_some(()).ok_or("expected the name of a variable, without `=`")
}

fn check_name(name: &str) -> Result<(), &'static str> {
    let is_valid = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    is_valid.then_some(()).ok_or("expected a name for templates: a letter, then letters, digits and `_`")
}

fn sizes(list: &Located<List<u16>>) -> Result<Vec<u16>, ConfigError> {
    alternatives(list, check_size)
}

fn check_size(size: &Located<u16>) -> Result<(), ConfigError> {
    if !(1..=NODES_MAX).contains(&size.value) {
        return Err(size.error(format!("expected 1 to {NODES_MAX} nodes")));
    }
    Ok(())
}

fn check_setting(setting: &Located<SettingValue>) -> Result<(), ConfigError> {
    match &setting.value {
        SettingValue::Number(number) if !number.is_i64() && !number.is_f64() => {
            Err(setting.error("this number is out of range: write it as a string"))
        }
        _ => Ok(()),
    }
}

fn interval_ns(interval: &Located<Span>) -> Result<u64, ConfigError> {
    if !(INTERVAL_MIN..=INTERVAL_MAX).contains(&interval.value) {
        return Err(interval.error(format!("expected {INTERVAL_MIN} to {INTERVAL_MAX}")));
    }
    Ok(interval.value.nanos())
}

fn election_timeout(key: Option<&Located<List<Span>>>) -> Result<[u64; 2], ConfigError> {
    let Some(list) = key else { return Ok([1, 2].map(|times| times * ELECTION_TIMEOUT_DEFAULT.nanos())) };
    let ends: Vec<u64> = list.value.iter().map(interval_ns).collect::<Result<_, _>>()?;
    match ends[..] {
        [min, max] if min <= max => Ok([min, max]),
        _ => Err(list.error(format!("expected {}", Span::EXPECTED_LIST))),
    }
}

fn heartbeat(key: Option<&Located<Span>>, election_ns: u64) -> Result<u64, ConfigError> {
    let Some(interval) = key else { return Ok(election_ns / 10) };
    let heartbeat_ns = interval_ns(interval)?;
    if heartbeat_ns >= election_ns {
        let election = Span::from_nanos(election_ns);
        return Err(interval.error(format!("expected less than the shortest `election_timeout`, {election}")));
    }
    Ok(heartbeat_ns)
}

/// Returns a limit in bytes.
fn limit(limit: &Located<Mebibytes>) -> Result<u64, ConfigError> {
    let Mebibytes(mebibytes) = limit.value;
    if !LIMITS.contains(&mebibytes) {
        return Err(limit.error(format!("expected {}", Mebibytes::EXPECTED)));
    }
    Ok(mebibytes << 20)
}
