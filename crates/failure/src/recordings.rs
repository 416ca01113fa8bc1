//! Keeps the records of slow runs, so that no analysis makes such a run again.
//!
//! The evidence of a failure, its capsule, its HTML report and its shrink all read the records of one run. A
//! Raft is so fast that each of them makes the run again. A node that may diverge is a native server, whose
//! run can take minutes: it is recorded once, and replayed once to confirm it. A search does not capture the
//! bytes of messages, so a recording of its run gets them from that replay. A report needs a third run only
//! if the records were too many to keep, or belong to another seed. Commands such as `show` and `explain`
//! make at least one more run to check a `--digest`.
//!
//! Recordings last only for the work on one failure, because a binary may change between two commands.

use crate::determinism;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::violation::Property;
use seaworthy_runner::build::abilities;
use seaworthy_runner::internals::require_verdict;
use seaworthy_runner::{Done, Limits, Run, Unavailable};
use seaworthy_scenario::{Expect, Scenario, Seed};
use seaworthy_view::Payloads;
use sim_core::{Interest, Observer, Stamp};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most records of a run that are kept, to bound memory. A longer run is made again for each reader.
pub const RECORDS_MAX: usize = 1_000_000;

/// The recorded runs of one failure. Clones share them.
#[derive(Clone, Default)]
pub struct Recordings(Arc<Mutex<Vec<Recording>>>);

struct Recording {
    scenario: Scenario,
    limits: Limits,
    outcome: Outcome,
    tape: Tape,
    /// What the comparison with a second run has shown.
    comparison: Option<Result<(), Unavailable>>,
}

/// The records and the steps of a run, and perhaps the bytes of its messages.
#[derive(Clone, Default)]
pub struct Tape {
    records: Records,
    steps: Vec<Done>,
    payloads: Payloads,
}

/// All records of a run, or `None` if they are too many.
#[derive(Clone)]
struct Records(Option<Vec<(Stamp, Record)>>);

impl Default for Records {
    fn default() -> Self {
        Self(Some(Vec::new()))
    }
}

impl Observer<MessageFacts, Note> for Records {
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match &mut self.0 {
            Some(records) if records.len() < RECORDS_MAX => records.push((stamp, record.clone())),
            too_many => *too_many = None,
        }
    }
}

impl Tape {
    /// Returns a run that fills this tape, except for the bytes of messages.
    pub fn attach<'a>(&'a mut self, run: Run<'a>) -> Run<'a> {
        run.observer(&mut self.records).log(&mut self.steps)
    }

    /// Takes the records that a run has skipped from an `earlier` one.
    pub fn fill_gap(&mut self, mut earlier: Vec<(Stamp, Record)>) {
        if let Some(records) = &mut self.records.0
            && let Some(last) = records.windows(2).position(|pair| pair[0].0.number + 1 < pair[1].0.number)
        {
            let gap = records[last].0.number + 1..records[last + 1].0.number;
            earlier.retain(|(stamp, _)| gap.contains(&stamp.number));
            records.splice(last + 1..last + 1, earlier);
        }

        self.records.0.take_if(|records| records.len() > RECORDS_MAX);
    }

    /// Returns all records, or none if they are too many.
    #[must_use]
    pub fn records(&self) -> &[(Stamp, Record)] {
        self.records.0.as_deref().unwrap_or_default()
    }
}

impl Recording {
    /// Returns whether this is the run of a scenario, except perhaps for its verdict.
    fn is_of(&self, scenario: &Scenario, seed: u64, limits: Limits) -> bool {
        let events_max = [self.limits, limits].map(|limits| limits.within(scenario).events_max);
        let has_same_end =
            events_max[0] == events_max[1] || events_max.iter().all(|max| self.outcome.stats.events < *max);

        // Reports show a demanded violation as a failure. A demand for a failed step also changes warnings.
        let Scenario { expect, shows, .. } = &self.scenario;
        let drops_demand = scenario.expect == Expect::Pass
            && *expect != Expect::Violation(Property::Expectation)
            && self.outcome.violation().is_some();

        self.outcome.seed == seed
            && has_same_end
            && (scenario.expect == *expect || drops_demand)
            && self.scenario
                == Scenario { seed: Seed(seed), expect: *expect, shows: shows.clone(), ..scenario.clone() }
    }

