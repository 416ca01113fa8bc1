//! Answers "did my fix work?" for a whole program, whose runs change with every edit.

use crate::args::NearbyOptions;
use crate::context::Context;
use crate::failures::saving::{self, SavedCapsule};
use crate::failures::shrinking::shrink_until;
use crate::nodes::Nodes;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use core::fmt::Display;
use seaworthy_campaign::{Accepted, NearbyRuns, RegressionCheck, search_nearby_in_parallel};
use seaworthy_failure::capsule::{self, Answer, Capsule, NearbySearch, Replayed};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Replay, Tool, page};
use seaworthy_failure::save::{Destination, save};
use seaworthy_record::text::escaped;
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Returns the options with which the command line checks a capsule.
pub(crate) fn regression_check(options: &NearbyOptions) -> RegressionCheck {
    let nearby_runs = options.nearby.map_or(NearbyRuns::Full, NearbyRuns::Fixed);
    RegressionCheck { nearby_runs, searches_after_impossible_events: false }
}

/// Returns the failures that the project file accepts in the runs near a capsule.
pub(crate) fn accepted(capsule: &Capsule, nodes: &Nodes<'_>) -> Accepted {
    let scenario = &capsule.scenario;
    let written = (!scenario.origin.is_drawn()).then_some(scenario.name.as_str());
    nodes.accepted(scenario.implementation.as_deref(), written, false)
}

/// Writes a capsule of each other failure that the search near a capsule has met.
pub(crate) fn save_others(
    capsule: &Capsule,
    search: Option<&mut NearbySearch>,
    options: &NearbyOptions,
    context: &Context,
    output: &mut Output,
) {
    let heading = &saving::headings(context);
    let destination = Destination { folder: &options.capsules, name: None, heading };
    for other in search.into_iter().flat_map(|search| &mut search.others) {
        let Some(scenario) = &other.scenario else { continue };
        let recordings = &Recordings::default();
        match save(scenario, &other.outcome, capsule.limits(), recordings, destination, |_| Ok(())) {
            Ok(saved) => other.capsule = saved.and_then(|saved| SavedCapsule::of(saved, output).path),
            Err(error) => output.warn(&without_lines(error).concat()),
        }
    }
}

/// Makes up to `runs` runs near a capsule until one has its failure, and writes a capsule of that one, unless
/// this command has `written` one for the same failure. If that run fails the command, this starts to
/// [listen](interrupt::listen) for signals.
pub(crate) fn search(
    capsule: &Capsule,
    runs: u64,
    options: &NearbyOptions,
    written: &mut BTreeSet<PathBuf>,
    context: &Context,
    output: &mut Output,
) -> Result<NearbySearch, Unavailable> {
    let mut search = search_in_parallel(capsule, runs, options, output)?;
    let Some(outcome) = &search.found else { return Ok(search) };

    let name = capsule.nearby_file_name();
    let path = options.capsules.join(&name);
    if !written.contains(&path)
        && let Some(scenario) = &search.scenario
    {
        let heading = &saving::headings_until(Arc::new(interrupt::is_requested), context);
        let destination = Destination { folder: &options.capsules, name: Some(&name), heading };
        let recordings = &Recordings::default();
        let shrink = |new: &mut Capsule| {
            // The last write reports an error.
            let is_saved = capsule::write(&options.capsules, &name, &new.to_json()).is_ok();
            if !capsule.is_injected() && outcome.verdict.is_failure() {
                interrupt::listen();
                if is_saved {
                    let verdict = report::verdict_lines(scenario, outcome).swap_remove(0);
                    let replay = context.replay_of(&path).command("replay", None);
                    output.info(&format!("{verdict}\nreplay: {replay}"));
                }
            }
            if !new.lacks_verdict() {
                shrink_after_verdict(new, recordings, output);
            }
            Ok(())
        };
        if let Some(saved) = save(scenario, outcome, capsule.limits(), recordings, destination, shrink)? {
            written.extend(SavedCapsule::of(saved, output).path);
        }
    }

    search.capsule = written.get(&path).cloned();
    Ok(search)
}

/// Shrinks a capsule until a signal comes. Neither that nor an error changes the verdict.
fn shrink_after_verdict(capsule: &mut Capsule, recordings: &Recordings, output: &mut Output) {
    let stop = interrupt::stop_flag();
    let earlier = capsule.reproduction.clone();
    let result = shrink_until(interrupt::is_requested, capsule, recordings, output);
    if let Err(error) = stop.unless_abandoned(result) {
        output.warn(&format!("the failure was not shrunk: {error}"));
    }

    if stop.is_set() {
        // Half a shrink must not replace the result of an earlier one.
        capsule.reproduction = earlier.or_else(|| capsule.reproduction.take());
        output.info("interrupted; the capsule has the shortest run so far");
    }
}

/// Makes the runs on several threads, and shows the progress.
pub(crate) fn search_in_parallel(
    capsule: &Capsule,
    runs: u64,
    options: &NearbyOptions,
    output: &mut Output,
) -> Result<NearbySearch, Unavailable> {
    if abilities(&capsule.scenario).may_diverge {
        output.info(&format!("the seed of the capsule gives another run; trying up to {runs} similar ones"));
    }

    let progress = Progress::of_search(Some(runs), output);
    let line = progress.line();
    let stop = &interrupt::stop_flag();
    search_nearby_in_parallel(capsule, runs, options.jobs.count(), stop, |runs| line.at(runs, None, 0))
}

/// Returns the lines that explain and debug the failure that the `replay` of a capsule has found.
///
/// They need a capsule whose run fails on this build. If there is none yet, one is written to `folder`.
pub(crate) fn inspection_lines(
    capsule: &Capsule,
    replayed: &Replayed,
    search: Option<&NearbySearch>,
    replay: &Replay,
    folder: &Path,
    output: &mut Output,
) -> Result<Vec<String>, Unavailable> {
    let tools = replayed.outcome.violation().map(Tool::for_finding).unwrap_or_default();
    let lines = |replay: &Replay| replay.inspection_lines(tools, None);
    if output.quiet {
        return Ok(Vec::new());
    }
    if replayed.answer == Answer::Reproduced || search.is_some_and(|search| search.capsule.is_some()) {
        return Ok(lines(replay));
    }
    if !matches!(replayed.answer, Answer::StillFails | Answer::FailsOtherwise { .. }) {
        return Ok(Vec::new());
    }

    let recordings = &Recordings::default();
    if search.is_none() {
        let shown = page::shown_run(capsule);
        let outcome = recordings.outcome(&shown, shown.seed.0, capsule.limits())?;
        if outcome.violation().is_some_and(|found| capsule.is_same_failure(found)) {
            return Ok(lines(replay));
        }
    }

    let Some((scenario, outcome)) = capsule.failing_run(replayed, search, recordings)? else {
        return Ok(Vec::new());
    };
    let Some(new) = Capsule::of_recorded(&scenario, &outcome, capsule.limits(), recordings)? else {
        return Ok(Vec::new());
    };

    // It replaces the last one of its kind, but not one that `regress` has shrunk.
    let name = format!("whole-{}", new.nearby_file_name());
    Ok(match capsule::write(folder, &name, &new.to_json()) {
        Ok(path) => lines(&Replay { capsule: Some(path), ..replay.clone() }),
        Err(error) => without_lines(error),
    })
}

/// Says why there are no such lines. The verdict is known by then, and must stay.
pub(crate) fn without_lines(error: impl Display) -> Vec<String> {
    vec![escaped(&format!("could not write a capsule of this run: {error}"))]
}
