//! The properties that are checked.

use core::fmt;
use core::str::FromStr;
use serde::{Deserialize, Serialize};

macro_rules! define {
    ($($property:ident, $name:literal, [$($module:ident)?], $rule:literal;)*) => {
        /// A property of a run.
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        #[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
        #[serde(rename_all = "snake_case")]
        pub enum Property {
            $(#[doc = $rule] $property,)*
        }

        impl Property {
            /// Every property, in the order of reports.
            pub const ALL: &[Self] = &[$(Self::$property,)*];

            /// Returns what the property demands, with its source.
            #[must_use]
            pub const fn rule(self) -> &'static str {
                match self {
                    $(Self::$property => $rule,)*
                }
            }

            /// Returns the name in scenario files, traces and reports.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$property => $name,)*
                }
            }
        }
    };
}
// The table is next to the oracles.
crate::oracles::properties!(define);

impl Property {
    /// The properties about service: a cluster that breaks them is safe, but stalls or wastes.
    pub const SERVICE: [Self; 7] = [
        Self::Availability,
        Self::LeaderStability,
        Self::CatchUp,
        Self::PlannedChange,
        Self::BoundedState,
        Self::ResendLimit,
        Self::InFlightLimit,
    ];

    /// The properties that are checked only for opaque servers, through their clients.
    pub const OUTSIDE: [Self; 2] = [Self::StreamConsistency, Self::ReplicaConsistency];

    /// Returns whether the check needs to see roles, terms, logs or messages.
    #[must_use]
    pub fn is_inner(self) -> bool {
        !Self::OUTSIDE.contains(&self)
            && !matches!(self, Self::Linearizability | Self::NoPanic | Self::Convergence | Self::Expectation)
    }

    /// Returns whether the liveness check or a drill checks the property, after the last step of a scenario.
    #[must_use]
    pub const fn needs_live_end(self) -> bool {
        matches!(
            self,
            Self::Convergence
                | Self::Availability
                | Self::LeaderStability
                | Self::CatchUp
                | Self::PlannedChange
                | Self::BoundedState
                | Self::ReplicaConsistency
        )
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Property {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL
            .iter()
            .find(|property| property.name() == text)
            .copied()
            .ok_or_else(|| format!("there is no property `{text}`"))
    }
}
