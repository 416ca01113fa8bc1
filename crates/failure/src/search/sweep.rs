//! The runs of one scenario with one seed or a range of them, and their sums.

use crate::parallel::{Flow, in_order};
use crate::replay::Subject;
use crate::search::failure::failed_run;
use crate::search::{Accepted, AcceptedRuns};
use core::ops::Range;
use indexmap::IndexMap;
use seaworthy_checker::record::Recognition;
use seaworthy_checker::violation::Property;
use seaworthy_runner::{self as execute, CaveatLine, Caveats, Outcome, Unavailable};
use sim_core::Digest;

/// At most this many failed runs are reported in full.
pub const SHOWN_MAX: usize = 5;

/// The runs of one scenario so far.
pub struct Sweep<'a> {
    /// The scenario and its options.
    pub subject: &'a Subject,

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

    /// Makes and adds the runs of these seeds.
    pub fn run(
        &mut self,
        seeds: Range<u64>,
        jobs: usize,
        mut observe: impl FnMut(&Outcome),
    ) -> Result<(), Unavailable> {
        let scenario = &self.subject.scenario;

        let work = |index: u64| Some(execute::Run::unchecked(scenario).seed(seeds.start + index).run());
        let mut result = Ok(());
        in_order(seeds.end - seeds.start, jobs, work, |_, run| {
            result = run.and_then(|outcome| self.add(outcome, &mut observe));
            if result.is_ok() { Flow::Continue } else { Flow::Stop }
        });
        result
    }
}
