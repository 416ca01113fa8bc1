//! Reads the `[node.NAME]` table of a server.

mod events;
mod files;
mod native;
mod roles;
#[cfg(test)]
mod tests;

use crate::config::values::{SpannedError, Text, Value, expected, fields, parsed, string, table};
use crate::{ResolvedConfig, SettingValue, Template, WarningKind};
use core::ops::RangeInclusive;
use seaworthy_node::{Declaration, FaultTolerance};
use seaworthy_scenario::NODES_MAX;
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::short;
use sim_core::Span;
use toml::de::{DeTable, DeValue};

/// The keys of a server configuration. Only `go` also belongs to other nodes.
const KEYS: [&str; 32] = [
    "go",
    "server",
    "program",
    "client",
    "like",
    "version",
    "arguments",
    "environment",
    "files",
    "sizes",
    "settings",
    "bugs",
    "heartbeat",
    "election_timeout",
    "start_interval",
    "fault_tolerance",
    "before",
    "folders",
    "client_folders",
    "memory",
    "disk",
    "panics",
    "fail_on",
    "events",
    "root",
    "working_directory",
    "user",
    "client_root",
    "client_venv",
    "operator",
    "host",
    "roles",
];

/// The keys of which a table has only one. If it has one, it takes neither from the table that it is `like`.
const ALTERNATIVES: [[&str; 2]; 2] = [["server", "program"], ["go", "client"]];

const SIZE_DEFAULT: u16 = 3;
const ELECTION_TIMEOUT_DEFAULT: Span = Span::from_secs(1);
const INTERVAL_MIN: Span = Span::from_millis(1);
const INTERVAL_MAX: Span = Span::from_secs(60);

/// The memory and disk limits that a server configuration can set, in bytes.
const LIMITS: RangeInclusive<u64> = 1 << 20..=1 << 40;

/// A parsed server configuration.
#[derive(Debug)]
pub struct ConfiguredServer {
    /// The directory of its client, if that is in Go.
    pub directory: Option<String>,
    /// All else.
    pub server: ResolvedConfig,
}

/// Returns whether the table of a node is meant for a server.
#[must_use]
pub fn is_server(node: &DeTable<'_>) -> bool {
    !node.contains_key("command") && KEYS[1..].iter().any(|key| node.contains_key(*key))
}

/// Reads the table `own`, which is one of `nodes`.
pub fn read<'a>(
    name: Text<'a>,
    own: &'a DeTable<'a>,
    nodes: &'a DeTable<'a>,
) -> Result<ConfiguredServer, SpannedError> {
    read_keys(name, own, nodes, true)
}

/// Reads a server configuration, which may lack a client unless `needs_client` is set.
pub(crate) fn read_keys<'a>(
    Text { span, text: name }: Text<'a>,
    own: &'a DeTable<'a>,
    nodes: &'a DeTable<'a>,
    needs_client: bool,
) -> Result<ConfiguredServer, SpannedError> {
    fields(own, KEYS)?;
    let base = own.get("like").map(|like| base(like, nodes)).transpose()?;
    let keys = Keys { own, base: base.map(|(_, table)| table), role: [None; 2] };
    let get = |key: &str| keys.get(key);
    Declaration::try_new(name, "0").map_err(|why| (span.clone(), why))?;

    for [one, other] in ALTERNATIVES {
        if let (Some(_), Some(value)) = (get(one), get(other)) {
            return Err((value.span(), format!("a node has a `{one}` or a `{other}`, not both")));
        }
    }
    if get("server").or_else(|| get("program")).or_else(|| get("roles")).is_none() {
        return Err((
            span,
            "this node has no `server` and no `program`: name what its nodes run".to_string(),
        ));
    }

    let mut server =
        if get("roles").is_some() && get("server").is_none() { roles::read(keys)? } else { read_node(keys)? };
    let directory = get("go").map(directory).transpose()?;
    if needs_client && directory.is_none() && get("client").is_none() {
        let what = match server.native {
            Some(_) => "`client`: name its command, or with `go` the directory of a Go client",
            None => "`go`: name the directory of its client",
        };
        return Err((span, format!("this node has no {what}")));
    }

    server.name = base.map_or(name, |(name, _)| name).to_string();
    server.variant = base.is_some().then(|| name.to_string());
    server.version = own.get("version").map(version).transpose()?;
    Ok(ConfiguredServer { directory, server })
}

