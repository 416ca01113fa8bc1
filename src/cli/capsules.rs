//! Capsules: `seaworthy replay`, `shrink` and `explain`, and the capsules that `fuzz` writes.

use crate::capsule::{self, Answer, Capsule, KeepError, Story};
use crate::cli::args::{Explain, Format, Replay, Shrink};
use crate::cli::files::CAPSULE_MAX;
use crate::cli::nodes::Nodes;
use crate::cli::output::{Output, counted, shown};
use crate::cli::play::record;
use crate::cli::{Exit, Failure, files, pages};
use crate::execute::{self, Limits, Outcome, Unavailable};
use crate::inevitable::inevitable;
use crate::scenario::Scenario;
use crate::text::escaped;
use crate::view::{self, printable};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// Reads a capsule.
pub(crate) fn read(path: &Path, nodes: &Nodes) -> Result<Capsule, Failure> {
    let text = files::read_text(path, CAPSULE_MAX).map_err(|error| Failure::file(path, error))?;
    if !Capsule::is_meant_by(&text) && Scenario::parse(&path.to_string_lossy(), &text).is_ok() {
        let message = "this is a scenario, expected a capsule; use `run` or `shrink` for scenarios";
        return Err(Failure::file(path, message));
    }
    parse(path, &text, nodes)
}

/// Parses a capsule that was read from `path`.
pub(crate) fn parse(path: &Path, text: &str, nodes: &Nodes) -> Result<Capsule, Failure> {
    let capsule = Capsule::parse(text).map_err(|error| Failure::file(path, escaped(&error.to_string())))?;
    nodes.check_recorded(path, capsule.scenario.implementation.as_deref())?;
    Ok(capsule)
}

fn replace(path: &Path, text: &str) -> Result<(), Failure> {
    capsule::replace(path, text).map_err(|error| Failure::file(path, error))
}

/// A capsule and the files that were written for it.
pub(crate) struct Saved {
    pub(crate) capsule: Capsule,
    /// The file of the capsule; none if it could not be written.
    pub(crate) path: Option<PathBuf>,
    /// The HTML report next to it.
    pub(crate) page: Option<PathBuf>,
}

/// Writes the HTML report of a capsule. If that fails, the program continues and reports the error at the end.
fn write_page(path: &Path, capsule: &Capsule, output: &mut Output) -> Option<PathBuf> {
    pages::next_to(path, capsule).unwrap_or_else(|failure| {
        output.not_written(failure);
        None
    })
}

/// Makes a capsule of a failed run, shrinks it if `shrinks` is set, and writes it into a directory. A capsule that cannot be
/// written is returned too, because shrinking took long; the program reports the error at the end.
pub(crate) fn save(
    folder: &Path,
    scenario: &Scenario,
    outcome: &Outcome,
    limits: Limits,
    shrinks: bool,
    output: &mut Output,
) -> Result<Option<Saved>, Unavailable> {
    let made = if shrinks { Capsule::with_story } else { Capsule::of };
    let Some(capsule) = made(scenario, outcome, limits)? else { return Ok(None) };
    let path = match capsule::keep(folder, &capsule) {
        Ok(path) => Some(path),
        Err(KeepError { path, error }) => {
            output.not_written(Failure::file(&path, error));
            None
        }
    };
    let page = path.as_deref().and_then(|path| write_page(path, &capsule, output));
    Ok(Some(Saved { capsule, path, page }))
}

/// Returns the size of a minimal reproduction, compared with the original run.
pub(crate) fn length(capsule: &Capsule, story: &Story) -> String {
    let minimal =
        if story.one_minimal { "1-minimal" } else { "may not be minimal, because the budget ran out" };
    let [messages, others] = [(story.size.deliveries, "message"), (story.size.externals, "other event")]
        .map(|(n, what)| counted(n, what));
    let before = capsule.size;
    format!("{messages} and {others}, shrunk from {} and {}; {minimal}", before.deliveries, before.externals)
}

/// Returns a capsule as JSON, with its whole reproduction if it has no file.
pub(crate) fn about(path: Option<&Path>, capsule: &Capsule) -> Value {
    let story = capsule.story.as_ref().map(|story| {
        let mut about =
            json!({ "size": story.size, "replays": story.replays, "one_minimal": story.one_minimal });
        if path.is_none() {
            about["scenario"] = json!(story.scenario);
        }
        about
    });
    let file = path.map(Path::to_string_lossy);
    json!({
        "file": file,
        "implementation": capsule.scenario.implementation,
        "signature": capsule.signature,
        "size": capsule.size,
        "story": story,
    })
}

fn was_edited(field: &str) -> String {
    format!(
        "the run is reproduced, but `{field}` in the capsule does not match it: the capsule was edited, or another build wrote it"
    )
}

