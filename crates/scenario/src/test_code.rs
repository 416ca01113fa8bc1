//! The code of a Rust test that a scenario needs: by name in files, and attached to the scenario in memory.

use core::any::Any;
use core::panic::{RefUnwindSafe, UnwindSafe};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The code of a Rust test that the scenario needs.
/// Without that code the scenario is refused, because it would pass unchecked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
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
    #[schemars(extend("examples" = [["no account is overdrawn"]]))]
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

/// Values that a Rust test attaches to a scenario, at most one of each type. Every copy of the scenario has
/// them, so that shrinking and reports run the same code. They are not in files, and do not count in
/// comparisons.
#[derive(Clone, Default)]
pub struct Attachments(Vec<Arc<dyn Any + Send + Sync>>);

impl Attachments {
    /// Returns the value of this type.
    #[must_use]
    pub fn get<T: Any>(&self) -> Option<&T> {
        self.0.iter().find_map(|value| value.downcast_ref())
    }

    /// Attaches the values of `other`. They hide earlier ones of their types.
    pub fn include(&mut self, other: &Self) {
        self.0.splice(..0, other.0.iter().cloned());
    }

    /// Attaches a value, in place of an earlier one of its type.
    pub fn set<T: Any + Send + Sync>(&mut self, value: T) {
        self.0.retain(|other| !other.is::<T>());
        self.0.push(Arc::new(value));
    }
}

impl PartialEq for Attachments {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Attachments {}

// The values are never changed, and programs pass scenarios to `catch_unwind`.
impl UnwindSafe for Attachments {}
impl RefUnwindSafe for Attachments {}

/// Marks a scenario that proptest does not shrink, and whose failure leaves a capsule. proptest then prints
/// only a summary of it.
#[derive(Clone, Copy, Debug)]
pub struct Summarized;
