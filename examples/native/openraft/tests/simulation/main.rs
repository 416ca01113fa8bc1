//! Tests the store in Seaworthy. To see a failure, switch a bug on: `BUG=read_without_barrier cargo test`.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod client;
mod locks;

use locks::Locks;
use seaworthy::prelude::*;

/// Runs the binary of this package as `seaworthy.toml` describes it, with the client of this test program.
fn store() -> Builder {
    let server = Server::from_project("seaworthy.toml", "store")
        .program(env!("CARGO_BIN_EXE_openraft-store"))
        .client(client::serve);
    Cluster::builder().server(server).bug_from_env("BUG")
}

#[test]
fn a_write_outlasts_its_leader() {
    let mut cluster = store().start();
    let old = cluster.wait_for_leader();
    cluster.put("x", "1").expect("a healthy cluster takes a write");

    cluster.crash(old);
    assert_ne!(cluster.wait_for_leader(), old);
    assert_eq!(cluster.get("x"), Ok(Some("1".into())));
}

#[test]
fn the_scenarios_pass() {
    store().check_folder("scenarios");
}

proptest! {
    // `PROPTEST_CASES=1000 cargo test` runs more.
    #![proptest_config(cases(30))]

    #[test]
    fn keys_survive_random_faults(scenario in store().search()) {
        check(&scenario)?;
    }

    #[test]
    fn locks_are_linearizable(
        scenario in store().service::<Locks>().search().commands(locks::commands()).queries(locks::names())
    ) {
        check(&scenario)?;
    }
}
