//! Local clocks: their initial rate and offset, and the step that changes them.

use crate::signed::{Drift, Jump};
use crate::target::Target;
use serde::{Deserialize, Serialize};
use sim_core::{Ratio, Span};

/// An alternating rate: faster than true time by `amplitude` for the first half of each period, slower by as
/// much for the second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Periodic {
    /// The deviation in both directions, at most 50%.
    pub amplitude: Ratio,
    /// The length of a fast and a slow half together.
    pub period: Span,
}

/// The clock of one node, which also drives its timers. At least one field is required. `drift` and
/// `periodic` cannot be combined.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ClockOptions {
    /// How much faster than true time it runs, from -50% (slower) to 50%.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drift: Option<Drift>,
    /// An alternating rate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub periodic: Option<Periodic>,
    /// The time that the clock shows when the run starts. Default 0ns.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<Span>,
}

/// Changes the rate of clocks, or makes them jump. At least one change is required. `drift` and `periodic`
/// cannot be combined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SetClock {
    /// The nodes.
    pub nodes: Target,
    /// How much faster than true time they run from now on, from -50% (slower) to 50%.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drift: Option<Drift>,
    /// An alternating rate, from now on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub periodic: Option<Periodic>,
    /// How far they jump now, forwards or backwards, but not below 0. Running timers are not affected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<Jump>,
    /// How far the time of day on a server is off from now on, ahead or behind, as after an NTP step. Its
    /// monotonic clock and its running timers are not affected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wall: Option<Jump>,
}
