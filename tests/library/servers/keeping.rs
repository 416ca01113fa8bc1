//! From the failure of a server to its regression test.

use super::server;
use crate::inspecting::Shell;
use crate::support::{assert_has, capsule, capsule_path, failure};
use seaworthy::prelude::*;
use seaworthy::scenario::Seed;
use seaworthy_runner::Watcher;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use test_host::needs;

const POWER_LOSS: &str = "servers::keeping::a_write_survives";
const FOLDER: &str = "servers::keeping::the_kept_capsules_pass";

/// Returns the store. Its bug is no injected one, so a capsule demands that it is gone.
fn store(has_bug: bool) -> Builder {
    Cluster::builder()
        .nodes(2)
        .server(server().arguments(["{{ index }}", if has_bug { "no_sync" } else { "" }]))
}

fn with_bugs() -> bool {
    std::env::var_os("WITH_BUGS").is_some()
}

fn lose_power(cluster: &mut Cluster) {
    cluster.put("x", "1").unwrap();
    // Only node 0 has data, so the seed decides whether the write is lost.
    cluster.step(json!({ "crash": "random" }));
}

#[test]
#[ignore = "slow"]
fn a_write_survives() {
    needs!(native_engine);
    store(with_bugs()).run_seeds(0..if with_bugs() { 50 } else { 1 }, lose_power);
}

/// Checks the folder of `SEAWORTHY_FILE`, or else one scenario, and leaves the number of its runs there.
#[test]
#[ignore = "slow"]
fn the_kept_capsules_pass() {
    needs!(native_engine);
    let empty = crate::support::folder(&format!("kept-{}", std::process::id()));
    fs::write(empty.join("calm.json"), r#"{ "name": "calm", "nodes": 1 }"#).unwrap();
    let store = store(with_bugs());

    let runs = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&runs);
    let _watching = Watcher::show_with(move |position| {
        counted.fetch_add(position.is_none().into(), Ordering::Relaxed);
    });
    store.check_folder(&empty);

    let folder = std::env::var_os("SEAWORTHY_FILE").map_or(empty, Into::into);
    fs::write(folder.join("runs"), runs.load(Ordering::Relaxed).to_string()).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_failure_is_explained_and_debugged_and_after_the_fix_costs_few_runs() {
    needs!(native_engine);
    let shell = Shell::new("server");
    let failed = shell.fail(POWER_LOSS);
    shell.assert_opens(&failed, &["The minimal reproduction", "linearizability"]);

    let command = |nearby| {
        format!(
            "unset WITH_BUGS; SEAWORTHY_FILE=.seaworthy SEAWORTHY_NEARBY={nearby} \
             cargo test {FOLDER} -- --exact"
        )
    };
    let runs = |nearby| {
        shell.run(&command(nearby), 0);
        fs::read_to_string(shell.folder.join(".seaworthy/runs")).unwrap().parse::<u64>().unwrap()
    };
    let usual = runs("");
    assert!((8..=20).contains(&usual), "{usual} runs");
    assert!(runs("20") >= usual + 12);
    assert_has(&shell.run(&command("many"), 101), &["SEAWORTHY_NEARBY=many: expected a number"]);
}

#[test]
#[ignore = "slow"]
fn another_failure_in_a_nearby_run_fails_the_folder_with_a_capsule() {
    needs!(native_engine);
    let lost = failure(|| store(true).shrink(false).run_seeds(0..50, lose_power));
    let folder = crate::support::folder("nearby-other");
    fs::write(folder.join("lost.json"), capsule(&lost).to_json()).unwrap();
    store(false).check_folder(&folder);

    let broken = Cluster::builder().nodes(2).server(server().arguments(["{{ index }}", "no_recovery"]));
    let message = failure(|| broken.shrink(false).check_folder(&folder));
    assert_has(&message, &["another failure in ", "such as seed 0x", "the log is not empty", "capsule: "]);
}

#[test]
#[ignore = "slow"]
fn a_nearby_failure_gets_a_report_and_a_new_capsule() {
    needs!(native_engine);
    let shell = Shell::new("nearby");
    let first = shell.run(&format!("SEAWORTHY_SHRINK=0 cargo test {POWER_LOSS} -- --exact"), 101);

    // As after an edit, the capsule's own run no longer fails.
    let passes = |seed: &u64| {
        sim_core::catch_panic(|| store(true).shrink(false).run_seeds([*seed], lose_power)).is_ok()
    };
    let mut moved = capsule(&first);
    moved.seed = Seed((0..50).find(passes).unwrap());
    moved.scenario.seed = moved.seed;
    fs::write(shell.folder.join("moved.json"), moved.to_json()).unwrap();

    let failed = shell
        .run(&format!("SEAWORTHY_FILE=moved.json SEAWORTHY_NEARBY=50 cargo test {FOLDER} -- --exact"), 101);
    let replay = "replay: SEAWORTHY_FILE=moved.json SEAWORTHY_NEARBY=50 ";
    assert_has(&failed, &["still there, in nearby run", "the decisive events", "\nreport: ", replay]);
    assert_ne!(capsule_path(&failed), capsule_path(&first));
    shell.assert_opens(&failed, &["The minimal reproduction", "linearizability"]);
}
