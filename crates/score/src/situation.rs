//! The scenarios that are scored.

use super::Variant;
use seaworthy_scenario::{Expect, Scenario, document};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use sim_core::Digest;

const STANDARD: [&str; 9] = [
    include_str!("situations/leader_crash.json"),
    include_str!("situations/partition.json"),
    include_str!("situations/slow_disk.json"),
    include_str!("situations/flapping_link.json"),
    include_str!("situations/one_way_cut.json"),
    include_str!("situations/rolling_restart.json"),
    include_str!("situations/snapshot_catch_up.json"),
    include_str!("situations/wide_area.json"),
    include_str!("situations/membership_change.json"),
];

/// A scenario with clients, as it is written: a variant can still replace its preset.
#[derive(Clone, Debug)]
pub struct Situation {
    pub(super) heading: Heading,
    fields: Map<String, Value>,
}

/// Identifies a situation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heading {
    /// The name of its scenario.
    pub name: String,
    /// The digest of its file, without comments and layout.
    pub digest: String,
}

fn parse(text: &str) -> Result<Scenario, String> {
    Scenario::parse("situation", text).map_err(|error| {
        error.problems().first().map(|one| one.message().replace('\n', "; ")).unwrap_or_default()
    })
}

impl Situation {
    /// Returns the nine standard situations.
    #[must_use]
    pub fn standard() -> Vec<Self> {
        STANDARD.iter().map(|text| Self::parse(text).expect("the standard situations are valid")).collect()
    }

    /// Reads the text of a scenario file.
    ///
    /// # Errors
    ///
    /// If the scenario is invalid, has no clients, or expects a violation.
    pub fn parse(text: &str) -> Result<Self, String> {
        let scenario = parse(text)?;
        if scenario.workload.is_none() && scenario.callers().is_empty() {
            return Err("there is no service to measure: expected a `workload` or a `call`".into());
        }
        if scenario.expect != Expect::Pass {
            return Err("a run that fails has no score: expected a scenario that passes".into());
        }
        super::meter::check_captions(&scenario.steps)?;

        let mut fields: Map<String, Value> = document(text)?;
        fields.retain(|key, _| !["$schema", "shows"].contains(&key.as_str()));

        // Another crate in a user's program can make `serde_json` keep the order of keys.
        let mut sorted = Value::Object(fields.clone());
        sorted.sort_all_objects();
        let mut digest = Digest::new();
        digest.text(&sorted.to_string());
        Ok(Self {
            heading: Heading { name: scenario.name, digest: format!("{:016x}", digest.value()) },
            fields,
        })
    }

    /// Returns the name of its scenario.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.heading.name
    }

    /// Returns its scenario with the options of a variant.
    pub(super) fn scenario(&self, variant: &Variant) -> Result<Scenario, String> {
        let mut fields = self.fields.clone();
        if let Value::Object(options) = fields.entry("raft").or_insert_with(|| Map::new().into()) {
            variant.apply(options);
        }
        parse(&Value::Object(fields).to_string())
    }
}
