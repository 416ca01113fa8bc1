//! Fits a scenario to the declaration of a node, or says why it cannot hold for that node.

mod abilities;
mod labs;
mod options;
mod servers;
mod steps;
#[cfg(test)]
mod tests;

pub(crate) use steps::lacking as lacking_for;
pub(crate) use steps::{leave_out_builtin_only, predicate_of};

use crate::adapter::InServer;
use crate::kind::NodeKind;
use crate::{Run, build};
use seaworthy_node::{BUILTIN, Convention, Declaration, Difference, Feature, Implementation};
use seaworthy_scenario::{End, Expect, Scenario, Step};
use seaworthy_text::escaped;
use steps::Lack;

/// The number of seeds, besides its own, that are tried to see whether a scenario depends on an option.
const TRIALS: u64 = 8;

/// Makes a scenario run on another node, and removes what that node cannot do: options, steps, learners and
/// kinds of read.
///
/// This suits drawn scenarios. It also removes their drills, unless the node declares them, or
/// [`Feature::Drills`].
pub fn adapt(scenario: &mut Scenario, node: &Declaration) {
    remove_lacking(scenario, node);
    if let End::Live(live) = &mut scenario.end
        && !node.has(Feature::Drills)
    {
        live.drills.retain(|drill| node.drills().contains(&drill.to_string()));
    }
}

/// Does the same as [`adapt`] for a user's scenario, and keeps its drills. Ask [`skip_reason`] first.
///
/// A scenario that demonstrates an injected bug of the built-in node loses that bug, and must then pass.
pub fn adapt_written(scenario: &mut Scenario, node: &Declaration) {
    if let Some(fixed) = without_builtin_bug(scenario, node) {
        *scenario = fixed;
    }
    labs::relax(scenario, node);
    remove_lacking(scenario, node);
}

fn remove_lacking(scenario: &mut Scenario, node: &Declaration) {
    let node = &*node.with_settings(&scenario.program.settings);
    scenario.implementation = node.label_in_files();
    for feature in lacking(node) {
        options::remove(scenario, feature, node);
    }
    for change in abilities::changes(node) {
        (change.apply)(scenario, node);
    }
    steps::retain(&mut scenario.steps, node);
}

/// Returns why a scenario cannot hold for a node, or would show nothing about it.
///
/// A scenario may set a limit or a timeout that the node does not follow, or leave out the empty entry that
/// the node always appends. It is then skipped only if the built-in node fails it after the same change.
#[must_use]
pub fn skip_reason(scenario: &Scenario, node: &Declaration) -> Option<String> {
    let node = &*node.with_settings(&scenario.program.settings);
    let name = node.name();
    if name == BUILTIN {
        return steps::first_lacking(&scenario.steps, node).map(|lack| in_words(lack, node));
    }
    if let Some(why) = &scenario.builtin_only {
        return Some(format!("only for the built-in node: {}", escaped(why)));
    }

    let fixed = without_builtin_bug(scenario, node).filter(|fixed| holds(&on_builtin(fixed), fixed.seed.0));
    let mut scenario = fixed.unwrap_or_else(|| scenario.clone());
    labs::relax(&mut scenario, node);
    let scenario = &scenario;
    if let Some(reason) = lacks_bug(scenario, node) {
        return Some(reason);
    }

    let mut excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Difference>().ok());
    if let Some(difference) = excluded.find(|difference| node.differs(*difference)) {
        return Some(format!("{name} {difference}"));
    }

    let excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Convention>().ok());
    // What was drawn or shrunk for this node has run on its transport.
    let needs_disorder = !is_for(scenario, node) && steps::needs_disorder(scenario);
    let mut excluded = excluded.chain(needs_disorder.then_some(Convention::OrderedTransport));
    // A thread waits for its write, mostly with a lock.
    let blocks = |convention| convention == Convention::BlockingStorage && node.abilities().can_stall;
    if let Some(convention) = excluded.find(|convention| node.follows(*convention) || blocks(*convention)) {
        return Some(format!("{name} has {convention}"));
    }

    if let Some(feature) =
        lacking(node).find(|feature| scenario.needs.iter().any(|name| name == feature.name()))
    {
        return Some(format!("{name} does not declare the feature `{}`", feature.name()));
    }

    let with = on_builtin(scenario);
    if let Some(lack) = steps::first_lacking(&scenario.steps, node).or_else(|| lacking_option(&with, node)) {
        return Some(in_words(lack, node));
    }

    // A scenario for this node was written with its differences in mind.
    let mut imitated =
        options::IMITATIONS.iter().filter(|(one, _)| node.differs(*one) && !is_for(scenario, node));
    imitated
        .find(|(_, imitate)| is_spoiled(&with, true, imitate))
        .map(|(difference, _)| format!("{name} {difference}"))
}

