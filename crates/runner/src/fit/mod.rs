//! Fits a scenario to the declaration of a node, or says why it cannot hold for that node.

mod options;
mod steps;

pub(crate) use steps::lacking as lacking_for;

use crate::{Run, build};
use seaworthy_node::{BUILTIN, Declaration, Difference, Feature};
use seaworthy_scenario::{End, Scenario};

/// The number of seeds, besides its own, with which a scenario is tried to see whether it depends on an option.
const TRIALS: u64 = 8;

/// Makes a scenario run on another node, and removes what that node cannot do: options, steps, learners and kinds of read.
///
/// This suits drawn scenarios. It also removes their drills, unless the node declares [`Feature::Drills`].
pub fn adapt(scenario: &mut Scenario, node: &Declaration) {
    adapt_written(scenario, node);
    if let End::Live(live) = &mut scenario.end
        && !node.has(Feature::Drills)
    {
        live.drills.clear();
    }
}

/// Does the same as [`adapt`] for a scenario that a user wrote, and keeps its drills. Ask [`skip_reason`] first.
pub fn adapt_written(scenario: &mut Scenario, node: &Declaration) {
    scenario.implementation = node.label_in_files();
    for feature in lacking(node) {
        options::remove(scenario, feature, node);
    }
    steps::retain(&mut scenario.steps, node);
}

/// Returns why a scenario cannot hold for a node, or would show nothing about it.
///
/// A scenario may set a limit that the node lacks, or leave out the empty entry that the node always appends. It is then skipped
/// only if the built-in node fails it after the same change.
#[must_use]
pub fn skip_reason(scenario: &Scenario, node: &Declaration) -> Option<String> {
    let name = node.name();
    if name == BUILTIN {
        return None;
    }
    if let Err(error) = build::mutation(&Scenario { implementation: Some(node.label()), ..scenario.clone() })
    {
        return Some(error.message);
    }
    let mut excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Difference>().ok());
    if let Some(difference) = excluded.find(|difference| node.differs(*difference)) {
        return Some(format!("{name} {difference}"));
    }
    let needed = steps::first_lacking(&scenario.steps, node)
        .or_else(|| lacking(node).find(|feature| depends_on(scenario, *feature, node)))?;
    if needed == Feature::OptionalNoop && node.differs(Difference::AlwaysNoop) {
        return Some(format!("{name} {}", Difference::AlwaysNoop));
    }
    Some(format!("{name} lacks {needed}"))
}

fn lacking(node: &Declaration) -> impl Iterator<Item = Feature> {
    Feature::ALL.iter().copied().filter(|feature| !node.has(*feature))
}

/// Whether a scenario needs the options of a feature.
fn depends_on(scenario: &Scenario, feature: Feature, node: &Declaration) -> bool {
    let with = Scenario { implementation: None, ..scenario.clone() };
    let mut without = with.clone();
    options::remove(&mut without, feature, node);
    if without == with {
        return false;
    }
    let holds =
        |scenario, seed| Run::new(scenario).seed(seed).run().is_ok_and(|run| run.verdict.as_expected());
    let mut seeds = [scenario.seed.0].into_iter().chain(1..=TRIALS);
    !options::is_tuning(feature) || seeds.any(|seed| !holds(&without, seed) && holds(&with, seed))
}