    /// Returns the outcome for a scenario that [has this run](Self::is_of).
    fn outcome_for(&self, scenario: &Scenario) -> Outcome {
        let verdict = match self.outcome.verdict {
            Verdict::FailedAsExpected(_) if scenario.expect == Expect::Pass => Verdict::Failed,
            verdict => verdict,
        };
        Outcome { verdict, ..self.outcome.clone() }
    }
}

impl Recordings {
    /// Returns the outcome of a run, which may have no verdict. Makes the run unless it is recorded.
    ///
    /// # Errors
    ///
    /// If the run cannot be made.
    pub fn outcome(&self, scenario: &Scenario, seed: u64, limits: Limits) -> Result<Outcome, Unavailable> {
        self.read(scenario, seed, limits, &mut (), None)
    }

    /// Returns the outcome of a scenario with its own seed, as [`Run::run`] does.
    ///
    /// # Errors
    ///
    /// If the run cannot be made, or has no verdict.
    pub fn run(&self, scenario: &Scenario, limits: Limits) -> Result<Outcome, Unavailable> {
        let outcome = self.outcome(scenario, scenario.seed.0, limits)?;
        require_verdict(scenario, &outcome).map(|()| outcome)
    }

    /// Does the same as [`Self::outcome`], shows the records to `observer`, and appends the `steps`.
    pub fn read(
        &self,
        scenario: &Scenario,
        seed: u64,
        limits: Limits,
        observer: &mut dyn Observer<MessageFacts, Note>,
        steps: Option<&mut Vec<Done>>,
    ) -> Result<Outcome, Unavailable> {
        let run = || Run::unchecked(scenario).seed(seed).limits(limits);
        if abilities(scenario).may_diverge && !self.has(scenario, seed, limits) {
            // The observer follows the run itself, in case the tape overflows.
            let mut tape = Tape::default();
            let observers = (observer, (&mut tape.records, &mut tape.payloads));
            let outcome = run().observer(observers).log(&mut tape.steps).run_for_report()?;
            if let Some(steps) = steps {
                steps.extend(tape.steps.iter().cloned());
            }
            self.add(scenario, limits, &outcome, tape);
            return Ok(outcome);
        }

        let interest = observer.interest();
        if let Some(recording) = self.all().iter().find(|it| it.is_of(scenario, seed, limits))
            && (recording.tape.records.0.is_some() || interest == Interest::NONE)
        {
            recording.tape.payloads.show(observer);
            let records = recording.tape.records.0.iter().flatten();
            for (stamp, record) in records.filter(|(_, record)| interest.has(record.kind())) {
                observer.observe(*stamp, record);
            }
            if let Some(steps) = steps {
                steps.extend(recording.tape.steps.iter().cloned());
            }
            return Ok(recording.outcome_for(scenario));
        }

        match steps {
            Some(steps) => run().observer(observer).log(steps).run_for_report(),
            None => run().observer(observer).run_for_report(),
        }
    }

    /// Replays a run if its verdict [needs that](determinism::needs_replay), unless that was done already.
    ///
    /// # Errors
    ///
    /// If the replay differs, or cannot be made. The run then has no verdict.
    pub fn confirm(&self, scenario: &Scenario, limits: Limits, outcome: &Outcome) -> Result<(), Unavailable> {
        if !determinism::needs_replay(scenario, outcome) {
            return Ok(());
        }
        self.confirm_always(scenario, limits, outcome)
    }

