//! `seaworthy shrink`: finds the minimal reproduction of a failure.

use crate::args::Shrink;
use crate::context::Context;
use crate::edition::program;
use crate::failures::shrinking::shrink_until;
use crate::failures::{impact, provisional, saving};
use crate::input::subject::{no_violation, say_which_run};
use crate::nodes::stored_files_advice;
use crate::reports::capsules::length;
use crate::reports::impact::lines as impact_lines;
use crate::reports::output_paths::write_scenario;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{self, Answer, Capsule, MinimalReproduction};
use seaworthy_failure::determinism::needs_replay;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report::{Replay, milder_disk, page};
use seaworthy_failure::words::{counted, shown};
use seaworthy_runner::Unavailable;
use seaworthy_scenario::{Expect, Scenario, Seed};
use seaworthy_view::printable;
use std::path::Path;

pub(crate) fn shrink(args: &Shrink, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let path = &args.file;
    let subject = args.run.open(path, context, output)?;
    let recordings = &Recordings::default();
    if let Some(mut capsule) = subject.capsule.clone() {
        if capsule.lacks_verdict() {
            return Err(Failure::file(path, "a run without a verdict cannot be shrunk; `explain` shows it"));
        }
        if let Some(note) = capsule.version_note() {
            output.info(&format!(
                "{note}; the reproduction comes from this program, and keeps the capsule's label"
            ));
        }

        let replayed = capsule.replay_recorded(recordings).map_err(|error| Failure::file(path, error))?;
        say_which_run(&subject, &replayed.outcome, output);
        // Shrinking replaces a reproduction that does not match.
        if matches!(replayed.answer, Answer::Edited { field } if !field.starts_with("story.")) {
            let message = format!("{}: {}", shown(path), replayed.answer.describe(&capsule));
            return Err(Failure::new(Exit::NotReproduced, message));
        }

        // A capsule and its stored files must stay those of one build.
        if !capsule.has_run(&replayed.outcome) && (args.store_files || capsule::stored_files(path).is_some())
        {
            let why =
                "stored files must belong to the recorded run; `regress` writes a capsule for this build";
            return Err(Failure { exit: Exit::NotReproduced, ..Failure::file(path, why) });
        }
        if path.is_file() && args.store_files {
            let stored = saving::written(capsule::store_files(&capsule.scenario, path), output);
            if let Some(files) = stored.and_then(|_| capsule::stored_files(path)) {
                output.info(&format!("stored files, which may hold secrets: {}", shown(&files)));
            }
        }

        let why = "the run does not fail in this build (see `replay`), ";
        let exit = find_reproduction(&mut capsule, recordings, why, args, output)?;
        // If the capsule came from a pipe, there is no file to update.
        let written = if path.is_file() { replace(path, &capsule.to_json()) } else { Ok(()) };
        if path.is_file() && written.is_ok() {
            // The minimal reproduction may read further files.
            saving::written(capsule::store_files(&capsule.scenario, path), output);
            if !args.store_files && stored_files_advice(path, &subject.replay.node).is_some() {
                output
                    .warn("warning: the reproduction may read files that are not stored; add --store-files");
            }
            saving::written(
                page::next_to(path, &capsule, recordings, saving::heading(path, context)),
                output,
            );
        }

        print_reproduction(&capsule, Expect::Pass, args, context, output)?;
        if path.is_file() && written.is_ok() && !args.no_impact && exit == Exit::Clean {
            let found = impact::search(path, &capsule, context, output)
                .map_err(|error| Failure::file(path, error))?;
            for line in found.iter().flat_map(impact_lines) {
                output.info(&line);
            }
        }
        return written.map(|()| exit);
    }

    if args.store_files {
        return Err(Failure::new(Exit::Usage, "--store-files needs a capsule"));
    }

    let Subject { scenario, seed, limits, .. } = subject;
    let unknown = |error: Unavailable| Failure::file(path, error);
    let outcome = recordings.run(&scenario.clone().seeded(Seed(seed)), limits).map_err(unknown)?;
    if needs_replay(&scenario, &outcome) {
        provisional::print(&scenario, &outcome, output);
    }
    recordings.confirm(&scenario, limits, &outcome).map_err(unknown)?;
    let Some(mut capsule) = Capsule::of_recorded(&scenario, &outcome, limits, recordings).map_err(unknown)?
    else {
        return Err(Failure { exit: Exit::NotReproduced, ..Failure::file(path, no_violation(path, seed)) });
    };

    let exit = find_reproduction(&mut capsule, recordings, "", args, output)?;
    let expected = Some(scenario.expect).filter(|it| *it == Expect::Violation(capsule.violation.property));
    print_reproduction(&capsule, expected.unwrap_or(Expect::Pass), args, context, output)?;
    Ok(exit)
}

