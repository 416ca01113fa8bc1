//! Shrinks the saved run of a kind of failure in the time that it has, and searches for its impact.

use super::{Examination, FailureKind};
use crate::Failure;
use crate::failures::impact;
use crate::failures::saving::{self, SavedCapsule};
use crate::failures::shrinking::shrink_until;
use crate::terminal::output::Output;
use seaworthy_campaign::results::FailedRun;
use seaworthy_campaign::{ReplayedFailure, Review};
use seaworthy_failure::capsule::Capsule;
use seaworthy_failure::report::page;
use seaworthy_failure::save::{self, Destination, Saved};
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use std::sync::Arc;

/// The result of a shrink, besides the capsule.
struct Shrunk {
    /// The run of the minimal reproduction, if an entry could be about it.
    minimal: Option<Box<FailedRun>>,
    /// Whether a signal or the deadline has left the capsule without a fully shrunk run.
    is_unfinished: bool,
}

impl Examination<'_> {
    /// Returns a function that tells whether a signal or the deadline has come.
    fn stop_condition(&self) -> impl Fn() -> bool + Send + Sync + use<> {
        let stop = self.stop.clone();
        let deadline = self.deadline;
        move || stop.is_set() || deadline.is_some_and(|(watch, limit)| watch.elapsed() >= limit)
    }

    /// Returns the examination for the first of `count` shrinks, which share the time that is left equally.
    fn for_first_of(&self, count: usize) -> Self {
        let count = u32::try_from(count.max(1)).expect("only a few kinds are examined");
        let deadline = self.deadline.map(|(watch, limit)| {
            let now = watch.elapsed();
            (watch, now + limit.saturating_sub(now) / count)
        });
        Self { deadline, ..*self }
    }

    fn wants_shrink(&self, kind: &FailureKind<'_>) -> bool {
        !self.args.no_shrink && kind.is_worth_shrinking()
    }

    /// Returns whether a kind is shrunk. It is not after a signal or the deadline, since that can take
    /// minutes.
    pub(super) fn shrinks(&self, kind: &FailureKind<'_>) -> bool {
        self.wants_shrink(kind) && !self.stop_condition()()
    }

    /// Shrinks the first of the kinds that are left, in its share of the time. `saved` is its capsule.
    pub(crate) fn shrink_first(
        &self,
        kinds: &mut [FailureKind<'_>],
        saved: Option<Saved>,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let shrinks_left = kinds.iter().filter(|it| it.is_worth_shrinking()).count();
        let Some(kind) = kinds.first_mut() else { return Ok(()) };
        if let Some(saved) = saved {
            self.for_first_of(shrinks_left).shrink(kind, saved, output)?;
        }
        kind.inspection_lines = self.inspection_lines(kind);
        Ok(())
    }

    /// Shrinks a saved capsule, and writes it again with its HTML report.
    fn shrink(
        &self,
        kind: &mut FailureKind<'_>,
        mut saved: Saved,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let Some(run) = &kind.replayed else { return Ok(()) };
        let shrinks = self.shrinks(kind);
        let is_unfinished = !shrinks && self.wants_shrink(kind) && saved.capsule.reproduction.is_none();
        let mut shrunk = Shrunk { minimal: None, is_unfinished };

        let watching = self.stop.is_set().then(|| self.stop.watch(&run.scenario));
        let result =
            if shrinks { self.shrink_capsule(&mut saved.capsule, run, &mut shrunk, output) } else { Ok(()) };
        // An HTML report makes its own run.
        if self.stop.unless_abandoned(result)?.is_some() && run.repeats {
            let stop = self.stop.clone();
            let heading = &saving::headings_until(Arc::new(move || stop.is_set()), self.context);
            let destination = Destination { folder: &self.args.capsules, name: None, heading };
            saved = save::write(saved.capsule, &run.recordings, destination);
        }
        if saved.capsule.reproduction.is_some() {
            kind.minimal_outcome = run.recordings.run(&page::shown_run(&saved.capsule), run.limits).ok();
        }
        drop(watching);

        let saved = SavedCapsule::of(saved, output);
        if shrunk.is_unfinished {
            self.offer_shrink(&saved, output);
        }
        kind.minimal = shrunk.minimal;
        kind.saved = Some(saved);
        Ok(())
    }

    /// Adds a minimal reproduction to a capsule. It fills `shrunk` in, also if a signal abandons a run.
    fn shrink_capsule(
        &self,
        capsule: &mut Capsule,
        run: &ReplayedFailure,
        shrunk: &mut Shrunk,
        output: &mut Output,
    ) -> Result<(), Unavailable> {
        let earlier = capsule.reproduction.clone();
        match shrink_until(self.stop_condition(), capsule, &run.recordings, output) {
            // A replay has confirmed the whole run, and other kinds are still to be reported.
            Err(error) if abilities(&run.scenario).may_diverge => {
                output.warn(&format!("the failure was not shrunk: {error}"));
            }
            Err(error) => return Err(error),
            Ok(_) => {}
        }
        if self.stop_condition()() {
            // Half a shrink must not replace the result of an earlier one.
            shrunk.is_unfinished = earlier.is_none();
            capsule.reproduction = earlier.or_else(|| capsule.reproduction.take());
        }

        let _watching = self.stop.watch(&run.scenario);
        match self.stop.unless_abandoned(self.accepted.review(capsule, &run.recordings))? {
            Some(Review::Kept(run)) => shrunk.minimal = run,
            Some(Review::Removed) => {
                output.info("shrinking led to an accepted failure, so the capsule holds only the whole run");
            }
            None => {}
        }
        Ok(())
    }

    /// Prints the command that finishes a shrink which a signal or the deadline has prevented or ended.
    fn offer_shrink(&self, saved: &SavedCapsule, output: &mut Output) {
        let Some(path) = &saved.path else { return };
        let why = if self.stop.is_set() { "interrupted before it could" } else { "no time is left to" };
        let further = if saved.capsule.reproduction.is_some() { " further" } else { "" };
        let command = self.context.replay_of(path).command("shrink", None);
        output.info(&format!("{why} shrink the failure{further}; to do that: {command}"));
    }

    /// Searches for the client-visible impact of a failure that was saved, unless `--no-harm` is set.
    pub(crate) fn find_impact(&self, kind: &mut FailureKind<'_>, output: &mut Output) -> Result<(), Failure> {
        let Some(SavedCapsule { capsule, path: Some(path), .. }) = &kind.saved else { return Ok(()) };
        if self.args.no_impact || !self.shrinks(kind) {
            return Ok(());
        }

        let stop = self.stop.clone();
        let impact =
            impact::search_until(Arc::new(move || stop.is_set()), path, capsule, self.context, output);
        kind.impact = self.stop.unless_abandoned(impact)?.flatten();
        Ok(())
    }
}
