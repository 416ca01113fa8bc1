//! Fresh bugs in leases.

use super::{Rules, correctly};
use crate::node::RaftNode;
use crate::role::{Leader, Role};
use crate::types::LocalTime;

pub(super) struct LeaseSurvivesClockGoingBack;

impl Rules for LeaseSurvivesClockGoingBack {
    fn clock_went_back(&self, node: &mut RaftNode, now: LocalTime) -> Option<()> {
        let Role::Leader(leader) = &node.role else { return None };
        let start = leader.lease_start;
        correctly(node, |node| node.clock_went_back(now));
        if let Role::Leader(leader) = &mut node.role {
            leader.lease_start = start;
        }
        Some(())
    }
}

pub(super) struct RestartEndsLeasePromise;

impl Rules for RestartEndsLeasePromise {
    fn finish_boot(&self, node: &mut RaftNode) -> Option<()> {
        node.leader_heard_at = None;
        None
    }
}

pub(super) struct LateTransferBreaksLease;

impl Rules for LateTransferBreaksLease {
    fn wait_for_predecessor(&self, _: &RaftNode) -> Option<()> {
        Some(())
    }
}

pub(super) struct LeaseIgnoresDrift;

impl Rules for LeaseIgnoresDrift {
    fn has_lease(&self, node: &RaftNode, leader: &Leader) -> Option<bool> {
        Some(
            leader.may_use_lease()
                && node.now.since(leader.lease_start?) < node.options.election_timeout_ns.0,
        )
    }
}
