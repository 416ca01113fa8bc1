//! The messages about mistakes in the test of a server.

use super::queue::{Command, Queue, queue};
use super::{PROGRAM, client, client_of_the_queue, server};
use crate::support::{assert_has, failure, folder, found};
use seaworthy::prelude::*;

fn refusal(server: Server) -> String {
    failure(|| drop(Cluster::builder().server(server)))
}

#[test]
fn a_wrong_key_of_a_test_is_shown_with_its_value() {
    assert_has(&refusal(server().sizes([0])), &["expected 1 to 255 nodes", "sizes = [0]", "mistakes.rs:"]);
    assert_has(&refusal(server().arguments(["\"\\\n", "{{ hots }}"])), &["hots"]);
    assert_has(&refusal(server().program("no/such")), &["cannot read no/such"]);
}

#[test]
fn a_wrong_table_of_a_project_file_is_shown_with_its_line() {
    let path = folder("server-mistakes").join("seaworthy.toml");
    let text =
        "\u{feff}[node.store]\r\nprogram = 'x'\r\npanics = 'abort'\r\n[node.raft]\r\ncommand = 'x'\r\n";
    assert_has(&refusal(Server::from_project(&path, "store")), &["seaworthy.toml: "]);

    std::fs::write(&path, text).unwrap();
    let of_table = |name| refusal(Server::from_project(&path, name).client(client));
    assert_has(&of_table("store"), &["seaworthy.toml:3:10", r#"expected "warn" or "fail""#]);
    assert_has(&of_table("stor"), &["has no node `stor`", "did you mean `store`?"]);
    assert_has(&of_table("raft"), &["no whole server"]);
}

#[test]
fn a_client_must_be_a_test() {
    fn plain() {}

    assert_has(&refusal(Server::new(&*PROGRAM)), &["add `.client(TEST)`"]);
    assert_has(&failure(|| drop(server().client(|| {}))), &["expected the name of a function"]);
    assert_has(&refusal(server().client(plain)), &["plain` is no test of this test program"]);
}

#[test]
fn what_a_server_or_its_client_lacks_is_named() {
    let store = || Cluster::builder().server(server());
    let keyless = || Cluster::builder().server(server().client(client_of_the_queue));

    assert_has(&failure(|| _ = store().start().node(0).term()), &["a whole server shows no terms"]);
    assert_has(&failure(|| drop(store().service::<Queue>())), &["needs a client with `execute`"]);
    assert_has(&failure(|| _ = keyless().start().wait_for_leader()), &["needs a client with `leader`"]);
    assert_has(&failure(|| _ = keyless().start().put("x", "1")), &["lacks the operation"]);
    assert_has(&found(keyless().search()), &["has neither keys nor a log"]);
}

#[test]
fn a_client_that_comes_late_is_refused() {
    let message = failure(|| {
        let mut cluster = queue().start();
        cluster.advance(secs(1));
        cluster.send("late", Command::Pop);
    });
    assert_has(&message, &[r#"call `add_client("late")` before all else"#]);
}

#[test]
fn a_server_that_cannot_start_has_no_verdict() {
    let message = failure(|| drop(Cluster::builder().server(server().arguments([""; 0])).start()));
    assert_has(&message, &["it ended before the cluster had served", "index out of bounds", "replay: "]);
    assert!(!message.contains("FAIL"), "{message}");
}
