//! Searches for the client-visible impact of a saved failure, saves the run that shows it, and describes the
//! result.
//!
//! The impact capsule has the same file name as the failure's capsule, and goes into the subfolder `harm`.

use crate::context::Context;
use crate::input::files;
use crate::reports::capsules::{self, SavedCapsule};
use crate::terminal::output::Output;
use seaworthy_failure::capsule::{Capsule, KeepError};
use seaworthy_failure::harm::{self, Harm, Searched};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::save::{self, Destination, Saved};
use seaworthy_failure::words::{counted, shown};
use seaworthy_runner::{Outcome, Unavailable};
use seaworthy_scenario::Scenario;
use seaworthy_text::{escaped, time};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The result of an impact search, and its files.
pub(crate) struct Report {
    runs: u32,
    found: Option<(Harm, SavedCapsule)>,
}

/// Returns the folder for the impact of the capsule at `path`.
fn folder(path: &Path) -> PathBuf {
    path.with_file_name("harm")
}

/// Searches for the client-visible impact of the capsule at `path`. Returns `None` if its failure needs no
/// search.
pub(crate) fn search(
    path: &Path,
    failure: &Capsule,
    context: &Context,
    output: &mut Output,
) -> Result<Option<Report>, Unavailable> {
    if !harm::is_worth_a_search(failure) {
        return Ok(None);
    }

    output.detail("searching for the client-visible impact of the broken rule; --no-harm skips this");
    let Searched { runs, found } = harm::search(failure, harm::EVENTS_MAX)?;
    let found = found.map(|(harm, capsule)| {
        let name = failure.file_name();
        let heading = &capsules::headings(context);
        let destination = Destination { folder: &folder(path), name: Some(&name), heading };
        let Saved { capsule, path, page, .. } = save::write(capsule, &Recordings::default(), destination);

        // Only a warning, so that the search never changes the exit code of a command.
        if let Err(KeepError { path, error }) = &path {
            output.warn(&format!("warning: the impact capsule is not saved: {}: {error}", shown(path)));
        }
        let page = capsules::written(page, output).flatten();
        (harm, SavedCapsule { capsule, path: path.ok(), page })
    });
    Ok(Some(Report { runs, found }))
}

impl Report {
    /// Describes the impact, or says that none was found.
    pub(crate) fn summary(&self) -> String {
        let Some((harm, SavedCapsule { capsule, .. })) = &self.found else {
            return format!("none found in {}", counted(self.runs, "run"));
        };
        let Scenario { nodes, steps, .. } =
            capsule.story.as_ref().map_or(&capsule.scenario, |it| &it.scenario);
        format!("{}, in {} on {}", harm.phrase(), counted(steps.len(), "step"), counted(*nodes, "node"))
    }

    /// Returns the impact, if one was found.
    pub(crate) fn harm(&self) -> Option<Harm> {
        self.found.as_ref().map(|(harm, _)| *harm)
    }

    /// Returns the HTML report of the impact.
    pub(crate) fn page(&self) -> Option<&Path> {
        self.found.as_ref()?.1.page.as_deref()
    }

    /// Returns the result and its files as lines of text.
    pub(crate) fn lines(&self) -> Vec<String> {
        let path = self.found.as_ref().and_then(|(_, saved)| saved.path.as_deref());
        let files = [("impact capsule", path), ("its HTML report", self.page())];
        let files = files.into_iter().filter_map(|(what, path)| Some(format!("  {what}: {}", shown(path?))));
        [format!("impact: {}", self.summary())].into_iter().chain(files).collect()
    }

    /// Returns the result as JSON.
    pub(crate) fn json(&self) -> Value {
        let found = self.found.as_ref();
        json!({
            "runs": self.runs,
            "kind": found.map(|(harm, _)| harm.name()),
            "capsule": found.map(|(_, saved)| capsules::about(saved.path.as_deref(), &saved.capsule)),
        })
    }
}

/// Returns a line about the impact of the capsule at `path`, if one was saved and it still happens.
pub(crate) fn saved(path: &Path, failure: &Capsule) -> Option<String> {
    let path = Some(folder(path).join(failure.file_name())).filter(|path| path.is_file())?;
    let capsule = Capsule::parse(&files::read_text(&path).ok()?).ok()?;
    let harm = harm::shown_by(&capsule).ok()??;
    Some(format!("Impact in a longer run: {}. Its capsule: {}", harm.phrase(), shown(&path)))
}

/// Returns a line about the first rule that a run with `check_only` broke before it failed.
pub(crate) fn broken_rule(scenario: &Scenario, outcome: &Outcome) -> Option<String> {
    if scenario.check_only.is_empty() {
        return None;
    }
    let first = outcome.tolerated.first()?;
    let at = time(first.at.nanos());
    let what = escaped(&first.first_line());
    Some(format!("The first rule broke at {at} ({}): {what}.", first.property))
}
