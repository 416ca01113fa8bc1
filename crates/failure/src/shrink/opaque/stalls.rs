//! Replaces random stalls by steps with source lines: one for each long stall and each site of drags.

use crate::shrink::plan::{self, Plan, RecordedStall};
use crate::shrink::reducer::Reducer;
use seaworthy_fuzz::Timeline;
use seaworthy_record::record::{MessageFacts, Note, ProgramNote, Record, StallKind};
use seaworthy_scenario::{Frames, Scenario, Sleep, StallRandomly, Step};
use sim_core::{Interest, Observer, Ratio, RecordKind, Span, Stamp, VirtualTime};

/// The note that a trial run has after each step, to show when the step ends.
const END_OF_STEP: &str = "(end of a step)";

pub(super) const fn is_stall(step: &Step) -> bool {
    matches!(step, Step::Stall(_) | Step::StallRandomly(_))
}

/// Returns whether a step leaves its sites or its visits to the seed.
fn is_random(step: &Step) -> bool {
    matches!(step, Step::StallRandomly(it) if it.sites != Ratio::ZERO && (!it.drag || it.at.0.is_empty()))
}

/// The stalls of a run, by step.
#[derive(Default)]
struct StallsBySteps {
    /// When each step ended, and the long stalls that began in it.
    steps: Vec<(VirtualTime, Vec<RecordedStall>)>,
    /// The long stalls of the step in progress.
    current: Vec<RecordedStall>,
    /// The sites of drags, in the order of their last visits.
    dragged: Vec<Frames>,
}

impl Observer<MessageFacts, Note> for StallsBySteps {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted, RecordKind::Marked])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Marked { text } if text == END_OF_STEP => {
                self.steps.push((stamp.at, core::mem::take(&mut self.current)));
            }
            Record::Noted { process, note: Note::Program(note) } => {
                let ProgramNote::Stalled(stall) = &**note else { return };
                let recorded = RecordedStall { stamp, node: process.0, stall: stall.clone() };
                if stall.kind == StallKind::Drag {
                    let site = recorded.step().at;
                    self.dragged.retain(|other| *other != site);
                    self.dragged.push(site);
                } else {
                    self.current.push(recorded);
                }
            }
            _ => {}
        }
    }
}

impl StallsBySteps {
    /// Returns steps with the same stalls. One that began during a wait for the server may come earlier.
    fn written_out(mut self, steps: &[Step]) -> Vec<Step> {
        let mut began = self.steps.first().map_or(VirtualTime::ZERO, |(ended, _)| *ended);
        // A violation may have ended the run within a step.
        self.steps.push((VirtualTime::ZERO, self.current));

        let mut written = Vec::new();
        for (step, (ended, stalls)) in steps.iter().zip(&self.steps) {
            let length = if let Step::Sleep(Sleep::For(span)) = step { *span } else { Span::ZERO };
            let mut timeline = Timeline::default();
            for stall in stalls {
                // `nth` counts the visits of one instant, so the step comes just before it.
                let offset = Span::from_nanos(stall.stamp.at.since(began).nanos().saturating_sub(1));
                timeline.at(offset.min(length), Step::Stall(stall.step()));
            }
            written.extend(timeline.steps(length));
            began = *ended;

            match step {
                Step::StallRandomly(drags) if drags.drag && is_random(step) => {
                    let sites = Ratio::from_percent(100);
                    let at_site = |at: &Frames| StallRandomly { sites, at: at.clone(), ..drags.clone() };
                    written.extend(self.dragged.iter().map(at_site).map(Step::StallRandomly));
                }
                Step::Sleep(Sleep::For(_)) | Step::Stall(_) => {}
                _ if is_random(step) => {}
                _ => written.push(step.clone()),
            }
        }
        written
    }
}

/// Writes out the random stalls of a plan, if it has any and still fails then. Returns whether it did.
pub(super) fn write_out(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let scenario = plan.scenario();
    if reducer.budget.is_spent() || !scenario.steps.iter().any(is_random) {
        return false;
    }

    let steps = scenario.steps.iter().flat_map(|step| [step.clone(), Step::Note(END_OF_STEP.into())]);
    let trial = Scenario { steps: steps.collect(), ..scenario.clone() };
    let Some(seen) = reducer.observe_run(&trial, StallsBySteps::default()) else { return false };

    let candidate = plan::written(&Scenario { steps: seen.written_out(&scenario.steps), ..scenario });
    reducer.fails(&candidate).map(|done| *plan = done).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::record::{Frame, Site, Stall};
    use seaworthy_scenario::document;
    use sim_core::ProcessId;

    #[test]
    fn a_long_stall_splits_its_sleep_and_each_site_of_drags_gets_one_step() {
        let stalled = |line, kind| {
            let frames = vec![Frame { function: "run".into(), file: "a.go".into(), line }];
            let site = Site { call: "Lock".into(), is_after: false, frames };
            let stall = Stall { site, nth: 1, span: Span::from_nanos(5), kind };
            Record::Noted { process: ProcessId(1), note: ProgramNote::Stalled(stall).into() }
        };
        let end = || Record::Marked { text: END_OF_STEP.into() };
        let drag = |line| stalled(line, StallKind::Drag);
        let kill = stalled(9, StallKind::Kill);

        let mut seen = StallsBySteps::default();
        for (at, record) in
            [(50, end()), (50, end()), (51, drag(7)), (52, drag(8)), (53, drag(7)), (61, kill)]
        {
            seen.observe(Stamp { number: 0, at: VirtualTime::from_nanos(at) }, &record);
        }

        let steps = |text| document::<Vec<Step>>(text).unwrap();
        let random = r#"[{ "stall_randomly": { "nodes": 1, "sites": "5%", "drag": true } },
            { "stall_randomly": { "nodes": 1, "sites": "5%", "kills": "9%" } }, { "sleep": "30ns" }, "heal"]"#;
        let named = r#"[{ "stall_randomly": { "nodes": 1, "sites": "100%", "at": "a.go:8", "drag": true } },
            { "stall_randomly": { "nodes": 1, "sites": "100%", "at": "a.go:7", "drag": true } },
            { "sleep": "10ns" },
            { "stall": { "nodes": 1, "before": "Lock", "at": "a.go:9", "for": "5ns", "kill": true } },
            { "sleep": "20ns" }]"#;
        assert_eq!(seen.written_out(&steps(random)), steps(named));
    }
}
