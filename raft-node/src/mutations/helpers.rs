//! Functions that several injected bugs use.

use crate::membership::quorum::majority;
use crate::node::RaftNode;
use crate::progress::Progress;
use crate::role::Role;
use crate::types::NodeId;

/// Runs a rule without the bug, so that a hook can call the rule that it replaces.
pub(super) fn correctly(node: &mut RaftNode, rule: impl FnOnce(&mut RaftNode)) {
    let bug = node.options.mutation.take();
    rule(node);
    node.options.mutation = bug;
}

/// Returns a value for each member that `counts`; nothing if the node does not lead.
pub(super) fn values<T>(
    node: &RaftNode,
    counts: impl Fn(NodeId) -> bool,
    value: impl Fn(&Progress) -> T,
) -> Vec<T> {
    let Role::Leader(leader) = &node.role else { return Vec::new() };
    let members = node.members.ids().iter().zip(&leader.progress);
    members.filter(|(id, _)| counts(**id)).map(|(_, progress)| value(progress)).collect()
}

/// Returns the largest value that enough of `values` reach to make a majority of `voters`.
pub(super) fn reached<T: Ord>(mut values: Vec<T>, voters: usize) -> Option<T> {
    values.sort_unstable();
    values.into_iter().nth_back(majority(voters) - 1)
}
