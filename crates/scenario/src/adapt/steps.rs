//! What each step needs of a node.

use crate::adapt::blocks::for_each_block;
use crate::adapt::{abilities, servers};
use crate::{
    Call, Change, Fate, MemberChange, Name, Pin, Predicate, Read, ReadKind, RestartWith, Scenario, Step,
    Transition,
};
use seaworthy_node::{
    Convention, Declaration, Difference, Feature, Program, Storage, Transition as NodeTransition,
};

/// Why a node cannot do something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
    Feature(Feature),
    /// It cannot stall.
    Threads,
    /// Another of its abilities rules it out: it does this.
    Ability(&'static str),
    /// It does this.
    Other(&'static str),
}

impl Lack {
    /// Returns the sentence about a node.
    pub(crate) fn in_words(self, node: &Declaration) -> String {
        let name = node.name();
        match self {
            Self::Feature(Feature::OptionalNoop) if node.differs(Difference::AlwaysNoop) => {
                format!("{name} {}", Difference::AlwaysNoop)
            }
            Self::Feature(feature) => format!("{name} lacks {feature}"),
            Self::Threads => format!("{name} is not a Go program or a server, and has no threads to stall"),
            Self::Ability(does) if node.server().is_some() => {
                format!("{name} is a server, which {does}")
            }
            Self::Ability(does) if node.abilities().has_inferred_records => {
                format!("{name} is a Go program, which {does}")
            }
            Self::Ability(does) | Self::Other(does) => format!("{name} {does}"),
        }
    }
}

/// Returns whether a node can execute a step itself, whatever the steps inside it are.
#[must_use]
pub fn can_do(step: &Step, node: &Declaration) -> bool {
    lacking(step, node).is_none()
}

/// Returns why a node cannot execute a step itself, whatever the steps inside it are.
#[must_use]
pub fn refusal(step: &Step, node: &Declaration) -> Option<String> {
    lacking(step, node).map(|lack| lack.in_words(node))
}

/// Returns why a node cannot execute a step, or one inside it.
#[must_use]
pub fn deep_refusal(step: &Step, node: &Declaration) -> Option<String> {
    first_lacking(core::slice::from_ref(step), node).map(|lack| lack.in_words(node))
}

/// Returns why a node cannot do the step itself.
fn lacking(step: &Step, node: &Declaration) -> Option<Lack> {
    if let Some(does) = node.server().and_then(|offer| servers::against_step(step, offer)) {
        return Some(Lack::Ability(does));
    }

    let by_ability = match step {
        Step::Stall(_) | Step::StallRandomly(_) | Step::ReleaseThreads(_) if !node.abilities().can_stall => {
            Some(Lack::Threads)
        }
        Step::Stall(stall) if stall.site.is_some() && !node.server().is_some_and(|it| it.stalls_at_sites) => {
            Some(Lack::Other("is no native server, which a `stall` at a `site` needs: use `before` and `at`"))
        }
        _ => abilities::against_step(step, node).map(Lack::Ability),
    };
    let other = match step {
        Step::RestartWith(restart) if restart.version.is_some() && node.previous().is_none() => {
            Some(Lack::Other("has no previous version"))
        }
        Step::RestartWith(RestartWith { settings: Some(_), .. }) if node.settings().is_empty() => {
            Some(Lack::Other("has no settings of its own"))
        }
        Step::RestartWith(RestartWith { settings: Some(settings), .. })
            if node.server().is_none() && settings.contains_key(Program::REAL_PARTS.0) =>
        {
            Some(Lack::Other("cannot change its parts during a run"))
        }
        Step::Administer(administer) if node.server().is_none() => {
            lacking_operation(&administer.operation, node)
        }
        Step::AwaitService(_) if node.server().is_none() => Some(Lack::Other("is not a server")),
        Step::Provoke(chain) => chain.administer.iter().find_map(|name| lacking_operation(name, node)),
        Step::ResetConnections(_) if !node.abilities().has_sockets => {
            Some(Lack::Other("has no TCP connections"))
        }
        Step::SetClock(set) if set.wall.is_some() && node.server().is_none() => {
            Some(Lack::Other("is not a server, and has only one clock"))
        }
        Step::Redirect(_) if node.follows(Convention::OrderedTransport) => {
            Some(Lack::Other("has an ordered transport"))
        }
        _ if step.site().is_some() && node.abilities().storage != Storage::OwnFiles => {
            Some(Lack::Other("has no files of its own, which a `site` needs"))
        }
        _ if step.predicate().is_some_and(reads_lines) && !node.abilities().can_stall => {
            Some(Lack::Other("is not a Go program or a server, which `printed` needs"))
        }
        _ => None,
    };
    lacking_feature(step, node).map(Lack::Feature).or(by_ability).or(other)
}

/// Returns whether a predicate, or a part of it, looks at the lines that nodes print.
#[must_use]
pub fn reads_lines(predicate: &Predicate) -> bool {
    matches!(predicate, Predicate::Printed(_)) || predicate.parts().iter().any(reads_lines)
}

fn lacking_operation(name: &Name, node: &Declaration) -> Option<Lack> {
    if node.operations().is_empty() {
        return Some(Lack::Other("has no administrative operations"));
    }
    node.operations()
        .iter()
        .all(|own| own != name.as_str())
        .then_some(Lack::Other("has no such operation: `nodes` lists its own"))
}

fn lacking_feature(step: &Step, node: &Declaration) -> Option<Feature> {
    let needed: &[Feature] = match step {
        Step::Transfer(_) | Step::HandOver(_) => &[Feature::Transfer],
        Step::Replace(_) => &[Feature::ConfigurationChanges],
        Step::ForceNewCluster(_) => &[Feature::ConfigurationChanges, Feature::Snapshots],
        Step::ForgetLeader(_) if node.keeps_own_timers() => &[],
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

/// Returns why a node cannot do one of these steps, or one inside them.
pub(crate) fn first_lacking(steps: &[Step], node: &Declaration) -> Option<Lack> {
    let inside = |step: &Step| step.blocks().into_iter().find_map(|steps| first_lacking(steps, node));
    steps.iter().find_map(|step| lacking(step, node).or_else(|| inside(step)))
}

/// Whether a scenario duplicates a certain message, or lets others overtake it. Shares of random faults do
/// not count: most scenarios that set them are about something else.
pub(crate) fn needs_disorder(scenario: &Scenario) -> bool {
    fn is_overtaken(pin: &Pin) -> bool {
        let Pin::Message(pin) = pin else { return false };
        pin.nth.or(pin.count).is_some() && matches!(pin.fate, Fate::Latency(_))
    }
    fn any(steps: &[Step]) -> bool {
        steps.iter().any(|step| match step {
            Step::DuplicatePending(_) | Step::Shuffle(_) | Step::HoldPending(_) => true,
            Step::DeliverOne(one) => one.copy || one.nth.is_some(),
            Step::Pin(pin) => is_overtaken(pin),
            _ => step.blocks().into_iter().any(any),
        })
    }
    scenario.pins.iter().any(is_overtaken) || any(&scenario.steps)
}

/// Removes the steps that the node cannot do.
pub(crate) fn retain(steps: &mut Vec<Step>, node: &Declaration) {
    let mut removed = None;
    steps.retain_mut(|step| {
        for_each_block(step, |steps| retain(steps, node));
        if let Step::Provoke(chain) = step {
            chain.administer.retain(|name| lacking_operation(name, node).is_none());
        }
        let Some(lack) = lacking(step, node) else { return true };
        removed = Some((lack, step.verb()));
        false
    });
    // A loop or a condition without steps would be invalid.
    if steps.is_empty()
        && let Some((lack, verb)) = removed
    {
        steps.push(Step::Note(match lack {
            Lack::Feature(feature) => format!("left out: {feature}"),
            Lack::Threads | Lack::Ability(_) | Lack::Other(_) => format!("left out: `{verb}`"),
        }));
    }
}
