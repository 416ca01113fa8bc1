//! Fits a scenario to the declaration of a node, or says why it cannot hold for that node.

mod options;
mod steps;

pub(crate) use steps::lacking as lacking_for;

use crate::{Run, build};
use seaworthy_node::{BUILTIN, Convention, Declaration, Difference, Feature};
use seaworthy_scenario::{End, Expect, Scenario};
use seaworthy_text::escaped;

/// The number of seeds, besides its own, with which a scenario is tried to see whether it depends on an option.
const TRIALS: u64 = 8;

/// Makes a scenario run on another node, and removes what that node cannot do: options, steps, learners and kinds of read.
///
/// This suits drawn scenarios. It also removes their drills, unless the node declares [`Feature::Drills`].
pub fn adapt(scenario: &mut Scenario, node: &Declaration) {
    remove_lacking(scenario, node);
    if let End::Live(live) = &mut scenario.end
        && !node.has(Feature::Drills)
    {
        live.drills.clear();
    }
}

/// Does the same as [`adapt`] for a scenario that a user wrote, and keeps its drills. Ask [`skip_reason`] first.
///
/// A scenario that demonstrates an injected bug of the built-in node loses that bug, and must then pass.
pub fn adapt_written(scenario: &mut Scenario, node: &Declaration) {
    if let Some(fixed) = without_builtin_bug(scenario, node) {
        *scenario = fixed;
    }
    remove_lacking(scenario, node);
}

fn remove_lacking(scenario: &mut Scenario, node: &Declaration) {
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
    if let Some(why) = &scenario.builtin_only {
        return Some(format!("only for the built-in node: {}", escaped(why)));
    }
    let fixed = without_builtin_bug(scenario, node).filter(|fixed| holds(&on_builtin(fixed), fixed.seed.0));
    let scenario = fixed.as_ref().unwrap_or(scenario);
    if let Some(reason) = lacks_bug(scenario, node) {
        return Some(reason);
    }
    let mut excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Difference>().ok());
    if let Some(difference) = excluded.find(|difference| node.differs(*difference)) {
        return Some(format!("{name} {difference}"));
    }
    let excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Convention>().ok());
    // What was drawn or shrunk for this node has run on its transport.
    let is_for_it = scenario.implementation.as_ref().is_some_and(|own| own.split('@').next() == Some(name));
    let needs_disorder = !is_for_it && steps::needs_disorder(scenario);
    let mut excluded = excluded.chain(needs_disorder.then_some(Convention::OrderedTransport));
    if let Some(convention) = excluded.find(|convention| node.follows(*convention)) {
        return Some(format!("{name} has {convention}"));
    }
    if let Some(feature) =
        lacking(node).find(|feature| scenario.needs.iter().any(|name| name == feature.name()))
    {
        return Some(format!("{name} does not declare the feature `{}`", feature.name()));
    }
    // The options that need no trial come first.
    let (tuning, others): (Vec<_>, Vec<_>) = lacking(node).partition(|feature| options::is_tuning(*feature));
    let with = on_builtin(scenario);
    let needed = steps::first_lacking(&scenario.steps, node)
        .or_else(|| others.into_iter().chain(tuning).find(|feature| depends_on(&with, *feature, node)))?;
    if needed == Feature::OptionalNoop && node.differs(Difference::AlwaysNoop) {
        return Some(format!("{name} {}", Difference::AlwaysNoop));
    }
    Some(format!("{name} lacks {needed}"))
}

fn lacking(node: &Declaration) -> impl Iterator<Item = Feature> {
    Feature::ALL.iter().copied().filter(|feature| !node.has(*feature))
}

/// Returns why a node cannot have the injected bug of a scenario.
fn lacks_bug(scenario: &Scenario, node: &Declaration) -> Option<String> {
    let error =
        build::mutation(&Scenario { implementation: Some(node.label()), ..scenario.clone() }).err()?;
    Some(error.message)
}

/// Returns a scenario without its injected bug and the violation that it expects, if only the built-in node can have that bug.
fn without_builtin_bug(scenario: &Scenario, node: &Declaration) -> Option<Scenario> {
    let is_builtin_bug =
        !scenario.mutation.as_ref()?.starts_with("tamper_") && lacks_bug(scenario, node).is_some();
    (is_builtin_bug && scenario.expect != Expect::Pass && node.name() != BUILTIN).then(|| Scenario {
        mutation: None,
        expect: Expect::Pass,
        ..scenario.clone()
    })
}

/// Returns a scenario in which the built-in node stands in for another node, and so need not keep its own promises.
fn on_builtin(scenario: &Scenario) -> Scenario {
    let mut trial = Scenario { implementation: None, ..scenario.clone() };
    steps::waive_builtin_only(&mut trial.steps);
    // The built-in node passes the liveness check with any options, and that check takes most of the time.
    if trial.expect == Expect::Pass && matches!(&trial.end, End::Live(live) if live.drills.is_empty()) {
        trial.end = End::Stop("a trial".to_owned());
    }
    trial
}

fn holds(scenario: &Scenario, seed: u64) -> bool {
    Run::new(scenario).seed(seed).run().is_ok_and(|run| run.verdict.as_expected())
}

/// Whether a scenario on the built-in node needs the options of a feature.
fn depends_on(with: &Scenario, feature: Feature, node: &Declaration) -> bool {
    let mut without = with.clone();
    options::remove(&mut without, feature, node);
    if without == *with {
        return false;
    }
    let mut seeds = [with.seed.0].into_iter().chain(1..=TRIALS);
    !options::is_tuning(feature) || seeds.any(|seed| !holds(&without, seed) && holds(with, seed))
}
