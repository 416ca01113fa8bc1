//! The assertions that a server makes about itself.

use serde::{Deserialize, Serialize};

/// What an assertion demands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AssertionKind {
    /// Its condition is true whenever it is reached. This includes `alwaysOrUnreachable`.
    Always,
    /// Its condition is true in some run.
    Sometimes,
    /// Some run reaches it.
    Reachable,
    /// No run reaches it.
    Unreachable,
    /// Its condition is true whenever it is reached, and says that the node has applied the same commands as
    /// the others.
    Agreement,
}

/// An assertion that a server has reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assertion {
    /// What it demands.
    pub kind: AssertionKind,
    /// The text that identifies it.
    pub message: Box<str>,
    /// Whether its condition is true. A `Reachable` always holds, and an `Unreachable` never does.
    pub holds: bool,
    /// Its source line and function, such as `log.rs:7 in append`. Empty if the server names neither.
    pub location: Box<str>,
    /// The start of the server's JSON about this case. Empty if there is none.
    pub details: Box<str>,
    /// Whether it is broken after a fault of the node's disk that would also excuse a panic.
    pub is_excused: bool,
}

impl Assertion {
    /// Returns whether it is a false `Always` or `Agreement`, or an `Unreachable`.
    #[must_use]
    pub const fn is_broken(&self) -> bool {
        use AssertionKind::{Agreement, Always, Unreachable};
        !self.holds && matches!(self.kind, Always | Unreachable | Agreement)
    }

    /// Returns whether it is broken without an excuse.
    #[must_use]
    pub const fn is_violation(&self) -> bool {
        self.is_broken() && !self.is_excused
    }
}
