//! The three jobs on a server with keys, and what its failures show.

use super::{PROGRAM, client, server};
use crate::support::{assert_has, capsule, failure, folder, found, line, runner};
use seaworthy::prelude::*;
use seaworthy::testing::Finished;
use test_host::needs;

fn store() -> Builder {
    Cluster::builder().server(server())
}

fn lose_power(cluster: &mut Cluster) {
    cluster.put("x", "1").unwrap();
    cluster.step(json!({ "crash": { "nodes": "all", "keep": "lose" } }));
    cluster.restart("all");
}

/// Returns the run of a test that writes one key.
fn writing(server: Server, key: &str) -> Finished {
    let mut cluster = Cluster::builder().server(server).start();
    let _ = cluster.put(key, "1");
    cluster.finish()
}

#[test]
#[ignore = "slow"]
fn a_test_drives_a_server_and_gets_the_same_run_twice() {
    needs!(native_engine);
    let run = || {
        let mut cluster = store().nodes(3).start();
        assert_eq!(cluster.wait_for_leader(), 0);
        assert_eq!(cluster.select("followers"), [1, 2]);
        assert_eq!(cluster.node(0).role(), Role::Leader);

        lose_power(&mut cluster);
        assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
        cluster.crash(1);
        assert!(!cluster.node(1).is_up());
        cluster.finish()
    };

    let Finished { scenario, outcome, .. } = run();
    assert_eq!(run().outcome.digest, outcome.digest);
    assert_eq!(seaworthy::Run::new(&scenario).run().unwrap().digest, outcome.digest);
}

#[test]
#[ignore = "slow"]
fn a_busy_wait_ends_in_the_same_way_in_a_driven_run_and_in_its_scenario() {
    needs!(native_engine);
    let mut cluster = store().start();
    cluster.put("spin", "1").unwrap();
    lose_power(&mut cluster);
    assert_eq!(cluster.get("spin").unwrap().as_deref(), Some("1"));
    cluster.put("spin", "2").unwrap();
    let Finished { scenario, outcome, .. } = cluster.finish();
    assert!(outcome.verdict.as_expected(), "{:?}", outcome.violation());

    let mut records = Vec::new();
    let again = seaworthy::Run::new(&scenario).observer(&mut records).run().unwrap();
    assert_eq!((again.digest, records.len() as u64), (outcome.digest, outcome.records));
}

#[test]
#[ignore = "slow"]
fn a_leader_in_a_minority_is_not_the_one_that_a_test_waits_for() {
    needs!(native_engine);
    let message = failure(|| {
        let mut cluster = store().nodes(3).start();
        cluster.set_timeout(secs(1));
        cluster.partition(0);
        cluster.wait_for_leader();
    });
    assert_has(&message, &["no leader has reached a quorum within 1s", "replay: SEAWORTHY_SEED=0x0 "]);
}

#[test]
#[ignore = "slow"]
fn a_lost_write_is_shrunk_and_shows_the_log_without_colours() {
    needs!(native_engine);
    let message = failure(|| lose_power(&mut store().bug("no_sync").start()));
    assert_has(
        &message,
        &["FAIL linearizability", "Recent log lines of node 0:", "WARN store: has no replicas"],
    );
    assert!(capsule(&message).reproduction.is_some());
}

#[test]
#[ignore = "slow"]
fn the_search_passes_a_correct_server_and_finds_a_missing_sync() {
    needs!(native_engine);
    runner(2).run(&store().search(), |scenario| check(&scenario)).unwrap();

    let message = found(store().bug("no_sync").search().faults([FaultKind::Crashes]).duration_max(secs(1)));
    assert_has(&message, &["FAIL linearizability", "of the minimal reproduction:"]);
    assert!(line(&message, "replay: ").starts_with("SEAWORTHY_SEED=0x"), "{message}");
}

#[test]
#[ignore = "slow"]
fn a_folder_runs_on_the_configuration_of_a_project_file_with_the_keys_of_the_test() {
    needs!(native_engine);
    let folder = folder("server-project");
    let config = "[node.store]\nprogram = 'missing'\narguments = ['0', '{{ \"no_sync\" if bugs.lazy }}']\n\
        bugs = { lazy = 'It never syncs.' }\n";
    let scenario = json!({ "name": "power_loss", "nodes": 1, "steps": [
        { "call": { "put": { "key": "x", "value": "1" } } },
        { "crash": { "nodes": 0, "keep": "lose" } },
    ] });
    std::fs::write(folder.join("seaworthy.toml"), config).unwrap();
    std::fs::write(folder.join("power_loss.json"), scenario.to_string()).unwrap();

    let server =
        Server::from_project(folder.join("seaworthy.toml"), "store").program(&*PROGRAM).client(client);
    let store = Cluster::builder().server(server);
    store.check_folder(&folder);
    assert_has(&failure(|| store.bug("lazy").check_folder(&folder)), &["linearizability", "SEAWORTHY_FILE="]);
}

#[test]
#[ignore = "slow"]
fn an_invariant_asks_the_nodes_through_the_client() {
    needs!(native_engine);
    let message = failure(|| drop(store().nodes(2).bug("all_lead").start()));
    assert_has(&message, &["one node leads", "node 0: true; node 1: true"]);
}

#[test]
#[ignore = "slow"]
fn a_panic_that_ends_the_server_has_its_message_line_and_backtrace() {
    needs!(native_engine);
    let message = failure(|| drop(writing(server(), "exit")));
    assert_has(
        &message,
        &["FAIL no_panic", "the key is `exit`", "program.rs:", "Its thread", "program::serve"],
    );
}

#[test]
#[ignore = "slow"]
fn the_test_says_whether_a_panic_that_the_server_survives_fails_the_run() {
    needs!(native_engine);
    let warnings = format!("{:?}", writing(server().fail_on_panic(false), "panic").outcome.caveats);
    assert_has(&warnings, &["panicked: the key is `panic`; at program.rs:", ", called from program.rs:"]);

    let message = failure(|| drop(writing(server(), "panic")));
    assert_has(&message, &["FAIL no_panic", "the key is `panic`", "program::misbehave", "program::serve"]);
}

#[test]
#[ignore = "slow"]
fn a_stuck_server_shows_where_its_threads_wait() {
    needs!(native_engine);
    let message = failure(|| {
        let mut cluster = store().start();
        cluster.set_timeout(secs(1));
        cluster.put("hang", "1").unwrap_err();
        cluster.wait_until(|_| false);
    });
    assert_has(&message, &["Node 0 has 3 threads:", "1 waits for a lock", "program::misbehave", "`accept4`"]);
}
