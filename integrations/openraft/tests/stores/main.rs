//! Runs small stores on both versions of openraft. To see a search fail: `BUG=vote_not_synced cargo test`.

#![allow(clippy::unwrap_used, reason = "the stores are part of the tests")]

mod bugs;
mod guide;
mod map;
mod mistakes;
mod order;
mod sizes;
mod v0_10;
mod v0_9;
mod wal;

/// Adds the tests of one kind of node.
macro_rules! tests_of {
    ($name:ident, $version:ident, $types:ty, $stores:expr) => {
        mod $name {
            use crate::map::{Map, keys, requests};
            use crate::$version::*;
            use seaworthy_for_openraft::$version::*;

            #[test]
            fn node() -> TestNode<$types> {
                $stores
                    .state(async |machine| Ok(machine.map.clone()))
                    .query(async |machine, key: u8| Ok(machine.map.query(&key)))
                    .serve()
            }

            pub(crate) fn cluster() -> Builder<Service<Map>> {
                Cluster::builder().server(crate::bugs::with_bugs(server(node))).service()
            }

            #[test]
            fn the_scenarios_pass() {
                cluster().check_folder("tests/scenarios");
            }

            #[test]
            fn each_bug_fails_its_scenario_twice_in_the_same_way() {
                crate::each_bug_fails(&cluster());
            }

            #[test]
            fn a_builder_may_hold_a_lock() {
                cluster().bug("builder_holds_lock").check_folder("tests/scenarios/install_keeps_keys.json");
            }

            #[test]
            fn nodes_that_start_together_elect_a_leader() {
                cluster().run_seeds((0..64).step_by(4), |cluster| {
                    cluster.crash("all");
                    cluster.restart("all");
                });
            }

            proptest! {
                #![proptest_config(cases(30))]

                #[test]
                fn random_runs_pass(
                    scenario in cluster().bug_from_env("BUG").search().commands(requests()).queries(keys())
                ) {
                    check(&scenario)?;
                }
            }
        }
    };
}

tests_of!(on_0_9, v0_9, Types, stores(async |directory| Ok(open_stores(directory)?)));
tests_of!(
    on_0_10,
    v0_10,
    Types,
    stores(async |directory| Ok(open_stores::<Types>(directory)?)).snapshots(
        async |map| Ok(serde_json::to_vec(&map)?),
        async |bytes| Ok(serde_json::from_slice(&bytes)?)
    )
);
tests_of!(
    with_one_leader_in_a_term,
    v0_10,
    StandardTypes,
    stores(async |directory| Ok(open_stores::<StandardTypes>(directory)?))
);

use seaworthy_for_openraft::seaworthy::prelude::{Builder, Service};
use std::panic::{AssertUnwindSafe, catch_unwind};

#[test]
fn a_store_on_0_9_must_seek_in_a_snapshot_that_it_receives() {
    let cluster = on_0_9::cluster().bug("install_does_not_seek").shrink(false);
    let report = failure_of(|| cluster.check_folder("tests/scenarios/install_keeps_keys.json"));
    assert!(report.contains("EOF while parsing"), "{report}");
}

#[test]
fn on_0_10_a_vote_must_wait_for_the_entries_before_it() {
    let scenario = "tests/scenarios/vote_overtakes_entries.json";
    for cluster in [on_0_10::cluster(), with_one_leader_in_a_term::cluster()] {
        let cluster = cluster.shrink(false);
        let report = failure_of(|| cluster.clone().bug("vote_overtakes_entries").check_folder(scenario));
        assert!(report.contains("RaftLogStorage::save_vote: an entry from before a saved vote"), "{report}");
        cluster.bug("vote_waits_for_entries").check_folder(scenario);
    }
    on_0_9::cluster().bug("vote_overtakes_entries").check_folder(scenario);
}

#[test]
fn a_wrong_state_after_a_power_loss_is_not_blamed_on_a_lost_write() {
    let lists_losses = |bug: &str| {
        let cluster = on_0_9::cluster().bug(bug).shrink(false);
        let report = failure_of(|| cluster.check_folder(format!("tests/scenarios/{bug}.json")));
        report.contains("Before the restart")
    };
    assert_eq!(["append_not_synced", "install_saves_twice"].map(lists_losses), [true, false]);
}

#[test]
fn the_targeted_search_crashes_a_node_within_an_installation() {
    let search = on_0_9::cluster().bug("install_saves_twice").shrink(false).search();
    let search = search.commands(map::requests()).queries(map::keys());
    let report = failure_of(|| search.run_for(std::time::Duration::from_secs(600)));
    assert!(report.contains("the reopened state"), "{report}");
}

#[test]
fn a_store_that_needs_an_unsupported_call_is_told_which() {
    let cluster = on_0_9::cluster().bug("opens_unnamed_file");
    let report = failure_of(|| cluster.check_folder("tests/scenarios/cannot_reopen.json"));
    assert!(report.contains("open(O_TMPFILE)"), "{report}");
}

#[test]
fn a_node_without_threads_names_that_setting() {
    let cluster = on_0_9::cluster().shrink(false).configure(|scenario| {
        scenario.program.settings.insert("threads".into(), "0".into());
    });
    let report = failure_of(|| cluster.run_seeds([0], |cluster| cluster.crash("all")));
    assert!(report.contains("the setting `threads` must be at least 1"), "{report}");
}

/// Returns the message with which a test panics.
fn failure_of<T>(test: impl FnOnce() -> T) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(test)) else { panic!("the test passes") };
    panic
        .downcast_ref::<String>()
        .cloned()
        .unwrap_or_else(|| panic.downcast_ref::<&str>().unwrap().to_string())
}

fn each_bug_fails(cluster: &Builder<Service<map::Map>>) {
    for (bug, texts) in bugs::REPORTS {
        let run =
            || cluster.clone().bug(bug).shrink(false).check_folder(format!("tests/scenarios/{bug}.json"));
        let report = failure_of(run);
        assert!(texts.iter().all(|text| report.contains(text)), "{bug}: {report}");
        assert_eq!(report, failure_of(run));
    }
}
