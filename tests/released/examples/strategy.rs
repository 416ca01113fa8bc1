//! The program in the documentation of `seaworthy::strategy`.

use proptest::prelude::*;
use seaworthy::strategy::{check, scenario};

proptest! {
    #[test]
    #[ignore = "slow"]
    fn my_cluster_is_seaworthy(scenario in scenario()) {
        check(&scenario)?;
    }
}
