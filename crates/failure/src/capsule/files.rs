//! The real files of a capsule's run: stores them next to it, and says whether a later run is the same.

use super::{Capsule, KeepError, replace};
use seaworthy_node::{STORED_COPIES, STORED_LIST_MAX};
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_runner::build::node_of;
use seaworthy_scenario::Scenario;
use std::io;
use std::path::{Path, PathBuf};

/// The extension of the file that lists the stored files of a capsule.
const EXTENSION: &str = "files";

/// Returns the list of the files that were stored with the capsule at a path, if it exists.
#[must_use]
pub fn stored_files(capsule: &Path) -> Option<PathBuf> {
    Some(capsule.with_extension(EXTENSION)).filter(|path| path.is_file())
}

/// Stores the real files of a scenario next to its capsule, if the user has asked its node for that.
///
/// # Errors
///
/// If a file has changed since the run, is too large, or cannot be written.
pub fn store_files(scenario: &Scenario, capsule: &Path) -> Result<(), KeepError> {
    let Some(node) = node_of(scenario) else { return Ok(()) };
    let path = capsule.with_extension(EXTENSION);
    let written = match node.store_files(&path.with_file_name(STORED_COPIES)) {
        Ok(Some(manifests)) if manifests.len() as u64 > STORED_LIST_MAX => Err(io::Error::other(format!(
            "the list of the files is too large: expected at most {} MiB",
            STORED_LIST_MAX >> 20
        ))),
        Ok(Some(manifests)) => replace(&path, &manifests),
        other => other.map(drop),
    };
    written.map_err(|error| KeepError { path, error })
}

impl Capsule {
    /// Names the real files of a run that are not those of the capsule, if there are any.
    #[must_use]
    pub fn binary_note(&self, outcome: &Outcome) -> Option<String> {
        /// An upgrade of Python changes dozens of files.
        const NAMED_MAX: usize = 5;

        // The user's files, programs and libraries say more than data does.
        let is_code =
            |name: &&str| name.starts_with("/opt/") || name.contains("bin/") || name.contains(".so");
        let changed = outcome.files.changed_since(&self.files);
        let (mut names, data): (Vec<&str>, _) = changed.into_iter().partition(is_code);
        names.extend(data);

        let (named, others) = names.split_at(names.len().min(NAMED_MAX));
        let rest = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        (!named.is_empty()).then(|| format!("the capsule has another build of {}{rest}", named.join(", ")))
    }

    /// Returns whether an outcome is that of the recorded run, or of its minimal reproduction.
    #[must_use]
    pub fn has_run(&self, outcome: &Outcome) -> bool {
        let minimal = self.reproduction.iter().map(|reproduction| &reproduction.digest);
        [&self.digest].into_iter().chain(minimal).any(|digest| digest.check(outcome).is_ok())
    }

    /// Returns whether a recorded run of a native server has another violation than the capsule says.
    #[must_use]
    pub fn contradicts(&self, outcome: &Outcome) -> bool {
        let minimal = self.reproduction.iter().map(|reproduction| &reproduction.violation);
        let mut recorded = [&self.violation].into_iter().chain(minimal);
        let is_comparable = !self.files.is_empty() && !self.lacks_verdict() && self.version_note().is_none();
        is_comparable
            && self.has_run(outcome)
            && !recorded.any(|violation| self.has_violation(outcome, violation))
    }

    /// Returns whether a run has a violation of this capsule. Other files may move its lines and addresses.
    pub(super) fn has_violation(&self, outcome: &Outcome, recorded: &Violation) -> bool {
        outcome.violation().is_some_and(|found| found.has_same_facts(recorded))
            || (self.breaks(outcome) && self.binary_note(outcome).is_some())
    }

    /// Says whether an outcome is that of the recorded run. Further lines name what has changed since.
    #[must_use]
    pub fn comparison(&self, outcome: &Outcome) -> Vec<String> {
        let is_same = self.has_run(outcome);
        let first = match outcome.violation() {
            _ if is_same && self.lacks_verdict() => {
                "this run has no verdict, for the same reason as the recorded run"
            }
            _ if is_same => "this is the recorded run: it has the digest of the capsule",
            _ if outcome.lacks_verdict() => "warning: this is not the recorded run, and it has no verdict",
            Some(_) if self.breaks(outcome) => {
                "warning: this is not the recorded run, but it has the same failure"
            }
            Some(_) => "warning: this is not the recorded run, and it fails in another way",
            None => "warning: this is not the recorded run, and it does not fail",
        };

        let version = if is_same { None } else { self.version_note() };
        let mut changes = Vec::from_iter(version.into_iter().chain(self.binary_note(outcome)));
        if changes.is_empty() && !is_same && !self.files.is_empty() {
            changes.push(
                "no file that it has read differs, so look at the server configuration and the options"
                    .into(),
            );
        }
        [first.to_string()].into_iter().chain(changes.iter().map(|note| format!("  {note}"))).collect()
    }
}
