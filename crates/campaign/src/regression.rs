//! Checks a capsule as a regression test, for `seaworthy regress` and for the folders of Rust tests.
//!
//! [`Capsule::regress`] has the rules that say what a replay means. This module chooses the nearby runs, and
//! says which of their other failures are accepted.

use crate::Accepted;
use crate::failure::failed_run;
use seaworthy_failure::capsule::{
    Answer, Capsule, NearbySearch, OtherFailure, RegressError, Regression, Standing,
};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::undecided::why_undecided;
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;

/// The runs of a short search near the capsule of a server. Each takes about a second.
const SHORT_SERVER_RUNS: u64 = 8;

/// The same for other nodes, whose runs take milliseconds.
const SHORT_RUNS: u64 = 100;

/// Makes at most this many runs near a capsule, until one has its failure.
pub type SearchNearby<'a> = &'a mut dyn FnMut(u64) -> Result<NearbySearch, Unavailable>;

/// The options of a regression check.
#[derive(Clone, Copy, Debug)]
pub struct RegressionCheck {
    /// The length of a search near the capsule.
    pub nearby_runs: NearbyRuns,
    /// Whether to search near a capsule whose events can no longer happen. If false, such a capsule counts as
    /// not reproduced, unless its node is a whole program. The code of a test changes as often as a program.
    pub searches_after_impossible_events: bool,
}

/// The length of a search near a capsule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NearbyRuns {
    /// This many runs.
    Fixed(u64),
    /// As many runs as the capsule needs.
    Full,
    /// A few runs, because every `cargo test` makes them. A full search follows if they would fail the check.
    ShortFirst,
}

/// The result of a regression check.
pub struct CheckedRegression {
    /// What has become of the failure.
    pub regression: Regression,
    /// Whether only nearby runs have decided that, because the events of the capsule can no longer happen.
    pub has_impossible_events: bool,
}

impl RegressionCheck {
    /// Replays a capsule, and calls `search` if its failure must be looked for in nearby runs. Of their other
    /// failures, the result has one of each kind that is not `accepted`.
    ///
    /// # Errors
    ///
    /// As [`Capsule::regress`].
    pub fn check(
        self,
        capsule: &Capsule,
        accepted: &Accepted,
        recordings: &Recordings,
        search: SearchNearby<'_>,
    ) -> Result<CheckedRegression, RegressError> {
        let mut search_nearby = || {
            let mut found = self.search_nearby(capsule, search)?;
            found.others = new_kinds(core::mem::take(&mut found.others), capsule, accepted)?;
            Ok(found)
        };
        let mut regression = capsule.regress_with(recordings, &mut search_nearby)?;
        let has_impossible_events = self.searches_after_impossible_events
            && regression.standing == Standing::NotReproduced
            && is_impossible(capsule)?;

        if has_impossible_events {
            let search = regression.search.insert(search_nearby()?);
            regression.reason = search.to_string();
            if !search.others.is_empty() {
                regression.standing = Standing::Unexpected;
            } else if search.found.is_none() {
                regression.standing = Standing::AsExpected;
            }
        }
        Ok(CheckedRegression { regression, has_impossible_events })
    }

    /// Calls `search` with the number of runs that these options choose.
    fn search_nearby(self, capsule: &Capsule, search: SearchNearby<'_>) -> Result<NearbySearch, Unavailable> {
        match self.nearby_runs {
            NearbyRuns::Fixed(runs) => search(runs),
            NearbyRuns::Full => search(capsule.nearby_runs()),
            NearbyRuns::ShortFirst => {
                let is_slow = abilities(&capsule.scenario).is_opaque;
                let short = search(if is_slow { SHORT_SERVER_RUNS } else { SHORT_RUNS })?;
                if would_fail(capsule, &short) { search(capsule.nearby_runs()) } else { Ok(short) }
            }
        }
    }
}

/// Returns a failure of each kind that no entry accepts, with the number of its runs.
fn new_kinds(
    all: Vec<OtherFailure>,
    capsule: &Capsule,
    accepted: &Accepted,
) -> Result<Vec<OtherFailure>, Unavailable> {
    let mut kinds: Vec<OtherFailure> = Vec::new();
    for other in all {
        if is_accepted(&other, capsule, accepted)? {
            continue;
        }
        match kinds.iter_mut().find(|kind| kind.outcome.signatures() == other.outcome.signatures()) {
            // Only a run with a scenario can get a capsule.
            Some(kind) if kind.scenario.is_none() => *kind = OtherFailure { runs: kind.runs + 1, ..other },
            Some(kind) => kind.runs += 1,
            None => kinds.push(other),
        }
    }
    Ok(kinds)
}

/// Returns whether entries accept a nearby run. Only its signatures count if no scenario gives its evidence.
fn is_accepted(other: &OtherFailure, capsule: &Capsule, accepted: &Accepted) -> Result<bool, Unavailable> {
    if !accepted.may_accept(&other.outcome) {
        return Ok(false);
    }
    let Some(scenario) = &other.scenario else { return Ok(true) };
    let run = failed_run(0, scenario, capsule.limits(), &other.outcome, false, &Recordings::default())?;
    Ok(accepted.accepts(&run))
}

/// Returns whether a search has missed an injected bug, or has too many undecided runs to miss anything.
fn would_fail(capsule: &Capsule, search: &NearbySearch) -> bool {
    let is_undecided = why_undecided(search.undecided, search.runs).is_some();
    search.found.is_none() && (capsule.scenario.mutation.is_some() || is_undecided)
}

/// Returns whether a code change has made the events of a capsule impossible.
fn is_impossible(capsule: &Capsule) -> Result<bool, Unavailable> {
    Ok(capsule.scenario.mutation.is_none()
        && matches!(capsule.replay_approximately()?.answer, Answer::NotPossible { .. }))
}
