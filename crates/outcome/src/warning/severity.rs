//! How prominently reports show a warning.

use super::{WarningKind, WarningLine};

/// How much a warning matters, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// It says what was not checked, or what is harmless.
    Minor,
    /// The pass means less than it seems to.
    Serious,
    /// Something went wrong, so even a quiet report has it.
    Urgent,
}

impl WarningLine {
    /// Returns the severity of its warnings.
    #[must_use]
    pub fn severity(&self) -> Severity {
        if self.kind.is_urgent() || self.warning.is_some_and(WarningKind::is_suspicious) {
            Severity::Urgent
        } else if self.kind.is_serious() {
            Severity::Serious
        } else {
            Severity::Minor
        }
    }
}
