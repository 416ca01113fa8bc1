//! When a search is undecided. Random scenarios are sometimes too hard for a check, so a few such runs are
//! only counted.

use crate::words::counted;
use seaworthy_outcome::RunWarningKind;

/// Says why a search is undecided, if a check has given up in too many of its runs.
#[must_use]
pub fn why_undecided(undecided: u64, runs: u64) -> Option<String> {
    RunWarningKind::Undecided.class().prevents_pass(undecided, runs).then(|| {
        format!("a check gave up in {undecided} of {}, which is more than a tenth", counted(runs, "run"))
    })
}