/// Returns the result of a replay in words, and its exit code.
pub(crate) fn explained(answer: &Answer, capsule: &Capsule) -> (String, Exit) {
    match answer {
        Answer::Reproduced => {
            ("reproduced: the digest is the same as in the capsule".to_string(), Exit::Violation)
        }
        Answer::StillFails => ("still fails in the same way, by nearest match".to_string(), Exit::Violation),
        Answer::FailsOtherwise { violation } => {
            let what = escaped(&violation.first_line());
            let text = format!("fails in another way: {}: {what}", violation.property);
            (text, Exit::Violation)
        }
        Answer::Fixed => {
            ("fixed: every recorded event could be repeated, and nothing fails".to_string(), Exit::Clean)
        }
        Answer::NotPossible { event, what } => {
            let text = format!("event {event} of the schedule can no longer be repeated: {}", escaped(what));
            (text, Exit::NotReproduced)
        }
        Answer::OtherViolation => {
            let text = "the run is reproduced, but it or its minimal reproduction violates something other than the capsule says";
            (text.to_string(), Exit::NotReproduced)
        }
        Answer::Edited { field } => (was_edited(field), Exit::NotReproduced),
        Answer::StoryDiffers { divergence } => (
            format!("the run is reproduced, but its minimal reproduction is not: {divergence}"),
            Exit::NotReproduced,
        ),
        Answer::Differs { divergence, event } => {
            let mut lines = vec![format!("not reproduced: {divergence}")];
            match event {
                Some((number, there, here)) => {
                    lines.push(format!("event {number} is the first that differs"));
                    lines.push(format!("  in the capsule: {}", escaped(there)));
                    lines.push(format!("  in this run:    {}", escaped(here)));
                }
                None if capsule.has_no_schedule() => {
                    lines.push(
                        "the capsule has no schedule to compare, because the run was too long".to_string(),
                    );
                }
                None => lines.push("the events are the same, but the nodes reacted differently".to_string()),
            }
            (lines.join("\n  "), Exit::NotReproduced)
        }
    }
}

/// Returns the result of a replay as JSON has it.
pub(crate) const fn word(answer: &Answer) -> &'static str {
    match answer {
        Answer::Reproduced => "reproduced",
        Answer::StillFails => "still_fails",
        Answer::FailsOtherwise { .. } => "fails_otherwise",
        Answer::Fixed => "fixed",
        Answer::NotPossible { .. } => "not_possible",
        Answer::Differs { .. } => "differs",
        Answer::StoryDiffers { .. } => "story_differs",
        Answer::OtherViolation => "other_violation",
        Answer::Edited { .. } => "edited",
    }
}

/// `seaworthy replay CAPSULE`.
pub(crate) fn replay(path: &Path, args: &Replay, output: &mut Output) -> Result<Exit, Failure> {
    let capsule = read(path, &Nodes::new(&args.node, output)?)?;
    let unknown = |error: Unavailable| Failure::file(path, error);
    let replayed = if args.nearly { capsule.replay_nearly() } else { capsule.replay() }.map_err(unknown)?;
    let (what, exit) = explained(&replayed.answer, &capsule);
    if args.format == Format::Json {
        let document = json!({
            "schema_version": 1,
            "capsule": about(Some(path), &capsule),
            "answer": word(&replayed.answer),
            "told": what,
            "violations": replayed.outcome.violations,
        });
        output.line(&printable(&document.to_string()))?;
    } else {
        let violation = &capsule.violation;
        let title =
            crate::report::on_node(violation.property.name(), capsule.scenario.implementation.as_deref());
        output.line(&format!("{title}  seed {}  t={}", capsule.seed, violation.at))?;
        output.line(&format!("  {}", escaped(&violation.first_line())))?;
        output.line(&what)?;
        if let Some(story) = &capsule.story {
            output.info(&format!("minimal reproduction: {}", length(&capsule, story)));
        }
    }
    Ok(exit)
}

