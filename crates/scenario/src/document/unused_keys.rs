//! Collects the keys of a scenario that have no effect. `unused/` finds them.

use super::Scenario;
use seaworthy_record::violation::Property;
use std::collections::BTreeMap;

/// The keys of a scenario that have no effect, each with the first reason that was found.
#[derive(Clone, Debug, Default)]
pub struct UnusedKeys(BTreeMap<String, String>);

impl UnusedKeys {
    /// Adds a key by its path, or by its step's verb and its name. `why` follows the words "has no effect".
    pub fn add(&mut self, path: impl Into<String>, why: &str) {
        self.0.entry(path.into()).or_insert_with(|| why.to_owned());
    }

    /// Adds the keys that ask for a property which is not checked.
    pub fn add_checks(&mut self, scenario: &Scenario, is_checked: impl Fn(Property) -> bool, why: &str) {
        for (index, property) in scenario.check_only.iter().enumerate() {
            if !is_checked(*property) {
                self.add(format!("check_only[{index}]"), why);
            }
        }

        // `--check-anyway` lists every property.
        if !scenario.check_anyway.is_empty() && !scenario.check_anyway.iter().copied().any(is_checked) {
            self.add("check_anyway", why);
        }
    }

    /// Returns a sentence for each key.
    #[must_use]
    pub fn sentences(&self) -> Vec<String> {
        self.0.iter().map(|(path, why)| format!("`{path}` has no effect {why}")).collect()
    }
}
