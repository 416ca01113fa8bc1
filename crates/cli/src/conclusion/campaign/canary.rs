//! The self-test with which a campaign begins: a pass means nothing if the search cannot find a known bug.

use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_campaign::results::Campaign;
use seaworthy_fuzz::{CANARY, CANARY_RUNS, Strategy, canary, has_canary};

/// Searches for an injected bug that every search must find, and returns the run that found it. Skipped with
/// `--mutation`.
pub(crate) fn find_canary(
    strategy: Strategy,
    campaign: &Campaign,
    output: &mut Output,
) -> Result<Option<u64>, Failure> {
    if campaign.mutation.is_some() {
        return Ok(None);
    }
    if !has_canary() {
        output.detail("the search is not tested first: this build has no injected bugs");
        return Ok(None);
    }

    let Some(run) = canary(strategy) else {
        let what = format!("{CANARY_RUNS} runs did not find the injected bug {CANARY}");
        return Err(Failure::new(Exit::Internal, format!("the search does not work: {what}")));
    };
    let of_node = if campaign.implementation.is_some() { " of the built-in node" } else { "" };
    output.detail(&format!("test of the search: it finds the injected bug {CANARY}{of_node} in run {run}"));
    Ok(Some(run))
}
