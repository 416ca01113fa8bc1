//! Reads the stored scenarios, and runs one on a node in Rust.

use super::capsules::capsule;
use super::small_raft;
use crate::program::{read, stored};
use seaworthy::prelude::{Cluster, Scenario};

fn scenario(name: &str) -> Scenario {
    Scenario::parse(name, &read(name)).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn the_defaults_are_the_same() {
    assert_eq!(scenario("scenarios/defaults.json"), scenario("scenarios/defaults_written_out.json"));

    // A capsule has every option of the scenario that ran.
    let capsule = capsule("capsules/not_shrunk_v7.json");
    assert_eq!(scenario("scenarios/fails.json").seeded(capsule.seed), capsule.scenario);
}

#[test]
fn a_correct_node_in_rust_passes() {
    let [correct, _] = small_raft::implementations();
    Cluster::builder().raft(correct).check_folder(stored("scenarios/leader_is_cut_off.json"));
}

#[test]
#[should_panic(expected = "did nothing in each")]
fn a_step_without_effect_fails_a_test() {
    Cluster::builder().check_folder(stored("scenarios/short_forms.jsonc"));
}
