//! Tests a cluster with custom options.

use proptest::prelude::*;
use seaworthy::strategy::{HORIZON, check, fault_plan, proposals, scenario_of, workload};

proptest! {
    #[test]
    fn my_settings_are_seaworthy(
        faults in fault_plan(5, HORIZON),
        proposals in proposals(5, HORIZON),
        workload in workload(),
    ) {
        let mut scenario = scenario_of(5, &faults, &proposals, HORIZON);
        scenario.raft = seaworthy::scenario::RaftOptions::production();
        scenario.raft.snapshot_after = Some(3);
        scenario.workload = Some(workload);
        check(&scenario)?;
    }
}
