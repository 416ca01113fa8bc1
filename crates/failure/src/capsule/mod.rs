//! Capsules: JSON files that preserve a failure. A capsule has the scenario, every event up to the violation,
//! and a minimal reproduction.
//!
//! Owns the document and how it is replayed. Must not know the command line. When the meaning of seeds
//! changes, a seed no longer gives the same run. A capsule still works, because it has the drawn events: each
//! delivery is named by sender, receiver, kind, term and number.
//!
//! The capsule of a run without a verdict has neither events nor a minimal reproduction. Such a run need not
//! repeat to the last record, so it counts as reproduced if its scenario and seed give its signature again.

mod basis;
mod describe;
mod files;
mod keep;
mod migrate;
mod nearby;
mod other_failure;
mod read;
mod regress;
mod replay;
mod rust_test;
mod schedule;
#[cfg(all(test, feature = "mutations"))]
mod tests;

pub use files::{store_files, stored_files};
pub use keep::target;
pub use keep::{KeepError, keep};
pub use keep::{replace, write};
pub use nearby::{NEARBY_RUNS, Nearby, NearbySearch};
pub use other_failure::OtherFailure;
pub use read::CapsuleError;
pub use regress::{RegressError, Regression, Standing};
pub use replay::{Answer, Replayed};
pub use rust_test::RustTest;
pub use schedule::Schedule;

use crate::SIM_VERSION;
use crate::fingerprint::Fingerprint;
use crate::recordings::Recordings;
use crate::shrink::{
    DiskTrial, EVENTS_MAX, Progress, SERVER_RUNS_MAX, Shrunk, Size, functions_of_lines, shrink_within,
};
use basis::Basis;
use schedule::Rerun;
use seaworthy_fuzz::FaultKinds;
use seaworthy_outcome::{LoadedFiles, Outcome};
use seaworthy_record::text::json::indented;
use seaworthy_record::violation::{Signature, Violation};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Origin, Scenario, Seed};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The version of the document.
pub const CAPSULE_VERSION: u32 = 1;

/// A failure with everything that is needed to reproduce it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Capsule {
    /// The version of this document.
    pub capsule_version: u32,
    /// The version of the program that wrote it.
    pub tool_version: String,
    /// The [`SIM_VERSION`] of the program that wrote it.
    pub sim_version: u32,
    /// The seed of the run.
    pub seed: Seed,
    /// The number of events after which the run counts as a livelock.
    pub events_max: u64,
    /// The scenario, with all options and steps.
    pub scenario: Scenario,
    /// Where the scenario comes from. [`Capsule::parse`] gives it to the scenario. Older capsules say it only
    /// by the name of their scenario.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Origin>,
    /// Whether the run was checked with notes. Without this field, [`Capsule::parse`] makes the scenarios of
    /// another Raft strict, as they were in versions without notes.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub lenient: bool,
    /// The only kinds of fault that its search has drawn. The search for its impact keeps to them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub faults: Option<FaultKinds>,
    /// The first violation.
    pub violation: Violation,
    /// The violation without the parts that differ between runs.
    pub signature: Signature,
    /// The digest of the run with its checkpoints, as `replay` takes it.
    #[serde(with = "crate::fingerprint::as_text")]
    pub digest: Fingerprint,
    /// The size of the run.
    pub size: Size,
    /// Every delivery, timer, fault and command up to the violation.
    pub schedule: Schedule,
    /// The function of each line of a stall or a file site. An edit moves the lines.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub functions: BTreeMap<String, String>,
    /// For a native server: the hashes of the real files that it has opened, and of the folders it listed.
    #[serde(default, skip_serializing_if = "LoadedFiles::is_empty")]
    pub files: LoadedFiles,
    /// The minimal reproduction, or `None` if there was no search for one, or the search failed.
    #[serde(rename = "story", default, skip_serializing_if = "Option::is_none")]
    pub reproduction: Option<MinimalReproduction>,
    /// The Rust test that wrote it, if its run needs the code of that test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub test: Option<RustTest>,
}

/// A minimal reproduction: the shortest scenario found that fails in the same way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MinimalReproduction {
    /// An ordinary scenario that expects the violation. It includes the seed.
    pub scenario: Scenario,
    /// The violation in this scenario.
    pub violation: Violation,
    /// The digest of its run.
    #[serde(with = "crate::fingerprint::as_text")]
    pub digest: Fingerprint,
    /// Its size.
    pub size: Size,
    /// The number of runs that the search took.
    pub replays: u32,
    /// Whether removing any single event was tried and made the violation disappear.
    pub one_minimal: bool,
    /// For a server that fails on a harsher disk than ext4 and XFS: the results of runs on a disk like
    /// theirs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub milder_disk: Option<DiskTrial>,
}

impl MinimalReproduction {
    fn of(shrunk: Shrunk) -> Option<Self> {
        let Shrunk { scenario, outcome, size, replays, is_minimal, milder_disk, .. } = shrunk;
        let violation = outcome.violation()?.clone();
        let digest = Fingerprint::of(&outcome);
        Some(Self { scenario, violation, digest, size, replays, one_minimal: is_minimal, milder_disk })
    }
}

