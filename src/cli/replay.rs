//! `seaworthy replay`: replays a seed exactly.

use crate::cli::args::{Format, Replay as Args, SeedOrCapsule};
use crate::cli::nodes::Nodes;
use crate::cli::output::{Output, shown};
use crate::cli::play::Play;
use crate::cli::run::announce;
use crate::cli::subject::Subject;
use crate::cli::{Exit, Failure, capsules};
use crate::execute::Outcome;
use crate::fingerprint::Fingerprint;
use crate::report;
use crate::scenario::{Scenario, Seed};
use serde_json::json;

/// The number of records to draw before and after a violation.
const AROUND: u64 = 60;

pub(crate) fn replay(args: &Args, output: &mut Output) -> Result<Exit, Failure> {
    let seed = match &args.what {
        SeedOrCapsule::Seed(seed) => seed.0,
        SeedOrCapsule::Capsule(path) => {
            let is_of_seed = args.scenario.is_some() || args.digest.is_some() || args.mutation.is_some();
            let writes = args.save.is_some() || args.trace.is_some() || args.html.is_some();
            if is_of_seed || args.strategy.is_some() || writes {
                let message = "--scenario, --strategy, --mutation, --digest, --trace, --html and --save need a seed, not a \
                               capsule; `run CAPSULE` takes --trace and --html, and `shrink CAPSULE` takes --save";
                return Err(Failure::new(Exit::Usage, message));
            }
            return capsules::replay(path, args, output);
        }
    };
    if args.approximate {
        return Err(Failure::new(
            Exit::Usage,
            "--approximate needs a capsule: a seed has no recorded schedule",
        ));
    }
    let nodes = Nodes::new(&args.node, output)?;
    let Subject { scenario, limits, replay, .. } = Subject::of_seed(
        seed,
        args.scenario.as_deref(),
        args.strategy,
        args.mutation.as_ref(),
        &nodes,
        output,
    )?;
    if let Some(path) = &args.save {
        // Keeps the limit, so that a livelock is one in the saved scenario too.
        let saved = Scenario { events_max: Some(limits.events_max), ..scenario.clone() };
        std::fs::write(path, saved.to_json()).map_err(|error| Failure::file(path, error))?;
        output.info(&format!("scenario written to {}", shown(path)));
    }
    announce(&scenario, &Seed(seed).to_string(), output);
    let play = Play {
        scenario: &scenario,
        seed,
        limits,
        trace: args.trace.as_deref(),
        html: args.html.as_deref(),
        view: args.view,
        format: args.format,
        around: Some(AROUND),
        replay,
    };
    let outcome = play.play(output)?;
    play.print_verdict(&outcome, output)?;
    if args.format == Format::Json {
        let line = play.line(&outcome);
        let run = report::run_json(&scenario, &outcome, &line);
        let same = args.digest.as_ref().map(|fingerprint| fingerprint.check(&outcome).is_ok());
        output.json(&report::document(vec![run], json!({ "digest_matches": same })))?;
    }
    compare(args.digest.as_ref(), &outcome, output)
}

/// Returns the exit code of a run, or an error if it does not have the expected digest.
pub(crate) fn compare(
    fingerprint: Option<&Fingerprint>,
    outcome: &Outcome,
    output: &mut Output,
) -> Result<Exit, Failure> {
    match fingerprint.map(|fingerprint| fingerprint.check(outcome)) {
        Some(Err(divergence)) => {
            let expected =
                fingerprint.map(|fingerprint| format!("{:016x}", fingerprint.digest)).unwrap_or_default();
            let (found, records) = (format!("{:016x}", outcome.digest), outcome.records);
            let what = [
                format!("not reproduced: the digest is {found} after {records} records, expected {expected}"),
                divergence.to_string(),
                "the scenario file, the node, the build or the options differ from those that printed the digest"
                    .to_string(),
            ];
            let what = what.join("\n  ");
            Err(Failure::new(Exit::NotReproduced, what))
        }
        same => {
            if same.is_some() {
                output.info("reproduced: the digest is as expected");
            }
            Ok(if outcome.verdict.as_expected() { Exit::Clean } else { Exit::Violation })
        }
    }
}