/// `seaworthy shrink CAPSULE|SCENARIO`.
pub(crate) fn shrink(args: &Shrink, output: &mut Output) -> Result<Exit, Failure> {
    let path = &args.file;
    let nodes = Nodes::new(&args.node, output)?;
    let text = files::read_text(path, CAPSULE_MAX).map_err(|error| Failure::file(path, error))?;
    if Capsule::is_meant_by(&text) {
        if args.seed.is_some() {
            return Err(Failure::new(Exit::Usage, "--seed needs a scenario: a capsule has its own seed"));
        }
        let mut capsule = parse(path, &text, &nodes)?;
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
        find_story(&mut capsule, why, args, output)?;
        // If the capsule came from a pipe, there is no file to update.
        let written = if path.is_file() { replace(path, &capsule.to_json()) } else { Ok(()) };
        if path.is_file() && written.is_ok() {
            write_page(path, &capsule, output);
        }
        print_story(&capsule, args, output)?;
        return written.map(|()| Exit::Clean);
    }
    let mut scenario = files::parse(path, &text, output)?;
    nodes.fit(path, &mut scenario, None)?;
    let unknown = |error: Unavailable| Failure::file(path, error);
    let (seed, limits) = (args.seed.unwrap_or(scenario.seed).0, Limits::of(&scenario));
    let (outcome, ()) = execute::run(&scenario, seed, limits, ()).map_err(unknown)?;
    let Some(mut capsule) = Capsule::of(&scenario, &outcome, limits).map_err(unknown)? else {
        let message = format!("no violation with seed {}", crate::scenario::Seed(seed));
        return Err(Failure::new(Exit::NotReproduced, format!("{}: {message}", shown(path))));
    };
    find_story(&mut capsule, "", args, output)?;
    print_story(&capsule, args, output)?;
    Ok(Exit::Clean)
}

/// Shrinks a capsule. `why` is a further reason for a failure to shrink.
fn find_story(capsule: &mut Capsule, why: &str, args: &Shrink, output: &mut Output) -> Result<(), Failure> {
    output.info("shrinking; this may take some seconds");
    let found = capsule.shrink().map_err(|error| Failure::file(&args.file, error))?;
    let Some(story) = capsule.story.as_ref().filter(|_| found) else {
        let message = format!(
            "could not shrink: {why}no shorter scenario reproduces the failure, or the budget ran out"
        );
        return Err(Failure::new(Exit::NotReproduced, format!("{}: {message}", shown(&args.file))));
    };
    output.info(&format!("{}: {}", capsule.violation.property, length(capsule, story)));
    output.info(&format!("shrunk in {}", counted(story.replays, "run")));
    Ok(())
}

/// Writes the minimal reproduction to the file of `--save`, or prints it if there is none or it cannot be written.
fn print_story(capsule: &Capsule, args: &Shrink, output: &mut Output) -> Result<(), Failure> {
    let text = capsule.story.as_ref().map(|story| story.scenario.to_text()).unwrap_or_default();
    let Some(path) = &args.save else { return Ok(output.raw(printable(&text).as_bytes())?) };
    if let Err(failure) = replace(path, &text) {
        output.raw(printable(&text).as_bytes())?;
        return Err(failure);
    }
    output.info(&format!("minimal reproduction written to {}", shown(path)));
    Ok(())
}

/// `seaworthy explain CAPSULE`.
pub(crate) fn explain(args: &Explain, output: &mut Output) -> Result<Exit, Failure> {
    let capsule = read(&args.capsule, &Nodes::new(&args.node, output)?)?;
    if let Some(node) = &capsule.scenario.implementation {
        output.line(&format!("Recorded with {node}."))?;
    }
    let unknown = |error: Unavailable| Failure::file(&args.capsule, error);
    let replayed = capsule.replay().map_err(unknown)?;
    if matches!(replayed.answer, Answer::OtherViolation | Answer::Edited { .. } | Answer::StoryDiffers { .. })
    {
        let (what, exit) = explained(&replayed.answer, &capsule);
        return Err(Failure::new(exit, format!("{}: {what}", shown(&args.capsule))));
    }
    let story = capsule.story.as_ref().map_or(&capsule.scenario, |story| &story.scenario);
    let (seed, limits) = (capsule.seed.0, capsule.limits());
    let (outcome, kept) = record(story, story.seed.0, limits).map_err(unknown)?;
    output.raw(kept.records().story(outcome.violation()).as_bytes())?;
    if outcome.violation().is_none_or(|found| !capsule.is_same_failure(found)) {
        let message = "this is no longer the failure of the capsule; `replay` shows what changed";
        return Err(Failure::new(Exit::NotReproduced, message));
    }
    // A minimal reproduction has no randomness to redraw, so the point of no return is that of the original run. If the seed now
    // gives another run, that one says nothing about this failure.
    if replayed.answer != Answer::Reproduced {
        output.info("no point of no return: the seed gives another run in this build");
        return Ok(Exit::Clean);
    }
    let scenario = &capsule.scenario;
    let kept = match &capsule.story {
        None => kept,
        Some(_) => record(scenario, seed, limits).map_err(unknown)?.1,
    };
    output.info("searching for the point of no return; this may take some seconds");
    match inevitable(scenario, seed, limits).map_err(unknown)? {
        Some(inevitable) => output.raw(view::course(scenario.nodes, &kept.lines, &inevitable).as_bytes())?,
        None => output.info("no point of no return: the run is too long to search"),
    }
    Ok(Exit::Clean)
}
