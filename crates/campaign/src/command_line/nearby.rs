//! Searches near the run of a capsule on several threads.

use crate::StopFlag;
use crate::parallel::{Flow, in_order};
use seaworthy_failure::capsule::{Capsule, NearbySearch};
use seaworthy_runner::Unavailable;

/// Searches as [`Capsule::search_nearby`] does, on several threads. `on_progress` gets the count of runs.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have, or when `stop` is set.
pub fn search_nearby_in_parallel(
    capsule: &Capsule,
    runs: u64,
    threads: usize,
    stop: &StopFlag,
    mut on_progress: impl FnMut(u64),
) -> Result<NearbySearch, Unavailable> {
    let mut search = NearbySearch::default();
    let mut failure = None;
    let run = |number| Some(capsule.try_nearby(number));
    in_order(runs, threads, run, |_, result| {
        match result {
            _ if stop.is_set() => failure = Some(Unavailable::abandoned(&capsule.scenario.name)),
            Ok((run, other)) => search.add(run, other),
            Err(error) => failure = Some(error),
        }

        on_progress(search.runs);
        if search.found.is_some() || failure.is_some() { Flow::Stop } else { Flow::Continue }
    });

    failure.map_or(Ok(search), Err)
}
