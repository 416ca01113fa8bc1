//! Why a written scenario cannot hold for a node, or would show nothing about it.
//!
//! The first reason counts, in this order: what the scenario declares (`roles`, `builtin_only`, its injected
//! bug, `not_for`, `needs`), a step, an option, and a difference of the node. Only the last two need trials.

use crate::adapt::options::Weight;
use crate::adapt::runner::{Runner, changed, on_builtin};
use crate::adapt::steps::{self, Lack};
use crate::adapt::{abilities, hidden, is_for, labs, lacking_features, options, roles};
use crate::{Scenario, Step};
use seaworthy_node::{BUILTIN, Convention, Declaration, Difference, Feature};
use seaworthy_record::text::escaped;

/// Returns the reason to skip a scenario, if there is one.
pub(crate) fn to_skip(scenario: &Scenario, node: &Declaration, runner: &Runner) -> Option<String> {
    let node = &*node.with_settings(&scenario.program.settings);
    if let Some(reason) = roles::reason_to_skip(scenario, node) {
        return Some(reason);
    }
    if node.name() == BUILTIN {
        return steps::first_lacking(&scenario.steps, node).map(|lack| lack.in_words(node));
    }
    if let Some(why) = &scenario.builtin_only {
        return Some(format!("only for the built-in node: {}", escaped(why)));
    }

    let fixed = runner.without_builtin_bug(scenario, node);
    let fixed = fixed.filter(|fixed| (runner.holds)(&on_builtin(fixed), fixed.seed.0));
    let mut scenario = fixed.unwrap_or_else(|| scenario.clone());
    labs::relax(&mut scenario, node);
    if let Some(reason) = runner.lacks_bug(&scenario, node).or_else(|| exclusion(&scenario, node)) {
        return Some(reason);
    }

    let trial = on_builtin(&scenario);
    let lack = steps::first_lacking(&scenario.steps, node).or_else(|| lacking_option(&trial, node, runner));
    if let Some(lack) = lack {
        return Some(lack.in_words(node));
    }

    // A scenario for this node was written with its differences in mind.
    if is_for(&scenario, node) {
        return None;
    }
    let mut imitations = options::IMITATIONS.iter().filter(|(difference, _)| node.differs(*difference));
    let (difference, _) = imitations.find(|(_, imitate)| runner.is_spoiled(&trial, imitate))?;
    Some(format!("{} {difference}", node.name()))
}

/// Returns the difference, convention or missing feature by which a scenario excludes a node.
fn exclusion(scenario: &Scenario, node: &Declaration) -> Option<String> {
    let name = node.name();
    let mut excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Difference>().ok());
    if let Some(difference) = excluded.find(|difference| node.differs(*difference)) {
        return Some(format!("{name} {difference}"));
    }

    if !is_for(scenario, node)
        && let Some(hides) = hidden::against(scenario, node)
    {
        return Some(format!("{name} {hides}"));
    }

    // To make such a node campaign, the host would put its clock forward, which breaks leases.
    if node.differs(Difference::OwnTimers)
        && node.has(Feature::LeaseReads)
        && !is_for(scenario, node)
        && (0..scenario.nodes).any(|node| scenario.options_of(node).lease_reads)
        && scenario.has_step(&|step| matches!(step, Step::Elect(_) | Step::Campaign(_)))
    {
        return Some(format!(
            "{name} {}, which cannot be fired early with lease reads",
            Difference::OwnTimers
        ));
    }

    let excluded = scenario.not_for.iter().filter_map(|name| name.parse::<Convention>().ok());
    // What was drawn or shrunk for this node has run on its transport.
    let needs_disorder = !is_for(scenario, node) && steps::needs_disorder(scenario);
    let mut excluded = excluded.chain(needs_disorder.then_some(Convention::OrderedTransport));
    // A thread or a task waits for its write, mostly with a lock.
    let waits = node.abilities().can_stall || node.abilities().runs_on_tokio;
    let blocks = |convention| convention == Convention::BlockingStorage && waits;
    if let Some(convention) = excluded.find(|convention| node.follows(*convention) || blocks(*convention)) {
        return Some(format!("{name} has {convention}"));
    }

    let feature =
        lacking_features(node).find(|feature| scenario.needs.iter().any(|name| name == feature.name()))?;
    Some(format!("{name} does not declare the feature `{}`", feature.name()))
}

/// Returns why a node cannot follow an option that a scenario on the built-in node needs.
fn lacking_option(trial: &Scenario, node: &Declaration, runner: &Runner) -> Option<Lack> {
    // A scenario that sets an essential option is about it.
    let essential = first_option(node, Weight::Essential, &|change| changed(trial, change).is_some());

    // The built-in node cannot stand in for a server.
    if essential.is_some() || node.server().is_some() {
        return essential;
    }
    first_option(node, Weight::Tuning, &|change| runner.is_spoiled(trial, change))
}

/// Decides whether a change of its options matters to a scenario.
type Matters<'a> = &'a dyn Fn(&dyn Fn(&mut Scenario)) -> bool;

/// Returns the first lack of a node whose options have this weight, and whose removal `matters`.
fn first_option(node: &Declaration, weight: Weight, matters: Matters<'_>) -> Option<Lack> {
    for feature in lacking_features(node) {
        if options::weight(feature) == weight && matters(&|scenario| options::remove(scenario, feature, node))
        {
            return Some(Lack::Feature(feature));
        }
    }
    for change in abilities::changes(node) {
        if change.weight == weight && matters(&|scenario| (change.apply)(scenario, node)) {
            return Some(Lack::Ability(change.why));
        }
    }
    None
}
