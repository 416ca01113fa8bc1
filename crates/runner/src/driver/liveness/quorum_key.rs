//! The key of the draw that chooses the quorum which the liveness check heals.
//!
//! Capsules replay this draw, so its key is independent of the file format.

use core::ops::Not;
use seaworthy_scenario::{Core, Drill, Live};
use sim_core::Span;

/// What a liveness check asks for, except the fields that shrinking may reset.
#[derive(serde::Serialize)]
pub(super) struct QuorumKey<'a> {
    core: Core,
    #[serde(skip_serializing_if = "Option::is_none")]
    within: Option<Span>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stable_for: Option<Span>,
    #[serde(skip_serializing_if = "Not::not")]
    brief: bool,
    #[serde(skip_serializing_if = "Not::not")]
    sustained: bool,
    #[serde(skip_serializing_if = "<[Drill]>::is_empty")]
    drills: &'a [Drill],
}

impl<'a> QuorumKey<'a> {
    pub(super) fn of(live: &'a Live) -> Self {
        let Live { core, within, stable_for, brief, sustained, ref drills, .. } = *live;
        Self { core, within, stable_for, brief, sustained, drills }
    }
}
