//! Shrinks the saved run of a kind of failure in the time that it has, and searches for its impact.

use super::{FailureKind, ReportInput};
use crate::Failure;
use crate::args::ReportOptions;
use crate::reports::capsules::{self, SavedCapsule};
use crate::reports::impact;
use crate::terminal::output::Output;
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::report::page;
use seaworthy_failure::save::{self, Destination, Saved};
use seaworthy_failure::search::Review;
use seaworthy_runner::build::abilities;

/// Shrinks a saved capsule, and writes it again with its HTML report. After a signal or the deadline it is
/// not shrunk, since that can take minutes.
pub(super) fn shrink_and_write(
    mut saved: Saved,
    args: &ReportOptions,
    input: &ReportInput<'_>,
    one: &mut FailureKind<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let Some(run) = &one.replayed else { return Ok(()) };
    let mut minimal = None;
    let mut is_unfinished = false;
    let mut shrink = |capsule: &mut Capsule| {
        let earlier = capsule.story.clone();
        if !shrinks(args, input, one) {
            is_unfinished = wants_shrink(args, one) && earlier.is_none();
            return Ok(());
        }
        match capsules::shrink_until(input.stop_condition(), capsule, &run.recordings, output) {
            // A replay has confirmed the whole run, and other kinds are still to be reported.
            Err(error) if abilities(&run.scenario).may_diverge => {
                output.warn(&format!("the failure was not shrunk: {error}"));
            }
            Err(error) => return Err(error),
            Ok(_) => {}
        }
        if input.stop_condition()() {
            // Half a shrink must not replace the result of an earlier one.
            is_unfinished = earlier.is_none();
            capsule.story = earlier.or_else(|| capsule.story.take());
        }

        let _watching = input.stop.watch(&run.scenario);
        match input.stop.unless_abandoned(input.accepted.review(capsule, &run.recordings))? {
            Some(Review::Kept(run)) => minimal = run,
            Some(Review::Removed) => {
                output.info("shrinking led to an accepted failure, so the capsule holds only the whole run");
            }
            None => {}
        }
        Ok(())
    };

    let heading = &capsules::headings(input.nodes.context);
    let destination = Destination { folder: &args.capsules, name: None, heading };
    let _watching = input.stop.is_set().then(|| input.stop.watch(&run.scenario));
    if input.stop.unless_abandoned(shrink(&mut saved.capsule))?.is_some() {
        saved = save::write(saved.capsule, &run.recordings, destination);
    }
    if saved.capsule.story.is_some() && run.outcome.happened.server.is_some() {
        one.minimal_outcome = run.recordings.run(&page::shown_run(&saved.capsule), run.limits).ok();
    }
    one.saved = Some(SavedCapsule::of(saved, output));
    one.minimal = minimal;
    one.is_shrink_unfinished = is_unfinished;
    Ok(())
}

fn wants_shrink(args: &ReportOptions, one: &FailureKind<'_>) -> bool {
    !args.no_shrink && one.accepted.is_worth_shrinking(one.group.shortest)
}

fn shrinks(args: &ReportOptions, input: &ReportInput<'_>, one: &FailureKind<'_>) -> bool {
    wants_shrink(args, one) && !input.stop_condition()()
}

/// Prints the command that shrinks a failure, if a signal or the deadline has prevented or ended that.
pub(super) fn offer_shrink(input: &ReportInput<'_>, one: &FailureKind<'_>, output: &mut Output) {
    let Some(SavedCapsule { capsule, path: Some(path), .. }) = &one.saved else { return };
    if one.is_shrink_unfinished {
        let why = if input.stop.is_set() { "interrupted before it could" } else { "no time is left to" };
        let further = if capsule.story.is_some() { " further" } else { "" };
        let command = input.nodes.context.replay_of(path).command("shrink", None);
        output.info(&format!("{why} shrink the failure{further}; to do that: {command}"));
    }
}

/// Returns whether the finding waits for the minimal reproduction, which has other nodes and indexes.
pub(super) fn defers_finding(args: &ReportOptions, input: &ReportInput<'_>, one: &FailureKind<'_>) -> bool {
    let violation = one.replayed.as_ref().and_then(|run| run.outcome.violation());
    !args.no_capsule && shrinks(args, input, one) && violation.is_some_and(|it| !it.is_failed_step())
}

/// Searches for the client-visible impact of a failure that was shrunk and saved, unless `--no-harm` is set.
pub(super) fn find_impact(
    args: &ReportOptions,
    input: &ReportInput<'_>,
    one: &FailureKind<'_>,
    output: &mut Output,
) -> Result<Option<impact::Report>, Failure> {
    match &one.saved {
        Some(SavedCapsule { capsule, path: Some(path), .. })
            if !args.no_harm && shrinks(args, input, one) =>
        {
            Ok(input
                .stop
                .unless_abandoned(impact::search(path, capsule, input.nodes.context, output))?
                .flatten())
        }
        _ => Ok(None),
    }
}
