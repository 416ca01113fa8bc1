//! Saves capsules, and notes the files that cannot be written.

use crate::Failure;
use crate::args::ReportOptions;
use crate::context::Context;
use crate::terminal::output::Output;
use seaworthy_failure::capsule::{Capsule, KeepError};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::page::Heading;
use seaworthy_failure::save::{self, Destination, Saved};
use seaworthy_failure::shrink::IsStopped;
use seaworthy_fuzz::FaultKinds;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A capsule and the files that were written for it.
pub(crate) struct SavedCapsule {
    pub(crate) capsule: Capsule,
    /// The file of the capsule; none if it could not be written.
    pub(crate) path: Option<PathBuf>,
    /// The HTML report next to it.
    pub(crate) page: Option<PathBuf>,
}

impl SavedCapsule {
    /// Notes the files that could not be written. The program reports those errors at its end.
    pub(crate) fn of(Saved { capsule, path, files, page }: Saved, output: &mut Output) -> Self {
        written(files, output);
        Self { capsule, path: written(path, output), page: written(page, output).flatten() }
    }
}

/// Returns the result of a write, or notes its error for the end of the program.
pub(crate) fn written<T>(result: Result<T, KeepError>, output: &mut Output) -> Option<T> {
    result.map_err(|KeepError { path, error }| output.not_written(Failure::file(&path, error))).ok()
}

/// Returns what makes the headings of reports. A capsule without a file gets no report.
pub(crate) fn headings(context: &Context) -> impl Fn(&Capsule, Option<&Path>) -> Option<Heading> {
    headings_until(Arc::new(|| false), context)
}

/// Does the same for reports that leave out the point of no return once `stop` holds.
pub(crate) fn headings_until(
    stop: IsStopped,
    context: &Context,
) -> impl Fn(&Capsule, Option<&Path>) -> Option<Heading> {
    move |_, path| Some(Heading { stop: Arc::clone(&stop), ..heading(path?, context) })
}

/// Returns the heading for the report of the capsule at `path`.
pub(crate) fn heading(path: &Path, context: &Context) -> Heading {
    let replay = context.replay_of(path).command("replay", None);
    Heading { warning: context.loss_warning(), ..Heading::new(replay) }
}

/// Writes the capsule of a run without shrinking and without an HTML report, unless `--no-capsule` is set.
pub(crate) fn save_unshrunk(
    scenario: &Scenario,
    outcome: &Outcome,
    limits: Limits,
    recordings: &Recordings,
    faults: Option<FaultKinds>,
    args: &ReportOptions,
) -> Result<Option<Saved>, Unavailable> {
    if args.no_capsule {
        return Ok(None);
    }
    let destination = Destination { folder: &args.capsules, name: None, heading: &|_, _| None };
    save::save(scenario, outcome, limits, recordings, destination, |capsule| {
        capsule.faults = faults;
        Ok(())
    })
}
