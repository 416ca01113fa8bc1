//! `seaworthy shrink`: finds the minimal reproduction of a failure.

use crate::capsule::{self, Answer, Capsule};
use crate::cli::args::Shrink;
use crate::cli::capsules::{length, was_edited, write_page};
use crate::cli::output::{Output, counted, shown};
use crate::cli::subject::{Subject, no_violation};
use crate::cli::{Exit, Failure};
use crate::execute::{self, Unavailable};
use crate::view::printable;
use std::path::Path;

pub(crate) fn shrink(args: &Shrink, output: &mut Output) -> Result<Exit, Failure> {
    let path = &args.file;
    let Subject { scenario, seed, limits, capsule, .. } = args.run.open(path, output)?;
    if let Some(mut capsule) = capsule {
        if let Some(note) = capsule.version_note() {
            output.info(&format!(
                "{note}; the reproduction comes from this program, and keeps the capsule's label"
            ));
        }
        match capsule.replay().map_err(|error| Failure::file(path, error))?.answer {
            // Shrinking replaces a reproduction that does not match.
            Answer::Edited { field } if !field.starts_with("story.") => {
                let message = format!("{}: {}", shown(path), was_edited(field));
                return Err(Failure::new(Exit::NotReproduced, message));
            }
            Answer::Differs { .. } => {
                output.info(
                    "the run differs from the one in the capsule (see `replay`); shrinking the new run",
                );
            }
            _ => {}
        }
        let why = "the run does not fail in this build (see `replay`), ";
        find_reproduction(&mut capsule, why, args, output)?;
        // If the capsule came from a pipe, there is no file to update.
        let written = if path.is_file() { replace(path, &capsule.to_json()) } else { Ok(()) };
        if path.is_file() && written.is_ok() {
            write_page(path, &capsule, output);
        }
        print_reproduction(&capsule, args, output)?;
        return written.map(|()| Exit::Clean);
    }
    let unknown = |error: Unavailable| Failure::file(path, error);
    let outcome = execute::Run::new(&scenario).seed(seed).limits(limits).run().map_err(unknown)?;
    let Some(mut capsule) = Capsule::of(&scenario, &outcome, limits).map_err(unknown)? else {
        return Err(Failure { exit: Exit::NotReproduced, ..Failure::file(path, no_violation(path, seed)) });
    };
    find_reproduction(&mut capsule, "", args, output)?;
    print_reproduction(&capsule, args, output)?;
    Ok(Exit::Clean)
}

/// Shrinks a capsule. `why` is a further reason for a failure to shrink.
fn find_reproduction(
    capsule: &mut Capsule,
    why: &str,
    args: &Shrink,
    output: &mut Output,
) -> Result<(), Failure> {
    output.info("shrinking; this may take some seconds");
    let found = capsule.shrink().map_err(|error| Failure::file(&args.file, error))?;
    let Some(reproduction) = capsule.story.as_ref().filter(|_| found) else {
        let message = format!(
            "could not shrink: {why}no shorter scenario reproduces the failure, or the budget ran out"
        );
        return Err(Failure::new(Exit::NotReproduced, format!("{}: {message}", shown(&args.file))));
    };
    output.info(&format!("{}: {}", capsule.violation.property, length(capsule, reproduction)));
    output.info(&format!("shrunk in {}", counted(reproduction.replays, "run")));
    Ok(())
}

/// Writes the minimal reproduction to the file of `--save`, or prints it if there is none or it cannot be written.
fn print_reproduction(capsule: &Capsule, args: &Shrink, output: &mut Output) -> Result<(), Failure> {
    let text = capsule.story.as_ref().map(|reproduction| reproduction.scenario.to_text()).unwrap_or_default();
    let Some(path) = &args.save else { return Ok(output.raw(printable(&text).as_bytes())?) };
    if let Err(failure) = replace(path, &text) {
        output.raw(printable(&text).as_bytes())?;
        return Err(failure);
    }
    output.info(&format!("minimal reproduction written to {}", shown(path)));
    Ok(())
}

fn replace(path: &Path, text: &str) -> Result<(), Failure> {
    capsule::replace(path, text).map_err(|error| Failure::file(path, error))
}
