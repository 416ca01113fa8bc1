//! A parsed project file, from which serde reads one node at a time.
//!
//! A test reads only the node that it names, so a mistake in another node does not stop it.

use super::forms::{Form, mismatch};
use super::keys::{FileOptions, RoleConfig, ServerConfig};
use super::place::{ConfigError, Located, Place, Text};
use core::ops::Range;
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use serde::Deserialize;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Error, ValueDeserializer};

type Value<'a> = Spanned<DeValue<'a>>;

/// A text that is valid TOML.
#[derive(Debug)]
pub struct Document<'a>(Value<'a>);

/// A `[node.NAME]` whose keys are not read yet.
#[derive(Debug)]
pub struct NodeSection<'a> {
    /// Its name.
    pub name: Text,
    keys: &'a Value<'a>,
}

impl<'a> Document<'a> {
    /// Parses a text.
    pub fn parse(text: &'a str) -> Result<Self, ConfigError> {
        let root = DeTable::parse(text).map_err(|error| {
            ConfigError::in_file(error.span().unwrap_or(0..0), format!("invalid TOML: {}", error.message()))
        })?;
        Ok(Self::of(root))
    }

    fn of(root: Spanned<DeTable<'a>>) -> Self {
        Self(Spanned::new(root.span(), DeValue::Table(root.into_inner())))
    }

    /// Reads the whole text as one value.
    pub fn read<T: Form>(&self) -> Result<T, ConfigError> {
        read(&self.0)
    }

    /// Returns its nodes, in the order of their names.
    pub fn nodes(&self) -> Result<Vec<NodeSection<'_>>, ConfigError> {
        let Some(nodes) = self.0.get_ref().get("node") else { return Ok(Vec::new()) };
        let Some(table) = nodes.get_ref().as_table() else {
            let message = mismatch(ServerConfig::EXPECTED, nodes.get_ref().type_str());
            return Err(ConfigError::in_file(nodes.span(), message));
        };

        let mut sections = Vec::new();
        for (name, keys) in table {
            let name = Place::File(name.span()).holding(name.get_ref().to_string());
            sections.push(NodeSection { name, keys });
        }
        Ok(sections)
    }
}

/// Returns whether a project file contains a server configuration, even if it has errors.
#[must_use]
pub fn has_server(text: &str) -> bool {
    let (root, _) = DeTable::parse_recoverable(text);
    let document = Document::of(root);
    document.nodes().is_ok_and(|nodes| nodes.iter().any(NodeSection::is_server))
}

impl NodeSection<'_> {
    /// Returns the place of a key's value, if the node sets that key.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<Located<()>> {
        let value = self.keys.get_ref().get(key)?;
        Some(Place::File(value.span()).holding(()))
    }

    /// Returns whether its keys are meant for a server.
    #[must_use]
    pub fn is_server(&self) -> bool {
        self.get("command").is_none() && server_keys().any(|key| self.get(key).is_some())
    }

    /// Reads its keys.
    pub fn read<T: Form>(&self) -> Result<T, ConfigError> {
        read(self.keys)
    }
}

/// Returns the keys that only a server has.
pub fn server_keys() -> impl Iterator<Item = &'static str> {
    ServerConfig::KEYS.iter().copied().filter(|key| *key != "go")
}

fn read<T: Form>(value: &Value<'_>) -> Result<T, ConfigError> {
    // serde would present a date as a table with a private key.
    if let Some(span) = first_date(value) {
        return Err(ConfigError::in_file(span, mismatch("a string in quotes", "datetime")));
    }
    let located = Located::<T>::deserialize(ValueDeserializer::from(value.clone()));
    located.map(|located| located.value).map_err(|error| reworded(&error))
}

fn first_date(value: &Value<'_>) -> Option<Range<usize>> {
    match value.get_ref() {
        DeValue::Datetime(_) => Some(value.span()),
        DeValue::Array(items) => items.iter().find_map(first_date),
        DeValue::Table(table) => table.values().find_map(first_date),
        _ => None,
    }
}

fn reworded(error: &Error) -> ConfigError {
    let message = error.message();
    let unknown = message.strip_prefix("unknown field `").and_then(|rest| rest.rsplit_once("`, expected "));
    let message = match unknown {
        Some((key, known)) => unknown_key(key, &Vec::from_iter(known.split('`').skip(1).step_by(2))),
        None => message.to_string(),
    };
    ConfigError::in_file(error.span().unwrap_or(0..0), message)
}

/// Returns the message about a key that is not among those of its TOML table.
fn unknown_key(key: &str, known: &[&str]) -> String {
    if known == RoleConfig::KEYS && key == "sizes" {
        return "a role has a `count` in place of `sizes`".into();
    }
    if known == RoleConfig::KEYS && ServerConfig::KEYS.contains(&key) {
        return format!("`{key}` holds for the whole cluster: move it to `[node.NAME]`");
    }

    let mut advice = did_you_mean(key, known.iter().copied());
    if known == FileOptions::KEYS {
        advice.push_str("\nput quotes around a path with a dot");
    }
    format!("unknown key `{}`: expected one of `{}`{advice}", short(key), known.join("`, `"))
}
