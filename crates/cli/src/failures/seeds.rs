//! Runs one scenario with many seeds: for `run --seeds`, and after a replay line has lost its run.

use crate::Failure;
use crate::args::NearbyOptions;
use crate::context::Context;
use crate::failures::provisional::Announcer;
use crate::failures::saving::{self, SavedCapsule};
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use core::ops::Range;
use seaworthy_campaign::{FurtherRun, FurtherSeeds, Sweep, TriedSeeds};
use seaworthy_failure::fingerprint::FURTHER_SEEDS;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::save::{Destination, save};
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use seaworthy_scenario::Seed;
use std::path::PathBuf;

/// Adds the runs of these seeds to a sweep. Shows the progress if each takes about a second. `observe` gets
/// the confirmed runs that are not accepted, in order, and may print.
pub(crate) fn run(
    sweep: &mut Sweep<'_>,
    seeds: Range<u64>,
    jobs: usize,
    mut observe: impl FnMut(&Outcome, &mut Output),
    output: &mut Output,
) -> Result<(), Unavailable> {
    if !abilities(&sweep.subject.scenario).is_opaque {
        return sweep.run(seeds, jobs, |outcome| observe(outcome, output), |_, _| {}, &|_| {});
    }

    let progress = Progress::of_search(Some(seeds.end - seeds.start), output);
    let line = progress.line();
    let announcer = Announcer::new(progress.line(), None, output);
    let on_progress = |runs, failed| line.at(runs, None, failed);
    let observe = |outcome: &Outcome| line.suspend(|| observe(outcome, output));
    sweep.run(seeds, jobs, observe, on_progress, &|failure| announcer.announce(failure))
}

/// What further seeds show about the scenario of a replay line.
pub(crate) struct FurtherSeedsResult {
    pub(crate) runs: u64,
    /// The first run that has failed, or else the first that has not passed.
    pub(crate) first: Option<Outcome>,
    /// Its capsule. A line with its seed would draw another scenario.
    pub(crate) capsule: Option<PathBuf>,
}

impl FurtherSeedsResult {
    /// Runs the scenario of a subject with the seeds after its own, until one fails.
    pub(crate) fn of(subject: &Subject, context: &Context, output: &mut Output) -> Result<Self, Failure> {
        output.info(&format!("trying the scenario with up to {FURTHER_SEEDS} further seeds"));
        let options = NearbyOptions::default();
        let tried = try_further_seeds(subject, options.jobs.count(), output)?;
        let Some(FurtherRun { scenario, outcome, recordings }) = tried.failure.or(tried.inconclusive) else {
            return Ok(Self { runs: tried.runs, first: None, capsule: None });
        };

        let heading = &saving::headings(context);
        let destination = Destination { folder: &options.capsules, name: None, heading };
        let saved = save(&scenario, &outcome, subject.limits, &recordings, destination, |_| Ok(()))?;
        let capsule = saved.and_then(|saved| SavedCapsule::of(saved, output).path);
        Ok(Self { runs: tried.runs, first: Some(outcome), capsule })
    }

    /// Returns the verdict of the worst run, unless all have passed.
    pub(crate) fn worst_verdict(&self) -> Option<Verdict> {
        self.first.as_ref().map(|outcome| outcome.verdict)
    }
}

/// Makes the runs of a native server with further seeds, and shows their progress.
fn try_further_seeds(subject: &Subject, jobs: usize, output: &Output) -> Result<TriedSeeds, Unavailable> {
    let progress = Progress::of_search(Some(FURTHER_SEEDS), output);
    let line = progress.line();
    let announcer = Announcer::new(progress.line(), None, output);
    let seeds = FurtherSeeds {
        scenario: &subject.scenario.clone().seeded(Seed(subject.seed)),
        limits: subject.limits,
        counts_failed_steps: true,
        on_provisional: &|failure| announcer.announce(failure),
    };
    let on_progress = &mut |tried: &TriedSeeds| line.at(tried.runs, None, tried.failure.is_some().into());
    match seeds.search_in_parallel(jobs, on_progress) {
        TriedSeeds { failure: None, error: Some(error), .. } => Err(error),
        tried => Ok(tried),
    }
}
