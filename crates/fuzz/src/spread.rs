//! Spreads a caller's steps over the time of a drawn scenario.

use crate::timeline::Timeline;
use crate::{duration, stream_for};
use seaworthy_scenario::{RaftOptions, Scenario, Sleep, Step};
use sim_core::Span;
use sim_core::order::sort;

/// Inserts steps in order, at random times of the scenario's steps. They should take no time themselves.
///
/// Sleeps are split, so the scenario's steps keep their times. A `provoke` cannot be split: its share comes
/// just before it. Calls that do not wait then queue at their clients, and run during its faults. The
/// liveness check waits for the rest.
pub fn spread(scenario: &mut Scenario, seed: u64, steps: Vec<Step>) {
    let drawn = core::mem::take(&mut scenario.steps);
    let total: u64 = drawn.iter().map(|step| nanos_of(step, &scenario.raft)).sum();

    let mut stream = stream_for(seed, "spread");
    let mut times: Vec<u64> = steps.iter().map(|_| stream.below(total.max(1))).collect();
    sort(&mut times);

    let mut waiting = times.into_iter().zip(steps).peekable();
    let mut begin = 0;
    for step in drawn {
        let end = begin + nanos_of(&step, &scenario.raft);
        let due = core::iter::from_fn(|| waiting.next_if(|(at, _)| *at < end));

        if let Step::Sleep(Sleep::For(span)) = step {
            let mut timeline = Timeline::default();
            for (at, inserted) in due {
                timeline.at(Span::from_nanos(at - begin), inserted);
            }
            scenario.steps.extend(timeline.steps(span));
        } else {
            scenario.steps.extend(due.map(|(_, inserted)| inserted));
            scenario.steps.push(step);
        }

        begin = end;
    }

    // Steps are left only if no time passes in the scenario.
    scenario.steps.extend(waiting.map(|(_, inserted)| inserted));
}

/// Returns the time in which a step lets inserted steps run.
fn nanos_of(step: &Step, raft: &RaftOptions) -> u64 {
    match step {
        Step::Sleep(Sleep::For(span) | Sleep::Between(_, span)) => span.nanos(),
        Step::Provoke(chain) => duration::of_chain(chain, raft).nanos(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{LIMITS, Strategy, draw, draw_by};
    use seaworthy_record::record::{Note, Record};
    use seaworthy_runner::Run;
    use seaworthy_scenario::{Call, KeyValue, Operation};
    use sim_core::Stamp;

    fn calls(count: u32) -> Vec<Step> {
        let call = |number: u32| {
            let put = Operation::Put(KeyValue { key: "x".parse().unwrap(), value: number.to_string() });
            let client = format!("user{}", number % 3).parse().unwrap();
            Step::Call(Call { client, wait: false, ..Call::of(put) })
        };

        (0..count).map(call).collect()
    }

    /// Returns the steps other than sleeps and calls, each with the sum of the sleeps before it.
    fn schedule(scenario: &Scenario) -> Vec<(Span, &Step)> {
        let mut now = Span::ZERO;
        let mut schedule = Vec::new();
        for step in &scenario.steps {
            match step {
                Step::Sleep(Sleep::For(span)) => now = now.plus(*span),
                Step::Call(_) => {}
                _ => schedule.push((now, step)),
            }
        }

        schedule
    }

    #[test]
    fn inserted_steps_keep_their_order_and_drawn_steps_their_times() {
        for drawn in (0..50).map(draw).chain([Scenario::new("empty", 3)]) {
            let mut scenario = drawn.clone();
            let mut again = drawn.clone();
            spread(&mut scenario, 7, calls(100));
            spread(&mut again, 7, calls(100));

            assert_eq!(scenario, again);
            assert_eq!(scenario.check(), Ok(()));
            assert_eq!(schedule(&scenario), schedule(&drawn));

            scenario.steps.retain(|step| matches!(step, Step::Call(_)));
            assert_eq!(scenario.steps, calls(100));
        }
    }

    #[test]
    #[ignore = "slow"]
    fn most_faults_happen_while_a_call_is_open() {
        for strategy in [Strategy::Reactive, Strategy::Swarm] {
            let mut faults = 0;
            let mut overlapped = 0;

            for seed in 0..30 {
                let mut scenario = draw_by(strategy, seed);
                spread(&mut scenario, seed, calls(200));

                let mut records: Vec<(Stamp, Record)> = Vec::new();
                let outcome = Run::new(&scenario).limits(LIMITS).observer(&mut records).run().unwrap();
                let ending = outcome.ending.unwrap();

                let mut open = 0;
                for (_, record) in records.iter().take_while(|(stamp, _)| stamp.number < ending.number) {
                    match record {
                        Record::Noted { note: Note::Call(_), .. } => open += 1,
                        Record::Noted { note: Note::Return(_), .. } => open -= 1,
                        Record::Injected { .. } => {
                            faults += 1;
                            overlapped += u32::from(open > 0);
                        }
                        _ => {}
                    }
                }
            }

            assert!(overlapped * 4 > faults * 3, "{strategy}: {overlapped} of {faults}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_correct_node_passes_with_hundreds_of_calls() {
        for seed in 0..30 {
            let mut scenario = draw(seed);
            spread(&mut scenario, seed, calls(300));

            let outcome = Run::new(&scenario).limits(LIMITS).run().unwrap();
            assert!(outcome.verdict.as_expected(), "seed {seed}: {:?}", outcome.violation());
        }
    }
}