/// Returns why a node cannot execute a step. `None` stands for the built-in node.
#[must_use]
pub fn step_skip_reason(step: &Step, node: Option<&Implementation>) -> Option<String> {
    let node = node.map_or_else(|| InServer::Builtin.declaration(), Implementation::declaration);
    steps::first_lacking(core::slice::from_ref(step), node).map(|lack| in_words(lack, node))
}

/// Returns why a node cannot execute a step itself, whatever the steps inside it are.
pub(crate) fn refusal(step: &Step, node: &Declaration) -> Option<String> {
    steps::lacking(step, node).map(|lack| in_words(lack, node))
}

/// Returns why a node cannot follow an option that a scenario on the built-in node needs.
fn lacking_option(with: &Scenario, node: &Declaration) -> Option<Lack> {
    // The options that need no trial come first. The built-in node cannot stand in for a server.
    [false, true].into_iter().filter(|is_tuning| !(*is_tuning && node.abilities().is_opaque)).find_map(
        |is_tuning| {
            let feature =
                lacking(node).filter(|feature| options::is_tuning(*feature) == is_tuning).find(|feature| {
                    is_spoiled(with, is_tuning, |scenario| options::remove(scenario, *feature, node))
                });
            feature.map(Lack::Feature).or_else(|| {
                let mut changes = abilities::changes(node).filter(|change| change.is_tuning == is_tuning);
                let change =
                    changes.find(|change| is_spoiled(with, is_tuning, |file| (change.apply)(file, node)))?;
                Some(Lack::Ability(change.why))
            })
        },
    )
}

fn in_words(lack: Lack, node: &Declaration) -> String {
    let name = node.name();
    match lack {
        Lack::Feature(Feature::OptionalNoop) if node.differs(Difference::AlwaysNoop) => {
            format!("{name} {}", Difference::AlwaysNoop)
        }
        Lack::Feature(feature) => format!("{name} lacks {feature}"),
        Lack::Threads => format!("{name} is not a Go program, and has no threads to stall"),
        Lack::Ability(does) if node.abilities().is_opaque => {
            format!("{name} is a whole server, which {does}")
        }
        Lack::Ability(does) => format!("{name} is a Go program, which {does}"),
        Lack::Other(does) => format!("{name} {does}"),
    }
}

/// Whether a scenario names this node, in any version.
fn is_for(scenario: &Scenario, node: &Declaration) -> bool {
    scenario.implementation.as_ref().is_some_and(|own| own.split('@').next() == Some(node.name()))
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

/// Returns a scenario without its injected bug and the violation that it expects, if only the built-in node
/// can have that bug.
fn without_builtin_bug(scenario: &Scenario, node: &Declaration) -> Option<Scenario> {
    let name = scenario.mutation.as_ref()?;
    let is_builtin_bug = !name.starts_with("tamper_")
        && if node.abilities().owns_bugs {
            // One of its own bugs may have the name of a built-in one.
            !is_for(scenario, node) && build::injected_bug(name).is_ok()
        } else {
            lacks_bug(scenario, node).is_some()
        };
    (is_builtin_bug && scenario.expect != Expect::Pass && node.name() != BUILTIN).then(|| Scenario {
        mutation: None,
        expect: Expect::Pass,
        ..scenario.clone()
    })
}

/// Returns a scenario in which the built-in node stands in for another, and need not keep its own promises.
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
    Run::unchecked(scenario).seed(seed).run().is_ok_and(|run| run.verdict.as_expected())
}

/// Whether a change of its settings spoils a scenario on the built-in node. Any change does, except one that
/// `is_tuning`: that is tried.
fn is_spoiled(with: &Scenario, is_tuning: bool, change: impl FnOnce(&mut Scenario)) -> bool {
    let mut changed = with.clone();
    change(&mut changed);
    let mut seeds = [with.seed.0].into_iter().chain(1..=TRIALS);
    changed != *with && (!is_tuning || seeds.any(|seed| !holds(&changed, seed) && holds(with, seed)))
}
