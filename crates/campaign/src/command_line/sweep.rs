//! The runs of one scenario with one seed or a range of them, and their sums.

use crate::failure::{confirmed_run, finding_of};
use crate::parallel::{Flow, in_order};
use crate::results::FailedRun;
use crate::start::StartCheck;
use crate::{Accepted, AcceptedRuns, IdleFinding, NewFailure, OnFailure, StopFlag};
use core::ops::Range;
use indexmap::IndexMap;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::Subject;
use seaworthy_outcome::{AlwaysIdle, Outcome, StepEffects, Verdict, WarningLine, WarningSum};
use seaworthy_record::record::Recognition;
use seaworthy_record::violation::Property;
use seaworthy_runner::Unavailable;
use seaworthy_runner::build::abilities;
use sim_core::Digest;

/// At most this many failed runs are reported in full.
pub const SHOWN_MAX: usize = 5;

/// The runs that have no verdict for one reason.
pub struct RunsWithoutVerdict {
    /// The first of them.
    pub first: Outcome,
    /// Its description, from which an entry of the project file is made.
    pub finding: FailedRun,
    /// Their number.
    pub runs: u64,
}

/// The runs of one scenario so far.
pub struct Sweep<'a> {
    /// The scenario and its options.
    pub subject: &'a Subject,
    /// Ends [`run`](Self::run) early.
    pub stop: StopFlag,

    /// The first failed runs.
    pub failures: Vec<Outcome>,
    /// The warnings of the runs that passed, and the idle steps of the accepted ones.
    pub warnings: WarningSum,
    /// What the steps have done.
    pub step_effects: StepEffects,
    /// The steps that fail the scenario, because they did nothing in any run.
    pub always_idle: Option<AlwaysIdle>,
    /// The run of a further seed that was tried for such steps, and has not passed.
    pub further: Option<Outcome>,
    /// What was recognised in the nodes, if they are programs.
    pub recognition: Option<Recognition>,
    /// The runs that failed in an accepted way.
    pub known: AcceptedRuns<'a>,
    /// The number of runs that passed.
    pub passed: u64,
    /// The failed runs by their first violated property, in order of appearance.
    pub broken: IndexMap<Option<Property>, u64>,
    /// The runs without a verdict that are not accepted, by kind, in order of appearance.
    pub without_verdict: Vec<RunsWithoutVerdict>,
    /// Whether the remaining seeds were left out, because the node cannot start.
    pub cannot_start: bool,
    /// The number of runs in which a check gave up.
    pub undecided: u64,
    /// The first of them.
    pub first_undecided: Option<Outcome>,
    /// The digest of all runs.
    pub digest: Digest,
    /// The exclusive or of the strict hashes of their system calls.
    pub strict_hash: u64,
}

impl<'a> Sweep<'a> {
    /// Starts with no runs.
    pub fn new(subject: &'a Subject, accepted: &'a Accepted) -> Self {
        Self {
            subject,
            stop: StopFlag::default(),
            failures: Vec::new(),
            warnings: WarningSum::default(),
            step_effects: StepEffects::default(),
            always_idle: None,
            further: None,
            recognition: None,
            known: AcceptedRuns::new(accepted),
            passed: 0,
            broken: IndexMap::new(),
            without_verdict: Vec::new(),
            cannot_start: false,
            undecided: 0,
            first_undecided: None,
            digest: Digest::new(),
            strict_hash: 0,
        }
    }

    /// Returns the number of runs that failed.
    pub fn failed(&self) -> u64 {
        self.broken.values().sum()
    }

    /// Returns the number of runs without a verdict that are not accepted.
    pub fn count_without_verdict(&self) -> u64 {
        self.without_verdict.iter().map(|kind| kind.runs).sum()
    }

    /// Returns the runs that a report can show in full, the worst first.
    pub fn examples(&self) -> impl Iterator<Item = &Outcome> {
        let without_verdict = self.without_verdict.iter().map(|kind| &kind.first);
        self.failures.iter().chain(without_verdict).chain(&self.first_undecided)
    }

    /// Returns the verdict of the worst run that is not accepted, unless an idle step fails the scenario.
    pub fn verdict(&self) -> Verdict {
        if self.always_idle.is_some() {
            return Verdict::Failed;
        }
        self.examples().next().map_or(Verdict::Passed, |outcome| outcome.verdict)
    }

    /// Returns the number of runs.
    pub fn runs(&self) -> u64 {
        self.passed + self.known.runs + self.failed() + self.count_without_verdict() + self.undecided
    }

    /// Returns whether each run has passed or is accepted.
    pub fn has_passed(&self) -> bool {
        self.verdict().as_expected()
    }

    /// Returns whether even a quiet report shows the result.
    pub fn needs_attention(&self) -> bool {
        !self.has_passed() || self.warnings.is_urgent()
    }

    /// Returns the lines about the warnings. Their shares leave out the failed runs, as the sum does.
    pub fn warning_lines(&self) -> Vec<WarningLine> {
        self.warnings.lines(Some(&self.subject.scenario), self.passed + self.undecided + self.known.runs)
    }