impl Capsule {
    /// Creates the capsule of a failed run, without a minimal reproduction; `None` without a violation.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn of(scenario: &Scenario, outcome: &Outcome, limits: Limits) -> Result<Option<Self>, Unavailable> {
        Self::of_recorded(scenario, outcome, limits, &Recordings::default())
    }

    /// Does the same as [`Capsule::of`], but makes the run only if `recordings` lack it.
    pub fn of_recorded(
        scenario: &Scenario,
        outcome: &Outcome,
        limits: Limits,
        recordings: &Recordings,
    ) -> Result<Option<Self>, Unavailable> {
        let Some(violation) = outcome.violation() else { return Ok(None) };
        let seed = outcome.seed;
        let mut scenario = scenario.clone();
        scenario.seed = Seed(seed);
        let rerun = (!outcome.lacks_verdict()).then(|| Rerun::of(&scenario, seed, limits, recordings));
        let (schedule, size) = rerun.transpose()?.map(|run| (run.schedule, run.size)).unwrap_or_default();

        Ok(Some(Self {
            capsule_version: CAPSULE_VERSION,
            tool_version: env!("CARGO_PKG_VERSION").to_string(),
            sim_version: SIM_VERSION,
            seed: Seed(seed),
            events_max: limits.events_max,
            origin: Some(Origin::clone(&scenario.origin)),
            lenient: scenario.implementation.is_some() && !scenario.strict,
            faults: None,
            violation: violation.clone(),
            signature: violation.signature(),
            digest: Fingerprint::of(outcome),
            size,
            schedule,
            functions: if abilities(&scenario).can_stall && !outcome.lacks_verdict() {
                functions_of_lines(&scenario, limits, recordings)?
            } else {
                BTreeMap::new()
            },
            files: outcome.files.clone(),
            scenario,
            reproduction: None,
            test: None,
        }))
    }

    /// Creates the capsule of a failed run as [`Capsule::of`] does, and looks for a minimal reproduction.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn with_reproduction(
        scenario: &Scenario,
        outcome: &Outcome,
        limits: Limits,
    ) -> Result<Option<Self>, Unavailable> {
        let mut capsule = Self::of(scenario, outcome, limits)?;
        if let Some(capsule) = &mut capsule {
            capsule.shrink()?;
        }
        Ok(capsule)
    }

    /// Returns whether its run has no verdict, and so is no failure.
    #[must_use]
    pub fn lacks_verdict(&self) -> bool {
        self.signature.lacks_verdict()
    }

    /// Returns the limits of a run.
    #[must_use]
    pub const fn limits(&self) -> Limits {
        Limits { events_max: self.events_max }
    }

    /// Looks for a minimal reproduction. Returns whether there is one. If not, the capsule does not change.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn shrink(&mut self) -> Result<bool, Unavailable> {
        self.shrink_with_progress(|_| {})
    }

    /// Shrinks as [`Capsule::shrink`] does, and calls `observer` after each candidate.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn shrink_with_progress(
        &mut self,
        observer: impl FnMut(Progress) + 'static,
    ) -> Result<bool, Unavailable> {
        self.shrink_until(|| false, EVENTS_MAX, &Recordings::default(), observer)
    }

    /// Shrinks within a budget of `events`. Once `stop` holds, it keeps the best result so far.
    pub fn shrink_until(
        &mut self,
        stop: impl Fn() -> bool + Send + Sync + 'static,
        events: u64,
        recordings: &Recordings,
        observer: impl FnMut(Progress) + 'static,
    ) -> Result<bool, Unavailable> {
        let start = self.run_to_shrink(recordings)?;
        let shrunk =
            shrink_within(events, Arc::new(stop), &start, start.seed.0, self.limits(), recordings, observer)?;
        let reproduction = shrunk.and_then(MinimalReproduction::of);
        // This build may have a different failure.
        let found = reproduction.filter(|found| self.is_same_failure(&found.violation));
        let Some(found) = found else { return Ok(false) };

        // Its stalls were drawn again, and may be at other lines than those of the whole run.
        if Basis::of(&found.scenario) == Basis::Scenario {
            self.functions.extend(functions_of_lines(&found.scenario, self.limits(), recordings)?);
        }
        self.reproduction = Some(found);
        Ok(true)
    }

    /// Returns about how many runs shrinking takes at most, if they are so slow that it takes minutes.
    #[must_use]
    pub fn shrinking_runs_max(&self) -> Option<u64> {
        (Basis::of(&self.scenario) == Basis::Scenario).then_some(SERVER_RUNS_MAX)
    }

    /// Returns the runs of the minimal reproduction on a milder disk, if none of them had the failure.
    #[must_use]
    pub fn milder_disk(&self) -> Option<DiskTrial> {
        self.reproduction.as_ref()?.milder_disk
    }

    /// Returns the file name: the property and the digest of the run.
    #[must_use]
    pub fn file_name(&self) -> String {
        format!("{}-{:016x}.json", self.violation.label(), self.digest.digest)
    }

    /// Returns the capsule as JSON, which [`Capsule::parse`] reads.
    ///
    /// # Panics
    ///
    /// Never: every field has a JSON form.
    #[must_use]
    pub fn to_json(&self) -> String {
        let mut text = indented(self);
        text.push('\n');
        text
    }
}
