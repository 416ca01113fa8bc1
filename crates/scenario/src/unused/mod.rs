//! Finds keys that have no effect, because what they apply to never happens in the scenario.
//!
//! A rule here must hold for every seed. `scenario::adapt` has the keys that only some kinds of node ignore.

mod environment;
mod raft;

pub use raft::RaftKey;

use crate::{Administer, Core, End, Scenario, Step, UnusedKeys};
use seaworthy_kv::Workload;
use seaworthy_record::violation::Property;
use serde::Serialize;
use serde_json::{Map, Value};
use sim_core::{Ratio, Span};

/// Returns the fields that a file has for a part of a scenario.
fn fields(part: &impl Serialize) -> Map<String, Value> {
    let Ok(Value::Object(mut fields)) = serde_json::to_value(part) else { return Map::new() };
    fields.retain(|_, value| !value.is_null());
    fields
}

/// Returns the fields of a part of a scenario that differ from their defaults.
pub fn changed_fields<T: Serialize + Default + PartialEq>(part: &T) -> Map<String, Value> {
    if *part == T::default() {
        return Map::new();
    }
    without_defaults(fields(part), &fields(&T::default()))
}

fn without_defaults(fields: Map<String, Value>, defaults: &Map<String, Value>) -> Map<String, Value> {
    let mut changed = Map::new();
    changed.extend(fields.into_iter().filter(|(name, value)| defaults.get(name) != Some(value)));
    changed
}

fn of_clients(scenario: &Scenario, unused: &mut UnusedKeys) {
    if scenario.retry_after.is_some() && scenario.callers().is_empty() {
        unused.add("retry_after", "without a `call`: a workload has its own `timeout`");
    }

    let Some(Workload { mix, reads, server, .. }) = &scenario.workload else { return };
    if mix.get == 0 && *reads != Workload::default().reads {
        unused.add("workload.reads", "without `get` in `mix`");
    } else if reads.lease > 0 && scenario.raft_keys().iter().all(|key| key.option != "lease_reads") {
        unused.add("workload.reads.lease", "without `lease_reads`: such reads are served like `read_index`");
    }
    if server.watch_pause > Span::ZERO && server.watches == 0 {
        unused.add("workload.server.watch_pause", "without `watches`");
    }

    let writes_values = [mix.put, mix.cas, mix.append, mix.put_empty, mix.delete] != [0; 5];
    if server.value_size > 0 && !writes_values {
        unused.add("workload.server.value_size", "without a write in `mix`");
    }
    if server.retries > 0 && !writes_values && [server.transaction, server.lease, server.permission] == [0; 3]
    {
        unused.add("workload.server.retries", "without writes");
    }
}

fn of_steps(scenario: &Scenario, unused: &mut UnusedKeys) {
    for step in scenario.all_steps() {
        match step {
            Step::Administer(it) if it.may_fail && !it.wait && !it.changes_members() => {
                unused.add("administer.may_fail", "without `wait`");
            }
            Step::StallRandomly(stalls) if stalls.sites == Ratio::ZERO => {
                for key in ["at", "longest", "kills"].iter().filter(|key| fields(stalls).contains_key(**key))
                {
                    unused.add(format!("stall_randomly.{key}"), "with `0%` of the sites");
                }
            }
            _ => {}
        }
    }
}

fn of_checks(scenario: &Scenario, unused: &mut UnusedKeys) {
    for (index, verb) in scenario.may_do_nothing.iter().map(|verb| verb.as_str()).enumerate() {
        let is_for_pins = verb == "pin" && !scenario.pins.is_empty();
        if !is_for_pins && !scenario.has_step(&|step| step.verb() == verb) {
            unused.add(format!("may_do_nothing[{index}]"), &format!("without a `{verb}`"));
        }
    }

    if matches!(scenario.end, End::Stop(_)) {
        let is_checked = |property| !matches!(property, Property::Convergence | Property::ReplicaConsistency);
        unused.add_checks(scenario, is_checked, "without a live end, which that check needs");
    }
}

