//! The features that each step needs.

use seaworthy_node::{Declaration, Feature, Transition as NodeTransition};
use seaworthy_scenario::{Call, Change, MemberChange, Read, ReadKind, Step, Transition};

/// Returns a feature that the step itself needs and the node lacks.
pub(crate) fn lacking(step: &Step, node: &Declaration) -> Option<Feature> {
    let needed: &[Feature] = match step {
        Step::Transfer(_) => &[Feature::Transfer],
        Step::ForgetLeader(_) => &[Feature::ForgetLeader],
        Step::ReportUnreachable(_) => &[Feature::ReportUnreachable],
        Step::Snapshot(_) | Step::Compact(_) => &[Feature::Snapshots],
        Step::SendSnapshot(_) => &[Feature::Snapshots, Feature::SendSnapshot],
        Step::LeaveJoint(_) => return node.lacks_for_change(0, NodeTransition::Auto, false),
        Step::Change(change) => return lacking_for_change(change, node),
        Step::Read(Read { kind, .. }) | Step::Call(Call { kind: Some(kind), .. }) => match kind {
            ReadKind::ReadIndex | ReadKind::Lease => &[Feature::Reads],
            ReadKind::Follower => &[Feature::Reads, Feature::FollowerReads],
            ReadKind::Local => &[],
        },
        _ => &[],
    };
    needed.iter().copied().find(|feature| !node.has(*feature))
}

fn lacking_for_change(Change { changes, transition, .. }: &Change, node: &Declaration) -> Option<Feature> {
    let count: usize =
        changes.0.iter().map(|change| change.nodes().literal().map_or(1, |nodes| nodes.len())).sum();
    let transition = match transition {
        Transition::Auto => NodeTransition::Auto,
        Transition::Implicit => NodeTransition::Implicit,
        Transition::Explicit => NodeTransition::Explicit,
    };
    let adds_learner = changes.0.iter().any(|change| matches!(change, MemberChange::AddLearner(_)));
    node.lacks_for_change(count, transition, adds_learner)
}

/// Returns the first feature that any of these steps, or one inside them, needs and the node lacks.
pub(super) fn first_lacking(steps: &[Step], node: &Declaration) -> Option<Feature> {
    let inside = |step: &Step| step.blocks().into_iter().find_map(|steps| first_lacking(steps, node));
    steps.iter().find_map(|step| lacking(step, node).or_else(|| inside(step)))
}

/// Removes the steps that the node cannot do.
pub(super) fn retain(steps: &mut Vec<Step>, node: &Declaration) {
    let mut removed = None;
    steps.retain_mut(|step| {
        match step {
            Step::Repeat(repeat) => retain(&mut repeat.steps, node),
            Step::Choose(branches) => branches.iter_mut().for_each(|branch| retain(&mut branch.steps, node)),
            Step::If(condition) => {
                retain(&mut condition.then, node);
                retain(&mut condition.otherwise, node);
            }
            _ => {}
        }
        lacking(step, node).inspect(|feature| removed = Some(*feature)).is_none()
    });
    // A loop or a condition without steps would be invalid.
    if let Some(feature) = removed.filter(|_| steps.is_empty()) {
        steps.push(Step::Note(format!("left out: {feature}")));
    }
}
