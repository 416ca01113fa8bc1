//! Everything that qualifies the verdict of a command. A format shows the whole list, and never picks kinds.

use crate::failures::provisional::DroppedFailure;
use crate::input::results::Flaw;
use core::fmt;
use seaworthy_campaign::{AcceptedRuns, CANNOT_START};
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::report::clipped;
use seaworthy_outcome::{Class, Severity, Tolerance, WarningLine};

/// One warning of a command. Its texts are safe to print, except for the sentence of a [`WarningLine`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Warning {
    /// What happened in runs that did not fail, such as a waiver or a check that gave up.
    OfRuns(WarningLine),
    /// One kind of warning in a list of scenarios or capsules.
    OfFiles { line: String, severity: Severity },
    /// The names of the properties that no run has exercised.
    NeverChecked(String),
    /// The names of the usual kinds of fault that the user has left out of a search.
    FaultsLeftOut(Vec<&'static str>),
    /// The clients got too few answers for the checks to see much.
    FewAnswers(String),
    /// A search has drawn an operation many times, and no call of it has succeeded.
    UntestedOperation(String),
    /// A search has not tested some cluster sizes that the server declares.
    MissedSizes(String),

    /// A kind of failure that the project file accepts has occurred.
    Accepted(String),
    /// Most runs have ended in such a failure.
    MostlyAccepted,
    /// An entry of the project file has matched no run.
    UnusedEntry(String),
    /// An entry has no evidence, or has matched far too often.
    WeakEntry(String),

    /// A signal or the time limit has ended long runs. `command` repeats the longest, which took `seconds`.
    Abandoned { runs: usize, seconds: u64, command: String },
    /// The runs that have no result, as pairs of first and last.
    MissingRuns(Vec<(u64, u64)>),
    /// The remaining seeds were left out, because the node cannot start.
    CannotStart,
    /// A process of `--node-command` was lost.
    LostProcess(String),
    /// A file of results is incomplete, or does not fit the others.
    OfResults(Flaw),

    /// A failure has had a notice, but is not in the report.
    Dropped(DroppedFailure),
    /// A failure of the report did not repeat.
    Unrepeated(DroppedFailure),
    /// The run with this seed does not need the injected bug to fail, or to have no verdict.
    NeedsNoBug { seed: String, lacks_verdict: bool },
    /// The failures were found with this other `sim_version`.
    OtherVersion(u32),
    /// This many capsules are of another version.
    NearestMatch(usize),
}

impl Warning {
    /// Returns the warnings about the entries of the project file, after `runs` runs.
    pub(super) fn of_accepted(known: &AcceptedRuns<'_>, runs: u64) -> Vec<Self> {
        let mut warnings = Vec::from_iter(known.occurred().into_iter().map(|(_, line)| Self::Accepted(line)));
        warnings.extend(known.not_occurred(runs).into_iter().map(Self::UnusedEntry));
        warnings.extend(known.warnings().into_iter().map(Self::WeakEntry));
        warnings
    }

    /// Returns why it is no failure.
    const fn class(&self) -> Class {
        match self {
            Self::OfRuns(line) => line.class(),
            Self::UntestedOperation(_) | Self::Dropped(_) | Self::CannotStart => {
                Class::Untested(Tolerance::Never)
            }

            // These add to a failure, which fails the command unless the user has accepted it.
            Self::Accepted(_)
            | Self::MostlyAccepted
            | Self::UnusedEntry(_)
            | Self::WeakEntry(_)
            | Self::LostProcess(_)
            | Self::Unrepeated(_)
            | Self::NeedsNoBug { .. }
            | Self::OtherVersion(_) => Class::Legal,
            // Faults keep a correct server from answering, and the liveness check still demands service.
            Self::FewAnswers(_) => Class::Legal,

            // The user has limited the runs, their faults or their time. The extent of a campaign says if any
            // are lacking.
            Self::NeverChecked(_)
            | Self::FaultsLeftOut(_)
            | Self::MissedSizes(_)
            | Self::Abandoned { .. }
            | Self::MissingRuns(_)
            | Self::OfResults(_) => Class::Limit,
            // Each of the files has its own verdict.
            Self::OfFiles { .. } | Self::NearestMatch(_) => Class::Limit,
        }
    }

    /// Returns whether it shows that a search of this many runs has not tested what it should.
    pub(super) fn prevents_pass(&self, runs: u64) -> bool {
        let affected = self.line().map_or_else(|| runs.max(1), |line| line.runs);
        self.class().prevents_pass(affected, runs)
    }

