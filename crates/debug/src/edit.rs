//! Inserts steps into the middle of a scenario.
//!
//! Everything before that point must stay the same, to the last record. A step that takes time is therefore
//! split at that moment, and a step with nested steps is replaced by those that ran.

use super::recording::ActiveStep;
use seaworthy_scenario::{Always, AwaitClients, Branch, If, Repeat, Sleep, Step, Until, document};
use sim_core::{Span, VirtualTime};

/// Replaces the step at `place` with what `change` returns for it. Returns `None` if there is no such place.
pub(super) fn at(
    steps: &[Step],
    place: &[String],
    change: &mut dyn FnMut(&Step) -> Vec<Step>,
) -> Option<Vec<Step>> {
    let (here, rest) = place.split_first()?;
    let index = numbers(here).last().copied()?;
    let step = steps.get(index)?;
    let changed = if rest.is_empty() { change(step) } else { within(step, rest, change)? };
    Some([&steps[..index], &changed, &steps[index + 1..]].concat())
}

/// Returns the nested steps that ran, with the change applied.
fn within(step: &Step, place: &[String], change: &mut dyn FnMut(&Step) -> Vec<Step>) -> Option<Vec<Step>> {
    let which = numbers(&place[0]).first().copied()?;
    match step {
        Step::If(If { then, .. }) if place[0].starts_with("then") => at(then, place, change),
        Step::If(If { otherwise, .. }) => at(otherwise, place, change),
        Step::Choose(branches) => at(&branches.get(which)?.steps, place, change),
        Step::Repeat(Repeat { times, steps }) => {
            let round = u32::try_from(which).ok()?;
            let again = |times: u32| Step::Repeat(Repeat { times, steps: steps.clone() });
            let is_numbered = steps.iter().any(|step| in_round(step, 0) != *step);

            let mut all = Vec::new();
            if round > 1 {
                all.push(again(round - 1));
            }
            all.extend(at(&round_of(steps, round), place, change)?);
            if is_numbered {
                all.extend((round + 1..=*times).flat_map(|round| round_of(steps, round)));
            } else if round < *times {
                all.push(again(times - round));
            }
            Some(all)
        }
        _ => None,
    }
}

/// Returns the numbers in a place: 2 and 1 for `repeat(2).steps[1]`.
fn numbers(place: &str) -> Vec<usize> {
    place.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

fn round_of(steps: &[Step], round: u32) -> Vec<Step> {
    steps.iter().map(|step| in_round(step, round)).collect()
}

/// Returns a step of a `repeat` with `{round}` replaced by the number of the round.
fn in_round(step: &Step, round: u32) -> Step {
    match step {
        // A nested `repeat` numbers its own rounds.
        Step::Repeat(_) => step.clone(),
        Step::Choose(branches) => {
            let branch = |branch: &Branch| Branch { steps: round_of(&branch.steps, round), ..branch.clone() };
            Step::Choose(branches.iter().map(branch).collect())
        }
        Step::If(condition) => Step::If(If {
            that: numbered(&condition.that, round),
            then: round_of(&condition.then, round),
            otherwise: round_of(&condition.otherwise, round),
        }),
        step => numbered(step, round),
    }
}

fn numbered<V: serde::Serialize + serde::de::DeserializeOwned + Clone>(value: &V, round: u32) -> V {
    let text = serde_json::to_string(value).unwrap_or_default();
    if !text.contains("{round}") {
        return value.clone();
    }
    document(&text.replace("{round}", &round.to_string())).expect("a number in a text leaves it a text")
}

/// Splits a step that began before `now`, and puts `done` in between.
pub(super) fn parted(step: &Step, under: &ActiveStep, now: VirtualTime, done: &[Step]) -> Vec<Step> {
    let past = now.since(under.began);
    let sleep = |span: Span| (span > Span::ZERO).then_some(Step::Sleep(Sleep::For(span)));
    let left = |span: Span| Span::from_nanos(span.nanos().saturating_sub(past.nanos()));
    let around = |before: Option<Step>, behind: Option<Step>| {
        before.into_iter().chain(done.iter().cloned()).chain(behind).collect()
    };

    match step {
        Step::Sleep(Sleep::For(span)) => around(sleep(past), sleep(left(*span))),
        Step::Sleep(Sleep::Between(shortest, longest)) => {
            let behind = match under.ended {
                Some(ended) => sleep(ended.since(now)),
                None => Some(Step::Sleep(Sleep::Between(left(*shortest), left(*longest)))),
            };
            around(sleep(past), behind)
        }
        Step::Until(until) => {
            let behind = Until { within: left(until.within), ..until.clone() };
            around(sleep(past), Some(Step::Until(behind)))
        }
        Step::TryUntil(until) => {
            let behind = Until { within: left(until.within), ..until.clone() };
            around(sleep(past), Some(Step::TryUntil(behind)))
        }
        Step::Always(Always { that, during }) => {
            let always = |during: Span| {
                (during > Span::ZERO).then_some(Step::Always(Always { that: that.clone(), during }))
            };
            around(always(past), always(left(*during)))
        }
        Step::AwaitClients(wait) => {
            let behind = AwaitClients { within: left(wait.within), ..wait.clone() };
            around(sleep(past), Some(Step::AwaitClients(behind)))
        }
        // Other steps cannot be split.
        step => around(Some(step.clone()), None),
    }
}
