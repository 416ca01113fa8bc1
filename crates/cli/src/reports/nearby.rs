//! Answers "did my fix work?" for a whole program, whose runs change with every edit.

use crate::args::NearbyOptions;
use crate::context::Context;
use crate::reports::capsules::{self, SavedCapsule, shrink_with_spinner};
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use seaworthy_failure::capsule::{Capsule, NearbySearch};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::save::{Destination, save};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Outcome, Unavailable};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Makes runs near a capsule until one has its failure, and writes a capsule of that one, unless
/// this command has `written` one for the same failure.
pub(crate) fn search(
    capsule: &Capsule,
    options: &NearbyOptions,
    written: &mut BTreeSet<PathBuf>,
    context: &Context,
    output: &mut Output,
) -> Result<NearbySearch, Unavailable> {
    let mut search = search_in_parallel(capsule, options, output)?;
    let Some(outcome) = &search.found else { return Ok(search) };

    let name = capsule.nearby_file_name();
    let path = options.capsules.join(&name);
    if !written.contains(&path)
        && let Some(scenario) = &search.scenario
    {
        let heading = &capsules::headings(context);
        let destination = Destination { folder: &options.capsules, name: Some(&name), heading };
        let recordings = &Recordings::default();
        let shrink = |new: &mut Capsule| shrink_with_spinner(new, recordings, output).map(drop);
        if let Some(saved) = save(scenario, outcome, capsule.limits(), recordings, destination, shrink)? {
            written.extend(SavedCapsule::of(saved, output).path);
        }
    }

    search.capsule = written.get(&path).cloned();
    Ok(search)
}

/// Makes the runs on several threads, and shows the progress.
pub(crate) fn search_in_parallel(
    capsule: &Capsule,
    options: &NearbyOptions,
    output: &mut Output,
) -> Result<NearbySearch, Unavailable> {
    let runs = options.nearby.unwrap_or_else(|| capsule.nearby_runs());
    if abilities(&capsule.scenario).may_diverge {
        output.info(&format!("the seed of the capsule gives another run; trying up to {runs} similar ones"));
    }

    let progress = Progress::of_search(Some(runs), output);
    let line = progress.line();
    capsule.search_nearby_in_parallel(runs, options.jobs.count(), |runs| line.at(runs, 0))
}

/// Adds the result of a search, and the binaries of a run that are not those of its capsule.
pub(crate) fn add_json(
    document: &mut Value,
    capsule: &Capsule,
    run: &Outcome,
    search: Option<&NearbySearch>,
) {
    if let Some(search) = search {
        document["nearby"] = json!({
            "runs": search.runs,
            "is_found": search.found.is_some(),
            "capsule": search.capsule.as_ref().map(|path| path.to_string_lossy()),
            "other_failures": search.other_failures,
        });
    }
    if !capsule.files.is_empty() {
        document["changed_files"] = json!(run.files.changed_since(&capsule.files));
    }
}
