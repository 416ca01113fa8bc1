//! Where a scenario comes from.
//!
//! A scenario file has no origin: a user may have edited it, so it always counts as written. Its name says
//! nothing either. A capsule stores the origin next to its scenario.

use crate::Scenario;
use core::ops::Deref;
use serde::{Deserialize, Serialize};

/// Where a scenario comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Origin {
    /// A user wrote it, in a file or in a test.
    #[default]
    Written,
    /// The strategy with this name drew it.
    Drawn(String),
    /// Its steps were made from the events of a failed run.
    Shrunk,
}

impl Origin {
    /// Returns whether a user has asked for each step and option, and so wants to know if one does nothing.
    #[must_use]
    pub const fn is_written(&self) -> bool {
        matches!(self, Self::Written)
    }

    /// Returns whether a strategy drew the scenario.
    #[must_use]
    pub const fn is_drawn(&self) -> bool {
        matches!(self, Self::Drawn(_))
    }
}

/// A field of a scenario that is not in its file. It does not count when scenarios are compared, so a
/// scenario equals the one that is read back from its file.
#[derive(Clone, Debug, Default)]
pub struct Unsaved<T>(pub T);

impl<T> From<T> for Unsaved<T> {
    fn from(value: T) -> Self {
        Self(value)
    }
}

impl<T> Deref for Unsaved<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> PartialEq for Unsaved<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for Unsaved<T> {}

impl Scenario {
    /// Returns whether a run looks for steps that do nothing.
    #[must_use]
    pub const fn reports_idle_steps(&self) -> bool {
        match self.origin.0 {
            Origin::Written => true,
            Origin::Drawn(_) => false,
            // The idle step is the failure that was shrunk.
            Origin::Shrunk => self.check_steps,
        }
    }
}
