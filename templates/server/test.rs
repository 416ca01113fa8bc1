//! Tests your server in the simulator. Change the arguments to its flags, and `Api` to its interface.
//!
//! `seaworthy manual test-reference` has the further operations, your own commands, and invariants.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use reqwest::{Method, Response, StatusCode, Url, redirect, retry};
use seaworthy::client::{Client, NoEffect, Node, Result};
use seaworthy::prelude::*;

fn cluster() -> Builder {
    let server = Server::new(env!("CARGO_BIN_EXE_PROGRAM"))
        .arguments([
            "--id={{ id }}",
            "--listen={{ host }}:8000",
            "--peers={% for peer in members %}{{ peer }}:7000{{ ',' if not loop.last }}{% endfor %}",
            "--data=/data",
        ])
        .election_timeout(secs(1), secs(2))
        .client(client);
    Cluster::builder().server(server)
}

#[test]
fn a_write_survives_a_power_loss() {
    let mut cluster = cluster().start();
    cluster.put("x", "1").unwrap();
    cluster.crash("all");
    cluster.restart("all");
    assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
}

proptest! {
    // A case takes seconds. `PROPTEST_CASES=1000 cargo test` runs more.
    #![proptest_config(cases(20))]

    #[test]
    fn the_server_survives_random_faults(scenario in cluster().search()) {
        check(&scenario)?;
    }
}

/// The simulator starts this test as each client.
#[tokio::test]
async fn client() {
    // Set `stale_reads` if your server does not promise that a read sees every earlier write.
    Client::new(Api::connect).put(Api::put).get(Api::get).stale_reads(false).serve().await;
}
