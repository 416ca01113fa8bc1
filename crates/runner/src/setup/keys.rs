//! Assigns numbers to the keys that a scenario names.
//!
//! `k7` is key 7 of the workload. Every other name gets its own number, in the order in which the scenario
//! names them, outside the range of the workload.

use seaworthy_kv as kv;
use seaworthy_scenario::{InRounds, Key, Predicate, Scenario, Step};
use std::collections::{BTreeMap, BTreeSet};

/// The first number for keys that the workload does not use.
const OWN_FIRST: u32 = 1_000_000;

/// Returns the number of every key that the steps name.
#[must_use]
pub fn numbers(scenario: &Scenario) -> BTreeMap<Key, kv::Key> {
    let mut numbers = BTreeMap::new();
    Numbering::default().extend(&mut numbers, &scenario.steps);
    numbers
}

/// The numbers that keys have taken so far.
pub struct Numbering {
    /// The numbers that names such as `k7` state.
    given: BTreeSet<u32>,
    /// The lowest number that the next other name may get.
    next: u32,
}

impl Default for Numbering {
    fn default() -> Self {
        Self { given: BTreeSet::new(), next: OWN_FIRST }
    }
}

impl Numbering {
    /// Adds the keys of further steps to `numbers`. Returns false if one states the number that an earlier
    /// name got: all keys must then be numbered again.
    pub fn extend(&mut self, numbers: &mut BTreeMap<Key, kv::Key>, steps: &[Step]) -> bool {
        let mut keys = Vec::new();
        of_steps(steps, &mut keys);

        for number in keys.iter().filter_map(Key::number) {
            let is_new = self.given.insert(number);
            if is_new && (OWN_FIRST..self.next).contains(&number) {
                return false;
            }
        }

        for key in keys {
            numbers
                .entry(key)
                .or_insert_with_key(|key| kv::Key(key.number().unwrap_or_else(|| self.take_free())));
        }
        true
    }

    fn take_free(&mut self) -> u32 {
        let free = (self.next..=u32::MAX).find(|number| !self.given.contains(number));
        let number = free.expect("there are more numbers than names");
        self.next = number + 1;
        number
    }
}

fn of_steps(steps: &[Step], keys: &mut Vec<Key>) {
    for step in steps {
        match step {
            Step::Call(call) => keys.extend(call.op.key().cloned()),
            Step::Read(read) => keys.extend(read.key.clone()),
            Step::Until(until) | Step::TryUntil(until) => of_predicate(&until.that, keys),
            Step::Assert(assert) => of_predicate(&assert.that, keys),
            Step::Always(always) => of_predicate(&always.that, keys),
            Step::If(condition) => of_predicate(&condition.that, keys),
            // No other step names a key.
            _ => {}
        }
        let first = keys.len();
        step.for_each_block(|steps| of_steps(steps, keys));
        Key::number_rounds(keys, first, step);
    }
}

fn of_predicate(predicate: &Predicate, keys: &mut Vec<Key>) {
    if let Predicate::Value(asked) = predicate {
        keys.push(asked.key.clone());
    }
    for part in predicate.parts() {
        of_predicate(part, keys);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_names_get_numbers_in_order_and_outside_the_workloads_range() {
        let text = r#"{ "name": "keys", "nodes": 1, "steps": [
            { "assert": { "not": { "value": { "of": 0, "key": "b", "absent": true } } } },
            { "call": { "op": { "get": "k1000000" } } },
            { "repeat": { "times": 2, "steps": [{ "call": { "op": { "put": { "key": "a", "value": "1" } } } }] } },
            { "read": { "kind": "local", "key": "b" } }, { "call": { "op": { "delete": "k3" } } }
        ] }"#;
        let scenario = Scenario::parse("keys", text).unwrap();
        let shown: Vec<String> =
            numbers(&scenario).into_iter().map(|(key, number)| format!("{key} {}", number.0)).collect();
        assert_eq!(shown, ["a 1000002", "b 1000001", "k1000000 1000000", "k3 3"]);
    }
}
