//! Versions of the rules that are safe, but stall or waste.

use super::Mutation;
use crate::node::RaftNode;
use crate::node::replicate::{Content, Sender};
use crate::progress::{InFlightMax, ProgressState};
use crate::role::Role;
use crate::step::Outputs;

impl Mutation {
    #[cold]
    pub(crate) fn append_noop_for_reads(self, _: &RaftNode) -> Option<()> {
        // The second bug does not wait for an entry, so it needs none.
        matches!(self, Self::ReadWaitsForWrite | Self::ReadBeforeOwnCommit).then_some(())
    }

    #[cold]
    pub(crate) fn is_term_durable(self, _: &RaftNode) -> Option<bool> {
        (self == Self::HeartbeatWaitsForDisk).then_some(false)
    }

    #[cold]
    pub(crate) fn entries_for_followers(self, _: &RaftNode) -> Option<u64> {
        (self == Self::CompactsDuringSnapshot).then_some(0)
    }

    #[cold]
    pub(crate) fn leave(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        (self == Self::LeavesWithoutSuccessor).then(|| node.step_down_for(None, out))
    }

    #[cold]
    pub(crate) fn is_backlogged(self, _: &RaftNode) -> Option<bool> {
        (self == Self::NoBackPressure).then_some(false)
    }

    #[cold]
    pub(crate) fn on_heartbeat_timeout(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        fresh_hook!(self.on_heartbeat_timeout(node, out));
        if self == Self::ProbeWithEveryHeartbeat
            && let Role::Leader(leader) = &mut node.role
        {
            let probed = leader.progress.iter_mut().filter(|progress| progress.state == ProgressState::Probe);
            probed.for_each(|progress| progress.probe_at(progress.next));
            node.broadcast(out, |progress| {
                (progress.state == ProgressState::Probe).then_some(Content::Entries)
            });
        }
        None
    }

    #[cold]
    pub(crate) fn in_flight_max(self, _: &Sender<'_>) -> Option<InFlightMax> {
        (self == Self::InFlightNotCounted).then_some(InFlightMax { messages: 0, bytes: 0 })
    }
}
