//! Exit codes.

use std::process::ExitCode;

/// The exit codes of the program, for scripts. Each has one meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Exit {
    /// Every result was as expected.
    Clean = 0,
    /// A property was violated, an expected violation did not happen, or two traces differ.
    Violation = 1,
    /// The command line is invalid.
    Usage = 2,
    /// An input file is invalid or cannot be read, or an output file cannot be written.
    BadInput = 3,
    /// There was nothing to run.
    NothingSelected = 4,
    /// A replay gave another digest than expected, or the schedule of a capsule can no longer be followed.
    NotReproduced = 5,
    /// Neither a pass nor a violation: a history or events could not be checked, or merged results or a search are incomplete.
    Undecided = 6,
    /// A campaign was interrupted before it found a failure.
    Interrupted = 130,
    /// An internal error: a bug in this program.
    Internal = 70,
}

impl Exit {
    /// Every code with its meaning, for the help and the manual page.
    pub const TABLE: &str = "\
Exit codes:
   0  everything passed
   1  a check failed, a demanded violation did not happen, or two traces differ
   2  the command line is invalid
   3  an input cannot be read or is invalid, or an output cannot be written
   4  there was nothing to run
   5  a replay gave another run than the recorded one
   6  undecided: a check, a search or merged results are incomplete
  70  internal error: a bug in seaworthy
 130  a campaign was interrupted before it found a failure";
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}
