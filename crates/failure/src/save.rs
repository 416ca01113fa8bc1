//! Saves a failure: makes its capsule, shrinks it, and writes the capsule and its HTML report.
//!
//! A campaign, `regress` and a failed test all do that with [`save`]. They differ in how long they shrink and
//! what they print meanwhile, so they pass that step in. A file that cannot be written does not lose the
//! result, because shrinking took long: [`Saved`] holds the capsule and the error.

use crate::capsule::{self, Capsule, KeepError};
use crate::fingerprint::Fingerprint;
use crate::recordings::Recordings;
use crate::report::page::{self, Heading};
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;
use std::path::{Path, PathBuf};

/// Returns the heading of a capsule's report, or `None` for no report. The path is that of the capsule, if it
/// could be written.
pub type HeadingOf<'a> = &'a dyn Fn(&Capsule, Option<&Path>) -> Option<Heading>;

/// Where a failure is saved.
#[derive(Clone, Copy)]
pub struct Destination<'a> {
    /// The directory, which is created if needed.
    pub folder: &'a Path,
    /// The name of the capsule's file, if it is not [`Capsule::file_name`].
    pub name: Option<&'a str>,
    /// What the report says that only the caller knows.
    pub heading: HeadingOf<'a>,
}

impl Destination<'_> {
    fn name_of(&self, capsule: &Capsule) -> String {
        self.name.map_or_else(|| capsule.file_name(), str::to_string)
    }
}

/// A capsule and its files.
#[derive(Debug)]
pub struct Saved {
    /// The capsule, also if it has no file.
    pub capsule: Capsule,
    /// The file of the capsule.
    pub path: Result<PathBuf, KeepError>,
    /// The result of storing its real files, if the user has asked for that.
    pub files: Result<(), KeepError>,
    /// The HTML report next to it; `None` without a heading, or if the run is too long to look at.
    pub page: Result<Option<PathBuf>, KeepError>,
}

/// Makes the capsule of a run, lets `shrink` add a minimal reproduction, and writes the files. Returns `None`
/// for a run without a violation. Makes only the runs that `recordings` lack.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn save(
    scenario: &Scenario,
    outcome: &Outcome,
    limits: Limits,
    recordings: &Recordings,
    destination: Destination<'_>,
    shrink: impl FnOnce(&mut Capsule) -> Result<(), Unavailable>,
) -> Result<Option<Saved>, Unavailable> {
    let Some(mut capsule) = Capsule::of_recorded(scenario, outcome, limits, recordings)? else {
        return Ok(None);
    };
    capsule.keep_reproduction_in(&destination.folder.join(destination.name_of(&capsule)), recordings);
    shrink(&mut capsule)?;
    Ok(Some(write(capsule, recordings, destination)))
}

impl Capsule {
    /// Takes the minimal reproduction from an earlier capsule of the same run, if it still gives its run. A
    /// command that does not shrink would otherwise overwrite it.
    fn keep_reproduction_in(&mut self, path: &Path, recordings: &Recordings) {
        // A pipe would wait for a writer.
        if !path.is_file() {
            return;
        }
        let Ok(text) = std::fs::read_to_string(path) else { return };
        let Ok(Self { reproduction: Some(minimal), digest, functions, .. }) = Self::parse(&text) else {
            return;
        };
        if digest != self.digest || minimal.scenario.implementation != self.scenario.implementation {
            return;
        }

        let keeps = match recordings.run(&minimal.scenario, self.limits()) {
            Ok(outcome) => Fingerprint::of(&outcome) == minimal.digest,
            // The whole run has not changed, and an interruption must not undo a long shrink.
            Err(error) => error.is_abandoned(),
        };
        if keeps {
            self.functions.extend(functions);
            self.reproduction = Some(minimal);
        }
    }
}

/// Writes the files of a capsule that is already shrunk.
pub fn write(capsule: Capsule, recordings: &Recordings, destination: Destination<'_>) -> Saved {
    let Destination { folder, heading, .. } = destination;
    let name = destination.name_of(&capsule);
    let path = capsule::write(folder, &name, &capsule.to_json());
    let files = path.as_deref().map_or(Ok(()), |path| capsule::store_files(&capsule.scenario, path));

    let page = match heading(&capsule, path.as_deref().ok()) {
        Some(heading) => page::next_to(&folder.join(name), &capsule, recordings, heading),
        None => Ok(None),
    };
    Saved { capsule, path, files, page }
}
