//! When a search is undecided. Random scenarios are sometimes too hard for a check, so a few such runs are
//! only counted.

use crate::words::counted;

/// A search passes only if a check has given up in at most one of this many runs. An occasional hard history
/// should not fail a search, but a pass must mean that most runs were checked.
const RUNS_PER_UNDECIDED: u64 = 10;

/// Says why a search is undecided, if a check has given up in too many of its runs.
#[must_use]
pub fn why_undecided(undecided: u64, runs: u64) -> Option<String> {
    (undecided > runs / RUNS_PER_UNDECIDED).then(|| {
        format!("a check gave up in {undecided} of {}, which is more than a tenth", counted(runs, "run"))
    })
}
