//! The runs of one scenario with one seed or a range of them, and their sums.

use crate::determinism;
use crate::parallel::{Flow, in_order};
use crate::replay::Subject;
use crate::search::failure::failed_run;
use crate::search::{Accepted, AcceptedRuns};
use core::ops::Range;
use indexmap::IndexMap;
use seaworthy_checker::record::Recognition;
use seaworthy_checker::violation::Property;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{CallLog, CaveatLine, Caveats, KeptStart, Outcome, Run, Unavailable};
use sim_core::Digest;

/// At most this many failed runs are reported in full.
pub const SHOWN_MAX: usize = 5;

/// The runs of one scenario so far.
pub struct Sweep<'a> {
    /// The scenario and its options.
    pub subject: &'a Subject,
    /// Whether [`Self::run`] begins no further seeds after a failure.
    pub stops_at_failure: bool,

    /// The first failed runs.
    pub failures: Vec<Outcome>,
    /// The caveats of the runs that passed, and the idle steps of the accepted ones.
    pub caveats: Caveats,
    /// What was recognised in the nodes, if they are programs.
    pub recognition: Option<Recognition>,
    /// The runs that failed in an accepted way.
    pub known: AcceptedRuns<'a>,
    /// The number of runs that passed.
    pub passed: u64,
    /// The failed runs by their first violated property, in order of appearance.
    pub broken: IndexMap<Option<Property>, u64>,
    /// The digest of all runs.
    pub digest: Digest,
}

impl<'a> Sweep<'a> {
    /// Starts with no runs.
    pub fn new(subject: &'a Subject, accepted: &'a Accepted) -> Self {
        Self {
            subject,
            stops_at_failure: false,
            failures: Vec::new(),
            caveats: Caveats::default(),
            recognition: None,
            known: AcceptedRuns::new(accepted),
            passed: 0,
            broken: IndexMap::new(),
            digest: Digest::new(),
        }
    }

    /// Returns the number of runs that failed.
    pub fn failed(&self) -> u64 {
        self.broken.values().sum()
    }

    /// Returns the number of runs.
    pub fn runs(&self) -> u64 {
        self.passed + self.known.runs + self.failed()
    }

    /// Returns whether no run has a new failure.
    pub fn has_passed(&self) -> bool {
        self.broken.is_empty()
    }

    /// Returns whether even a quiet report shows the result.
    pub fn needs_attention(&self) -> bool {
        !self.has_passed() || self.caveats.is_urgent()
    }

    /// Returns the lines about the caveats. Their shares leave out the failed runs, as the sum does.
    pub fn caveat_lines(&self) -> Vec<CaveatLine> {
        self.caveats.lines(Some(&self.subject.scenario), self.passed + self.known.runs)
    }

    /// Adds the next run. `observe` sees it too, unless it fails in an accepted way.
    pub fn add(&mut self, outcome: Outcome, observe: impl FnOnce(&Outcome)) -> Result<(), Unavailable> {
        self.digest.word(outcome.digest);
        self.recognition.clone_from(&outcome.recognition);
        if !outcome.verdict.as_expected() {
            let Subject { scenario, limits, .. } = self.subject;
            let run =
                failed_run(self.runs(), scenario, *limits, &outcome, self.known.accepted.needs_plain_run())?;
            if self.known.add(&run) {
                self.caveats.merge(&Caveats::from(&run.idle_steps));
                return Ok(());
            }
        }

        observe(&outcome);
        if !outcome.verdict.as_expected() {
            let property = outcome.violation().map(|violation| violation.property);
            *self.broken.entry(property).or_default() += 1;
            if self.failures.len() < SHOWN_MAX {
                self.failures.push(outcome);
            }
            return Ok(());
        }

        self.passed += 1;
        self.caveats.add(&outcome);
        Ok(())
    }

    /// Makes and adds the runs of these seeds. `on_progress` gets the numbers of runs and of failures so far.
    pub fn run(
        &mut self,
        seeds: Range<u64>,
        jobs: usize,
        mut observe: impl FnMut(&Outcome),
        mut on_progress: impl FnMut(u64, u64),
    ) -> Result<(), Unavailable> {
        let subject = self.subject;
        let abilities = abilities(&subject.scenario);
        let first = abilities.start_seed(seeds.start);
        let size = abilities.seeds_per_start();

        // One thread makes all runs of a start.
        let work = |index: u64| {
            let start = first + index * size;
            Some(runs_of_start(subject, start.max(seeds.start)..start.saturating_add(size).min(seeds.end)))
        };

        let mut result = Ok(());
        in_order((seeds.end - first).div_ceil(size), jobs, work, |_, runs| {
            result = runs.and_then(|runs| runs.into_iter().try_for_each(|run| self.add(run, &mut observe)));
            on_progress(self.runs(), self.failed());

            let has_found = self.stops_at_failure && !self.has_passed();
            if result.is_err() || has_found { Flow::Stop } else { Flow::Continue }
        });
        result
    }
}

/// Makes and confirms the runs of seeds that share a start.
fn runs_of_start(subject: &Subject, seeds: Range<u64>) -> Result<Vec<Outcome>, Unavailable> {
    let Subject { scenario, limits, .. } = subject;
    let kept = KeptStart::default();

    let run = |seed| {
        let outcome = Run::unchecked(scenario).seed(seed).limits(*limits).sharing(&kept).run()?;
        determinism::confirm(scenario, *limits, &outcome)?;
        // Many outcomes may wait for an earlier one.
        Ok(Outcome { system_calls: CallLog::default(), ..outcome })
    };
    seeds.map(run).collect()
}
