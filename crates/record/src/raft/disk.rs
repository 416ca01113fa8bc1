//! What a node keeps on its disk: its term, its vote, its log and a snapshot.

use super::{LogState, SnapshotFacts};
use sim_core::ProcessId;
use std::sync::Arc;

/// The state on a node's disk, which survives a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct DiskState {
    /// The term.
    pub term: u64,
    /// The vote in that term.
    pub vote: Option<ProcessId>,
    /// The log.
    pub log: LogState,
    /// The snapshot.
    pub snapshot: Option<Arc<SnapshotFacts>>,
}
