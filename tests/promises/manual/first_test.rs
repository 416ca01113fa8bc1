//! A first property test. `seaworthy manual testing-your-code` has more.

use seaworthy::prelude::*;

proptest! {
    #![proptest_config(cases(8))]

    /// To see a failure, inject a bug: `BUG=vote_not_persisted cargo test`.
    #[test]
    fn raft_survives_random_faults(scenario in Cluster::builder().bug_from_env("BUG").search()) {
        check(&scenario)?;
    }
}
