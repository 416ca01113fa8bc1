//! Gives scenario files and capsules the code of a test.
//!
//! The code is in the test's `case`. `test` is the test's own scenario, which names its invariants, its
//! implementation and its injected bug.

use super::case::TestCase;
use super::environment;
use core::error::Error;
use seaworthy_failure::capsule::{Capsule, KeepError, stored_files};
use seaworthy_failure::report::{argument, quoted};
use seaworthy_failure::stored::{self, Fitted, Stored};
use seaworthy_node::Builtin;
use seaworthy_outcome::Outcome;
use seaworthy_record::text::{escaped, literal};
use seaworthy_runner::{Unavailable, build};
use seaworthy_scenario::{Scenario, Seed};
use std::path::Path;

/// Reads a scenario or a capsule, and checks that it still fits the code of a test.
pub(crate) fn load(path: &Path, test: &Scenario, case: &TestCase) -> Result<Stored, Box<dyn Error>> {
    let stored = Stored::load(path)?;
    let misfit = match &stored {
        Stored::Scenario(scenario) => misfit(scenario, test, case),
        Stored::Capsule(capsule) => misfit(&capsule.scenario, test, case)
            .or_else(|| misfit(&capsule.reproduction.as_ref()?.scenario, test, case)),
    };

    let Some(misfit) = misfit else { return Ok(stored) };
    let path = escaped(&path.to_string_lossy());
    Err(format!("{path} is outdated, or belongs to another test\n  {misfit}\n  edit the file, or remove it")
        .into())
}

fn misfit(scenario: &Scenario, test: &Scenario, case: &TestCase) -> Option<String> {
    let is_gone = |name: &&String| !test.test_code.invariants.contains(name);
    if let Some(name) = scenario.test_code.invariants.iter().find(is_gone) {
        return Some(format!("it needs the invariant {}, which this test does not have", literal(name)));
    }
    case.call_types?.first_misfit(&scenario.steps)
}

/// Gives the scenario of a file the code, the node and the injected bug of a test.
pub(crate) fn prepare(
    scenario: &mut Scenario,
    test: &Scenario,
    case: &TestCase,
) -> Result<Fitted, Unavailable> {
    case.clone().attach_to(scenario);
    scenario.test_code.include(&test.test_code);
    scenario.seed = environment::seed().map_or(scenario.seed, Seed);

    let node = case.code.node.clone().or_else(|| build::node_of(test));
    stored::fit(scenario, node.as_ref(), &Builtin::implementation(), test.mutation.as_deref())
}

/// Gives both runs of a capsule the code of a test.
pub(crate) fn attach(capsule: &mut Capsule, test: &Scenario, case: &TestCase) {
    let reproduction = capsule.reproduction.as_mut().map(|reproduction| &mut reproduction.scenario);
    for scenario in core::iter::once(&mut capsule.scenario).chain(reproduction) {
        // A capsule does not hold the lines of its steps, but the test may have read them from a file.
        scenario.source.clone_from(&test.source);
        case.clone().attach_to(scenario);
    }
}

/// Says whether a run is the one that the capsule in a file has recorded. If not, offers its stored files.
pub(crate) fn say_which_run(capsule: &Capsule, file: Option<&Path>, outcome: &Outcome) {
    let offer =
        if capsule.has_run(outcome) { None } else { file.and_then(|file| stored_files_line(file, Ok(()))) };
    for line in capsule.comparison(outcome).iter().chain(&offer) {
        environment::print(line);
    }
}

/// Returns the line that offers the real files that were stored with a failure, or says why they are missing.
pub(super) fn stored_files_line(failure: &Path, stored: Result<(), KeepError>) -> Option<String> {
    if let Err(error) = stored {
        return Some(escaped(&format!("could not store the files: {error}")));
    }
    let files = escaped(&quoted(&argument(&stored_files(failure)?)));
    Some(format!(
        "stored files: they may hold secrets; to run their programs, if you trust them, set {}={files}",
        environment::USE_FILES
    ))
}

/// Returns the seed of the capsule in `SEAWORTHY_FILE`, if that names one.
#[cfg(feature = "strategy")]
pub(crate) fn seed_of_replayed_capsule() -> Option<u64> {
    match Stored::load(&environment::file()?).ok()? {
        Stored::Capsule(capsule) => Some(capsule.seed.0),
        Stored::Scenario(_) => None,
    }
}
