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
    /// It was drawn, and then changed by the trial with this name.
    Trial(String),
    /// It was drawn, and then got another seed or other steps. Its seed draws a different scenario.
    Derived {
        /// The event limit of the trial that it comes from.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trial_limit: Option<u64>,
    },
}

impl Origin {
    /// The text before the event limit at the end of a trial's name.
    pub const TRIAL_LIMIT: &str = "+limit:";

    /// Returns whether a user has asked for each step and option, and so wants to know if one does nothing.
    #[must_use]
    pub const fn is_written(&self) -> bool {
        matches!(self, Self::Written)
    }

    /// Returns whether a strategy drew the scenario.
    #[must_use]
    pub const fn is_drawn(&self) -> bool {
        matches!(self, Self::Drawn(_) | Self::Trial(_) | Self::Derived { .. })
    }

    /// Returns the number of events after which a run ends without a verdict, if a search has set one.
    #[must_use]
    pub fn trial_limit(&self) -> Option<u64> {
        match self {
            Self::Trial(name) => name.split_once(Self::TRIAL_LIMIT)?.1.parse().ok(),
            Self::Derived { trial_limit } => *trial_limit,
            Self::Written | Self::Drawn(_) | Self::Shrunk => None,
        }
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
    /// Notes that a drawn scenario gets another seed or other steps, so that its seed no longer replays it.
    #[doc(hidden)]
    #[must_use]
    pub fn derived(mut self) -> Self {
        if self.origin.is_drawn() {
            self.origin = Origin::Derived { trial_limit: self.origin.trial_limit() }.into();
        }
        self
    }

    /// Returns whether a run looks for steps that do nothing.
    #[must_use]
    pub const fn reports_idle_steps(&self) -> bool {
        match self.origin.0 {
            Origin::Written => true,
            Origin::Drawn(_) | Origin::Trial(_) | Origin::Derived { .. } => false,
            // The idle step is the failure that was shrunk.
            Origin::Shrunk => self.check_steps,
        }
    }
}
