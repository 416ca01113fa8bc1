//! Reports the failures after which a run has gone on: crashes during bootstrap, dead threads, and false
//! assertions of a node that kept serving after a disk error.
//!
//! The rest of the run is checked too, so that such a failure hides no other. None of them counts unless the
//! cluster has served, because only that shows that Seaworthy can run the server.

use super::outage::rule_on;
use crate::admin_client::tasks::state;
use crate::state::Past;
use crate::verdict::Incident;
use seaworthy_record::violation::{Facts, Property, Violation};
use seaworthy_runner::internals::{Driver, Halt};
use sim_core::Stamp;

/// Fails the run with the first of them.
pub(super) fn check(driver: &mut Driver<'_>) -> Result<(), Halt> {
    let cluster = state(driver);
    let Some((node, facts)) = cluster.deferred.first().cloned() else { return Ok(()) };
    if !cluster.has_served() {
        // If an initial member ended before the cluster served, the run can pass only with `while_forming`.
        if cluster.has_crash_at_start() {
            rule_on(driver, Incident::Outage, Vec::new(), Past::Faulty, "");
        }
        return Ok(());
    }

    // The record of a crash follows that of its stack.
    let stamp = match (&facts, driver.sim.observer().stats.first_stack) {
        (Facts::Panicked { .. }, Some(stack)) => Stamp { number: stack.number + 1, ..stack },
        _ => driver.now(),
    };
    Err(Halt::Failed(Violation::of(facts, stamp, Some(node)).into()))
}

/// Returns all of them.
pub(super) fn violations(driver: &mut Driver<'_>) -> Vec<Violation> {
    let stamp = driver.now();
    if driver.is_waived(Property::NoPanic) || !state(driver).has_served() {
        return Vec::new();
    }

    let deferred = state(driver).deferred.iter();
    deferred.map(|(node, facts)| Violation::of(facts.clone(), stamp, Some(*node))).collect()
}
