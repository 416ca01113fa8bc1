//! Simplifies the stalls of threads: their times, their lengths and the names of their frames.

use crate::shrink::plan::{Plan, RecordedStall, TimedStep};
use crate::shrink::reducer::Reducer;
use seaworthy_scenario::{Frames, StallThread, Step};
use sim_core::Span;
use sim_core::order::sort_by_key;

/// Asks for each stall at the beginning, or else with the event before it. It then needs no pause of its own,
/// and still happens if its thread comes a little earlier.
pub(crate) fn earlier(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut changed = false;
    for index in 0..plan.events.len() {
        let Some(TimedStep { at, step: Step::Stall(_) }) = plan.events.get(index).cloned() else { continue };
        let before = plan.events[..index].last().map_or(Span::ZERO, |event| event.at);
        for earlier in [Span::ZERO, before].into_iter().filter(|earlier| *earlier < at) {
            let mut candidate = plan.clone();
            candidate.events[index].at = earlier;
            sort_by_key(&mut candidate.events, |event| event.at);
            if let Some(done) = reducer.fails(&candidate) {
                *plan = done;
                changed = true;
                break;
            }
        }
    }
    changed
}

/// Returns a stall at the first match, and with rounder lengths.
pub(crate) fn simpler(stall: &StallThread) -> Vec<Step> {
    let first = (stall.nth > 1).then(|| StallThread { nth: 1, ..stall.clone() });
    let spans = if stall.is_open_ended() { Vec::new() } else { super::times::rounder(stall.span) };
    let rounder = spans.into_iter().map(|span| StallThread { span, ..stall.clone() });
    first.into_iter().chain(rounder).map(Step::Stall).collect()
}

/// Names the frames of stalls by their functions where that is exact enough, because a fix moves the lines: a
/// stall at a line that has moved never happens. Then leaves out the outer frames that are not needed.
pub(crate) fn shorter_names(reducer: &mut Reducer, plan: &mut Plan, stalls: &[RecordedStall]) {
    let function = |name: &String| {
        let mut frames = stalls.iter().flat_map(|one| &one.stall.site.frames);
        frames.find(|frame| frame.to_string() == *name).map_or(name, |frame| &frame.function).clone()
    };

    for index in 0..plan.events.len() {
        let Some(Step::Stall(stall)) = plan.events.get(index).map(|event| event.step.clone()) else {
            continue;
        };
        let lines = &stall.at.0;
        let functions: Vec<String> = lines.iter().map(function).collect();
        let names =
            [&functions, lines].into_iter().flat_map(|names| (1..=names.len()).map(|count| &names[..count]));

        for names in names.take_while(|names| *names != &lines[..]) {
            let mut candidate = plan.clone();
            candidate.events[index].step =
                Step::Stall(StallThread { at: Frames(names.to_vec()), ..stall.clone() });
            if let Some(done) = reducer.fails(&candidate) {
                *plan = done;
                break;
            }
        }
    }
}
