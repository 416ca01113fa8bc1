//! Decides what a node may have removed from its memory without a report.
//!
//! A follower may drop conflicting entries at once, and overwrite its disk only with its next append. If its
//! log is inferred from its writes, the cluster state still has these entries.

use super::Seen;
use seaworthy_record::record::Members;
use sim_core::ProcessId;

/// Returns whether a leader may have made a node drop its entry at `index`: another node led a term after
/// that of the entry, and before the entry was committed.
pub(super) fn may_be_gone(process: ProcessId, index: u64, seen: Seen<'_>) -> bool {
    let cluster = seen.cluster();
    let committed = seen.committed_log();
    let Some(node) = cluster.node(process) else { return false };
    let Some(entry) = node.log.get(index) else { return false };
    let committed_in = committed.covers(&node.log, index).then(|| committed.committed_in(index).unwrap_or(0));
    let mut terms = cluster.winners_after(entry.term).take_while(|(term, _)| *term <= node.term);
    terms.any(|(term, winner)| winner != process && committed_in.is_none_or(|then| term < then))
}

/// Returns whether `holds` is true of a configuration that a node returns to if such entries are gone.
pub(super) fn may_use(process: ProcessId, seen: Seen<'_>, holds: impl Fn(&Members) -> bool) -> bool {
    let Some(log) = seen.cluster().node(process).map(|node| &node.log) else { return false };
    let latest_first = || seen.committed_log().configurations_in(log, log.base());
    let previous =
        latest_first().skip(1).map(|(_, members)| members).chain(seen.committed_log().members_at(log.base()));
    let removable = latest_first().take_while(|(index, _)| may_be_gone(process, *index, seen));
    removable.zip(previous).any(|(_, members)| holds(members))
}
