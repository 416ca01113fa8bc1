//! A first property test. `seaworthy manual testing-your-code` has more.

use proptest::prelude::*;
use seaworthy::scenario::RaftOptions;
use seaworthy::strategy::{HORIZON, check, fault_plan, proposals, scenario_of};

proptest! {
    #![proptest_config(ProptestConfig { max_shrink_iters: 0, ..ProptestConfig::default() })]

    /// Runs three nodes under random faults. Seaworthy shrinks a failure, and prints the command that replays it.
    #[test]
    fn raft_survives_random_faults(faults in fault_plan(3, HORIZON), proposals in proposals(3, HORIZON)) {
        let mut scenario = scenario_of(3, &faults, &proposals, HORIZON);
        scenario.raft = RaftOptions::production();
        // To see a failure, inject a bug: `BUG=vote_not_persisted cargo test`.
        scenario.mutation = std::env::var("BUG").ok();
        check(&scenario)?;
    }
}
