//! What came before the violation of a run with `check_only`. That run shows the impact of a broken rule, and
//! so must its minimal reproduction.

use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Facts, Signature, Violation};

/// What a candidate must share with the original run, besides the signature of its violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LeadUp {
    /// The first rule that the run broke, if that came before the violation.
    pub(crate) rule: Option<Signature>,
    /// Whether the run had a fault that Raft need not survive.
    pub(crate) has_fault: bool,
    /// Whether two nodes applied entries that differ only in their terms, such as the empty entries of two
    /// leaders.
    pub(crate) has_equal_commands: bool,
}

impl LeadUp {
    /// Returns what came before a violation of a run, which may be a tolerated one.
    pub(crate) fn of(outcome: &Outcome, violation: &Violation) -> Self {
        // Linearizability is checked at the end, but it was lost with the last call that contradicts the
        // others.
        let record = violation.conflicting_calls().into_iter().max().unwrap_or(violation.record);
        Self {
            rule: outcome
                .tolerated()
                .first()
                .copied()
                .filter(|first| first.record <= record)
                .map(Violation::signature),
            has_fault: outcome.causes().iter().any(|(cause, _)| cause.is_fault()),
            has_equal_commands: matches!(
                violation.facts.as_deref(),
                Some(Facts::AppliedOtherCommand { command, committed, .. }) if command == committed
            ),
        }
    }
}
