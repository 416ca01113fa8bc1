//! Tests of the sums of a range of seeds.

use super::engine::Fake;
use super::stored::{accepted, entry};
use super::{RESTART, run, scenario};
use crate::accepted::{Finding, Pattern};
use crate::{Accepted, NewFailure, SHOWN_MAX, Sweep};
use seaworthy_failure::determinism;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report::Replay;
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Scenario, Seed};
use std::sync::atomic::{AtomicU64, Ordering};

fn subject(scenario: Scenario) -> Subject {
    let limits = Limits::of(&scenario);
    Subject { scenario, seed: 0, limits, replay: Replay::default(), capsule: None }
}

#[test]
fn a_sweep_counts_each_kind_of_run_and_has_the_verdict_of_the_worst() {
    let fake = Fake::register("sums");
    let subject = subject(scenario("sums", RESTART));
    let passed = run(&subject.scenario, 1);
    let undecided = |seed| Outcome { verdict: Verdict::Undecided, seed, ..passed.clone() };
    let mut without_verdict = passed.clone();
    let difference = Unavailable { name: "sums".into(), message: "the replay differs".into() };
    determinism::remove_verdict(&mut without_verdict, difference);

    fake.switches().forgets = true;
    let recordings = Recordings::default();
    let failed = recordings.run(&subject.scenario.clone().seeded(Seed(1)), subject.limits).unwrap();

    let accepted = Accepted::default();
    let mut sweep = Sweep::new(&subject, &accepted);
    for (outcome, times) in
        [(&passed, 1), (&undecided(7), 3), (&without_verdict, 2), (&failed, SHOWN_MAX + 1)]
    {
        for _ in 0..times {
            sweep.add(outcome.clone(), &recordings, |_| {}).unwrap();
        }
        assert_eq!(sweep.verdict(), outcome.verdict);
        assert_eq!(sweep.has_passed(), outcome.verdict == Verdict::Passed);
        assert_eq!(sweep.needs_attention(), !sweep.has_passed());
    }
    sweep.add(undecided(8), &recordings, |_| {}).unwrap();

    let counts = [sweep.passed, sweep.undecided, sweep.count_without_verdict(), sweep.failed(), sweep.runs()];
    assert_eq!(counts, [1, 4, 2, 6, 13]);
    assert_eq!((sweep.failures.len(), sweep.without_verdict.len()), (SHOWN_MAX, 1));
    assert_eq!(sweep.first_undecided.unwrap().seed, 7);
}

#[test]
fn a_sweep_neither_shows_nor_announces_an_accepted_failure() {
    Fake::register("accepting").switches().forgets = true;
    let subject = subject(scenario("accepting", RESTART));
    let entries = Vec::from_iter(
        run(&subject.scenario, 1)
            .violations
            .iter()
            .map(|violation| Finding { pattern: Pattern::Signature(violation.signature()), ..entry(1, "") }),
    );

    for (entries, new) in [(&entries[..], 0), (&[], 1)] {
        let accepted = accepted(entries);
        let mut sweep = Sweep::new(&subject, &accepted);
        let mut observed = 0;
        let announced = AtomicU64::new(0);
        let announce = &|_: NewFailure<'_>| {
            announced.fetch_add(1, Ordering::Relaxed);
        };
        sweep.run(1..2, 1, |_| observed += 1, |_, _| {}, announce).unwrap();

        assert_eq!([observed, announced.into_inner(), sweep.failed()], [new; 3]);
        assert_eq!((sweep.runs(), sweep.known.runs, sweep.has_passed()), (1, 1 - new, new == 0));
    }
}

#[test]
fn a_sweep_goes_on_after_runs_without_a_verdict_if_the_node_can_start() {
    let fake = Fake::register("no-verdicts");
    fake.switches().forgets = true;
    fake.switches().diverges = true;
    let subject = subject(scenario("no-verdicts", RESTART));
    let accepted = Accepted::default();

    // These seeds have two cluster checkpoints.
    let mut sweep = Sweep::new(&subject, &accepted);
    sweep.run(3..5, 1, |_| {}, |_, _| {}, &|_| {}).unwrap();
    assert_eq!((sweep.count_without_verdict(), sweep.cannot_start), (2, false));
}
