//! Exit codes, and the errors that end the program.

use seaworthy_failure::capsule::Standing;
use seaworthy_failure::replay::ReplayError;
use seaworthy_failure::words::shown;
use seaworthy_outcome::Verdict;
use seaworthy_record::text::escaped;
use seaworthy_runner::Unavailable;
use sim_core::PanicReport;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The exit codes of the program, for scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// Every result was as expected.
    Clean = 0,
    /// A property was violated, an expected violation did not happen, or compared runs differ.
    Violation = 1,
    /// The command line is invalid.
    Usage = 2,
    /// An input file is invalid or cannot be read, an output file cannot be written, a run has no verdict, or
    /// `explain` got a run that passes.
    BadInput = 3,
    /// There was nothing to run.
    NothingSelected = 4,
    /// A replay gave another digest than expected, the schedule of a capsule can no longer be followed, or
    /// `shrink` got a run that passes.
    NotReproduced = 5,
    /// Neither a pass nor a violation: a check has given up, events could not be checked, or merged results
    /// or a search are incomplete.
    Undecided = 6,
    /// A signal has ended the command early.
    Interrupted = 130,
    /// An internal error: a bug in this program.
    Internal = 70,
}

impl Exit {
    /// Every code with its meaning, for the help and the manual page.
    pub const TABLE: &str = "\
Exit codes:
   0  everything passed
   1  a check failed, an expected violation is missing, or compared runs differ
   2  the command line is invalid
   3  an input is invalid or unreadable, an output cannot be written, a run
      ended without a verdict, or `explain` was given a run that passes
   4  there was nothing to run
   5  a replay differs from the recorded run, or `shrink` was given a run that
      passes
   6  undecided: a check or a search could not finish, or results are missing
  70  internal error: a bug in seaworthy
 130  a signal ended the command early";

    /// Returns the code for the verdict of a run.
    pub(crate) const fn of(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Passed | Verdict::FailedAsExpected(_) => Self::Clean,
            Verdict::Failed | Verdict::FailedToFail(_) => Self::Violation,
            Verdict::Undecided => Self::Undecided,
            Verdict::NoVerdict => Self::BadInput,
        }
    }

    /// Returns the code for the result of a replay.
    pub(crate) const fn of_replay(standing: Standing) -> Self {
        match standing {
            Standing::AsExpected => Self::Clean,
            Standing::Unexpected => Self::Violation,
            Standing::NotReproduced => Self::NotReproduced,
            Standing::Undecided => Self::Undecided,
            Standing::NoVerdict => Self::BadInput,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// An error that ends the program: its message and exit code.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) exit: Exit,
    pub(crate) message: String,
    /// The file that is to blame.
    pub(crate) path: Option<PathBuf>,
}

impl Failure {
    pub(crate) fn new(exit: Exit, message: impl Into<String>) -> Self {
        Self { exit, message: message.into(), path: None }
    }

    /// Records the file that is to blame. The message names it already.
    pub(crate) fn about(self, path: &Path) -> Self {
        Self { path: Some(path.to_path_buf()), ..self }
    }

    /// An input file that cannot be used, or an output file that cannot be written.
    pub(crate) fn file(path: &Path, why: impl core::fmt::Display) -> Self {
        // Further lines are indented, so that a file cannot forge a line of the output.
        let why: Vec<String> = why.to_string().lines().map(escaped).collect();
        Self::new(Exit::BadInput, format!("{}: {}", shown(path), why.join("\n  "))).about(path)
    }
}

impl From<Unavailable> for Failure {
    fn from(unknown: Unavailable) -> Self {
        Self::new(Exit::BadInput, unknown.to_string())
    }
}

impl From<PanicReport> for Failure {
    fn from(PanicReport { message, place, .. }: PanicReport) -> Self {
        Self::new(Exit::Internal, format!("internal error, a bug in seaworthy: {message} (at {place})"))
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::new(Exit::BadInput, format!("standard output: {error}"))
    }
}

impl From<ReplayError> for Failure {
    fn from(error: ReplayError) -> Self {
        match error {
            ReplayError::Unavailable(unavailable) => unavailable.into(),
            ReplayError::NotDeterministic(_)
            | ReplayError::OtherDigest { .. }
            | ReplayError::OtherRun { .. } => Self::new(Exit::NotReproduced, error.to_string()),
        }
    }
}
