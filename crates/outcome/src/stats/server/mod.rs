//! What server runs did: their faults, calls and steps.
//!
//! A pass is worth as much as its [`Activity`], and the report of a failure needs its [`ServerRun`].
//! `observer` finds both in the records.

mod activity;
mod assertions;
mod faults;
mod log;
mod observer;
#[cfg(test)]
mod tests;

pub use activity::{Activity, CallCounts};
pub use assertions::AssertionCounts;
pub use log::LogExcerpt;
pub use observer::ServerObserver;

use faults::Kind;
use seaworthy_record::record::{Response, Safeguard};
use seaworthy_scenario::Name;
use serde::Serialize;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, VirtualTime};
use std::collections::VecDeque;

/// What one server run did.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerRun {
    /// Its faults and calls.
    pub activity: Activity,
    /// The times and captions of its first [`Self::STEPS_MAX`] steps that had an effect.
    pub steps: Vec<(VirtualTime, String)>,
    /// The same for its last steps.
    pub last_steps: VecDeque<(VirtualTime, String)>,
    /// The number of all such steps.
    pub step_count: u64,
    /// What each node and client has printed since its last start.
    pub logs: SmallMap<ProcessId, LogExcerpt>,
    /// The calls that were answered by a node other than the one that their client was given.
    pub redirected: Vec<Response>,
    /// The role of each node, if its scenario has roles.
    pub roles: Vec<Name>,
    /// How its disks lost power.
    pub power_losses: PowerLosses,
    /// Its disk faults, except power losses.
    pub disk_faults: Vec<&'static str>,
    /// The sentences of its warnings about what the clients have not tested.
    pub untested: Vec<String>,
}

impl ServerRun {
    /// The most steps that are kept.
    pub const STEPS_MAX: usize = 12;

    /// Returns whether its disks may lose or change data that a healthy disk with ext4 or XFS keeps.
    #[must_use]
    pub fn has_harsh_disk(&self) -> bool {
        let of_synced_data = [Kind::LyingSync, Kind::DamagedFile, Kind::LostFile].map(Kind::name);
        self.power_losses.without_journal > 0
            || self.power_losses.leaves_zeros
            || self.power_losses.safeguard.is_some()
            || self.activity.faults.keys().any(|fault| of_synced_data.contains(&fault.as_str()))
    }
}

/// How the disks of a run lost power.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct PowerLosses {
    /// The number of times that a node lost power.
    pub count: u64,
    /// How many of those were on a disk without an ordered journal, which is harsher than ext4 and XFS.
    pub without_journal: u64,
    /// Whether one tore a write inside a sector.
    pub tears_sector: bool,
    /// Whether one left a file that has grown without its data.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub leaves_zeros: bool,
    /// Another safeguard of ext4 that would have prevented one of their losses, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub safeguard: Option<Safeguard>,
    /// Whether the liveness check caused one, on a node whose disk had failed.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub in_last_check: bool,
}
