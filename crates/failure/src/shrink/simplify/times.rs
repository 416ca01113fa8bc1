//! Makes times short and round.

use super::numbers;
use crate::shrink::plan::{Form, Plan, TimedStep};
use crate::shrink::reducer::Reducer;
use seaworthy_scenario::End;
use sim_core::Span;

/// Round pauses, in milliseconds.
const ROUND: [u64; 13] = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000];

/// Shortens and rounds the pauses between events.
pub(crate) fn shorter(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    if plan.form == Form::Written {
        return false;
    }

    let before = plan.events.clone();
    for most in [1, 2, 5, 10].map(Span::from_millis) {
        let all: Vec<Span> = pauses(plan).iter().map(|pause| *pause.min(&most)).collect();
        if accept(reducer, plan, &all) {
            break;
        }
    }

    let mut index = 0;
    while let Some(pause) = pauses(plan).get(index).copied() {
        for shorter in ROUND.map(Span::from_millis) {
            // A pause may become a little longer if it becomes round.
            if shorter >= pause && (is_round(pause) || shorter.nanos() / 10 > pause.nanos()) {
                break;
            }

            let mut some = pauses(plan);
            if some.get(index) != Some(&pause) {
                break;
            }
            some[index] = shorter;
            if accept(reducer, plan, &some) {
                break;
            }
        }
        index += 1;
    }

    let mut changed = plan.events != before;
    // Start the liveness check as soon as all steps are done. A livelock needs its time.
    while let (End::Live(_), None) = (&plan.header.end, plan.header.events_max) {
        let last = plan.events.last().map_or(Span::ZERO, |event| event.at);
        let rest = plan.over.nanos().saturating_sub(last.nanos());
        let tried = ROUND.map(|millis| last.plus(Span::from_millis(millis)));
        let shorter = tried.into_iter().filter(|over| over.nanos() < last.nanos() + rest);
        let found = shorter.into_iter().find_map(|over| reducer.fails(&Plan { over, ..plan.clone() }));
        let Some(done) = found else { break };
        *plan = done;
        changed = true;
    }
    changed
}

/// Lowers each pause to the fewest milliseconds that fail.
pub(crate) fn shortest(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut changed = false;
    let mut index = 0;
    while let Some(pause) = pauses(plan).get(index).copied() {
        changed |= numbers::lower(reducer, plan, numbers::millis(pause), |plan, millis| {
            let mut all = pauses(plan);
            all[index] = Span::from_millis(millis);
            *plan = with_pauses(plan, &all);
        });
        index += 1;
    }
    changed
}

/// Removes or rounds each pause, with few attempts for each: first with all later events moved too, and then
/// without them.
pub(crate) fn rounded(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    if plan.form == Form::Written {
        return false;
    }

    let mut changed = false;
    let mut index = 0;
    while let Some(pause) = pauses(plan).get(index).copied() {
        let mut some = pauses(plan);
        let choices = (pause > Span::ZERO).then_some(Span::ZERO).into_iter().chain(rounder(pause));
        let candidates = choices.flat_map(|choice| {
            some[index] = choice;
            let mut alone = some.clone();
            let next = alone.get_mut(index + 1).filter(|next| next.plus(pause) >= choice);
            let is_possible =
                next.map(|next| *next = Span::from_nanos(next.plus(pause).nanos() - choice.nanos()));
            [Some(some.clone()), is_possible.map(|()| alone)].into_iter().flatten()
        });
        changed |= candidates.collect::<Vec<_>>().iter().any(|pauses| accept(reducer, plan, pauses));
        index += 1;
    }
    changed
}

/// Returns the nearest spans with one, two and three significant digits, as far as `span` has more.
pub(crate) fn rounder(span: Span) -> Vec<Span> {
    let nanos = span.nanos();
    let digits = span.nanos().checked_ilog10().unwrap_or(0);
    let units = (0..3).filter_map(|more| digits.checked_sub(more)).map(|exponent| 10_u64.pow(exponent));
    let units = units.take_while(|unit| !nanos.is_multiple_of(*unit));
    let mut spans: Vec<Span> = units.map(|unit| Span::from_nanos((nanos + unit / 2) / unit * unit)).collect();
    spans.dedup();
    spans
}

fn is_round(pause: Span) -> bool {
    ROUND.iter().any(|millis| Span::from_millis(*millis) == pause)
}

/// Returns the pause before each event.
fn pauses(plan: &Plan) -> Vec<Span> {
    let mut now = 0;
    let pause = |event: &TimedStep| {
        let pause = event.at.nanos().saturating_sub(now);
        now = now.max(event.at.nanos());
        Span::from_nanos(pause)
    };
    plan.events.iter().map(pause).collect()
}

/// Returns the plan with these pauses. The time after the last event stays the same.
fn with_pauses(plan: &Plan, pauses: &[Span]) -> Plan {
    let last = plan.events.last().map_or(Span::ZERO, |event| event.at);
    let rest = Span::from_nanos(plan.over.nanos().saturating_sub(last.nanos()));
    let mut candidate = plan.clone();
    let mut now = Span::ZERO;
    for (TimedStep { at, .. }, pause) in candidate.events.iter_mut().zip(pauses) {
        now = now.plus(*pause);
        *at = now;
    }
    candidate.over = now.plus(rest);
    candidate
}

/// Tries the plan with these pauses.
fn accept(reducer: &mut Reducer, plan: &mut Plan, pauses: &[Span]) -> bool {
    let candidate = with_pauses(plan, pauses);
    if candidate.events == plan.events {
        return false;
    }

    let Some(done) = reducer.fails(&candidate) else { return false };
    if done.events.len() > plan.events.len() {
        return false;
    }
    *plan = done;
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_is_rounded_to_fewer_digits_than_it_has() {
        let rounded =
            |micros| rounder(Span::from_micros(micros)).iter().map(Span::to_string).collect::<Vec<_>>();
        assert_eq!(rounded(173_482), ["200ms", "170ms", "173ms"]);
        assert_eq!(rounded(420_000), ["400ms"]);
        assert_eq!(rounded(99_960), ["100ms"]);
        assert!(rounded(300_000).is_empty() && rounded(0).is_empty());
    }
}
