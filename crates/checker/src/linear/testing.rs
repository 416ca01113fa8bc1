//! Short histories for tests, written as chains of calls.

use crate::linear::{Explanation, Verdict, check, check_by_search, check_by_zones};
use seaworthy_record::history::{Action, History, Model, OperationId, Outcome, Value};
use sim_core::VirtualTime;

/// A history of the key `x` in a store, and the initial value.
#[derive(Clone)]
pub(crate) struct Script {
    pub history: History,
    pub(crate) model: Model,
}

pub(crate) fn script() -> Script {
    Script { history: History::default(), model: Model::kv() }
}

fn value(text: &str) -> Option<Value> {
    (text != "-").then(|| text.into())
}

/// Sets the initial value. In all texts, `-` stands for an absent key.
impl Script {
    pub(crate) fn starting_with(mut self, text: &str) -> Self {
        self.model = self.model.starting_with(text.into());
        self
    }

    fn call(mut self, process: u64, action: Action) -> Self {
        self.history.call(process, "x".into(), action, VirtualTime::ZERO).unwrap();
        self
    }

    fn end(mut self, process: u64, outcome: Outcome) -> Self {
        self.history.end(process, outcome, VirtualTime::ZERO).unwrap();
        self
    }

    pub(crate) fn put(self, process: u64, text: &str) -> Self {
        self.call(process, Action::Put(text.into()))
    }

    pub(crate) fn append(self, process: u64, text: &str) -> Self {
        self.call(process, Action::Append(text.into()))
    }

    pub(crate) fn delete(self, process: u64) -> Self {
        self.call(process, Action::Delete)
    }

    pub(crate) fn get(self, process: u64) -> Self {
        self.call(process, Action::Get)
    }

    pub(crate) fn cas(self, process: u64, expected: &str, new: &str) -> Self {
        self.call(process, Action::Cas { expected: value(expected), new: new.into() })
    }

    pub(crate) fn ok(self, process: u64) -> Self {
        self.end(process, Outcome::Done)
    }

    pub(crate) fn read(self, process: u64, text: &str) -> Self {
        self.end(process, Outcome::Read(value(text)))
    }

    pub(crate) fn saw(self, process: u64, text: &str) -> Self {
        self.end(process, Outcome::Mismatch(value(text)))
    }

    pub(crate) fn failed(self, process: u64) -> Self {
        self.end(process, Outcome::Failed)
    }

    /// Adds a put that returns at once.
    pub(crate) fn puts(self, process: u64, text: &str) -> Self {
        self.put(process, text).ok(process)
    }

    /// Adds a get that returns at once.
    pub(crate) fn reads(self, process: u64, text: &str) -> Self {
        self.get(process).read(process, text)
    }

    pub(crate) fn appends(self, process: u64, text: &str) -> Self {
        self.append(process, text).ok(process)
    }

    /// Asserts that the zones apply, and that all tiers find a linearization.
    #[track_caller]
    pub(crate) fn holds(&self) {
        assert_eq!(check_by_zones(&self.history, &self.model), Some(Verdict::Linearizable));
        self.holds_by_search();
    }

    /// Asserts that the zones do not apply, and that the search finds a linearization.
    #[track_caller]
    pub(crate) fn holds_after_search(&self) {
        assert_eq!(check_by_zones(&self.history, &self.model), None);
        self.holds_by_search();
    }

    #[track_caller]
    fn holds_by_search(&self) {
        assert_eq!(check_by_search(&self.history, &self.model, 1_000_000).verdict, Verdict::Linearizable);
        assert_eq!(check(&self.history, &self.model, 1_000_000).verdict, Verdict::Linearizable);
    }

    /// Asserts that zones and search find no linearization.
    /// Returns the explanation of the zones, with the calls in it.
    #[track_caller]
    pub(crate) fn breaks(&self) -> (Vec<u64>, String) {
        let by_zones = check_by_zones(&self.history, &self.model);
        let Some(Verdict::Violation(explanation)) = by_zones else { panic!("{by_zones:?}") };
        self.breaks_by_search();
        (self.calls(&explanation), explanation.why)
    }

    /// Asserts that the search finds no linearization. Returns the calls in its explanation.
    #[track_caller]
    pub(crate) fn breaks_by_search(&self) -> Vec<u64> {
        let verdict = check_by_search(&self.history, &self.model, 1_000_000).verdict;
        let Verdict::Violation(explanation) = verdict else { panic!("{verdict:?}") };
        assert!(explanation.reduced, "{}", explanation.render(&self.history));
        self.calls(&explanation)
    }

    fn calls(&self, explanation: &Explanation) -> Vec<u64> {
        let call = |id: &OperationId| self.history.operations()[id.0].call.number;
        explanation.operations.iter().map(call).collect()
    }
}
