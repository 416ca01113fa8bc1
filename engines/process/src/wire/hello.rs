//! The first line in each direction: the version of the protocol, and the declaration.

use super::values::List;
use super::{excerpt, parse};
use seaworthy_node::{BUILTIN, Declaration};
use serde::Deserialize;
use serde::de::IgnoredAny;
use sim_core::order::sort;
use sim_core::small_map::SmallSet;
use std::collections::BTreeMap;
use std::str::FromStr;

/// The version of the protocol. It rises when a program for the previous one would break.
const PROTOCOL: u64 = 1;

/// The part of the answer that every version has.
#[derive(Deserialize)]
struct Version {
    protocol: u64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Hello {
    #[serde(rename = "protocol")]
    _protocol: IgnoredAny,
    name: String,
    version: String,
    #[serde(default)]
    features: List<String>,
    #[serde(default)]
    conventions: List<String>,
    #[serde(default)]
    differences: List<String>,
    settings: Option<BTreeMap<String, List<String>>>,
    #[serde(default)]
    operations: List<String>,
    #[serde(default)]
    drills: List<String>,
    pipelining: Option<bool>,
}

/// What a program says about itself.
#[derive(PartialEq)]
pub(crate) struct Greeting {
    pub(crate) declaration: Declaration,
    /// Whether it may get the events of several runs at once.
    pub(crate) pipelining: bool,
}

/// Returns the first line for a process.
pub(crate) fn hello() -> String {
    format!("{{\"event\":\"hello\",\"protocol\":{PROTOCOL}}}\n")
}

/// Reads the answer to [`hello`]. An error continues the sentence "the program …".
pub(crate) fn greeting(line: &[u8]) -> Result<Greeting, String> {
    let Version { protocol } = parse(line)?;
    if protocol != PROTOCOL {
        return Err(format!("speaks version {protocol} of the protocol: expected version {PROTOCOL}"));
    }
    let hello: Hello = parse(line)?;
    let declaration = hello
        .declaration()
        .map_err(|error| format!("wrote an invalid declaration: {}", error.replace('\n', "; ")))?;
    Ok(Greeting { declaration, pipelining: hello.pipelining.unwrap_or(false) })
}

impl Hello {
    fn declaration(&self) -> Result<Declaration, String> {
        if self.name == BUILTIN {
            return Err(format!("the name `{BUILTIN}` belongs to Seaworthy's own node"));
        }

        let mut node = Declaration::try_new(&self.name, &self.version)?;
        for (name, values) in self.settings.iter().flatten() {
            node = node.with_setting(name, &values.0);
        }
        Ok(node
            .with_operations(SmallSet::from_iter(&self.operations.0))
            .with_drills(SmallSet::from_iter(&self.drills.0))
            .with_features(named(&self.features)?)
            .with_conventions(named(&self.conventions)?)
            .with_differences(named(&self.differences)?))
    }
}

/// Looks up names. The result is sorted, because a program may list a set in another order each time.
fn named<T: FromStr<Err = String> + Ord>(names: &List<String>) -> Result<Vec<T>, String> {
    let mut all = names.0.iter().map(|name| excerpt(name).parse()).collect::<Result<Vec<T>, _>>()?;
    sort(&mut all);
    Ok(all)
}
