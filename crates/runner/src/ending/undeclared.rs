//! Names the differences that the nodes of a failed run have shown, and have not declared.
//!
//! A difference can only make a run miss what it expects. So no breach of safety gets this cause, except for
//! logs that differ in an empty entry.

use crate::driver::Driver;
use crate::kind::running;
use crate::observers::all_nodes;
use seaworthy_node::{Difference, Feature};
use seaworthy_record::violation::{Property, RuleId, Violation};
use seaworthy_scenario::{RaftOptions, Step};
use sim_core::ProcessId;

/// What a node with a difference does.
struct Sign {
    difference: Difference,
    does: &'static str,
    /// Whether the options of the node ask for that.
    is_asked: fn(&RaftOptions) -> bool,
}

const SIGNS: &[Sign] = &[
    Sign { difference: Difference::OwnTimers, does: "never set the election timer", is_asked: |_| false },
    Sign {
        difference: Difference::AlwaysPreVotes,
        does: "asked for pre-votes while `pre_vote` was off",
        is_asked: |options| options.pre_vote,
    },
    Sign {
        difference: Difference::StickyLeader,
        does: "refused a vote because it had a leader",
        is_asked: |options| options.check_quorum,
    },
    Sign {
        difference: Difference::AlwaysChecksQuorum,
        does: "stepped down by itself while `check_quorum` was off",
        is_asked: |options| options.check_quorum,
    },
    Sign {
        difference: Difference::SlowStart,
        does: "refused a request as a new leader",
        is_asked: |_| false,
    },
    Sign {
        difference: Difference::AlwaysNoop,
        does: "appended an entry of its own after its election",
        is_asked: |options| options.noop_on_election,
    },
    Sign {
        difference: Difference::NoEmptyEntries,
        does: "has an empty command in place of an empty entry",
        is_asked: |_| false,
    },
];

/// Returns a cause for the run's first violation, if undeclared differences may explain it. `failure` is the
/// violation that the runner has found itself.
pub(super) fn cause(driver: &Driver<'_>, failure: Option<&Violation>) -> Option<(Property, String)> {
    let violations = driver.sim.observer().judge.violations().iter().chain(failure);
    let first = violations.min_by_key(|violation| violation.record)?;
    if first.rule_id() == Some(RuleId::StaleConfig) {
        return None;
    }

    let property = first.property;

    let mut found = Vec::new();
    for sign in SIGNS.iter().filter(|sign| may_explain(driver, sign.difference, property)) {
        if let Some(node) = all_nodes(&driver.sim).find(|node| is_undeclared(driver, *node, sign)) {
            found.push(format!("`{}` (node {node} {})", sign.difference.name(), sign.does));
        }
    }
    if found.is_empty() {
        return None;
    }

    let found = found.join(", ");
    let cause = format!("possibly an undeclared difference: {found}; `check-node` prints what to declare");
    Some((property, cause))
}

fn may_explain(driver: &Driver<'_>, difference: Difference, property: Property) -> bool {
    let is_missed = matches!(property, Property::Expectation | Property::Convergence)
        || Property::SERVICE.contains(&property);
    if difference != Difference::NoEmptyEntries {
        return is_missed;
    }

    let mut entries = driver.scenario.initial.values().flat_map(|disk| &disk.log);
    entries.any(|entry| entry.command.is_none())
        && (is_missed || matches!(property, Property::LogMatching | Property::StateMachineSafety))
}

fn is_undeclared(driver: &Driver<'_>, node: ProcessId, sign: &Sign) -> bool {
    let declaration = driver.kinds[node].declaration();
    let is_optional = sign.difference == Difference::AlwaysNoop && declaration.has(Feature::OptionalNoop);
    let has_changed_options = || driver.scenario.has_step(&|step| matches!(step, Step::RestartWith(_)));

    running(&driver.sim, node).is_some_and(|running| running.shows(sign.difference))
        && !declaration.differs(sign.difference)
        && !(sign.is_asked)(&driver.options_of(node.0))
        && !is_optional
        && !has_changed_options()
}
