//! The code of a Rust test that a scenario needs: by name in files, and attached to the scenario in memory.

use crate::steps::Operation;
use core::any::Any;
use core::panic::{RefUnwindSafe, UnwindSafe};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The code of a Rust test that the scenario needs.
/// Without that code the scenario is refused, because it would pass unchecked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestCode {
    /// Whether the nodes run the test's state machine. Default false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub machine: bool,
    /// Whether the answers of the test's state machine, or of a server, are compared with the test's model.
    /// Default false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub model: bool,
    /// The names of the test's invariants. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [["no account is overdrawn"]])))]
    pub invariants: Vec<String>,
}

impl TestCode {
    /// Adds the code that `other` names.
    pub fn include(&mut self, other: &Self) {
        self.machine |= other.machine;
        self.model |= other.model;
        for name in &other.invariants {
            if !self.invariants.contains(name) {
                self.invariants.push(name.clone());
            }
        }
    }

    /// Returns whether the scenario needs no code.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        !self.machine && !self.model && self.invariants.is_empty()
    }
}

/// Proposes simpler values for a call of a Rust test. It gets the call, and a closure that returns whether
/// the failure stays with another call in its place.
pub type SimplerCalls = fn(&Operation, &mut dyn FnMut(Operation) -> bool);

/// What the crates below the root package need from a Rust test. Only its `TestCase` implements this.
pub trait AttachedTest: Any + Send + Sync {
    /// Returns the runner's `UserCode`, whose type this crate cannot name.
    fn code(&self) -> &dyn Any;

    /// Returns the function that simplifies the scenario's calls, if proptest has drawn them.
    fn simpler_calls(&self) -> Option<SimplerCalls>;

    /// Returns whether `{:#?}` prints only one line for the scenario.
    fn abbreviates_scenario(&self) -> bool;
}

/// Links a scenario to its Rust test, because proptest passes only the scenario to a check. Every copy of the
/// scenario has the link, so that shrinking and reports run the same code. It is not in files, and does not
/// count in comparisons.
#[derive(Clone, Default)]
pub struct Attachments(Option<Arc<dyn AttachedTest>>);

impl Attachments {
    /// Returns a link to a test.
    #[must_use]
    pub fn of(test: Arc<dyn AttachedTest>) -> Self {
        Self(Some(test))
    }

    /// Returns the test, if one has made the scenario.
    #[must_use]
    pub fn test(&self) -> Option<&dyn AttachedTest> {
        self.0.as_deref()
    }

    /// Returns the function that simplifies the scenario's calls, if its test has one.
    #[must_use]
    pub fn simpler_calls(&self) -> Option<SimplerCalls> {
        self.test()?.simpler_calls()
    }
}

impl PartialEq for Attachments {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Attachments {}

// An attached test is never changed, and programs pass scenarios to `catch_unwind`.
impl UnwindSafe for Attachments {}
impl RefUnwindSafe for Attachments {}