    /// Replays a run if its node may diverge, whatever its verdict, unless that was done already. Records the
    /// replay if the run is not recorded.
    ///
    /// # Errors
    ///
    /// As [`Self::confirm`].
    pub fn confirm_always(
        &self,
        scenario: &Scenario,
        limits: Limits,
        outcome: &Outcome,
    ) -> Result<(), Unavailable> {
        if !abilities(scenario).may_diverge || outcome.lacks_verdict() {
            return Ok(());
        }

        let is_it = |it: &Recording| it.is_of(scenario, outcome.seed, limits);
        let is_same = |it: &Recording| is_it(it) && it.outcome.digest == outcome.digest;
        if let Some(known) = self.all().iter().find(|it| is_same(it)).and_then(|it| it.comparison.clone()) {
            return known;
        }

        let again = self.replay(scenario, limits, outcome);
        let again = again.map_err(|error| determinism::with_failure(error, outcome))?;
        let comparison = determinism::compare(scenario, outcome, &again);
        for recording in self.all().iter_mut().filter(|it| is_same(it) || comparison.is_err() && is_it(it)) {
            recording.comparison = Some(comparison.clone());
        }
        comparison
    }

    /// Makes a run again, and records what its recording lacks.
    fn replay(&self, scenario: &Scenario, limits: Limits, outcome: &Outcome) -> Result<Outcome, Unavailable> {
        let is_it = |it: &Recording| it.is_of(scenario, outcome.seed, limits);
        let has_payloads = self.all().iter().any(|it| is_it(it) && !it.tape.payloads.is_empty());
        // No report shows a pass that a search has sampled.
        let needs_payloads = outcome.violation().is_some() && !has_payloads;

        let mut tape = Tape::default();
        let payloads: &mut dyn Observer<MessageFacts, Note> =
            if needs_payloads { &mut tape.payloads } else { &mut () };
        let run = determinism::replay(scenario, limits, outcome);
        if !self.has(scenario, outcome.seed, limits) {
            let again = run.observer((&mut tape.records, payloads)).log(&mut tape.steps).run()?;
            self.add(scenario, limits, &again, tape);
            return Ok(again);
        }

        let again = run.observer(payloads).run()?;
        if needs_payloads
            && let Some(same) =
                self.all().iter_mut().find(|it| is_it(it) && it.outcome.digest == again.digest)
        {
            same.tape.payloads = tape.payloads;
        }
        Ok(again)
    }

    /// Replays a run as [`Self::confirm_always`] does. The run has no verdict if the replay differs.
    ///
    /// # Errors
    ///
    /// If the replay is abandoned.
    pub fn confirm_verdict(
        &self,
        scenario: &Scenario,
        limits: Limits,
        outcome: &mut Outcome,
    ) -> Result<(), Unavailable> {
        match self.confirm_always(scenario, limits, outcome) {
            Err(error) if error.is_abandoned() => return Err(error),
            Err(difference) => determinism::remove_verdict(outcome, difference),
            Ok(()) => {}
        }
        Ok(())
    }

    /// Returns whether no run is recorded.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.all().is_empty()
    }

    /// Keeps a run that has filled a tape.
    pub fn add(&self, scenario: &Scenario, limits: Limits, outcome: &Outcome, tape: Tape) {
        let scenario = Scenario { seed: Seed(outcome.seed), ..scenario.clone() };
        self.all().push(Recording { scenario, limits, outcome: outcome.clone(), tape, comparison: None });
    }

    /// Returns the number of records that are kept.
    pub fn records(&self) -> usize {
        self.all().iter().filter_map(|it| it.tape.records.0.as_ref()).map(Vec::len).sum()
    }

    /// Frees the records, the bytes and the system calls, and keeps the rest of the outcomes.
    pub fn forget_records(&self) {
        for recording in self.all().iter_mut() {
            recording.tape.records = Records(None);
            recording.tape.payloads = Payloads::default();
            recording.outcome.system_calls.forget_calls();
        }
    }

    fn has(&self, scenario: &Scenario, seed: u64, limits: Limits) -> bool {
        self.all().iter().any(|it| it.is_of(scenario, seed, limits))
    }

    fn all(&self) -> MutexGuard<'_, Vec<Recording>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
