//! The options of nodes that are whole programs.

use crate::form::schema;
use core::fmt;
use serde::de::{Deserializer, Error, Visitor};
use serde::{Deserialize, Serialize};
use sim_core::Span;
use sim_core::order::map_of;
use std::collections::BTreeMap;

/// A node's own settings, and the options of Go programs and servers. A node that has no such settings or
/// options ignores them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ProgramOptions {
    /// The time after which a call without a reply fails. Default: the shortest election timeout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_timeout: Option<Span>,
    /// The node's own settings, which the command `nodes` lists. Default: the first value of each.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "settings")]
    #[cfg_attr(test, schemars(with = "BTreeMap<String, SettingText>"))]
    #[cfg_attr(test, schemars(extend("examples" = [{"pipelining": "off"}])))]
    pub settings: BTreeMap<String, String>,
    /// Whether the steps begin as soon as the servers start, during cluster bootstrap. The first
    /// `start_clients` or `call` then waits for the cluster's first write, and the workload starts only with
    /// a `start_clients` step. A node that exits before it has served is started again. A node that crashes
    /// in that time fails the run if the cluster serves later. Default: the steps begin after the cluster's
    /// first write.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub while_forming: bool,
    /// The least time for which a thread of a Linux server waits if it only polls: it has done nothing but
    /// wait while several of its short timeouts have passed. This makes idle time cheaper. Default: every
    /// timeout is as the server asks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poll_interval: Option<Span>,
    /// Whether a Linux server may use only one of its two cores, as under `taskset`. Most runtimes then start
    /// fewer threads, and make fewer system calls. Default: it may use both.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub one_core: bool,
    /// How many voters of a server stay down in a bare quorum, unless its configuration has
    /// `fault_tolerance`. Default: a minority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("examples" = [1])))]
    pub fault_tolerance: Option<u16>,
}

impl ProgramOptions {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// The text of a setting's value. A file may also have it as a boolean or a number.
pub(crate) struct SettingText(String);

fn settings<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, String>, D::Error> {
    BTreeMap::deserialize(deserializer).map(texts)
}

/// Reads the settings of a step, which may be absent.
pub(crate) fn optional_settings<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<BTreeMap<String, String>>, D::Error> {
    Ok(Option::deserialize(deserializer)?.map(texts))
}

fn texts(settings: BTreeMap<String, SettingText>) -> BTreeMap<String, String> {
    map_of(settings.into_iter().map(|(name, SettingText(text))| (name, text)))
}

impl<'de> Deserialize<'de> for SettingText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(crate::tree::SETTING, SettingVisitor).map(Self)
    }
}

struct SettingVisitor;

impl<'de> Visitor<'de> for SettingVisitor {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text, a number, `true` or `false`")
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, deserializer: D) -> Result<String, D::Error> {
        deserializer.deserialize_any(self)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<String, E> {
        Ok(text.to_owned())
    }

    fn visit_bool<E: Error>(self, is_on: bool) -> Result<String, E> {
        Ok(is_on.to_string())
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<String, E> {
        Ok(number.to_string())
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<String, E> {
        Ok(number.to_string())
    }

    #[expect(clippy::disallowed_types, reason = "the number only becomes a text")]
    fn visit_f64<E: Error>(self, number: f64) -> Result<String, E> {
        Ok(serde_json::Value::from(number).to_string())
    }
}

schema!(inline SettingText, { "anyOf": [{ "type": "string" }, { "type": "number" }, { "type": "boolean" }] });