    /// Returns how prominently reports show it.
    pub(crate) fn severity(&self) -> Severity {
        match self {
            Self::OfRuns(line) => line.severity(),
            Self::OfFiles { severity, .. } => *severity,
            Self::FewAnswers(_)
            | Self::UntestedOperation(_)
            | Self::MissedSizes(_)
            | Self::MostlyAccepted
            | Self::WeakEntry(_)
            | Self::Abandoned { .. }
            | Self::CannotStart
            | Self::LostProcess(_)
            | Self::Dropped(_)
            | Self::Unrepeated(_)
            | Self::NeedsNoBug { .. } => Severity::Urgent,
            // The flaw of a file is also printed as soon as the file is read.
            Self::OfResults(_)
            | Self::Accepted(_)
            | Self::UnusedEntry(_)
            | Self::FaultsLeftOut(_)
            | Self::MissingRuns(_)
            | Self::OtherVersion(_) => Severity::Serious,
            Self::NeverChecked(_) | Self::NearestMatch(_) => Severity::Minor,
        }
    }

    /// Returns whether something went wrong, so that even `--quiet` shows a pass.
    pub(crate) fn is_urgent(&self) -> bool {
        self.severity() == Severity::Urgent
    }

    /// Returns whether it is serious or urgent.
    pub(crate) fn is_serious(&self) -> bool {
        self.severity() >= Severity::Serious
    }

    /// Returns its line, if it is about runs.
    pub(crate) const fn line(&self) -> Option<&WarningLine> {
        if let Self::OfRuns(line) = self { Some(line) } else { None }
    }

    /// Returns it as one line that is safe to print.
    pub(crate) fn printable(&self) -> String {
        self.line().map_or_else(|| self.to_string(), |line| clipped(&line.sentence) + &line.share)
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OfRuns(line) => line.fmt(f),
            Self::OfResults(flaw) => flaw.fmt(f),
            Self::OfFiles { line, .. }
            | Self::FewAnswers(line)
            | Self::UntestedOperation(line)
            | Self::MissedSizes(line)
            | Self::Accepted(line)
            | Self::UnusedEntry(line)
            | Self::WeakEntry(line)
            | Self::LostProcess(line) => f.write_str(line),
            Self::NeverChecked(names) => write!(f, "no run had anything to check for {names}"),
            Self::FaultsLeftOut(names) => {
                write!(f, "these kinds of fault were left out: {}", names.join(", "))
            }
            Self::MostlyAccepted => f.write_str(
                "warning: most runs end in an accepted failure, and check nothing after it: fix or avoid the \
                 most frequent",
            ),

            Self::Abandoned { runs, seconds, command } => {
                let which = match runs {
                    1 => "a run".to_string(),
                    _ => format!("the longest of {runs} unfinished runs"),
                };
                write!(
                    f,
                    "warning: {which} had not ended after {seconds} s, and was abandoned; to check it: \
                     {command}"
                )
            }
            Self::MissingRuns(holes) => write!(f, "missing runs: {}", ranges(holes)),
            Self::CannotStart => f.write_str(CANNOT_START),

            Self::Dropped(DroppedFailure { seed, fate })
            | Self::Unrepeated(DroppedFailure { seed, fate }) => {
                write!(f, "warning: the failure with seed {seed} {fate}")
            }
            Self::NeedsNoBug { seed, lacks_verdict: true } => {
                write!(f, "warning: the run with seed {seed} has no verdict without the injected bug either")
            }
            Self::NeedsNoBug { seed, lacks_verdict: false } => write!(
                f,
                "warning: the run with seed {seed} fails in the same way without the injected bug: the \
                 failure is the node's own"
            ),
            Self::OtherVersion(version) => write!(
                f,
                "these results have sim_version {version}, this program has {SIM_VERSION}: replay failures \
                 with the program that found them"
            ),
            Self::NearestMatch(capsules) => {
                write!(f, "{capsules} recorded by another version, and so replayed by nearest match")
            }
        }
    }
}

/// Returns missing runs as "5 to 9, 12".
pub(crate) fn ranges(holes: &[(u64, u64)]) -> String {
    let one = |(first, last): &(u64, u64)| {
        if first == last { format!("{}", first + 1) } else { format!("{} to {}", first + 1, last + 1) }
    };
    holes.iter().map(one).collect::<Vec<_>>().join(", ")
}
