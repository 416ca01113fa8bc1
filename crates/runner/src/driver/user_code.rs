//! The code of a Rust test that runs in a scenario: its Raft, its state machine, its model and its
//! invariants, and what they can read.

use crate::adapter::{Entry, Replicas, SharedModel};
use crate::driver::Driver;
use crate::driver::predicates::Evaluator;
use crate::kind::running;
use seaworthy_checker::linear::ServiceCall;
use seaworthy_kv as kv;
use seaworthy_node::{Implementation, ServerOffer};
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::record::Directive;
use seaworthy_record::violation::{Facts, Property, Violation};
use seaworthy_scenario::{Key, Scenario, TestCode};
use sim_core::ProcessId;
use std::sync::Arc;

/// The code of a test. It is attached to the scenario, whose `test_code` says which parts run.
#[derive(Clone, Default)]
pub struct UserCode {
    /// The Raft. It replaces a registered one of its name, so tests in other threads cannot disturb each
    /// other.
    pub node: Option<Implementation>,
    /// Creates the replicas of the state machine for a run.
    pub machine: Option<fn() -> Box<dyn Replicas>>,
    /// Whether the replicas are compared with a model.
    pub has_model: bool,
    /// The invariants.
    pub invariants: Vec<Invariant>,
    /// The model of a server.
    pub service: Option<ServiceCheck>,
}

/// Checks the commands and queries to a server against a model. Returns what is wrong.
pub type ServiceCheck = fn(&[ServiceCall]) -> Option<Facts>;

/// A condition that must hold after every event.
#[derive(Clone)]
pub struct Invariant {
    /// Its name in scenarios and violations.
    pub name: String,
    /// Returns whether it holds. It may panic if not.
    pub holds: Arc<dyn Fn(Evaluator<'_>) -> bool + Send + Sync>,
}

impl UserCode {
    /// Returns the code of the test that has made a scenario, if one has.
    pub(crate) fn of(scenario: &Scenario) -> Option<&Self> {
        let code = scenario.attachments.test()?.code();
        Some(code.downcast_ref().expect("the code of a test is a `UserCode`"))
    }

    /// Returns what a scenario says if it needs all of this code.
    #[must_use]
    pub fn names(&self) -> TestCode {
        TestCode {
            machine: self.machine.is_some(),
            model: self.has_model || self.service.is_some(),
            invariants: self.invariants.iter().map(|invariant| invariant.name.clone()).collect(),
        }
    }
}

/// The invariants of a run.
pub(crate) struct Invariants {
    all: Vec<Invariant>,
    /// The number of records at which they are evaluated next. A run without invariants never reaches it.
    pub(crate) due: u64,
}

impl Invariants {
    pub(crate) fn of(scenario: &Scenario) -> Self {
        let attached = UserCode::of(scenario).into_iter().flat_map(|code| &code.invariants);
        let all: Vec<Invariant> =
            attached.filter(|one| scenario.test_code.invariants.contains(&one.name)).cloned().collect();
        Self { due: if all.is_empty() { u64::MAX } else { 0 }, all }
    }

    #[cold]
    fn first_broken(&self, cluster: Evaluator<'_>) -> Option<Facts> {
        self.all.iter().find_map(|Invariant { name, holds }| {
            let panic = match sim_core::catch_panic(|| holds(cluster)) {
                Ok(true) => return None,
                Ok(false) => None,
                Err(panic) => Some((panic.message, panic.place)),
            };
            Some(Facts::InvariantBroken { name: name.clone(), panic })
        })
    }
}

impl Driver<'_> {
    /// Evaluates the invariants if something has happened since the last time. Returns whether it did.
    pub(crate) fn check_invariants_if_due(&mut self) -> bool {
        if self.sim.records() < self.invariants.due {
            return false;
        }

        self.invariants.due = self.sim.records() + 1;
        if let Some(facts) = self.invariants.first_broken(self.evaluator()) {
            self.invariants.due = u64::MAX;
            self.direct(Directive::Found(Violation::of(facts, self.now(), None)));
        }
        true
    }

    /// Checks the commands and queries to a server at the end of a run, if its test has a model. Returns
    /// whether the search for an order has given up.
    pub(crate) fn check_service_calls(&mut self) -> bool {
        let Some(check) = UserCode::of(&self.scenario).and_then(|code| code.service) else {
            return false;
        };
        if !self.scenario.test_code.model || self.is_waived(Property::Linearizability) {
            return false;
        }

        let Some(calls) = self.sim.observer().judge.clients().service_calls() else {
            let what = "the commands and queries were not checked: a recovery has undone some";
            self.warn(RunWarning::of_server(WarningKind::PartialCheck, None, what));
            return false;
        };
        match check(&calls) {
            None => {}
            Some(Facts::Undecided { .. }) => return true,
            Some(facts) => self.direct(Directive::Found(Violation::of(facts, self.now(), None))),
        }
        false
    }
}

impl<'a> Evaluator<'a> {
    /// Returns the replicas of the test's state machine, if the run has one.
    #[must_use]
    pub fn replicas(&self) -> Option<&'a dyn Replicas> {
        self.sim.notebook::<SharedModel>()?.replicas.as_deref()
    }

    /// Returns what the server's client offers, if the nodes are servers.
    #[must_use]
    pub fn server(&self) -> Option<&'a ServerOffer> {
        self.kinds[ProcessId(0)].declaration().server()
    }

    /// Returns an entry in the log of a running node.
    #[must_use]
    pub fn log_entry(&self, node: ProcessId, index: u64) -> Option<&'a Entry> {
        running(self.sim, node)?.entry(index)
    }

    /// Returns the value of a key in the store of a running node.
    #[must_use]
    pub fn stored_value(&self, node: ProcessId, key: &Key) -> Option<&'a kv::Value> {
        let number = self.memory.keys.get(key).copied().or_else(|| key.number().map(kv::Key))?;
        running(self.sim, node)?.store()?.read(number)
    }
}
