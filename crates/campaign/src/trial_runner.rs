//! Makes the runs from which the targeted search learns. If possible, a trial begins where the previous trial
//! left their common parent.

use seaworthy_checker::record::Record;
use seaworthy_failure::recordings::{Recordings, Tape};
use seaworthy_fuzz::trials::ObservedRun;
use seaworthy_runner::{Bookmark, Limits, Outcome, Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::Stamp;

/// Makes runs of one server in a row. It holds one copy of a cluster.
#[derive(Default)]
pub(crate) struct TrialRunner {
    bookmark: Bookmark,
    /// The records before that copy.
    earlier: Vec<(Stamp, Record)>,
}

impl TrialRunner {
    /// Runs a scenario with its own seed, shows the run to `learn`, and adds it to `recordings`. The next run
    /// may have the same first `shared_steps`.
    pub(crate) fn run(
        &mut self,
        scenario: &Scenario,
        limits: Limits,
        shared_steps: usize,
        recordings: &Recordings,
        learn: &mut dyn FnMut(ObservedRun<'_>),
    ) -> Result<Outcome, Unavailable> {
        let Self { mut bookmark, earlier } = core::mem::take(self);
        bookmark.moves_to = shared_steps;
        let mut tape = Tape::default();
        let run = Run::unchecked(scenario).limits(limits).bookmark(&mut bookmark);
        let outcome = tape.attach(run).run_for_report()?;

        let records = tape.fill_gap(earlier);
        learn(ObservedRun { scenario, outcome: &outcome, records, step_starts: &bookmark.step_starts });

        if let Some(copied) = bookmark.step_starts.get(shared_steps)
            && shared_steps > 0
            && !records.is_empty()
        {
            let earlier =
                records.iter().take_while(|(stamp, _)| stamp.number <= copied.number).cloned().collect();
            *self = Self { bookmark, earlier };
        }
        recordings.add(scenario, limits, &outcome, tape);
        Ok(outcome)
    }
}
