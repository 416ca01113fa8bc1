//! A server with roles, and one whose client has a queue.

use super::{Connection, PROGRAM, client, server};
use crate::support::{assert_has, failure, folder};
use seaworthy::client::{Client, Node, block_on};
use seaworthy::prelude::*;
use test_host::needs;

/// Asks the store, whichever node it is given. So it shows what it knows about that node.
#[test]
fn client_behind_proxy() {
    let connect = async |node: &Node| {
        assert_eq!((node.role.as_str(), node.host.as_str()), ("proxy", "front"));
        let store = seaworthy::client::founders().iter().find(|node| node.role == "store").unwrap();
        Connection::open(store).await
    };
    let client = Client::new(connect)
        .put(async |it, key, value| it.ask(&format!("put {key} {value}")).map(drop))
        .get(async |it, key| it.ask(&format!("get {key}")));
    block_on(client.serve());
}

#[test]
#[ignore = "slow"]
fn a_test_describes_roles_and_names_them_in_faults() {
    needs!(native_engine);
    let server = Server::new(&*PROGRAM)
        .arguments(["{{ index }}"])
        .role("store", ServerRole::new().votes(true))
        .role("proxy", ServerRole::new().serves_clients(true).host("front"))
        .client(client_behind_proxy);
    let mut cluster = Cluster::builder().server(server).start();

    cluster.put("x", "1").unwrap();
    cluster.crash("role store");
    assert_eq!(cluster.select("crashed"), [0]);
    assert_eq!(cluster.select("role proxy"), [1]);
    cluster.restart("role store");
    assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
}

#[test]
#[ignore = "slow"]
fn a_test_replaces_single_keys_of_the_roles_of_a_project() {
    needs!(native_engine);
    let file = folder("server-roles").join("seaworthy.toml");
    let config = "[node.store.roles]\n\
                 store = { program = 'missing', arguments = ['0'], votes = true, serves_clients = true }\n\
                 worker = { program = 'sleep', arguments = ['9999'], count = 2 }";
    std::fs::write(&file, config).unwrap();

    let server = Server::from_project(file, "store").role("store", ServerRole::new().program(&*PROGRAM));
    let mut cluster = Cluster::builder().server(server.client(client)).start();
    assert_eq!(cluster.select("role worker"), [1, 2]);
    cluster.put("x", "1").unwrap();
}

#[test]
fn client_of_queue() {
    let client = Client::new(Connection::open)
        .enqueue(async |it, value| it.ask(&format!("push {value}")).map(drop))
        .dequeue(async |it| it.ask("pop"));
    block_on(client.ordered(true).serve());
}

#[test]
#[ignore = "slow"]
fn a_test_checks_a_queue() {
    needs!(native_engine);
    let run = |builder: Builder| {
        let mut cluster = builder.server(server().client(client_of_queue)).start();
        cluster.put("queue", "a").unwrap();
        cluster.put("queue", "b").unwrap();
        cluster.get("queue").unwrap()
    };
    assert_eq!(run(Cluster::builder()).as_deref(), Some("a"));
    assert_has(&failure(|| drop(run(Cluster::builder().bug("stack")))), &["stream_consistency"]);
}
