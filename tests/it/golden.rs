//! Golden digests: they notice when the meaning of seeds changes by accident.
//!
//! After an intended change, raise `SIM_VERSION`, put the new values into `golden.txt`, and give the reason
//! in the commit.

use crate::support::root;
use seaworthy_fuzz::{LIMITS, draw};
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;

fn run_file(name: &str, seed: u64) -> (u64, u64) {
    let scenario = Scenario::read(root().join("scenarios").join(name)).expect("the scenario is valid");
    let outcome = Run::unchecked(&scenario).seed(seed).run().expect("no bug is named");
    (outcome.records, outcome.digest)
}

fn run_drawn(seed: u64) -> (u64, u64) {
    let outcome = Run::unchecked(&draw(seed)).seed(seed).limits(LIMITS).run().expect("no bug is named");
    (outcome.records, outcome.digest)
}

#[test]
fn the_digests_of_twenty_runs_are_unchanged() {
    let file = "leader_disconnect_reconnect_5.json";
    let mut found: Vec<(String, (u64, u64))> =
        (0..5).map(|seed| (format!("{file} {seed}"), run_file(file, seed))).collect();
    for file in ["leader_disconnect_reconnect_5_pinned.json", "figure_8.json"] {
        found.extend((0..2).map(|seed| (format!("{file} {seed}"), run_file(file, seed))));
    }
    found.extend((0..11).map(|seed| (format!("fuzz {seed}"), run_drawn(seed))));
    let found: String =
        found.iter().map(|(name, (records, digest))| format!("{name} {records} {digest:016x}\n")).collect();
    let expected = include_str!("golden.txt");
    assert_eq!(found.lines().count(), 20);
    assert!(
        found == expected,
        "the digests of this build (SIM_VERSION {}):\n{found}",
        seaworthy::SIM_VERSION
    );
}
