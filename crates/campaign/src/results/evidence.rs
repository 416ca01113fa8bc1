//! What led up to the violation of a failed run.

use serde::{Deserialize, Serialize};
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// A kind of evidence. Each is a key of an `[[accept]]` entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EvidenceKind {
    /// A function in the stack of a panic.
    Stack,
    /// A function in which a thread waits at the end.
    Blocked,
    /// A function in which a thread was stalled.
    Stall,
    /// A line that a node printed, without its numbers.
    Printed,
    /// An event on the node of the violation, or on any node if the violation has none.
    After,
    /// An event on any node.
    AfterAnywhere,
    /// An option that is on, or a setting of a program with its value.
    Option,
    /// A kind of step in the scenario.
    Step,
    /// The innermost function of a thread that hangs. An entry names it as `blocked`.
    Stuck,
    /// A setting with another value than its default. An entry names it as `option`.
    ChangedSetting,
}

/// The names of each kind, with the milliseconds from their last occurrence to the violation, rounded up.
pub type Evidence = SmallMap<EvidenceKind, BTreeMap<String, u64>>;
