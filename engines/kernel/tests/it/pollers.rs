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
