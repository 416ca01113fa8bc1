//! The error of a scenario that cannot run.

use core::fmt;
use seaworthy_record::violation::Hindrance;

/// A scenario cannot run: it is invalid, or it needs a node, an injected bug or code of a test that this
/// program does not have.
#[derive(Clone, PartialEq, Eq)]
pub struct Unavailable {
    /// The name.
    pub name: String,
    /// What is wrong, and what to do.
    pub message: String,
}

impl Unavailable {
    /// The whole message of an abandoned run. It also passes through the facts of a run without a verdict.
    const ABANDONED: &str = "the run was abandoned";

    /// Returns the error of work that the user has ended.
    #[doc(hidden)]
    #[must_use]
    pub fn abandoned(name: &str) -> Self {
        Self { name: name.into(), message: Self::ABANDONED.into() }
    }

    /// Returns whether a watcher has abandoned the run. That says nothing about its node.
    #[must_use]
    pub fn is_abandoned(&self) -> bool {
        self.message == Self::ABANDONED
    }

    /// Returns whether a change on the host has ended the run. That says nothing about its node either.
    #[doc(hidden)]
    #[must_use]
    pub fn blames_host(&self) -> bool {
        self.message.contains(Hindrance::Host.excuse())
    }
}

impl fmt::Display for Unavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl fmt::Debug for Unavailable {
    /// Writes the same as `Display`, because `unwrap` prints this form.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl core::error::Error for Unavailable {}
