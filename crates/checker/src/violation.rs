//! The properties that are checked, and the violations that are reported.

use core::fmt;
use core::str::FromStr;
use serde::{Deserialize, Serialize};
use sim_core::{ProcessId, Stamp, VirtualTime};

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

/// A violation of a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Violation {
    /// The property.
    pub property: Property,
    /// The number of the record that broke it.
    pub record: u64,
    /// The time of that record, in nanoseconds.
    pub at: VirtualTime,
    /// The node that broke it, if it was a single node.
    pub node: Option<ProcessId>,
    /// What is wrong, in a sentence: "two leaders in term 7: 1 (since 3.990s) and 3".
    pub what: String,
    /// The cause, in a sentence, if the checker knows it: "3 voted twice in term 7".
    pub cause: Option<String>,
}

/// A violation without the details that differ between runs: the property, and the text without numbers and names. Failures with
/// the same signature most likely have the same cause.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Signature(String);

impl Signature {
    /// Returns the signature as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Replaces every word with a digit (`12`, `1.5ms`, `fb61`), `none`, and lists of them by `#`, and quoted text by `""`.
fn without_numbers(text: &str) -> String {
    let mut plain = String::new();
    for (place, part) in text.split('"').enumerate() {
        if place > 0 {
            plain.push('"');
        }
        // Every second part is quoted.
        if place % 2 == 1 {
            continue;
        }
        for word in part.split_inclusive(|c: char| !(c.is_ascii_alphanumeric() || c == '.')) {
            let end = word.find(|c: char| !(c.is_ascii_alphanumeric() || c == '.')).unwrap_or(word.len());
            let (letters, rest) = word.split_at(end);
            // `none` is an empty list of nodes.
            let varies = letters.bytes().any(|b| b.is_ascii_digit()) || letters == "none";
            plain.push_str(if varies { "#" } else { letters });
            plain.push_str(rest);
        }
    }
    for (list, one) in [("#, #", "#"), ("# and #", "#"), ("#,#", "#"), ("##", "#")] {
        while plain.contains(list) {
            plain = plain.replace(list, one);
        }
    }
    plain
}

impl Violation {
    /// Returns the violation without the details that differ between runs.
    #[must_use]
    pub fn signature(&self) -> Signature {
        let Self { property, what, cause, .. } = self;
        let what = match property {
            // The operations differ in every run.
            Property::Linearizability => return Signature(property.to_string()),
            // The nodes that prevent progress differ; what the cluster failed to do is the same.
            Property::Convergence => what.split(" within ").next().unwrap_or(what),
            _ => what,
        };
        let mut text = format!("{property}: {}", without_numbers(what));
        if let Some(cause) = cause {
            text = format!("{text} ({})", without_numbers(cause));
        }
        Signature(text)
    }

    /// Returns the first line of the text, without control characters.
    #[must_use]
    pub fn first_line(&self) -> String {
        let line = self.what.lines().next().unwrap_or_default();
        line.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
    }

    /// Creates a violation at `stamp`, without a cause.
    #[must_use]
    pub fn new(property: Property, stamp: Stamp, node: Option<ProcessId>, what: String) -> Self {
        Self { property, record: stamp.number, at: stamp.at, node, what, cause: None }
    }
}
