//! Versions of the rules that are safe, but stall or waste.

use super::Mutation;
use super::helpers::values;
use crate::membership::quorum::majority;
use crate::node::RaftNode;
use crate::node::replicate::{Content, Sender};
use crate::progress::{InFlightMax, Progress, ProgressState};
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
    pub(crate) fn entries_for_followers(self, node: &RaftNode) -> Option<u64> {
        match self {
            Self::CompactsDuringSnapshot => Some(0),
            Self::DeadFollowerBlocksCompaction => {
                let slowest =
                    values(node, |id| id != node.id, |progress| progress.matched).into_iter().min()?;
                Some(node.snapshot.as_ref()?.index.0.saturating_sub(slowest.0))
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn leave(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        if self == Self::LeavesWithoutSuccessor {
            node.step_down_for(None, out);
            return Some(());
        }
        None
    }

    #[cold]
    pub(crate) fn is_backlogged(self, _: &RaftNode) -> Option<bool> {
        (self == Self::NoBackPressure).then_some(false)
    }

    #[cold]
    pub(crate) fn on_heartbeat_timeout(self, node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
        let longest = node.options.election_timeout_ns.1;

        match (self, &mut node.role) {
            (Self::ProbeWithEveryHeartbeat, Role::Leader(leader)) => {
                let probed =
                    leader.progress.iter_mut().filter(|progress| progress.state == ProgressState::Probe);
                for progress in probed {
                    progress.probe_at(progress.next);
                }
                node.broadcast(out, |progress| {
                    (progress.state == ProgressState::Probe).then_some(Content::Entries)
                });
                None
            }
            (Self::HeartbeatFreesWindow, Role::Leader(leader)) => {
                let max = InFlightMax {
                    messages: node.options.in_flight_messages_max,
                    bytes: node.options.in_flight_bytes_max,
                };
                let last = node.log.last_index();
                let lacks =
                    |progress: &Progress| progress.state == ProgressState::Replicate && progress.next <= last;

                let full =
                    leader.progress.iter_mut().filter(|progress| lacks(progress) && !progress.has_room(max));
                let mut has_freed = false;
                for progress in full {
                    progress.forget_oldest_message();
                    has_freed = true;
                }
                if has_freed {
                    node.broadcast(out, |progress| lacks(progress).then_some(Content::Entries));
                }
                None
            }
            (Self::TransferDeadlineRenewed, Role::Leader(leader)) => {
                leader.transfer.as_mut()?.deadline = node.now.after(longest);
                None
            }
            (Self::CheckQuorumNeedsLearners, _) => {
                let heard =
                    values(node, |id| id != node.id, |progress| node.now.since(progress.heard_at) <= longest);
                let active = 1 + heard.into_iter().filter(|is_heard| *is_heard).count();
                if node.options.check_quorum && active < majority(node.members.len()) {
                    node.become_follower(None, out);
                    return Some(());
                }
                None
            }
            _ => None,
        }
    }

    #[cold]
    pub(crate) fn in_flight_max(self, _: &Sender<'_>) -> Option<InFlightMax> {
        (self == Self::InFlightNotCounted).then_some(InFlightMax { messages: 0, bytes: 0 })
    }
}
