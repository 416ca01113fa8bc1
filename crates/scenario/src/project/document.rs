//! A parsed project file, from which one node is read at a time.
//!
//! A test reads only the node that it names, so a mistake in another node does not stop it.

use super::forms::{Form, Value, located, mismatch};
use super::keys::ServerConfig;
use super::place::{ConfigError, Located, Place, Text};
use core::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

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
    // No key takes a date, so this advice fits wherever one stands.
    if let Some(span) = first_date(value) {
        return Err(ConfigError::in_file(span, mismatch("a string in quotes", "datetime")));
    }
    Ok(located(value)?.value)
}

fn first_date(value: &Value<'_>) -> Option<Range<usize>> {
    match value.get_ref() {
        DeValue::Datetime(_) => Some(value.span()),
        DeValue::Array(items) => items.iter().find_map(first_date),
        DeValue::Table(table) => table.values().find_map(first_date),
        _ => None,
    }
}