    /// Adds the next run. `observe` sees it too, unless it fails in an accepted way.
    pub fn add(
        &mut self,
        mut outcome: Outcome,
        recordings: &Recordings,
        observe: impl FnOnce(&Outcome),
    ) -> Result<(), Unavailable> {
        let Subject { scenario, limits, .. } = self.subject;
        let has_bug = self.known.accepted.needs_plain_run();
        let finding = finding_of(0, scenario, *limits, &mut outcome, has_bug, recordings)?;
        self.count(outcome, finding, observe);
        Ok(())
    }

    /// Adds what the check of idle steps has found. `observe` sees the run of a further seed.
    pub fn add_idle(
        &mut self,
        finding: IdleFinding,
        observe: impl FnOnce(&Outcome),
    ) -> Result<(), Unavailable> {
        match finding {
            IdleFinding::Steps(idle) => self.always_idle = Some(idle),
            IdleFinding::Run(run) => {
                self.further = Some(run.outcome.clone());
                self.add(run.outcome, &run.recordings, observe)?;
            }
        }
        Ok(())
    }

    /// Adds the next run with its finding, which gets its number here.
    fn count(&mut self, outcome: Outcome, finding: Option<FailedRun>, observe: impl FnOnce(&Outcome)) {
        let finding = finding.map(|finding| FailedRun { run: self.runs(), ..finding });
        self.digest.word(Fingerprint::of(&outcome).digest);
        if !outcome.lacks_verdict() {
            self.strict_hash ^= outcome.system_calls.strict_hash();
        }
        self.recognition.clone_from(&outcome.recognition);
        self.step_effects.add(&outcome);
        if let Some(run) = &finding
            && self.known.add(run)
        {
            self.warnings.merge(&WarningSum::of_idle_steps(&run.idle_steps));
            return;
        }

        observe(&outcome);
        match finding {
            Some(finding) if finding.lacks_verdict() => self.add_without_verdict(outcome, finding),
            Some(finding) => {
                *self.broken.entry(finding.property).or_default() += 1;
                if self.failures.len() < SHOWN_MAX {
                    self.failures.push(outcome);
                }
            }
            None if outcome.verdict == Verdict::Undecided => {
                self.undecided += 1;
                self.warnings.add(&outcome);
                self.first_undecided.get_or_insert(outcome);
            }
            None => {
                self.passed += 1;
                self.warnings.add(&outcome);
            }
        }
    }

    fn add_without_verdict(&mut self, outcome: Outcome, finding: FailedRun) {
        match self.without_verdict.iter_mut().find(|kind| kind.finding.signature == finding.signature) {
            Some(kind) => kind.runs += 1,
            None => self.without_verdict.push(RunsWithoutVerdict { first: outcome, finding, runs: 1 }),
        }
    }

    /// Makes and adds the runs of these seeds. `on_progress` gets the numbers of runs and of failures so far.
    pub fn run(
        &mut self,
        seeds: Range<u64>,
        jobs: usize,
        mut observe: impl FnMut(&Outcome),
        mut on_progress: impl FnMut(u64, u64),
        on_provisional: OnFailure<'_>,
    ) -> Result<(), Unavailable> {
        let subject = self.subject;
        let accepted = self.known.accepted;
        let abilities = abilities(&subject.scenario);
        let size = abilities.seeds_per_start();
        let first = seeds.start - seeds.start % size;

        // One thread makes the consecutive runs from a cluster checkpoint.
        let work = |index: u64| {
            let start = first + index * size;
            let seeds = start.max(seeds.start)..start.saturating_add(size).min(seeds.end);
            Some(runs_of_start(subject, seeds, accepted, on_provisional))
        };

        let start = StartCheck::of_scenario(&subject.scenario);
        let mut result = Ok(());
        in_order((seeds.end - first).div_ceil(size), jobs, work, |_, runs| {
            if self.stop.is_set() {
                return Flow::Stop;
            }
            result = runs.map(|runs| {
                for (outcome, finding) in runs {
                    self.count(outcome, finding, &mut observe);
                }
            });
            on_progress(self.runs(), self.failed());

            let has_more = self.runs() < seeds.end - seeds.start;
            self.cannot_start =
                result.is_ok() && has_more && self.count_without_verdict() == self.runs() && start.fails();
            if result.is_err() || self.cannot_start { Flow::Stop } else { Flow::Continue }
        });
        result
    }
}

/// Makes, confirms and describes the runs of seeds that share a cluster checkpoint.
fn runs_of_start(
    subject: &Subject,
    seeds: Range<u64>,
    accepted: &Accepted,
    on_provisional: OnFailure<'_>,
) -> Result<Vec<(Outcome, Option<FailedRun>)>, Unavailable> {
    let Subject { scenario, limits, .. } = subject;

    let on_new = &|failure: NewFailure<'_>| {
        if !accepted.may_accept(failure.outcome) {
            on_provisional(failure);
        }
    };
    let run = |seed| {
        let recordings = Recordings::default();
        let mut outcome = confirmed_run(scenario, seed, *limits, &recordings, on_new)?;
        let finding =
            finding_of(0, scenario, *limits, &mut outcome, accepted.needs_plain_run(), &recordings)?;
        // Many outcomes may wait for an earlier one.
        outcome.system_calls.forget_calls();
        Ok((outcome, finding))
    };
    seeds.map(run).collect()
}
