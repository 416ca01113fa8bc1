//! Makes the runs from which the targeted search learns. If possible, a trial begins where the previous trial
//! of its thread left their common parent.

use seaworthy_failure::recordings::{Recordings, Tape};
use seaworthy_fuzz::trials::ObservedRun;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::Record;
use seaworthy_runner::{Bookmark, Limits, Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::Stamp;

/// Makes runs of one server in a row. It holds one copy of a cluster.
#[derive(Default)]
pub(crate) struct TrialRunner {
    bookmark: Bookmark,
    /// The records before that copy.
    earlier: Vec<(Stamp, Record)>,
}

/// A run from which the targeted search has not learned yet.
#[derive(Clone)]
pub(crate) struct TapedRun {
    outcome: Outcome,
    tape: Tape,
    step_starts: Vec<Stamp>,
}

impl TrialRunner {
    /// Runs a scenario with its own seed. The next run may have the same first `shared_steps`.
    pub(crate) fn run(
        &mut self,
        scenario: &Scenario,
        limits: Limits,
        shared_steps: usize,
    ) -> Result<TapedRun, Unavailable> {
        let Self { mut bookmark, earlier } = core::mem::take(self);
        bookmark.moves_to = shared_steps;
        let mut tape = Tape::default();
        let run = Run::unchecked(scenario).limits(limits).bookmark(&mut bookmark);
        let outcome = tape.attach(run).run_for_report()?;
        tape.fill_gap(earlier);

        let records = tape.records();
        let step_starts = bookmark.step_starts.clone();
        if let Some(copied) = step_starts.get(shared_steps)
            && shared_steps > 0
            && !records.is_empty()
        {
            let earlier =
                records.iter().take_while(|(stamp, _)| stamp.number <= copied.number).cloned().collect();
            *self = Self { bookmark, earlier };
        }
        Ok(TapedRun { outcome, tape, step_starts })
    }
}

impl TapedRun {
    /// Returns what the planner needs of this run of a scenario.
    pub(crate) fn observed<'a>(&'a self, scenario: &'a Scenario) -> ObservedRun<'a> {
        let Self { outcome, tape, step_starts } = self;
        ObservedRun { scenario, outcome, records: tape.records(), step_starts }
    }

    /// Adds this run of a scenario to `recordings`, and returns its outcome.
    pub(crate) fn record(self, scenario: &Scenario, limits: Limits, recordings: &Recordings) -> Outcome {
        recordings.add(scenario, limits, &self.outcome, self.tape);
        self.outcome
    }
}
