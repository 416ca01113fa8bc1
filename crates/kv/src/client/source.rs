//! The source of a client's operations: a workload or scripts.
//!
//! Must not know how operations are performed.

use crate::client::last_seen::LastSeen;
use crate::wire::Script;
use crate::workload::Workload;
use std::collections::{BTreeSet, VecDeque};

/// Where a client's operations come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// A workload, from which operations are drawn.
    Drawn(WorkloadShare),
    /// Scripts from the host.
    Scripted {
        /// The waiting scripts, oldest first.
        queue: VecDeque<Script>,
        /// See [`ScriptOptions::doubles`](crate::ScriptOptions::doubles).
        doubles: bool,
    },
}

/// A client's part of a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct WorkloadShare {
    pub(super) workload: Workload,
    /// The numbers of the omitted operations.
    pub(super) omitted: BTreeSet<u64>,
    pub(super) last_seen: LastSeen,
}

impl WorkloadShare {
    /// Returns the number of the next operation after `number`; `None` after the last.
    pub(super) fn after(&self, number: u64) -> Option<u64> {
        let last = u64::from(self.workload.operations);
        (number + 1..=last).find(|number| !self.omitted.contains(number))
    }
}
