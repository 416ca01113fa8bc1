//! What the reports of a campaign say about its trials, and about the injection points that it did not try.

use super::SEEDS_SHOWN;
use crate::failures::kind::FailureKind;
use crate::terminal::output::Output;
use seaworthy_campaign::results::{CampaignResults, FailedRun, Group};
use seaworthy_failure::report::Replay;
use seaworthy_failure::words::runs_and_trials;
use seaworthy_scenario::Seed;
use seaworthy_view::Document;

/// The most untried sites that the terminal shows without `--verbose`.
const SITES_SHOWN: usize = 5;

/// The most further trials that the terminal shows for a kind of failure.
const TRIALS_SHOWN: usize = 3;

/// Says how many runs and trials a campaign has made.
pub(super) fn made(results: &CampaignResults) -> String {
    runs_and_trials(results.runs(), results.trials())
}

/// Returns the number of runs and trials of these kinds.
pub(super) fn count(kinds: &[&FailureKind<'_>]) -> usize {
    kinds.iter().map(|kind| kind.group.all.len()).sum()
}

/// Says how many of those have one of these failures: "1 of 12 runs and 9 of 50 trials".
pub(super) fn share(kinds: &[&FailureKind<'_>], results: &CampaignResults) -> String {
    let runs = kinds.iter().flat_map(|kind| seeds(&kind.group)).count();
    let of_runs = format!("{runs} of {}", runs_and_trials(results.runs(), 0));
    if results.trials() == 0 {
        return of_runs;
    }

    let trials = count(kinds) - runs;
    format!("{of_runs} and {trials} of {}", runs_and_trials(0, results.trials()))
}

/// Says how many runs and trials have one kind of failure.
pub(super) fn size(group: &Group<'_>) -> String {
    let runs = seeds(group).count();
    runs_and_trials(runs as u64, (group.all.len() - runs) as u64)
}

/// Returns the seeds of those runs. The seed of a trial alone gives another run.
pub(super) fn seeds(group: &Group<'_>) -> impl Iterator<Item = Seed> {
    group.all.iter().filter(|found| found.trial.is_none()).map(|found| found.seed)
}

/// Returns the end of a sentence that lists the first of them, if there are any.
pub(super) fn seed_list(group: &Group<'_>) -> String {
    let first = Vec::from_iter(seeds(group).take(SEEDS_SHOWN).map(|seed| seed.to_string()));
    let more = if seeds(group).count() > SEEDS_SHOWN { ", …" } else { "" };
    if first.is_empty() { String::new() } else { format!(": seeds {}{more}", first.join(", ")) }
}

/// Returns the trials that have one kind of failure.
pub(super) fn trials<'a>(group: &Group<'a>) -> impl Iterator<Item = &'a FailedRun> {
    group.all.iter().copied().filter(|found| found.trial.is_some())
}

/// Returns the command that replays one of them. `campaign` has the options of its campaign.
pub(super) fn replay_line(found: &FailedRun, campaign: &Replay) -> String {
    Replay { trial: found.trial.clone(), ..campaign.clone() }.line(found.seed.0, &found.digest)
}

/// Returns the faults and the commands of the first of them, except the one that the report shows.
pub(super) fn other_trials(group: &Group<'_>, campaign: &Replay) -> Vec<String> {
    let mut lines = Vec::new();
    for found in trials(group).filter(|found| *found != group.shortest).take(TRIALS_SHOWN) {
        lines.extend(found.trial_in_words().map(|faults| format!("another trial: {faults}")));
        lines.push(format!("to replay it: {}", replay_line(found, campaign)));
    }
    lines
}

/// Returns the lines for the terminal.
pub(super) fn lines(results: &CampaignResults, output: &Output) -> Vec<String> {
    let Some(reach) = results.reach() else { return Vec::new() };
    reach.lines(if output.verbose { usize::MAX } else { SITES_SHOWN }, ", which --verbose lists")
}

pub(super) fn add_to_page(results: &CampaignResults, page: &mut Document) {
    let Some(reach) = results.reach() else { return };
    page.heading("What was not tried");
    page.list(&reach.summary());
    page.list(&reach.untried_sites());
    page.list(&Vec::from_iter(reach.overlap_summary().into_iter().chain(reach.untried_pairs())));
}