/// Reads the keys for one kind of node.
fn read_node(keys: Keys<'_>) -> Result<ResolvedConfig, SpannedError> {
    let mut server = ResolvedConfig {
        package: keys.get("server").map(package).transpose()?.unwrap_or_default(),
        native: native::read(keys)?,
        host: keys.get("host").map(template).transpose()?,
        ..ResolvedConfig::default()
    };
    read_shared_keys(keys, &mut server)?;
    Ok(server)
}

/// A table, and the one that it is `like`.
#[derive(Clone, Copy)]
struct Keys<'a> {
    own: &'a DeTable<'a>,
    base: Option<&'a DeTable<'a>>,
    /// The tables of one role in those two, whose keys come first.
    role: [Option<&'a DeTable<'a>>; 2],
}

impl<'a> Keys<'a> {
    fn get(self, key: &str) -> Option<&'a Value<'a>> {
        let alternatives = ALTERNATIVES.iter().find(|pair| pair.contains(&key));
        let has_alternative = alternatives.into_iter().flatten().any(|other| self.own.contains_key(*other));
        let inherited = if has_alternative { None } else { self.base };
        self.of_role(key).or_else(|| self.own.get(key)).or_else(|| inherited?.get(key))
    }

    fn of_role(self, key: &str) -> Option<&'a Value<'a>> {
        self.role.into_iter().flatten().find_map(|role| role.get(key))
    }
}

/// Reads the keys that mean the same for a program and for a Go package.
fn read_shared_keys(keys: Keys<'_>, server: &mut ResolvedConfig) -> Result<(), SpannedError> {
    let arguments = keys.get("arguments").map(|value| list(value, "a list of strings")).transpose()?;
    server.arguments = arguments.into_iter().flatten().map(template).collect::<Result<_, _>>()?;
    server.environment = entries(keys.get("environment"), check_variable, template)?;
    files::read(keys.get("files"), server)?;

    server.sizes =
        keys.get("sizes").map_or_else(|| Ok(vec![SIZE_DEFAULT]), |sizes| alternatives(sizes, size))?;
    for (name, values) in entries(keys.get("settings"), check_name, |all| alternatives(all, setting_value))? {
        server.add_setting(&name, values);
    }
    server.bugs = entries(keys.get("bugs"), check_name, |text| Ok(string(text)?.text.to_string()))?;

    server.election_timeout_ns = election_timeout(keys.get("election_timeout"))?;
    server.heartbeat_ns = heartbeat(keys.get("heartbeat"), server.election_timeout_ns[0])?;
    server.disk = keys.get("disk").map(limit).transpose()?;
    server.start_interval = Span::from_nanos(keys.get("start_interval").map_or(Ok(0), interval_ns)?);
    server.fault_tolerance =
        keys.get("fault_tolerance").map(fault_tolerance).transpose()?.unwrap_or_default();
    server.fail_on = keys.get("fail_on").map(warning_kinds).transpose()?.unwrap_or_default();
    server.events = keys.get("events").map(events::read).transpose()?;
    Ok(())
}

fn fault_tolerance(value: &Value<'_>) -> Result<FaultTolerance, SpannedError> {
    const WHAT: &str = "the number of voters that may be down, such as 0 or 1, or \"minority\"";

    let tolerance = match value.get_ref() {
        DeValue::String(word) => (word == "minority").then_some(FaultTolerance::Minority),
        DeValue::Integer(number) => {
            u16::from_str_radix(number.as_str(), number.radix()).ok().map(FaultTolerance::Voters)
        }
        _ => return Err(expected(value, WHAT)),
    };
    tolerance.ok_or_else(|| (value.span(), format!("expected {WHAT}")))
}

