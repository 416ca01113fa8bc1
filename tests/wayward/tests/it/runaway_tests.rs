//! In Rust tests. Each test starts this program again, for its own body.

use crate::{printed, replay_line};
use seaworthy::prelude::*;
use std::process::Command;
use test_wayward::{Misdeed, implementation};

/// Is set in the process that runs a body.
const INNER: &str = "WAYWARD_INNER";

/// Runs `body` in another process, and then again with the variables of its replay line. Returns that line.
fn replayed(test: &str, body: impl FnOnce()) -> String {
    if std::env::var_os(INNER).is_some() {
        body();
        std::process::exit(0);
    }

    let path = format!("runaway_tests::{test}");
    let run = |line: &str| {
        let mut command = Command::new(std::env::current_exe().unwrap());
        // Without `--exact`, only the name of the test's thread says which test it is.
        command.args(["--include-ignored", &path]).current_dir(env!("CARGO_TARGET_TMPDIR")).env(INNER, "1");
        command.envs(line.split(' ').map_while(|word| word.split_once('=')));
        printed(&command.output().unwrap(), 101)
    };
    let finding = |text: &str| text[text.find("FAIL").unwrap()..text.rfind("replay:").unwrap()].to_string();

    let first = run("SEAWORTHY_NODE_TIMEOUT=100ms");
    assert!(first.contains("node 1 ") && first.contains("(on the election timer)"), "{first}");
    let line = replay_line(&first);
    assert!(line.contains(&format!("{path} -- --exact")), "{line}");
    assert_eq!(finding(&run(line)), finding(&first));
    line.to_string()
}

fn cluster(misdeed: Misdeed) -> Builder {
    Cluster::builder().nodes(3).raft(implementation(misdeed))
}

#[test]
#[ignore = "slow"]
fn a_property_test_ends_with_its_seed() {
    let line = replayed("a_property_test_ends_with_its_seed", || {
        proptest!(cases(8), |(scenario in cluster(Misdeed::Spins).search())| check(&scenario)?);
    });
    assert!(line.starts_with("SEAWORTHY_SEED=0x"), "{line}");
}

#[test]
#[ignore = "slow"]
fn a_timed_search_ends_with_its_seed() {
    let search = || cluster(Misdeed::Aborts).search().run_for(std::time::Duration::from_secs(60));
    assert!(replayed("a_timed_search_ends_with_its_seed", search).starts_with("SEAWORTHY_SEED=0x"));
}

#[test]
#[ignore = "slow"]
fn a_driven_cluster_ends_with_its_seed() {
    let drive = || cluster(Misdeed::Recurses).run_seeds(5..9, |cluster| cluster.advance(secs(1)));
    assert!(replayed("a_driven_cluster_ends_with_its_seed", drive).starts_with("SEAWORTHY_SEED=0x5 "));
}

#[test]
#[ignore = "slow"]
fn a_scenario_that_no_seed_gives_is_written_to_a_file() {
    let line = replayed("a_scenario_that_no_seed_gives_is_written_to_a_file", || {
        seaworthy::node::register(implementation(Misdeed::Exits));
        let mut scenario = Scenario::new("own", 3);
        scenario.implementation = Some("exits@1".into());
        check(&scenario).unwrap();
    });
    assert!(line.starts_with("SEAWORTHY_FILE="), "{line}");
}
