//! Tries a failed step again with other declarations, to find one that makes it pass.

use super::advice::{Interface, Mistake};
use super::diagnosis::diagnose;
use super::evidence::Evidence;
use super::steps::{self, START, Step, Subject};
use seaworthy_node::{Convention, Declaration, Difference, Feature, Implementation};
use seaworthy_scenario::{Scenario, Seed};
use sim_core::order::sort_by_key;

/// The conventions that can make a step pass, each with the mistake of not declaring it. Links keep their
/// order in every step, so `OrderedTransport` cannot.
const CONVENTIONS: [(Convention, Mistake); 5] = [
    (Convention::IdsFromOne, Mistake::Ids),
    (Convention::Ticks, Mistake::Ticks),
    (Convention::BlockingStorage, Mistake::EarlyPromise),
    (Convention::FoundingEntry, Mistake::Index),
    (Convention::LateAnswers, Mistake::Unanswered),
];

/// A step must pass with this many seeds: a convention changes the timing, and could hide a mistake by luck.
const SEEDS: u64 = 3;

/// A change of a declaration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Remedy {
    Follow(Vec<(Convention, Mistake)>),
    Drop(Convention),
    Differ(Difference),
}

impl Remedy {
    /// Returns the smallest change with which a step passes.
    pub(super) fn find(step: &Step, implementation: &Implementation) -> Option<Self> {
        let node = implementation.declaration();
        // Without events, ticks would only hide the node's timers.
        let is_new = |(convention, _): &(Convention, Mistake)| {
            !node.follows(*convention) && (*convention != Convention::Ticks || step.name != START)
        };
        let mut sets = vec![Vec::new()];
        for new in CONVENTIONS.into_iter().filter(is_new) {
            sets.extend(sets.clone().into_iter().map(|set| [set, vec![new]].concat()));
        }
        sort_by_key(&mut sets, Vec::len);
        let differences =
            Difference::ALL.iter().filter(|one| !node.differs(**one)).map(|one| Self::Differ(*one));
        let dropped = Convention::ALL.iter().filter(|one| node.follows(**one)).map(|one| Self::Drop(*one));

        let passes = |remedy: &Self| {
            let changed = implementation.clone().with_declaration(remedy.applied_to(node));
            let passes = |step: &Step, seed| {
                let scenario = Scenario { seed: Seed(seed), ..step.fitted(node) };
                Evidence::gather(&scenario, &changed)
                    .is_ok_and(|evidence| diagnose(step, &evidence).is_none())
            };
            // A node that does nothing any more would pass some steps.
            let mut earlier =
                steps::all().take_while(|one| one.name != step.name && one.subject == Subject::All);
            (0..SEEDS).all(|seed| passes(step, seed)) && earlier.all(|step| passes(step, 0))
        };

        sets.into_iter().skip(1).map(Self::Follow).chain(differences).chain(dropped).find(passes)
    }

    fn applied_to(&self, node: &Declaration) -> Declaration {
        let follows = |convention: &Convention| match self {
            Self::Follow(added) if added.iter().any(|(added, _)| added == convention) => true,
            _ => node.follows(*convention) && *self != Self::Drop(*convention),
        };
        Declaration::new(node.name(), node.version())
            .with_features(Feature::ALL.iter().copied().filter(|one| node.has(*one)))
            .with_differences(
                Difference::ALL
                    .iter()
                    .copied()
                    .filter(|one| node.differs(*one) || *self == Self::Differ(*one)),
            )
            .with_conventions(Convention::ALL.iter().copied().filter(follows))
    }

    /// Returns the mistakes that the remedy shows. `found` is the one that the run itself points to.
    pub(super) fn mistakes(&self, found: Mistake) -> Vec<Mistake> {
        match self {
            // That advice names the convention too, and fits the observation better.
            Self::Follow(added) if found == Mistake::EarlyCommit && added.len() == 1 => vec![found],
            Self::Follow(added) => added.iter().map(|(_, mistake)| *mistake).collect(),
            Self::Drop(_) => vec![Mistake::ConventionIgnored],
            Self::Differ(Difference::OwnTimers) if found == Mistake::CampaignIgnored => vec![found],
            Self::Differ(_) => vec![Mistake::Difference],
        }
    }

    pub(super) fn sentence(&self, interface: Interface) -> String {
        let spell = |convention: &Convention| interface.spell("Convention", convention.name());
        let change = match self {
            Self::Follow(added) => {
                format!(
                    "declares {}",
                    added.iter().map(|(one, _)| spell(one)).collect::<Vec<_>>().join(" and ")
                )
            }
            Self::Drop(convention) => format!("does not declare {}", spell(convention)),
            Self::Differ(difference) => {
                format!("declares {}", interface.spell("Difference", difference.name()))
            }
        };
        format!("The step passes if the node {change}.")
    }
}
