//! `seaworthy explain`: a failure in words, with the broken rule and the point of no return.

use crate::capsule::Capsule;
use crate::cli::args::Explain;
use crate::cli::capsules::{is_reproduced, length};
use crate::cli::output::Output;
use crate::cli::play::{print_result, record};
use crate::cli::subject::{Subject, no_violation};
use crate::cli::{Exit, Failure};
use crate::execute::{Limits, Unavailable};
use crate::point_of_no_return::point_of_no_return;
use crate::scenario::{Scenario, Seed};
use crate::text::escaped;
use crate::view::{self, Kept};

pub(crate) fn explain(args: &Explain, output: &mut Output) -> Result<Exit, Failure> {
    let path = &args.file;
    let unknown = |error: Unavailable| Failure::file(path, error);
    let Subject { scenario, seed, limits, capsule, .. } = args.run.open(path, output)?;
    let is_exact = capsule.as_ref().map_or(Ok(true), |capsule| is_reproduced(path, capsule))?;
    let (outcome, kept) = record(&scenario, seed, limits).map_err(unknown)?;
    let violation = outcome.violation();
    if violation.is_none() && capsule.is_none() {
        return Err(Failure::file(path, format!("nothing to explain: {}", no_violation(path, seed))));
    }
    let shrunk = capsule
        .as_ref()
        .filter(|_| !args.run.whole)
        .and_then(|capsule| Some((capsule, capsule.story.as_ref()?)));
    let mut heading =
        Vec::from_iter(violation.map(|violation| format!("{}.", escaped(&violation.headline()))));
    heading.extend(scenario.implementation.iter().map(|node| format!("Recorded with {}.", escaped(node))));
    heading.push(match shrunk {
        Some((capsule, reproduction)) => {
            format!("The minimal reproduction has {}:", length(capsule, reproduction))
        }
        None => format!("The run of {} with seed {}:", escaped(&scenario.name), Seed(seed)),
    });
    print_result(&heading.join("\n"), violation.is_some(), output)?;
    output.lines(&kept.records().narrative(violation))?;
    if capsule.as_ref().is_some_and(|capsule| violation.is_none_or(|found| !capsule.is_same_failure(found))) {
        let message = "this is no longer the failure of the capsule; `replay` shows what changed";
        return Err(Failure::new(Exit::NotReproduced, message));
    }
    if shrunk.is_none() && kept.records().is_long() {
        output.info("`shrink` with the same arguments looks for a shorter run that fails in this way");
    }
    match shrunk {
        _ if !is_exact => output.info("no point of no return: the seed gives another run in this build"),
        None => likelihood(&scenario, seed, limits, &kept, "", output)?,
        // A minimal reproduction has no randomness to redraw.
        Some((Capsule { scenario, seed, .. }, _)) => {
            let (_, kept) = record(scenario, seed.0, limits).map_err(unknown)?;
            let heading = "In the original run, before shrinking (`--whole` lists its events):\n";
            likelihood(scenario, seed.0, limits, &kept, heading, output)?;
        }
    }
    Ok(Exit::Clean)
}

fn likelihood(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    kept: &Kept,
    heading: &str,
    output: &mut Output,
) -> Result<(), Failure> {
    output.info("searching for the point of no return; this may take some seconds");
    match point_of_no_return(scenario, seed, limits)? {
        Some(found) => output
            .line(&format!("\n{heading}{}", view::course(scenario.nodes, &kept.lines, &found).trim_end()))?,
        None => output.info("no point of no return: the run is too long to search"),
    }
    Ok(())
}
