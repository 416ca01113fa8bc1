//! Hooks, and what a client learns from the server configuration.

use super::{PROGRAM, server};
use crate::support::{assert_has, failure, folder};
use seaworthy::client::{Client, Node, block_on, output, setting, time_left};
use seaworthy::prelude::*;
use std::sync::atomic::{AtomicU32, Ordering};
use test_host::needs;

/// Needs no server. Its setup always fails, and says what it has got.
#[test]
fn demanding_client() {
    static ATTEMPTS: AtomicU32 = AtomicU32::new(0);

    let client = Client::new(async |node: &Node| Ok(node.index)).settings(["token"]).setup(async |_| {
        let attempt = ATTEMPTS.fetch_add(1, Ordering::SeqCst);
        let token = output("token")?;
        let verdict = if token == setting("token") { "right" } else { "wrong" };
        Err(format!("attempt {attempt} has {} s and the {verdict} token", time_left()?.as_secs()).into())
    });
    block_on(client.put(async |_, _, _| Ok(())).get(async |_, _| Ok(None)).serve());
}

fn assert_gets_token(server: Server) {
    let server = server.client(demanding_client).settings([("token", ["t0"])]);
    let report = failure(|| drop(Cluster::builder().server(server).start()));
    let in_one_line = Vec::from_iter(report.split_whitespace()).join(" ");
    assert_has(&in_one_line, &["its first error: attempt 0 has 19 s and the right token"]);
}

#[test]
#[ignore = "slow"]
fn the_setup_of_a_client_follows_the_commands_and_shows_its_first_error() {
    needs!(native_engine);
    let operator = ServerOperator::new()
        .after_start(ServerCommand::new(["echo", "{{ index }}"]).output("index").timeout(millis(500)))
        .setup(ServerCommand::new(["echo", "t{{ outputs.index }}"]).output("token"))
        .leader(["true"])
        .join(ServerCommand::new(["echo", "{{ subject.ip }}"]).no_effect(["busy"]))
        .remove(["echo", "{{ subject.id }}"])
        .administer("compact", ["true"]);
    assert_gets_token(server().operator(operator));
}

#[test]
#[ignore = "slow"]
fn a_test_takes_the_hooks_of_a_project() {
    needs!(native_engine);
    let file = folder("server-operator").join("seaworthy.toml");
    let config = "[node.store.operator]\nsetup = [{ run = ['echo', 't0'], output = 'token' }]";
    std::fs::write(&file, config).unwrap();
    assert_gets_token(Server::from_project(file, "store").program(&*PROGRAM).arguments(["0"]).sizes([1]));
}
