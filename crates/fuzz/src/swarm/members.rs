//! Draws the initial configuration, configuration changes and leadership transfers.

use super::{MS, work};
use crate::random_node;
use crate::shares::weighted;
use crate::timeline::Timeline;
use seaworthy_scenario::{
    Answer, Change, InitialMembers, LeaveJoint, MemberChange, MemberChanges, Nodes, Propose, Step, Target,
    Transfer, Transition,
};
use sim_core::order::sort;
use sim_core::{RandomStream, Span};

/// Makes the change of one node.
type ChangeOf = fn(Target) -> MemberChange;

/// The changes of one node, each with its weight. Additions of voters and removals weigh the same, so that
/// clusters both grow and shrink. A new learner changes no quorum, and weighs less.
const CHANGES: [(ChangeOf, u32); 3] =
    [(MemberChange::AddVoter, 3), (MemberChange::AddLearner, 2), (MemberChange::Remove, 3)];

/// Draws voters and learners. The other nodes can be added later. Returns `None` if all nodes are voters.
pub(crate) fn initial(stream: &mut RandomStream, nodes: u16) -> Option<InitialMembers> {
    if nodes < 2 || stream.coin() {
        return None;
    }
    let mut order: Vec<u16> = (0..nodes).collect();
    stream.shuffle(&mut order);
    let count = usize::try_from(stream.between(1, u64::from(nodes))).unwrap_or(1);
    let mut voters = order.split_off(order.len() - count);

    let mut learners = Vec::new();
    for node in order {
        if stream.one_in(3) {
            learners.push(node);
        }
    }

    sort(&mut voters);
    sort(&mut learners);
    Some(InitialMembers { voters, learners })
}

/// Adds configuration changes, each after a command: a leader that has committed nothing rejects them.
pub(crate) fn changes(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for number in 1..=stream.between(1, 6) {
        let before = stream.span(MS(150), horizon);
        let at = before.plus(MS(stream.between(0, 60)));
        work::on_leader(timeline, before, Step::Propose(Propose::to_leader(format!("change{number}"))));

        let mut changed: Vec<u16> = (0..nodes).collect();
        stream.shuffle(&mut changed);
        let several = if stream.coin() { 1 } else { stream.between(1, 3) };
        changed.truncate(usize::try_from(several).unwrap_or(1));

        let mut list = Vec::new();
        for node in changed {
            let change = weighted(stream, CHANGES);
            list.push(change(Target::node(node)));
        }

        let transition = *stream.pick(&[Transition::Auto, Transition::Implicit, Transition::Explicit]);
        let change = Change { transition, ..Change::of_leader(MemberChanges(list)) };
        work::on_leader(timeline, at, Step::Change(change));
        if transition == Transition::Explicit && !stream.one_in(4) {
            let leave = LeaveJoint { to: Target::Leader, expect: Answer::Any };
            work::on_leader(timeline, at.plus(MS(stream.between(20, 400))), Step::LeaveJoint(leave));
        }
    }
}

/// Adds leadership transfers, and makes followers forget their leader.
pub(crate) fn transfers(timeline: &mut Timeline, stream: &mut RandomStream, nodes: u16, horizon: Span) {
    for _ in 0..stream.between(1, 4) {
        let at = stream.span(MS(150), horizon);
        let node = Target::node(random_node(stream, nodes));
        let transfer = Transfer { from: Target::Leader, to: node.clone(), expect: Answer::Any };
        if stream.one_in(3) {
            work::on_follower(timeline, at, &node, Step::ForgetLeader(Nodes { nodes: node.clone() }));
        } else {
            work::on_leader(timeline, at, Step::Transfer(transfer));
        }
    }
}
