//! The messages about mistakes in the test of a server.

use super::queue::{Command, Queue, queue};
use super::{client, client_of_the_queue, server};
use crate::support::{assert_has, failure, folder, found};
use seaworthy::prelude::*;
use test_host::{assert_omits, needs};

fn refusal(server: Server) -> String {
    failure(|| drop(Cluster::builder().server(server)))
}

#[test]
#[ignore = "slow"]
fn a_wrong_key_of_a_test_is_shown_with_its_value() {
    needs!(native_engine);
    assert_has(&refusal(server().sizes([0])), &["expected 1 to 255 nodes", "found 0", "mistakes.rs:"]);
    let line = format!("mistakes.rs:{}:", line!() + 1);
    assert_has(&refusal(server().sizes([])), &[line.as_str(), "found []: expected 1 to 64 values"]);
    let twice = server().environment([("A", "1"), ("A", "2")]);
    assert_has(&refusal(twice), &["mistakes.rs:", "set twice"]);
    assert_has(&refusal(Server::new("").client(client)), &["expected a path or a name"]);
    assert_has(&refusal(server().arguments(["\"\\\n", "{{ hots }}"])), &["hots"]);
    assert_has(&refusal(server().program("no/such")), &["cannot read no/such"]);
}

#[test]
fn a_wrong_configuration_of_a_project_file_is_shown_with_its_line() {
    let path = folder("server-mistakes").join("seaworthy.toml");
    let text =
        "\u{feff}[node.store]\r\nprogram = 'x'\r\npanics = 'abort'\r\n[node.raft]\r\ncommand = 'x'\r\n";
    assert_has(&refusal(Server::from_project(&path, "store")), &["seaworthy.toml: "]);

    std::fs::write(&path, text).unwrap();
    let of_table = |name| refusal(Server::from_project(&path, name).client(client));
    assert_has(&of_table("store"), &["seaworthy.toml:3:10", r#"expected "warn" or "fail""#]);
    assert_has(&of_table("stor"), &["has no node `stor`", "did you mean `store`?"]);
    assert_has(&of_table("other"), &["has no node `other`", "its nodes are: raft, store"]);
    assert_has(&of_table("raft"), &["not a server"]);
}

#[test]
fn a_configuration_without_a_client_gets_advice_for_a_test() {
    let path = folder("server-without-client").join("seaworthy.toml");
    std::fs::write(&path, "[node.store]\nprogram = 'x'\n").unwrap();
    assert_has(&refusal(Server::from_project(&path, "store")), &["toml:1:7", "add `.client(TEST)`"]);
}

#[test]
fn a_server_needs_a_client() {
    assert_has(&refusal(Server::new("store")), &["add `.client(TEST)`"]);
}

#[test]
#[ignore = "slow"]
fn a_client_must_be_a_test() {
    needs!(native_engine);
    fn plain() {}

    assert_has(&failure(|| drop(server().client(|| {}))), &["expected the name of a function"]);
    assert_has(&refusal(server().client(plain)), &["plain` is no test of this test program"]);
}

#[test]
#[ignore = "slow"]
fn a_client_must_serve() {
    needs!(native_engine);
    assert_has(&refusal(server().client(serves_nothing)), &["serves_nothing` returns without serving"]);
    assert_has(&refusal(server().client(a_server_needs_a_client)), &["runs a server itself"]);
}

/// A client for [`a_client_must_serve`].
#[test]
fn serves_nothing() {}

#[test]
#[ignore = "slow"]
fn an_answer_of_another_type_than_that_of_the_model_is_named() {
    needs!(native_engine);
    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
    struct Yes;

    impl ServiceModel for Yes {
        type Command = Command;
        type Query = ();
        type Answer = bool;

        fn apply(&mut self, _: &Command) -> bool {
            true
        }

        fn query(&self, (): &()) -> bool {
            true
        }
    }

    let message = failure(|| {
        let mut cluster =
            Cluster::builder().server(server().client(client_of_the_queue)).service::<Yes>().start();
        cluster.add_client("other");
        cluster.send("other", Command::Pop);
        cluster.advance(secs(1));
    });
    assert_has(&message, &["the client's answer null does not fit `Answer = bool`"]);
}

#[test]
#[ignore = "slow"]
fn what_a_server_or_its_client_lacks_is_named() {
    needs!(native_engine);
    let store = || Cluster::builder().server(server());
    let keyless = || Cluster::builder().server(server().client(client_of_the_queue));

    assert_has(&failure(|| _ = store().start().node(0).term()), &["a server shows no terms"]);
    assert_has(&failure(|| drop(store().service::<Queue>())), &["needs a client with `execute`"]);
    assert_has(&failure(|| _ = keyless().start().wait_for_leader()), &["needs a client with `leader`"]);
    assert_has(&failure(|| _ = keyless().start().put("x", "1")), &["lacks the operation"]);
    assert_has(&found(keyless().search()), &["has neither keys nor a log"]);
}

#[test]
#[ignore = "slow"]
fn a_client_that_comes_late_is_refused() {
    needs!(native_engine);
    let message = failure(|| {
        let mut cluster = queue().start();
        cluster.advance(secs(1));
        cluster.send("late", Command::Pop);
    });
    assert_has(&message, &[r#"call `add_client("late")` before all else"#]);
}

#[test]
#[ignore = "slow"]
fn a_server_that_cannot_start_has_no_verdict() {
    needs!(native_engine);
    let message = failure(|| drop(Cluster::builder().server(server().arguments([""; 0])).start()));
    assert_has(&message, &["it ended before the cluster had served", "index out of bounds", "replay: "]);
    assert_omits(&message, &["FAIL"]);
}
