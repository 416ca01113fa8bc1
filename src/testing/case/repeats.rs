//! Lets a search run the case of a replay line once.
//!
//! proptest makes all its cases, also if `SEAWORTHY_SEED` or `SEAWORTHY_FILE` gives each the same scenario.
//! Equal scenarios of two searches can run different code, so each search remembers its own.

use crate::testing::environment;
use seaworthy_scenario::Scenario;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The replayed scenarios of one search that have passed, as JSON. Each of its cases has a clone.
#[derive(Clone, Default)]
pub(crate) struct Repeats(Arc<Mutex<Vec<String>>>);

impl Repeats {
    /// Returns whether the search has replayed this scenario already, and it has passed.
    pub(crate) fn has_passed(&self, scenario: &Scenario) -> bool {
        self.passed().is_some_and(|passed| passed.contains(&scenario.to_json()))
    }

    /// Remembers that a scenario has passed, if the test is a replay.
    pub(crate) fn note_pass(&self, scenario: &Scenario) {
        if let Some(mut passed) = self.passed() {
            passed.push(scenario.to_json());
        }
    }

    fn passed(&self) -> Option<MutexGuard<'_, Vec<String>>> {
        if environment::seed().is_none() && environment::file().is_none() {
            return None;
        }
        Some(self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
