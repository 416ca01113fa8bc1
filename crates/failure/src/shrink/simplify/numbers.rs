//! Lowers sizes, counts and times by bisection. The smallest number that fails is often the clue to the bug.
//!
//! Timeouts, capacities and the bounds of predicates stay: with lower ones, a correct cluster fails too.

use crate::shrink::plan::Plan;
use crate::shrink::reducer::Reducer;
use seaworthy_scenario::{Past, Sleep, Step};
use sim_core::order::retain_values;
use sim_core::{Latency, Span};

/// A number in a plan.
enum Number<'a> {
    Narrow(&'a mut u32),
    Wide(&'a mut u64),
    /// It counts in milliseconds.
    Time(&'a mut Span),
}

impl Number<'_> {
    fn get(&self) -> u64 {
        match self {
            Self::Narrow(number) => u64::from(**number),
            Self::Wide(number) => **number,
            Self::Time(span) => millis(**span),
        }
    }

    fn set(&mut self, value: u64) {
        match self {
            Self::Narrow(number) => **number = u32::try_from(value).expect("numbers only get lower"),
            Self::Wide(number) => **number = value,
            Self::Time(span) => **span = Span::from_millis(value),
        }
    }
}

/// Returns a span in milliseconds, rounded up.
pub(crate) const fn millis(span: Span) -> u64 {
    span.nanos().div_ceil(1_000_000)
}

/// Lowers the numbers of the cluster's past and of its workload.
pub(crate) fn lower_settings(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let index = plan.header.past.as_ref().map_or(0, |past| past.index);
    let is_shorter = lower(reducer, plan, index, |plan, index| {
        if let Some(past) = &mut plan.header.past {
            end_at(past, index);
        }
    });
    is_shorter | lower_each(reducer, plan, settings)
}

/// Removes the last entries of a past. The snapshot and the logs of nodes that lag keep their ends, on which
/// a failure may depend.
fn end_at(past: &mut Past, index: u64) {
    let removed = past.index - index;
    past.index = index;
    past.entries = past.entries.saturating_sub(u32::try_from(removed).unwrap_or(u32::MAX));
    for behind in past.behind.values_mut() {
        *behind = behind.saturating_sub(removed);
    }
    retain_values(&mut past.behind, &|behind| *behind > 0);
}

/// Lowers the counts and sizes in steps.
pub(crate) fn lower_counts(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    lower_each(reducer, plan, |plan| {
        plan.events.iter_mut().flat_map(|event| counts(&mut event.step)).collect()
    })
}

/// Shortens sleeps, delays and the offsets of clocks.
pub(crate) fn lower_times(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    lower_each(reducer, plan, |plan| times(plan).into_iter().map(Number::Time).collect())
}

fn settings(plan: &mut Plan) -> Vec<Number<'_>> {
    let mut numbers = Vec::new();
    if let Some(Past { term, index, entries, sessions, bytes, behind }) = &mut plan.header.past {
        numbers.extend([entries, sessions, bytes].map(Number::Narrow));
        numbers.extend(behind.values_mut().chain([index, term]).map(Number::Wide));
    }
    if let Some(workload) = &mut plan.header.workload {
        numbers.extend([&mut workload.operations, &mut workload.keys].map(Number::Narrow));
    }
    numbers
}

fn counts(step: &mut Step) -> Vec<Number<'_>> {
    match step {
        Step::Propose(propose) => {
            propose.count.iter_mut().chain(&mut propose.bytes).map(Number::Narrow).collect()
        }
        Step::Compact(compact) => vec![Number::Wide(&mut compact.keep)],
        Step::DropAfter(drop) => vec![Number::Narrow(&mut drop.count)],
        Step::FailWrite(fail) => vec![Number::Wide(&mut fail.after)],
        Step::FailRead(fail) => vec![Number::Wide(&mut fail.after)],
        Step::Rot(rot) => vec![Number::Narrow(&mut rot.bits)],
        Step::Repeat(repeat) => {
            let inner = repeat.steps.iter_mut().flat_map(counts);
            [Number::Narrow(&mut repeat.times)].into_iter().chain(inner).collect()
        }
        _ => Vec::new(),
    }
}

