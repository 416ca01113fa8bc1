//! Recognizes a node that never gets past a snapshot.

use crate::adapter::program::{Installs, Notebook};
use crate::observers::Cluster;
use sim_core::ProcessId;

/// How often a healed node must install one snapshot to count as stuck. A few late copies may arrive after
/// the healing.
const INSTALLS_MAX: u32 = 50;

/// Returns a node that keeps installing one snapshot. Such a loop costs seconds until the time
/// limit, and has other causes than a cluster that stands still.
pub(super) fn snapshot_loop(sim: &Cluster<'_>) -> Option<(ProcessId, Installs)> {
    sim.notebook::<Notebook>()?.installs().find(|(_, installs)| installs.count >= INSTALLS_MAX)
}
