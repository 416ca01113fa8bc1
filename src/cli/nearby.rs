//! Answers "did my fix work?" for a whole program, whose runs change with every edit.

use crate::capsule::{Capsule, KeepError, NearbySearch, write};
use crate::cli::args::NearbyOptions;
use crate::cli::output::Output;
use crate::cli::progress::{Progress, Watch};
use crate::cli::{Failure, capsules, shrink};
use crate::execute::Unavailable;
use crate::parallel::{Flow, in_order};
use serde_json::{Value, json};
use sim_core::Digest;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Returns the name for the new capsules of a failure. Each replaces the last, so that a suite does not grow with every edit.
fn file_name(capsule: &Capsule) -> String {
    let mut digest = Digest::new();
    let node = capsule.scenario.implementation.as_deref().and_then(|label| label.split('@').next());
    [Some(capsule.signature.as_str()), node, capsule.scenario.mutation.as_deref()]
        .into_iter()
        .flatten()
        .for_each(|text| digest.text(text));
    format!("{}-nearby-{:08x}.json", capsule.violation.property, digest.value() >> 32)
}

/// Makes runs near a capsule until one has its failure, and writes a capsule of that one, unless
/// this command has `written` one for the same failure.
pub(crate) fn search(
    capsule: &Capsule,
    options: &NearbyOptions,
    written: &mut BTreeSet<PathBuf>,
    output: &mut Output,
) -> Result<NearbySearch, Unavailable> {
    let mut search = search_in_parallel(capsule, options, output)?;
    let Some(outcome) = &search.found else { return Ok(search) };

    let name = file_name(capsule);
    let path = options.capsules.join(&name);
    if !written.contains(&path)
        && let Some(scenario) = &search.scenario
        && let Some(mut new) = Capsule::of(scenario, outcome, capsule.limits())?
    {
        shrink::with_progress(&mut new, output)?;
        match write(&options.capsules, &name, &new.to_json()) {
            Ok(path) => {
                capsules::write_page(&path, &new, output);
                written.insert(path);
            }
            Err(KeepError { path, error }) => output.not_written(Failure::file(&path, error)),
        }
    }

    search.capsule = written.get(&path).cloned();
    Ok(search)
}

/// Makes the runs on several threads, and shows the progress.
fn search_in_parallel(
    capsule: &Capsule,
    options: &NearbyOptions,
    output: &mut Output,
) -> Result<NearbySearch, Unavailable> {
    let mut search = NearbySearch::default();
    let mut failure = None;
    let mut progress = Progress::new(Some(options.nearby), output);
    let watch = Watch::start();

    let run = |number| Some(capsule.run_nearby(number));
    in_order(options.nearby, options.jobs.count(), run, |_, result| {
        match result {
            Ok(run) => search.add(run),
            Err(error) => failure = Some(error),
        }

        progress.at(search.runs, 0, &watch);
        if search.found.is_some() || failure.is_some() { Flow::Stop } else { Flow::Continue }
    });
    progress.finish();

    failure.map_or(Ok(search), Err)
}

/// Returns the result of a search as JSON has it.
pub(crate) fn json(search: &NearbySearch) -> Value {
    json!({
        "runs": search.runs,
        "is_found": search.found.is_some(),
        "capsule": search.capsule.as_ref().map(|path| path.to_string_lossy()),
        "other_failures": search.other_failures,
    })
}
