//! The rule that decides what may be a warning.
//!
//! 1. Whatever a correct system cannot do fails the run. That is a violation, so no class stands for it. If a
//!    correct system can show the same symptom, the check fails where it is sound, and warns elsewhere.
//! 2. A command that could not test what it was asked to test does not pass: [`Class::Untested`].
//! 3. Only a limit of the setup, or something that a correct system may also do, is always a warning.

use super::{RunWarningKind, WarningKind, WarningLine};

/// Why a kind of warning is no violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// A correct system may also do this, or the user has asked for it.
    Legal,
    /// The simulator, the node, the client or the scenario limits what a run can show.
    Limit,
    /// The run has not tested something that it should have. Other runs must make up for that.
    Untested(Tolerance),
}

/// How often a command may leave something untested, and still pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tolerance {
    /// Not at all.
    Never,
    /// In a tenth of its runs, rounded down.
    Tenth,
    /// In three quarters of its runs. A few runs may all have bad luck, so seven are always tolerated.
    MostRuns,
    /// Until further seeds show that no run tests it. `idle/` decides that for each step.
    AllButOneRun,
}

/// The number of runs that prove nothing about the others.
const FEW_RUNS: u64 = 7;

impl Class {
    /// Returns whether a command cannot pass if `affected` of its `runs` have a warning of this class.
    #[must_use]
    pub const fn prevents_pass(self, affected: u64, runs: u64) -> bool {
        match self {
            Self::Legal | Self::Limit | Self::Untested(Tolerance::AllButOneRun) => false,
            Self::Untested(Tolerance::Never) => affected > 0,
            Self::Untested(Tolerance::Tenth) => affected > runs / 10,
            Self::Untested(Tolerance::MostRuns) => affected > FEW_RUNS && affected > runs - runs / 4,
        }
    }
}

impl RunWarningKind {
    /// Returns its class. A warning about a server has that of its [`WarningKind`].
    #[must_use]
    pub const fn class(self) -> Class {
        match self {
            Self::IdleStep => Class::Untested(Tolerance::AllButOneRun),
            Self::Undecided => Class::Untested(Tolerance::Tenth),

            // Raft promises nothing after a fault outside its model, which only the user can ask for.
            Self::LostWrite
            | Self::LostEntry
            | Self::Waiver
            | Self::ChecksRestarted
            | Self::Breach
            | Self::NodeStayedDown => Class::Legal,
            // A program may give up when its disk fails, and a fault may keep a call waiting.
            Self::Note | Self::ExcusedExit | Self::OpenCall => Class::Legal,
            // The liveness check still demands service.
            Self::NoCallServed | Self::NoCallChecked => Class::Legal,

            // The scenario or its faults leave something out.
            Self::LivenessSkipped
            | Self::NoCalls
            | Self::LocalReads
            | Self::Stopped
            | Self::HealedInstead
            | Self::SkippedRequest
            | Self::SkippedDrill
            | Self::MissedStall => Class::Limit,
            // The node or the simulator lacks something.
            Self::OpaqueEntries
            | Self::WrittenBack
            | Self::UnsupportedCall
            | Self::UnusedOption
            | Self::RulesOff
            | Self::NotChecked => Class::Limit,
            // Only older results lack the `WarningKind`.
            Self::ServerProblem => Class::Limit,
        }
    }
}

impl WarningKind {
    /// Returns its class.
    #[must_use]
    pub const fn class(self) -> Class {
        match self {
            Self::MissingMessages => Class::Untested(Tolerance::MostRuns),

            // Each of these is what remains of a symptom that fails the run wherever that is sound.
            Self::SeveralLeaders
            | Self::RefusingNode
            | Self::PartialService
            | Self::SuspiciousAnswer
            | Self::SlowShutdown
            | Self::AfterDiskFault
            | Self::EarlyExit
            | Self::UnfinishedCommand
            | Self::UnservedOperation => Class::Legal,
            // The server or its configuration has asked for a warning.
            Self::SurvivedPanic | Self::SupervisedExit | Self::AssertionWarning => Class::Legal,

            Self::UncheckedAssertions | Self::LimitedClient | Self::PartialCheck => Class::Limit,
        }
    }
}

impl WarningLine {
    /// Returns the class of its warnings.
    #[must_use]
    pub const fn class(&self) -> Class {
        match self.warning {
            Some(kind) => kind.class(),
            None => self.kind.class(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_too_many_runs_have_left_untested_prevents_a_pass() {
        let undecided = RunWarningKind::Undecided.class();
        let missing = WarningKind::MissingMessages.class();
        for (class, affected, runs, prevents_pass) in [
            (undecided, 1, 1, true),
            (undecided, 10, 100, false),
            (undecided, 11, 100, true),
            (missing, 7, 7, false),
            (missing, 8, 8, true),
            (missing, 75, 100, false),
            (missing, 76, 100, true),
            (RunWarningKind::Waiver.class(), 100, 100, false),
            (WarningKind::LimitedClient.class(), 100, 100, false),
        ] {
            assert_eq!(class.prevents_pass(affected, runs), prevents_pass, "{class:?}, {affected} of {runs}");
        }
    }
}
