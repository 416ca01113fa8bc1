//! Gives scenario files and capsules the code of a test.

use super::environment;
use super::machine::try_from_json;
use crate::capsule::{Capsule, KeepError, stored_files};
use crate::execute::{Outcome, Unavailable, UserCode, build};
use crate::node::Builtin;
use crate::report::{argument, quoted};
use crate::scenario::{Operation, Scenario, Seed, Step};
use crate::stored::{self, Fitted, Stored};
use crate::text::{escaped, literal};
use core::error::Error;
use serde::de::DeserializeOwned;
use std::path::Path;

/// Says why a call does not fit the types of a test, if it does not.
#[derive(Clone, Copy)]
pub(super) struct CallTypes(fn(&Operation) -> Option<String>);

impl CallTypes {
    pub(super) fn of<Command: DeserializeOwned, Query: DeserializeOwned>() -> Self {
        Self(|operation| match operation {
            Operation::Execute(json) => try_from_json::<Command>(json.as_bytes()).err(),
            Operation::Query(json) => try_from_json::<Query>(json.as_bytes()).err(),
            _ => None,
        })
    }

    fn first_misfit(self, steps: &[Step]) -> Option<String> {
        steps.iter().find_map(|step| match step {
            // The text of a call in a loop may be complete only with the number of its round.
            Step::Call(_) if step.to_json().contains("{round}") => None,
            Step::Call(call) => self.0(&call.op),
            _ => step.blocks().into_iter().find_map(|steps| self.first_misfit(steps)),
        })
    }
}

/// Reads a scenario or a capsule, and checks that it still fits the code of the scenario `test`.
pub(crate) fn load(path: &Path, test: &Scenario) -> Result<Stored, Box<dyn Error>> {
    let stored = Stored::load(path)?;
    let misfit = match &stored {
        Stored::Scenario(scenario) => misfit(scenario, test),
        Stored::Capsule(capsule) => {
            misfit(&capsule.scenario, test).or_else(|| misfit(&capsule.story.as_ref()?.scenario, test))
        }
    };

    let Some(misfit) = misfit else { return Ok(stored) };
    let path = escaped(&path.to_string_lossy());
    Err(format!("{path} is outdated, or belongs to another test\n  {misfit}\n  edit the file, or remove it")
        .into())
}

fn misfit(scenario: &Scenario, test: &Scenario) -> Option<String> {
    let is_gone = |name: &&String| !test.test_code.invariants.contains(name);
    if let Some(name) = scenario.test_code.invariants.iter().find(is_gone) {
        return Some(format!("it needs the invariant {}, which this test does not have", literal(name)));
    }
    test.attachments.get::<CallTypes>()?.first_misfit(&scenario.steps)
}

/// Gives the scenario of a file the code, the node and the injected bug of the scenario `test`.
pub(crate) fn prepare(scenario: &mut Scenario, test: &Scenario) -> Result<Fitted, Unavailable> {
    scenario.attachments.include(&test.attachments);
    scenario.test_code.include(&test.test_code);
    scenario.seed = environment::seed().map_or(scenario.seed, Seed);

    let attached = test.attachments.get::<UserCode>().and_then(|code| code.node.clone());
    let node = attached.or_else(|| build::node_of(test));
    stored::fit(scenario, node.as_ref(), &Builtin::implementation(), test.mutation.as_deref())
}

/// Gives both runs of a capsule the code of the scenario `test`.
pub(super) fn attach(capsule: &mut Capsule, test: &Scenario) {
    capsule.scenario.attachments = test.attachments.clone();
    if let Some(reproduction) = &mut capsule.story {
        reproduction.scenario.attachments = test.attachments.clone();
    }
}

/// Says whether a run is the one that the capsule in a file has recorded. If not, offers its stored files.
pub(super) fn say_which_run(capsule: &Capsule, file: Option<&Path>, outcome: &Outcome) {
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
