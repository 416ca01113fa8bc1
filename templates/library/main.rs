//! Tests a Raft library with its own files, sockets and threads. Replace the modules `raft` and `files` by
//! your library, and change the calls here to match. See `seaworthy manual your-raft`.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod files;
#[allow(dead_code, reason = "a library has more than a test needs")]
mod raft;

use raft::{Config, Entry, Id, Options, Reply, Request, Role};
use seaworthy_library::prelude::*;
use std::hash::{BuildHasher, RandomState};

/// The simulator starts this test as each node and each client.
#[test]
fn node() -> TestNode {
    library(async |node| {
        let config = Config {
            id: node.id() as Id,
            voters: node.members().map(|member| member.id as Id).collect(),
            heartbeat: node.heartbeat(),
            election_timeout: node.election_timeout(),
            random: || RandomState::new().hash_one(0),
            options: Options::default(),
        };
        files::start(config, node.directory(), Host(node)).unwrap()
    })
    .propose(async |raft, command| raft.write(command).await)
    .leader(async |raft| raft.metrics().role == Role::Leader)
    // Only a library without a transport needs this.
    .answer(async |raft, from, request| raft.receive(from as Id, request).await)
    .serve()
}

struct Host(Node);

impl raft::Transport for Host {
    async fn call(&self, to: Id, request: Request) -> Option<Reply> {
        self.0.call(to.into(), &request).await.ok()?
    }
}

impl raft::StateMachine for Host {
    fn apply(&self, _: u64, entry: &Entry) {
        if let Some(command) = &entry.command {
            self.0.apply(command);
        }
    }
}

#[test]
fn a_write_survives_a_power_loss() {
    let mut cluster = cluster(node).start();
    cluster.put("x", "1").unwrap();
    cluster.crash("all");
    cluster.restart("all");
    assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
}

proptest! {
    // A case takes about a second. `PROPTEST_CASES=1000 cargo test` runs more.
    #![proptest_config(cases(20))]

    #[test]
    fn the_library_survives_random_faults(scenario in cluster(node).search()) {
        check(&scenario)?;
    }
}

/// Also aims faults at each of the library's file operations. Run it with `cargo test -- --ignored`.
#[test]
#[ignore = "slow"]
fn the_library_survives_targeted_faults() {
    cluster(node).search().run_for(std::time::Duration::from_secs(120));
}
