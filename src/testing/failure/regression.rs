//! Writes the small file that a user commits to keep a bug fixed.
//!
//! A later `SIM_VERSION` may give each seed another run. If the minimal reproduction fails whatever its seed,
//! its scenario is enough. Any other becomes a capsule, which can be replayed by nearest match.
//!
//! No file is written if the failure was not shrunk, if two runs of its seed differ, or if the nodes are
//! whole programs.

use super::Failure;
use crate::testing::environment;
use seaworthy_failure::capsule::{self, Capsule, KeepError};
use seaworthy_failure::fingerprint::further_seeds;
use seaworthy_failure::point_of_no_return::is_by_hand;
use seaworthy_failure::report::page;
use seaworthy_failure::stored::MINIMAL_DIGITS;
use seaworthy_runner::{Run, build};
use seaworthy_scenario::{End, Scenario};
use std::path::PathBuf;

/// The number of other seeds with which a scenario must fail.
const SEEDS: usize = 8;

impl Failure<'_> {
    /// Writes the minimal reproduction of a capsule to a file of its own, unless the capsule is needed whole.
    pub(super) fn write_regression(&self, capsule: &Capsule) -> Option<Result<PathBuf, KeepError>> {
        // After an edit of a program, the search for its failure also varies the original run.
        if capsule.reproduction.is_none() || build::abilities(self.scenario).is_sensitive_to_edits {
            return None;
        }

        let minimal = Scenario { name: environment::scenario_name(), ..page::shown_run(capsule) };
        let shows = minimal.shows.trim_end_matches(':').to_string();
        let plain = Scenario { shows, end: End::default(), ..minimal.clone() };
        let text = if needs_no_seed(&plain, capsule) {
            plain.to_text()
        } else {
            let outcome = self.recordings.run(&minimal, self.limits).ok()?;
            let small = Capsule::of_recorded(&minimal, &outcome, self.limits, &self.recordings).ok()??;
            Capsule { test: capsule.test.clone(), ..small }.to_json()
        };

        let name = format!("{}-{:0MINIMAL_DIGITS$x}.json", minimal.name, capsule.digest.digest >> 32);
        Some(capsule::write(&self.folder.join("minimal"), &name, &text))
    }
}

/// Returns whether the state machine has the failure of a capsule in a scenario, also with other seeds.
fn needs_no_seed(scenario: &Scenario, capsule: &Capsule) -> bool {
    let is_of_machine = scenario.test_code.machine && capsule.violation.may_come_from_test_machine();
    // Only a capsule demands its injected bug, and survives a fix that makes a delivery impossible.
    if !is_of_machine || scenario.mutation.is_some() || is_by_hand(scenario) {
        return false;
    }

    further_seeds(scenario.seed.0).take(SEEDS).all(|seed| {
        let outcome = Run::unchecked(scenario).seed(seed).run();
        outcome.is_ok_and(|outcome| outcome.violation().is_some_and(|found| capsule.is_same_failure(found)))
    })
}
