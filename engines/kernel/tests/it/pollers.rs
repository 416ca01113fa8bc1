//! A machine can save the calls of threads that only look for work.

use crate::programs::{Program, run};
use seaworthy_kernel::Setup;
use sim_core::Span;
use test_host::needs;

#[test]
fn only_the_short_waits_of_a_thread_that_does_nothing_else_grow_in_the_same_way_twice() {
    needs!(native_engine);
    let usual = Program::compile("pollers", &[]);
    assert_eq!(run(usual.setup(&[]), 1).output(), ["2", "100", "100", "100", "2000"]);

    let with_idle_options =
        Setup { poll_interval: Span::from_millis(10), has_one_core: true, ..usual.setup(&[]) };
    let [first, second] = [(); 2].map(|()| run(with_idle_options.clone(), 1));
    // The first eight waits stay as they are.
    assert_eq!(first.output(), ["1", "920", "920", "100", "2000"]);
    assert_eq!(first.digest, second.digest);
}

#[test]
fn time_passes_quickly_in_a_loop_of_polls_with_a_timeout_of_zero_but_a_few_do_not_wait() {
    needs!(native_engine);
    let program = Program::compile("spins", &[]);
    let [first, second] = [(); 2].map(|()| run(program.setup(&[]), 1));
    assert_eq!(first.digest, second.digest);

    let numbers: Vec<u64> = first.output().iter().map(|line| line.parse().unwrap()).collect();
    let [few, with_work, polls] = numbers[..] else { panic!("expected three numbers: {numbers:?}") };
    // A poll that waits takes a little more than 1 ms.
    assert!(few < 10, "60 polls took {few} ms");
    assert!(with_work < 100, "1000 polls with work between them took {with_work} ms");
    assert!((800..1100).contains(&polls), "{polls} polls in a second");
}