/// Shrinks a capsule until a signal comes. `why` is a further reason for a failure to shrink.
fn find_reproduction(
    capsule: &mut Capsule,
    recordings: &Recordings,
    why: &str,
    args: &Shrink,
    output: &mut Output,
) -> Result<Exit, Failure> {
    let stop = interrupt::listen();
    let earlier = capsule.reproduction.as_ref().map(|reproduction| reproduction.scenario.steps.len());
    let signal = stop.clone();
    let result = stop.unless_abandoned(shrink_until(move || signal.is_set(), capsule, recordings, output));
    interrupt::stop_listening();
    let found = result.map_err(|error| Failure::file(&args.file, error))? == Some(true);

    let exit = if stop.is_set() { Exit::Interrupted } else { Exit::Clean };
    if stop.is_set() {
        let steps = capsule.reproduction.as_ref().map_or(0, |reproduction| reproduction.scenario.steps.len());
        if !found || earlier.is_some_and(|earlier| earlier <= steps) {
            return Err(Failure::new(exit, "interrupted before a shorter scenario was found"));
        }
        output.info("interrupted; this is the best result so far");
    }

    let new = if found { capsule.reproduction.as_ref() } else { None };
    let Some(reproduction) = new else {
        let message = format!(
            "could not shrink: {why}no shorter scenario reproduces the failure, or the budget ran out"
        );
        return Err(Failure::new(Exit::NotReproduced, format!("{}: {message}", shown(&args.file))));
    };
    output.info(&format!("{}: {}", capsule.violation.property, length(capsule, reproduction)));
    output.info(&format!("shrunk in {}", counted(reproduction.replays, "run")));
    if let Some(trial) = reproduction.milder_disk {
        output.info(&milder_disk(trial));
    }
    Ok(exit)
}

/// Writes the minimal reproduction to its file, or prints it if there is none or it cannot be written. With
/// `expect`, it has the verdict of the run that was shrunk.
fn print_reproduction(
    capsule: &Capsule,
    expect: Expect,
    args: &Shrink,
    context: &Context,
    output: &mut Output,
) -> Result<(), Failure> {
    let Some(MinimalReproduction { scenario, .. }) = &capsule.reproduction else { return Ok(()) };
    let text = Scenario { expect, ..scenario.clone() }.to_text();

    let Some(path) = &args.output else {
        return Ok(output.raw(printable(&text).as_bytes())?);
    };
    if let Err(failure) = write_scenario(path, &text) {
        output.raw(printable(&text).as_bytes())?;
        return Err(failure);
    }

    output.info(&format!("minimal reproduction written to {}", shown(path)));
    let node = if scenario.implementation.is_none() && context.has_own_raft() {
        ["--node", seaworthy_node::BUILTIN].map(String::from).to_vec()
    } else {
        context.node_arguments()
    };
    let saved = Replay { program: program(), scenario: Some(path.clone()), node, ..Replay::default() };
    output.info(&format!("next: {}", saved.command("explain", None)));
    Ok(())
}

fn replace(path: &Path, text: &str) -> Result<(), Failure> {
    capsule::replace(path, text).map_err(|error| Failure::file(path, error))
}
