//! The digest in the replay line of a test, and what follows if its run no longer happens.
//!
//! An edit of the code under test can change the whole run of a seed, so a replay that passes may only have
//! missed its bug. The line therefore names the run that failed. If the run in its position passes with
//! another digest, the test says so and tries that scenario with further seeds, as `seaworthy replay` does.
//!
//! A test may make several runs, of which the earlier ones have always passed. So runs have numbers.

use super::environment::{self, NamedRun};
use super::{RunningTest, edit};
use seaworthy_campaign::{FurtherRun, FurtherSeeds, TriedSeeds};
use seaworthy_failure::fingerprint::FURTHER_SEEDS;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Limits, build};
use seaworthy_scenario::Scenario;
use std::collections::BTreeMap;

/// What replays a failure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// The test makes the same run from this seed.
    Seed(u64),
    /// The run has this seed, and other clusters of the test have other ones.
    /// The test makes the same run if it runs as a whole.
    WholeTest(u64),
    /// Only the file that is written holds the run.
    File,
}

/// The runs of a test, or of proptest's current case.
#[derive(Default)]
pub(super) struct Runs {
    total: u64,
    by_seed: BTreeMap<u64, u64>,
    /// The first failure of each source. proptest then tries simpler inputs, but a replay meets this one.
    failed: BTreeMap<Source, NamedRun>,
    /// Whether a run was compared with the line that has started the test.
    has_compared: bool,
}

fn with_runs<T>(action: impl FnOnce(&mut Runs) -> T) -> T {
    RunningTest::with(|test| edit(&test.runs, action))
}

/// Counts the runs from 1 again, because proptest has drawn a new case.
#[cfg(feature = "strategy")]
pub(super) fn begin_case() {
    with_runs(|runs| *runs = Runs { has_compared: runs.has_compared, ..Runs::default() });
}

/// Returns whether the test has met the run of its replay line, or the one in its position.
pub(super) fn has_compared() -> bool {
    with_runs(|runs| runs.has_compared)
}

/// Returns whether the line that has started the test names a later run than the next one.
pub(super) fn is_named_run_later() -> bool {
    environment::named_run().is_some_and(|named| named.number > with_runs(|runs| runs.total + 1))
}

/// Returns true only once in a test, so that repeated cases do not repeat the comparison.
fn begin_comparison() -> bool {
    with_runs(|runs| !core::mem::replace(&mut runs.has_compared, true))
}

/// The position of a run among those of its test, from 1.
#[derive(Clone, Copy)]
pub(crate) struct RunNumber {
    among_all: u64,
    /// Among the runs that the same value of `SEAWORTHY_SEED` replays.
    among_seed: u64,
}

impl RunNumber {
    /// Counts a new run, which follows from this seed.
    pub(super) fn next(seed: u64) -> Self {
        // An invalid variable is reported before the run, and not while a cluster is dropped.
        environment::named_run();

        with_runs(|runs| {
            let among_seed = runs.by_seed.entry(seed).or_default();
            *among_seed += 1;
            runs.total += 1;
            Self { among_all: runs.total, among_seed: *among_seed }
        })
    }

    /// Returns the run of the line that has started the test, if this run is in its position.
    pub(crate) fn expected(self) -> Option<NamedRun> {
        let number = if environment::seed().is_some() { self.among_seed } else { self.among_all };
        environment::named_run().filter(|named| named.number == number)
    }

    /// Notes that this run has failed, and returns the run that its replay line names.
    pub(super) fn note_failure(self, source: Source, digest: u64) -> NamedRun {
        if let Some(expected) = self.expected() {
            compare_failure(expected.digest, digest);
        }

        let number = match source {
            Source::Seed(_) => self.among_seed,
            Source::WholeTest(_) | Source::File => self.among_all,
        };
        first_failure(source, NamedRun { number, digest })
    }
}

/// Returns the first failed run of a source, which is `run` if there was none.
pub(super) fn first_failure(source: Source, run: NamedRun) -> NamedRun {
    with_runs(|runs| *runs.failed.entry(source).or_insert(run))
}

/// Says whether a run has failed with the digest of its replay line.
pub(super) fn compare_failure(expected: u64, digest: u64) {
    if !begin_comparison() {
        return;
    }
    if digest == expected {
        environment::warn("reproduced the failure: the digest is the same");
    } else {
        environment::warn(&format!("{}; it fails too", other_run(expected, digest)));
    }
}

fn other_run(expected: u64, digest: u64) -> String {
    format!(
        "this build gives another run than the one that failed: its digest is {digest:016x}, \
         not {expected:016x}"
    )
}

/// Returns the line that comes before the finding of a further seed.
pub(super) fn heading_of(failed: &FurtherRun) -> String {
    format!(
        "the replay passes on this build, but its scenario still fails with the seed {}",
        failed.scenario.seed
    )
}

/// Compares a run that has passed with the digest of its replay line, and tries further seeds if they differ.
/// Returns the run of one that fails.
pub(super) fn after_pass(
    scenario: &Scenario,
    outcome: &Outcome,
    expected: Option<u64>,
) -> Option<FurtherRun> {
    let Some(expected) = expected else {
        warn_of_missing_digest(scenario);
        return None;
    };
    if !begin_comparison() {
        return None;
    }
    if outcome.digest == expected {
        environment::warn("this run has the same digest as the one that failed, and it passes now");
        return None;
    }

    environment::warn(&other_run(expected, outcome.digest));
    if build::abilities(scenario).may_diverge {
        environment::warn("the server, its client or the host's libraries may have changed");
    }
    environment::warn(&format!(
        "its pass does not show a fix; trying the scenario with up to {FURTHER_SEEDS} further seeds"
    ));
    try_further_seeds(scenario)
}

/// Says how little a seed alone shows about a native server.
fn warn_of_missing_digest(scenario: &Scenario) {
    let has_only_seed = environment::seed().is_some() && environment::named_run().is_none();
    if has_only_seed && build::abilities(scenario).may_diverge && begin_comparison() {
        environment::warn(
            "after a binary or a library changes, a seed may give another run: its pass does not show a fix",
        );
    }
}

/// Returns the first run with a further seed that fails, or says how many have passed.
fn try_further_seeds(scenario: &Scenario) -> Option<FurtherRun> {
    let limits = Limits::of(scenario);
    let seeds = FurtherSeeds { scenario, limits, counts_failed_steps: false, on_provisional: &|_| {} };
    let TriedSeeds { passed, failure, .. } = seeds.search();
    if failure.is_some() {
        return failure;
    }

    environment::warn(&if passed == FURTHER_SEEDS {
        format!("the scenario also passes with {FURTHER_SEEDS} further seeds")
    } else {
        format!(
            "the scenario passes with {passed} of {FURTHER_SEEDS} further seeds; with the others, it cannot \
             go as written or has no verdict"
        )
    });
    None
}