/// Reads kinds of warning. Their order in the file does not matter.
fn warning_kinds(value: &Value<'_>) -> Result<Vec<WarningKind>, SpannedError> {
    let mut named: Vec<WarningKind> = Vec::new();
    for item in list(value, r#"a list of kinds of warning, such as ["slow_shutdown"]"#)? {
        let Text { span, text } = string(item)?;
        named.push(text.parse().map_err(|why| (span, why))?);
    }
    Ok(WarningKind::ALL.iter().copied().filter(|kind| named.contains(kind)).collect())
}

/// Returns the name and the table that `like` refers to.
fn base<'a>(like: &'a Value<'a>, nodes: &'a DeTable<'a>) -> Result<(&'a str, &'a DeTable<'a>), SpannedError> {
    let Text { span, text: name } = string(like)?;
    let Some(node) = nodes.get(name) else {
        let advice = did_you_mean(name, nodes.keys().map(|key| &**key.get_ref()));
        return Err((span, format!("this file has no node `{}`{advice}", short(name))));
    };

    let node = table(node, "`[node.NAME]`")?;
    if node.contains_key("like") || !is_server(node) {
        return Err((span, "expected a node that has a `program` or a `server`, and no `like`".to_string()));
    }
    Ok((name, node))
}

fn package(value: &Value<'_>) -> Result<String, SpannedError> {
    let Text { span, text: package } = string(value)?;
    main_package(package).map_err(|why| (span, why))
}

/// Checks the name of a main package in Go.
pub fn main_package(text: &str) -> Result<String, String> {
    if text.is_empty() || text.starts_with(['-', '/']) || text.contains("...") {
        return Err("expected one main package: an import path, or a directory such as ./cmd/server".into());
    }
    if text.contains('@') {
        return Err("expected a package without a version\n`go get -tool PACKAGE@VERSION` sets that".into());
    }
    Ok(text.into())
}

fn directory(value: &Value<'_>) -> Result<String, SpannedError> {
    match string(value)? {
        Text { span, text: "" } => Err((span, "expected a directory, such as \".\"".to_string())),
        Text { text, .. } => Ok(text.to_string()),
    }
}

fn version(value: &Value<'_>) -> Result<String, SpannedError> {
    let Text { span, text: version } = string(value)?;
    Declaration::try_new("server", version).map_err(|why| (span, why))?;
    Ok(version.to_string())
}

fn template(value: &Value<'_>) -> Result<Template, SpannedError> {
    let Text { span, text } = string(value)?;
    Ok(Template { text: text.to_string(), span })
}

fn list<'a>(value: &'a Value<'a>, what: &str) -> Result<&'a [Value<'a>], SpannedError> {
    Ok(value.get_ref().as_array().ok_or_else(|| expected(value, what))?)
}

