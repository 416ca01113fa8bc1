//! Checks what the types of a scenario cannot express, and collects all findings.

mod built;
mod ending;
mod initial;
mod options;

pub use built::{InvalidScenario, Validator};

use crate::document::{EVENTS_MAX, Scenario, nodes_message};
use crate::steps::checker::{Checker, Finding, StoredData};
use crate::target::NODES_MAX;
use sim_core::order::set_of;

/// Returns the problems of `scenario`, and the number of further ones that are not reported.
pub(crate) fn check(scenario: &Scenario) -> (Vec<Finding>, usize) {
    let checker = Checker::after(scenario);
    (checker.findings, checker.omitted)
}

impl Checker {
    /// Returns a checker that has seen the whole scenario.
    fn after(scenario: &Scenario) -> Self {
        let mut checker = Self {
            nodes: scenario.nodes,
            has_members: scenario.members.is_some(),
            roles: scenario.roles.clone(),
            clients: scenario.workload.as_ref().map_or(0, |workload| workload.clients),
            has_workload: scenario.workload.is_some(),
            has_machine: scenario.test_code.machine || scenario.test_code.model,
            callers: set_of(scenario.callers()),
            data: StoredData::new(scenario.storage.capacity),
            ..Self::default()
        };
        checker.document(scenario);
        checker
    }

    pub(crate) fn document(&mut self, scenario: &Scenario) {
        self.under("name", |c| c.scenario_name(&scenario.name));
        self.under("shows", |c| c.line(&scenario.shows, 200));
        if let Some(why) = &scenario.builtin_only {
            self.under("builtin_only", |c| c.reason(why));
        }
        self.under("nodes", |c| {
            let nodes = scenario.nodes;
            c.wrong_if(nodes == 0 || nodes > NODES_MAX, || nodes_message(u64::from(nodes)));
        });
        self.under("roles", |c| {
            let count = scenario.roles.len();
            let nodes = scenario.nodes;
            c.wrong_if(count > 0 && count != usize::from(nodes), || {
                format!("a list of length {count}: expected one role for each node, and `nodes` is {nodes}")
            });
        });

        self.beginning(scenario);
        self.options(scenario);
        self.under("retry_after", |c| c.some_time(scenario.retry_after));
        self.under("steps", |c| {
            c.room_for_callers();
            c.all_steps(&scenario.steps);
        });
        self.ending(scenario);

        if let Some(events) = scenario.events_max {
            let is_bound = (1..=EVENTS_MAX).contains(&events);
            self.under("events_max", |c| {
                c.wrong_if(!is_bound, || format!("a limit of {events} events: expected 1 to {EVENTS_MAX}"));
            });
        }

        if let Some(label) = &scenario.implementation {
            let is_word = |word: &str| {
                (1..=64).contains(&word.len())
                    && word.chars().all(|c| c.is_ascii_alphanumeric() || "._+-".contains(c))
            };
            self.under("implementation", |c| {
                c.wrong_if(!label.splitn(2, '@').all(is_word), || {
                    "not the name of a node: expected `name` or `name@version`, as `seaworthy nodes` lists \
                     them"
                        .to_owned()
                });
            });
        }

        if let Some(mutation) = &scenario.mutation {
            self.under("mutation", |c| {
                let is_name = !mutation.is_empty()
                    && mutation.len() <= 80
                    && mutation.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
                c.wrong_if(!is_name, || {
                    "not the name of an injected bug: expected lower-case letters, digits and `_`".to_owned()
                });
            });
        }
    }

    pub(crate) fn scenario_name(&mut self, name: &str) {
        let length = name.chars().count();
        let is_name = name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
        if name.is_empty() {
            self.wrong("an empty name: expected lower-case letters, digits and `_`");
        } else if !is_name {
            self.wrong("not a name for a scenario: expected lower-case letters, digits and `_`");
        } else if length > 80 {
            self.wrong(format!("a name of {length} characters: expected at most 80"));
        }
    }
}
