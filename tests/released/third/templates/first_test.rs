//! A first property test. `seaworthy manual testing-your-code` has more.

use proptest::test_runner::{Config, TestError, TestRunner};
use seaworthy::scenario::RaftOptions;
use seaworthy::strategy::{HORIZON, check, fault_plan, proposals, scenario_of};

#[test]
fn raft_survives_random_faults() {
    // Seaworthy shrinks a failure itself, and keeps it as a capsule.
    let config = Config { max_shrink_iters: 0, failure_persistence: None, ..Config::default() };
    let inputs = (fault_plan(3, HORIZON), proposals(3, HORIZON));
    let result = TestRunner::new(config).run(&inputs, |(faults, proposals)| {
        let mut scenario = scenario_of(3, &faults, &proposals, HORIZON);
        scenario.raft = RaftOptions::production();
        // To see a failure, inject a bug: `BUG=vote_not_persisted cargo test`.
        scenario.mutation = std::env::var("BUG").ok();
        check(&scenario)
    });
    // The message has the command that replays the failure. `proptest!` would also print the inputs, in hundreds of lines.
    if let Err(TestError::Fail(message, _) | TestError::Abort(message)) = result {
        panic!("{message}");
    }
}