/// Reads a list of one or more values with different texts.
fn alternatives<T: ToString>(
    value: &Value<'_>,
    read: fn(&Value<'_>) -> Result<T, SpannedError>,
) -> Result<Vec<T>, SpannedError> {
    const ALTERNATIVES_MAX: usize = 64;

    let items = list(value, "a list, with the default first")?;
    if !(1..=ALTERNATIVES_MAX).contains(&items.len()) {
        return Err((value.span(), format!("expected 1 to {ALTERNATIVES_MAX} values")));
    }

    let mut all: Vec<T> = Vec::new();
    for item in items {
        let one = read(item)?;
        if all.iter().any(|earlier| earlier.to_string() == one.to_string()) {
            return Err((item.span(), "the list has this value already".to_string()));
        }
        all.push(one);
    }
    Ok(all)
}

/// Reads a table whose keys the user chooses, and sorts it by them.
fn entries<T>(
    value: Option<&Value<'_>>,
    mut check_key: impl FnMut(&str) -> Result<(), &'static str>,
    read: fn(&Value<'_>) -> Result<T, SpannedError>,
) -> Result<Vec<(String, T)>, SpannedError> {
    const ENTRIES_MAX: usize = 256;

    let mut all = Vec::new();
    for (key, value) in value.map(|value| table(value, "a table")).transpose()?.into_iter().flatten() {
        if all.len() == ENTRIES_MAX {
            return Err((key.span(), format!("expected at most {ENTRIES_MAX} keys in this table")));
        }
        check_key(key.get_ref()).map_err(|why| (key.span(), why.to_string()))?;
        all.push((key.get_ref().to_string(), read(value)?));
    }

    all.sort_by(|one, other| one.0.cmp(&other.0));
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

fn size(value: &Value<'_>) -> Result<u16, SpannedError> {
    let number = value.get_ref().as_integer().ok_or_else(|| expected(value, "a number of nodes"))?;
    let size = u16::from_str_radix(number.as_str(), number.radix()).ok();
    size.filter(|size| (1..=NODES_MAX).contains(size))
        .ok_or_else(|| (value.span(), format!("expected 1 to {NODES_MAX} nodes")))
}

fn setting_value(value: &Value<'_>) -> Result<SettingValue, SpannedError> {
    let number = match value.get_ref() {
        DeValue::String(text) => return Ok(SettingValue::Text(text.to_string())),
        DeValue::Boolean(is_on) => return Ok(SettingValue::Boolean(*is_on)),
        DeValue::Integer(number) => i64::from_str_radix(number.as_str(), number.radix()).ok().map(Into::into),
        DeValue::Float(number) => number.as_str().trim_start_matches('+').parse().ok(),
        _ => return Err(expected(value, "a string, a number, `true` or `false`")),
    };
    let out_of_range = || (value.span(), "this number is out of range: write it as a string".to_string());
    number.map(SettingValue::Number).ok_or_else(out_of_range)
}

fn interval_ns(value: &Value<'_>) -> Result<u64, SpannedError> {
    let interval: Span = parsed(value)?;
    if !(INTERVAL_MIN..=INTERVAL_MAX).contains(&interval) {
        return Err((value.span(), format!("expected {INTERVAL_MIN} to {INTERVAL_MAX}")));
    }
    Ok(interval.nanos())
}

fn election_timeout(value: Option<&Value<'_>>) -> Result<[u64; 2], SpannedError> {
    const WHAT: &str = "the shortest and the longest timeout, such as [\"1s\", \"2s\"]";

    let Some(value) = value else { return Ok([1, 2].map(|times| times * ELECTION_TIMEOUT_DEFAULT.nanos())) };
    let ends: Vec<u64> = list(value, WHAT)?.iter().map(interval_ns).collect::<Result<_, _>>()?;
    match ends[..] {
        [min, max] if min <= max => Ok([min, max]),
        _ => Err((value.span(), format!("expected {WHAT}"))),
    }
}

fn heartbeat(value: Option<&Value<'_>>, election_ns: u64) -> Result<u64, SpannedError> {
    let Some(value) = value else { return Ok(election_ns / 10) };
    let heartbeat_ns = interval_ns(value)?;
    if heartbeat_ns >= election_ns {
        let election = Span::from_nanos(election_ns);
        return Err((
            value.span(),
            format!("expected less than the shortest `election_timeout`, {election}"),
        ));
    }
    Ok(heartbeat_ns)
}

fn limit(value: &Value<'_>) -> Result<u64, SpannedError> {
    let Text { span, text } = string(value)?;
    let in_unit =
        |unit: &str, bytes: u64| text.strip_suffix(unit)?.trim_end().parse::<u64>().ok()?.checked_mul(bytes);
    let bytes = in_unit("MiB", 1 << 20).or_else(|| in_unit("GiB", 1 << 30));
    bytes
        .filter(|bytes| LIMITS.contains(bytes))
        .ok_or_else(|| (span, "expected 1MiB to 1024GiB as a whole number, such as \"512MiB\"".to_string()))
}
