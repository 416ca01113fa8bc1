//! Wrong versions of the rules that matter when an operator stops or moves a node.

use crate::node::RaftNode;
use crate::role::{Role, Transfer};
use crate::step::Outputs;
use crate::types::NodeId;

/// Starts a transfer to the voter with the highest next index.
pub(super) fn hand_over_by_next_index(
    node: &mut RaftNode,
    among: &[NodeId],
    out: &mut Outputs,
) -> Option<()> {
    let Role::Leader(leader) = &mut node.role else { return None };
    let voters = node.members.other_voters(node.id).filter(|voter| among.contains(voter));
    let to = voters.max_by_key(|voter| node.members.position(*voter).map(|at| leader.progress[at].next))?;
    leader.transfer = Some(Transfer { to, deadline: node.now.after(node.options.election_timeout_ns.1) });
    node.hand_over_if_caught_up(to, out);
    Some(())
}

/// Counts the vote of a node that is no member, in the place of a voter that has not answered.
pub(super) fn count_stranger(node: &mut RaftNode, out: &mut Outputs) -> Option<()> {
    let Role::Candidate(candidate) = &node.role else { return None };
    let mut answered = candidate.poll.answered;
    let is_silent = |voter: &NodeId| node.members.position(*voter).is_some_and(|at| answered.insert(at));
    let voter = node.members.other_voters(node.id).find(is_silent)?;
    node.on_vote_response(voter, node.hard_state.term, true, out);
    Some(())
}
