//! The `main.rs` of `init --adapter rust`, with fewer cases.

mod adapter;
// The stand-in for a user's library knows nothing of Seaworthy, so it needs no frozen copy.
#[path = "../../../../templates/rust/raft.rs"]
mod raft;

fn my_raft() -> seaworthy::node::Implementation {
    adapter::implementation("my-raft", "0.1", raft::Options::default())
}

/// The `main` of the adapter's program.
const _: fn() -> std::process::ExitCode = || seaworthy::main([my_raft()]);

mod tests {
    use super::my_raft;
    use crate::program::stored;
    use seaworthy::prelude::*;

    proptest! {
        #![proptest_config(cases(4))]

        #[test]
        fn my_raft_survives_random_faults(scenario in Cluster::builder().raft(my_raft()).search()) {
            check(&scenario)?;
        }
    }

    #[test]
    fn my_raft_passes_a_stored_scenario() {
        Cluster::builder().raft(my_raft()).check_folder(stored("scenarios/leader_is_cut_off.json"));
    }
}
