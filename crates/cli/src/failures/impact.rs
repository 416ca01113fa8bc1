//! Searches for the client-visible impact of a saved failure, and saves the run that shows it.
//!
//! The impact capsule has the same file name as the failure's capsule, and goes into the subfolder `harm`.

use crate::context::Context;
use crate::failures::saving::{self, SavedCapsule};
use crate::input::files;
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use seaworthy_failure::capsule::{Capsule, KeepError};
use seaworthy_failure::impact::{self, ImpactKind, Searched};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::save::{self, Destination, Saved};
use seaworthy_failure::shrink::IsStopped;
use seaworthy_failure::words::shown;
use seaworthy_runner::Unavailable;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const SEARCHING: &str = "searching for the client-visible impact of the broken rule; --no-harm skips this";

/// The result of an impact search, and its files.
pub(crate) struct Impact {
    /// The number of runs that the search has made.
    pub(crate) runs: u32,
    pub(crate) found: Option<(ImpactKind, SavedCapsule)>,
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
) -> Result<Option<Impact>, Unavailable> {
    search_until(Arc::new(|| false), path, failure, context, output)
}

/// Searches as [`search`] does, but returns `None` once `stop` holds. The best result so far may be milder
/// and longer than one that an earlier search has saved.
pub(crate) fn search_until(
    stop: IsStopped,
    path: &Path,
    failure: &Capsule,
    context: &Context,
    output: &mut Output,
) -> Result<Option<Impact>, Unavailable> {
    if !impact::is_worth_a_search(failure) {
        return Ok(None);
    }

    output.detail(SEARCHING);
    let progress = output.draws_progress().then(|| Progress::described(SEARCHING, output));
    let Searched { runs, found } = impact::search_until(Arc::clone(&stop), failure, impact::EVENTS_MAX)?;
    drop(progress);
    if stop() {
        let command = context.replay_of(path).command("shrink", None);
        output.info(&format!("interrupted during the search for the impact; to repeat it: {command}"));
        return Ok(None);
    }

    let found = found.map(|(kind, capsule)| {
        let name = failure.file_name();
        let heading = &saving::headings_until(stop, context);
        let destination = Destination { folder: &folder(path), name: Some(&name), heading };
        let Saved { capsule, path, page, .. } = save::write(capsule, &Recordings::default(), destination);

        // Only a warning, so that the search never changes the exit code of a command.
        if let Err(KeepError { path, error }) = &path {
            output.warn(&format!("warning: the impact capsule is not saved: {}: {error}", shown(path)));
        }
        let page = saving::written(page, output).flatten();
        (kind, SavedCapsule { capsule, path: path.ok(), page })
    });
    Ok(Some(Impact { runs, found }))
}

impl Impact {
    /// Returns the impact, if one was found.
    pub(crate) fn kind(&self) -> Option<ImpactKind> {
        self.found.as_ref().map(|(kind, _)| *kind)
    }

    /// Returns the HTML report of the impact.
    pub(crate) fn page(&self) -> Option<&Path> {
        self.found.as_ref()?.1.page.as_deref()
    }
}

/// Returns a line about the impact of the capsule at `path`, if one was saved and it still happens.
pub(crate) fn saved(path: &Path, failure: &Capsule) -> Option<String> {
    let path = Some(folder(path).join(failure.file_name())).filter(|path| path.is_file())?;
    let capsule = Capsule::parse(&files::read_text(&path).ok()?).ok()?;
    let kind = impact::shown_by(&capsule).ok()??;
    Some(format!("Impact in a longer run: {}. Its capsule: {}", kind.phrase(), shown(&path)))
}