fn times(plan: &mut Plan) -> Vec<&mut Span> {
    let Plan { header, events, .. } = plan;
    let disks =
        header.storage.nodes.values_mut().flat_map(|disk| disk.write.iter_mut().chain(&mut disk.notice));
    let latencies = [&mut header.storage.write, &mut header.storage.notice, &mut header.network.latency];

    let mut spans = vec![&mut header.raft.batch_delay];
    spans.extend(disks.chain(latencies).chain(&mut header.raft.apply_delay).filter_map(constant));
    spans.extend(header.clocks.values_mut().filter_map(|clock| clock.offset.as_mut()));
    spans.extend(header.workload.as_mut().map(|workload| &mut workload.start));
    spans.extend(events.iter_mut().flat_map(|event| durations(&mut event.step)));
    spans
}

fn durations(step: &mut Step) -> Vec<&mut Span> {
    match step {
        Step::Sleep(Sleep::For(span)) => vec![span],
        Step::Clog(clog) => vec![&mut clog.span],
        Step::SlowDisk(disk) => disk.write.iter_mut().chain(&mut disk.notice).filter_map(constant).collect(),
        Step::Repeat(repeat) => repeat.steps.iter_mut().flat_map(durations).collect(),
        _ => Vec::new(),
    }
}

/// Returns the span of a constant latency. The bounds of a random one are no threshold of the failure.
const fn constant(latency: &mut Latency) -> Option<&mut Span> {
    if let Latency::Constant(span) = latency { Some(span) } else { None }
}

fn lower_each(reducer: &mut Reducer, plan: &mut Plan, numbers: fn(&mut Plan) -> Vec<Number<'_>>) -> bool {
    let mut changed = false;
    for index in 0..numbers(plan).len() {
        // A lower number may have made later steps needless.
        let Some(current) = numbers(plan).get(index).map(Number::get) else { break };
        changed |= lower(reducer, plan, current, |plan, value| numbers(plan)[index].set(value));
    }
    changed
}

/// Lowers a number from `current` as far as the plan still fails. `set` gets a copy of the plan as it is now.
pub(crate) fn lower(
    reducer: &mut Reducer,
    plan: &mut Plan,
    current: u64,
    set: impl Fn(&mut Plan, u64),
) -> bool {
    let mut lowest = None;
    bisect(current, |value| {
        let mut candidate = plan.clone();
        set(&mut candidate, value);
        let done = reducer.fails(&candidate).filter(|done| done.events.len() <= plan.events.len());
        done.map(|done| lowest = Some(done)).is_some()
    });
    lowest.filter(|lowest| lowest != plan).map(|lowest| *plan = lowest).is_some()
}

/// Tries numbers below `current`. The last one that fails is 1, or its predecessor passes.
fn bisect(current: u64, mut fails: impl FnMut(u64) -> bool) {
    let mut passing = 0;
    let mut failing = current;
    // Most numbers do not matter, or are as low as they can be. These three attempts settle both cases.
    let mut guesses = [1, current / 2, current.saturating_sub(1)].into_iter();

    while failing - passing > 1 {
        let guess = guesses.find(|guess| (passing + 1..failing).contains(guess));
        let value = guess.unwrap_or_else(|| middle(passing, failing));
        if fails(value) {
            failing = value;
        } else {
            passing = value;
        }
    }
}

/// Returns a number between two positive ones. If they are far apart, it halves the range of their exponents.
const fn middle(low: u64, high: u64) -> u64 {
    if high / low > 4 { 1 << low.ilog2().midpoint(high.ilog2()) } else { low.midpoint(high) }
}

#[cfg(test)]
mod tests {
    use super::bisect;

    /// Returns the last number that fails, and the number of attempts.
    fn search(current: u64, threshold: u64) -> (u64, usize) {
        let mut tried = Vec::new();
        bisect(current, |value| {
            tried.push(value);
            value >= threshold
        });
        (tried.iter().copied().rfind(|value| *value >= threshold).unwrap_or(current), tried.len())
    }

    #[test]
    fn bisection_finds_every_threshold_with_few_attempts() {
        for current in (0..70).chain([4_096, 1 << 48, u64::MAX]) {
            for threshold in 1..=current.min(300) {
                let (found, attempts) = search(current, threshold);
                assert!(
                    found == threshold && attempts <= 18,
                    "{threshold} of {current}: {found}, {attempts}"
                );
            }
            assert!(search(current, current).1 <= 3);
        }
    }
}
