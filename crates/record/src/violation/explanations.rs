//! The fields of [`Facts`] that only explain a violation, and do not identify it.

use super::kind::without_numbers;
use super::{Detail, Facts, Mismatch, migrate, quotes};

impl Facts {
    /// Returns the facts without the explanations that neither a signature nor a replay depends on.
    pub(super) fn without_prose(&self) -> Self {
        let mut facts = self.clone();
        if let Some(mismatch) = facts.mismatch_mut() {
            *mismatch = None;
        }
        match &mut facts {
            Self::TooFewVotes { others, .. } => *others = None,
            Self::CommitOfOlderTerm { disks, .. } => *disks = None,
            Self::CommitWithoutQuorum { others, .. } => *others = None,
            Self::NotLinearizable { operations, calls, applied, anomaly } => {
                *anomaly = None;
                *operations = String::new();
                calls.clear();
                *applied = None;
            }
            Self::PositionWentBack { anomaly, .. } | Self::EntryLost { anomaly, .. } => *anomaly = None,
            Self::EntryInvented { refused, .. } | Self::ValueInvented { refused, .. } => *refused = None,
            Self::Panicked { death, message, .. } => {
                *death = None;
                message.truncate(quotes::without_fatal_line(message).len());
            }
            Self::NoService { operation, .. }
            | Self::NotRestarted { operation, .. }
            | Self::PartialQuorumService { operation, .. }
            | Self::Stuck { operation, .. } => *operation = None,
            Self::NoQuorumService { operation, has_served, survives_one, .. } => {
                *operation = None;
                *has_served = None;
                *survives_one = None;
            }
            Self::RestoredOtherState { before, .. } => *before = None,
            Self::Undecided { applied, .. } => *applied = None,
            Self::InvalidHistory { error: text } | Self::NoProgress { obstacle: text, .. } => text.clear(),

            // The format of a number or a time may change.
            Self::AssertFailed { predicate, reason, detail }
            | Self::UntilTimedOut { predicate, reason, detail, .. }
            | Self::AlwaysFailed { predicate, reason, detail } => {
                if let Some(current) = migrate::with_current_keys(self.rule_id(), predicate) {
                    *predicate = current;
                }
                *reason = without_numbers(reason);
                *detail = None;
            }
            // So may the escapes in a value.
            Self::UnexpectedCallResult { returned, .. } => *returned = without_numbers(returned),
            _ => {}
        }
        facts
    }

    /// Returns how the two things differ that the rule compares, if it compares any.
    pub(super) const fn mismatch_mut(&mut self) -> Option<&mut Option<Mismatch>> {
        match self {
            Self::EntryWithoutLeader { mismatch, .. }
            | Self::LogChanged { mismatch, .. }
            | Self::LogsDiffer { mismatch, .. }
            | Self::LeaderLacksEntry { mismatch, .. }
            | Self::AppliedOtherCommand { mismatch, .. }
            | Self::CommitOfOtherLog { mismatch, .. }
            | Self::ChangeWithoutOverlap { mismatch, .. }
            | Self::ConfigDiffersFromLog { mismatch, .. }
            | Self::ActedWithOtherConfig { mismatch, .. }
            | Self::ConfigsDiffer { mismatch, .. }
            | Self::AppliedWithoutOverlap { mismatch, .. }
            | Self::StaleConfig { mismatch, .. }
            | Self::SnapshotConfig { mismatch, .. }
            | Self::RecoveredOtherSnapshot { mismatch, .. } => Some(mismatch),
            _ => None,
        }
    }

    /// Returns what is known about a failed predicate besides its reason.
    #[must_use]
    pub const fn detail(&self) -> Option<&Detail> {
        match self {
            Self::AssertFailed { detail, .. }
            | Self::UntilTimedOut { detail, .. }
            | Self::AlwaysFailed { detail, .. } => detail.as_ref(),
            _ => None,
        }
    }
}
