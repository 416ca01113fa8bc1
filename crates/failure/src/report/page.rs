//! Records a run, and writes its HTML report to a file.

use super::Likelihood;
use super::logs::{logs_of, write_logs};
use crate::capsule::{self, Capsule, KeepError};
use crate::recordings::Recordings;
use crate::shrink::IsStopped;
use seaworthy_outcome::Outcome;
use seaworthy_runner::build::disks::beginnings;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Expect, Scenario};
use seaworthy_view::{About, Keeper, Kept};
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The most records kept for drawing, to bound memory: the last ones, which lead up to a failure.
pub const KEPT_MAX: usize = 1_000_000;

/// A capsule whose run has more events than this gets no report.
const EVENTS_MAX: u64 = 100_000;

/// Returns an observer that keeps the records of a scenario.
pub fn keeper(scenario: &Scenario) -> Keeper {
    Keeper::new(scenario.nodes, &beginnings(scenario).collect::<Vec<_>>(), KEPT_MAX)
        .with_roles(&scenario.roles)
}

/// Runs a scenario and keeps its records. The run may have no verdict.
pub fn record(scenario: &Scenario, seed: u64, limits: Limits) -> Result<(Outcome, Kept), Unavailable> {
    read(scenario, seed, limits, &Recordings::default())
}

/// Does the same as [`record`], but makes the run only if `recordings` lack it.
pub fn read(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    recordings: &Recordings,
) -> Result<(Outcome, Kept), Unavailable> {
    let mut keeper = keeper(scenario);
    let outcome = recordings.read(scenario, seed, limits, &mut keeper, None)?;
    Ok((outcome, keeper.finish()))
}

/// Returns the run that explains a capsule: its minimal reproduction, or the whole run if there is none.
pub fn shown_run(capsule: &Capsule) -> Scenario {
    let shown = match &capsule.reproduction {
        Some(reproduction) => reproduction.scenario.clone(),
        None => capsule.scenario.clone().seeded(capsule.seed),
    };
    // A minimal reproduction demands its violation, and would pass.
    Scenario { expect: Expect::Pass, ..shown }
}

/// What the report of a capsule says that the capsule does not.
#[derive(Clone)]
pub struct Heading {
    /// The command that replays the capsule.
    pub replay: String,
    /// A warning about the command that has found it.
    pub warning: Option<String>,
    /// Ends the search for the point of no return, which the report then lacks.
    pub stop: IsStopped,
}

impl Heading {
    /// Returns a heading with only the command that replays the capsule.
    #[must_use]
    pub fn new(replay: String) -> Self {
        Self { replay, warning: None, stop: Arc::new(|| false) }
    }
}

/// Writes the report of a capsule next to it, and returns its path; none if the run is too long to look at.
/// A run without a verdict also gets its [logs](logs_of) there.
pub fn next_to(
    path: &Path,
    capsule: &Capsule,
    recordings: &Recordings,
    heading: Heading,
) -> Result<Option<PathBuf>, KeepError> {
    let page_path = path.with_extension("html");
    let size = capsule.reproduction.as_ref().map_or(capsule.size, |reproduction| reproduction.size);
    if size.events() > EVENTS_MAX || page_path == path {
        return Ok(None);
    }

    let unknown = |error: Unavailable| KeepError { path: page_path.clone(), error: io::Error::other(error) };
    let shown = shown_run(capsule);
    let (mut outcome, kept) = read(&shown, shown.seed.0, capsule.limits(), recordings).map_err(unknown)?;
    if capsule.lacks_verdict() {
        recordings.confirm_verdict(&shown, capsule.limits(), &mut outcome).map_err(unknown)?;
        write_logs(&logs_of(path), shown.nodes, &kept)?;
    }

    // A campaign writes many reports, so it does not wait for the branches of a whole run.
    let Heading { replay, warning, stop } = heading;
    let likelihood = Likelihood::of_steps(&shown, &outcome, capsule.limits(), &*stop).map_err(unknown)?;

    let mut about =
        About { is_minimal: capsule.reproduction.is_some(), ..likelihood.about(&shown, &outcome, replay) };
    about.warnings.extend(warning);
    write(page_path, &kept, &about).map(Some)
}

/// Writes a report, unless that would replace another kind of file. Returns its path.
pub fn write(path: PathBuf, kept: &Kept, about: &About) -> Result<PathBuf, KeepError> {
    let write = || {
        if !is_ours(&path) {
            return Err(io::Error::other(
                "this file is not a report of seaworthy, so the capsule's report does not replace it",
            ));
        }

        let mut text = Vec::new();
        kept.records().page(about, &mut text)?;
        path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
        capsule::replace(&path, str::from_utf8(&text).map_err(io::Error::other)?)
    };

    match write() {
        Ok(()) => Ok(path),
        Err(error) => Err(KeepError { path, error }),
    }
}

/// Returns whether a file is a report of ours, or does not exist yet.
fn is_ours(path: &Path) -> bool {
    let mut begin = Vec::new();
    match File::open(path) {
        Ok(file) => {
            let read = file.take(1_000).read_to_end(&mut begin);
            read.is_ok() && String::from_utf8_lossy(&begin).contains(MARK)
        }
        Err(_) => true,
    }
}

/// What every report has near its beginning.
const MARK: &str = r#"<meta name="generator" content="seaworthy">"#;