impl Administer {
    /// Returns whether the operation adds or removes a server.
    #[must_use]
    pub fn changes_members(&self) -> bool {
        matches!(self.operation.as_str(), "join" | "remove")
    }
}

impl Scenario {
    /// Returns a sentence for each option that has no effect in this scenario.
    #[must_use]
    pub fn unused(&self) -> Vec<String> {
        let mut unused = UnusedKeys::default();
        self.find_unused(&mut unused);
        unused.sentences()
    }

    /// Adds the keys that [`Self::unused`] names.
    #[doc(hidden)]
    pub fn find_unused(&self, unused: &mut UnusedKeys) {
        raft::find(self, unused);
        environment::find(self, unused);
        of_clients(self, unused);
        of_steps(self, unused);
        of_checks(self, unused);
    }

    /// Returns whether a run may have faults and requests that no step spells out.
    #[doc(hidden)]
    #[must_use]
    pub fn improvises(&self) -> bool {
        let at_end = match &self.end {
            End::Live(live) => live.each_request || !live.drills.is_empty() || live.core != Core::All,
            End::Stop(_) => false,
        };
        at_end || self.has_step(&|step| matches!(step, Step::Provoke(_) | Step::Administer(_)))
    }

    fn has_clients(&self) -> bool {
        self.workload.is_some() || !self.callers().is_empty()
    }

    /// Returns all steps, and then those inside them.
    #[doc(hidden)]
    #[must_use]
    pub fn all_steps(&self) -> Vec<&Step> {
        let mut steps = Vec::from_iter(&self.steps);
        let mut next = 0;
        while let Some(step) = steps.get(next).copied() {
            step.for_each_block(|block| steps.extend(block));
            next += 1;
        }
        steps
    }

    /// Returns whether any step, also one inside another, is like this.
    #[doc(hidden)]
    pub fn has_step(&self, is_like: &dyn Fn(&Step) -> bool) -> bool {
        fn any(steps: &[Step], is_like: &dyn Fn(&Step) -> bool) -> bool {
            steps
                .iter()
                .any(|step| is_like(step) || step.blocks().into_iter().any(|steps| any(steps, is_like)))
        }
        any(&self.steps, is_like)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unused(fields: &str) -> Vec<String> {
        let text = format!("{{ \"name\": \"x\", \"nodes\": 3, {fields} }}");
        Scenario::parse("unused.json", &text).unwrap_or_else(|error| panic!("{error}")).unused()
    }

    #[test]
    fn options_that_apply_to_nothing_are_named() {
        for (fields, named) in [
            ("\"raft\": { \"clock_drift_max\": \"5%\" }", "clock_drift_max"),
            ("\"raft\": { \"priority\": 5 }", "priority"),
            ("\"raft\": { \"apply_window\": 5 }", "apply_window"),
            ("\"network\": { \"reorder_by\": \"5ms\" }", "reorder_by"),
            ("\"workload\": { \"mix\": { \"put\": 1 }, \"reads\": { \"lease\": 1 } }", "reads"),
        ] {
            let found = unused(fields);
            assert!(found.len() == 1 && found[0].contains(named), "{fields}: {found:?}");
        }
    }

    #[test]
    fn options_that_apply_to_something_are_not_named() {
        for fields in [
            "\"seed\": 1",
            "\"raft\": { \"clock_drift_max\": \"5%\", \"lease_reads\": true, \"check_quorum\": true }, \
             \"workload\": { \"reads\": { \"lease\": 1 } }",
            "\"raft\": { \"priority\": 5 }, \"node_options\": { \"1\": { \"priority\": 0 } }",
            "\"raft\": { \"apply_window\": 5 }, \"steps\": [{ \"hold_applies\": 0 }]",
            "\"network\": { \"reorder\": \"1%\", \"reorder_by\": \"5ms\" }",
        ] {
            assert_eq!(unused(fields), Vec::<String>::new(), "{fields}");
        }
    }
}
