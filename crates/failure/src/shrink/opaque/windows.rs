//! Replaces the drags and crashes of a run by one long stall that ends in a kill.
//!
//! A drag lets a crash fall into a window of the code by luck, and almost any change of the run ends that
//! luck. A long stall in the window needs none. The sites that dragged just before a crash are the suspects.

use crate::shrink::plan::{self, Plan, RecordedStall};
use crate::shrink::reducer::Reducer;
use seaworthy_record::record::{MessageFacts, Note, ProgramNote, Record, StallKind};
use seaworthy_scenario::{Scenario, Sleep, StallThread, Step, Target};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use sim_core::{Interest, Observer, ProcessId, RecordKind, Span, Stamp};

/// The most sites that are tried for one crash, and for all. Each site costs at least one run, so the limits
/// keep the drags nearest to a crash, and leave budget for removing steps.
const SITES_OF_CRASH_MAX: usize = 16;
const SITES_MAX: usize = 48;

/// How often a stall that causes another failure is tried with other calls. Which rule a bug breaks first
/// depends on what the clients do next.
const VARIANTS: u16 = 12;

/// The operations of each client. More would keep writes buffered for longer, but make each candidate slower.
const BURST: u32 = 30;

/// The drags before each crash.
#[derive(Default)]
struct Suspects {
    /// By node: the last drag of each site since its start, oldest first.
    recent: SmallMap<ProcessId, Vec<RecordedStall>>,
    /// The node of each crash, and its last drags, newest first.
    crashes: Vec<(ProcessId, Vec<RecordedStall>)>,
}

impl Observer<MessageFacts, Note> for Suspects {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted, RecordKind::Crashed])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Crashed { process, .. } => {
                let drags = self.recent.remove(process).unwrap_or_default();
                self.crashes.push((*process, drags.into_iter().rev().take(SITES_OF_CRASH_MAX).collect()));
            }
            Record::Noted { process, note: Note::Program(note) } => {
                let ProgramNote::Stalled(stall) = &**note else { return };
                if stall.kind == StallKind::Drag {
                    let drags = self.recent.get_or_default(*process);
                    drags.retain(|other| other.stall.site != stall.site);
                    drags.push(RecordedStall { stamp, node: process.0, stall: stall.clone() });
                }
            }
            _ => {}
        }
    }
}

impl Suspects {
    /// Returns one drag of each site, the likeliest first: those of the `blamed` node, and the latest before
    /// each crash.
    fn in_order(self, blamed: Option<ProcessId>) -> Vec<RecordedStall> {
        let mut ranked = Vec::new();
        for (node, drags) in self.crashes {
            ranked.extend(drags.into_iter().enumerate().map(|(age, drag)| (Some(node) != blamed, age, drag)));
        }
        sort_by_key(&mut ranked, |(is_other, age, _)| (*is_other, *age));

        let mut chosen: Vec<RecordedStall> = Vec::new();
        for (.., drag) in ranked {
            if chosen.len() < SITES_MAX && chosen.iter().all(|other| other.stall.site != drag.stall.site) {
                chosen.push(drag);
            }
        }
        chosen
    }
}

/// Returns a scenario in which only the goroutine of a drag stalls, until its node is killed. Each `variant`
/// has other calls, and every second one another node.
///
/// The clients work in a short burst, because many windows are open only while an earlier write is buffered.
fn with_one_stall(scenario: &Scenario, drag: &RecordedStall, variant: u16) -> Scenario {
    let timeout = scenario.raft.election_timeout.0;
    let percent = |share: u64| Span::from_nanos(timeout.nanos().div_ceil(100) * share);
    let nodes = Target::Node(super::roles::peer(drag.node, variant / 2, scenario));
    let stall = StallThread { nodes, nth: 1, span: percent(50), kill: true, ..drag.step() };
    let before = percent(5 + u64::from(variant));
    let steps =
        vec![Step::Sleep(Sleep::For(before)), Step::Stall(stall), Step::Sleep(Sleep::For(percent(60)))];

    let mut scenario = Scenario { steps, ..scenario.clone() };
    if let Some(workload) = &mut scenario.workload {
        workload.clients -= variant % workload.clients.max(1);
        workload.think = (Span::ZERO, percent(1));
        workload.operations = workload.operations.min(BURST);
    }
    scenario
}

/// Replaces all steps of a plan by one stall, if a stall at the site of a drag causes the same failure.
pub(super) fn find(reducer: &mut Reducer, plan: &mut Plan, blamed: Option<ProcessId>) {
    let scenario = plan.scenario();
    let has_drags = scenario.steps.iter().any(|step| matches!(step, Step::StallRandomly(it) if it.drag));
    if !has_drags || reducer.budget.is_spent() {
        return;
    }
    let Some(suspects) = reducer.observe_run(&scenario, Suspects::default()) else { return };

    for drag in suspects.in_order(blamed) {
        if reducer.budget.is_spent() {
            return;
        }
        let outcome = reducer.outcome(&with_one_stall(&scenario, &drag, 0));
        if outcome.is_none_or(|outcome| outcome.violation().is_none()) {
            continue;
        }

        for variant in 0..VARIANTS {
            if let Some(done) = reducer.fails(&plan::written(&with_one_stall(&scenario, &drag, variant))) {
                *plan = done;
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::record::{Frame, Site, Stall};
    use sim_core::VirtualTime;

    #[test]
    fn the_last_drags_before_a_crash_of_the_blamed_node_come_first() {
        let drag = |node, line| {
            let frames = vec![Frame { function: "run".into(), file: "a.go".into(), line }];
            let site = Site { call: "Lock".into(), is_after: false, frames };
            let stall = Stall { site, nth: 1, span: Span::from_nanos(5), kind: StallKind::Drag };
            Record::Noted { process: ProcessId(node), note: ProgramNote::Stalled(stall).into() }
        };
        let crash = |node| Record::Crashed {
            process: ProcessId(node),
            writes_lost: 0,
            synced_lost: 0,
            operation: None,
        };

        let mut suspects = Suspects::default();
        let records =
            [drag(0, 1), drag(0, 2), drag(1, 3), drag(1, 2), drag(1, 3), crash(0), crash(1), drag(1, 4)];
        for record in records {
            suspects.observe(Stamp { number: 0, at: VirtualTime::ZERO }, &record);
        }

        let order = suspects.in_order(Some(ProcessId(1)));
        let lines = Vec::from_iter(order.iter().map(|drag| (drag.node, drag.stall.site.frames[0].line)));
        assert_eq!(lines, [(1, 3), (1, 2), (0, 1)]);
    }
}
