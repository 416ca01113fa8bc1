//! The adapter and the test that `init --adapter tokio` wrote at commit fa53e700, with fewer cases.
//!
//! A failure here means that the programs of users break: fix the product, not these files.

mod adapter;
// The stand-in for a user's library knows nothing of Seaworthy, so it needs no frozen copy.
#[path = "../../../../templates/tokio/raft.rs"]
mod raft;

use seaworthy::prelude::*;

fn my_raft() -> seaworthy::node::Implementation {
    adapter::implementation("my-raft", "0.1", raft::Options::default())
}

proptest! {
    #![proptest_config(cases(4))]

    #[test]
    fn my_raft_survives_random_faults(scenario in Cluster::builder().raft(my_raft()).search()) {
        check(&scenario)?;
    }
}
