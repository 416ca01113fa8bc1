//! Runs one scenario with many seeds: for `run --seeds`, and after a replay line has lost its run.

use crate::Failure;
use crate::args::NearbyOptions;
use crate::context::Context;
use crate::failures::provisional::Announcer;
use crate::failures::saving::{self, SavedCapsule};
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use core::ops::Range;
use seaworthy_campaign::{Accepted, Sweep};
use seaworthy_failure::fingerprint::{FURTHER_SEEDS, further_seeds};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::save::{Destination, save};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Outcome, Unavailable, Verdict};
use std::path::PathBuf;

/// Adds the runs of these seeds to a sweep. Shows the progress if each takes about a second.
pub(crate) fn run(
    sweep: &mut Sweep<'_>,
    seeds: Range<u64>,
    jobs: usize,
    observe: impl FnMut(&Outcome),
    output: &Output,
) -> Result<(), Unavailable> {
    if !abilities(&sweep.subject.scenario).is_opaque {
        return sweep.run(seeds, jobs, observe, |_, _| {}, &|_| {});
    }

    let progress = Progress::of_search(Some(seeds.end - seeds.start), output);
    let line = progress.line();
    let announcer = Announcer::new(progress.line(), None, output);
    let on_progress = |runs, failed| line.at(runs, None, failed);
    sweep.run(seeds, jobs, observe, on_progress, &|failure| announcer.announce(failure))
}

/// What further seeds show about the scenario of a replay line.
///
/// A line does not say which failure it had, so any failure counts.
pub(crate) struct FurtherSeeds {
    pub(crate) runs: u64,
    /// The first run that has failed, or else the first that has not passed.
    pub(crate) first: Option<Outcome>,
    /// Its capsule. A line with its seed would draw another scenario.
    pub(crate) capsule: Option<PathBuf>,
}

impl FurtherSeeds {
    /// Runs the scenario of a subject with the seeds after its own, until one fails.
    pub(crate) fn of(subject: &Subject, context: &Context, output: &mut Output) -> Result<Self, Failure> {
        output.info(&format!("trying the scenario with up to {FURTHER_SEEDS} further seeds"));
        let scenario = subject.scenario.clone().derived();
        let subject = &Subject { scenario, replay: subject.replay.clone(), capsule: None, ..*subject };
        let options = NearbyOptions::default();
        let accepted = Accepted::default();
        let mut sweep = Sweep::new(subject, &accepted);
        sweep.stops_at_failure = true;
        run(&mut sweep, further_seeds(subject.seed), options.jobs.count(), |_| {}, output)?;

        let first = sweep.examples().next().cloned();
        let mut capsule = None;
        if let Some(outcome) = &first {
            let heading = &saving::headings(context);
            let destination = Destination { folder: &options.capsules, name: None, heading };
            let recordings = &Recordings::default();
            let saved =
                save(&subject.scenario, outcome, subject.limits, recordings, destination, |_| Ok(()))?;
            capsule = saved.and_then(|saved| SavedCapsule::of(saved, output).path);
        }
        Ok(Self { runs: sweep.runs(), first, capsule })
    }

    /// Returns the verdict of the worst run, unless all have passed.
    pub(crate) fn worst_verdict(&self) -> Option<Verdict> {
        self.first.as_ref().map(|outcome| outcome.verdict)
    }
}
