//! Unusual but valid descriptions of a server.

use super::{PROGRAM, client, server};
use crate::support::{assert_has, failure, folder};
use seaworthy::prelude::*;
use test_host::needs;

fn assert_serves(server: Server) {
    let mut cluster = Cluster::builder().server(server.arguments(["{{ index }}"]).sizes([1])).start();
    cluster.put("x", "1").unwrap();
}

#[test]
#[ignore = "slow"]
fn a_program_may_have_any_name() {
    needs!(native_engine);
    let folder = folder("server-n\u{e4}mes with spaces");
    for (file, name) in [("_my st\u{f6}re", "my_st_re"), ("\u{65e5}\u{672c}", "server")] {
        std::fs::hard_link(&*PROGRAM, folder.join(file)).unwrap();
        let server = Server::new(folder.join(file)).client(client);
        assert_serves(server.clone());

        let message = failure(|| drop(Cluster::builder().server(server).bug("unknown").start()));
        assert_has(&message, &[&format!(": {name} is a server")]);
    }
}

/// A client whose name is a keyword.
#[test]
fn r#async() {
    client();
}

#[test]
#[ignore = "slow"]
fn a_client_may_have_a_raw_name() {
    needs!(native_engine);
    assert_serves(server().client(r#async));
}

#[test]
#[ignore = "slow"]
fn a_test_completes_a_configuration_and_drops_the_folders_of_its_client() {
    needs!(native_engine);
    let path = folder("server-tables").join("seaworthy.toml");
    let text = r"
        [node.empty]
        [node.store]
        program = 'x'
        client = 'client.py'
        client_folders = ['missing']
        client_root = 'missing'
        client_venv = 'missing'
        [node.old]
        like = 'store'
    ";
    std::fs::write(&path, text).unwrap();

    for name in ["empty", "store", "old"] {
        assert_serves(Server::from_project(&path, name).program(&*PROGRAM).client(client));
    }
}

#[test]
#[ignore = "slow"]
fn a_setting_may_be_a_boolean_or_a_number() {
    needs!(native_engine);
    let one_type =
        server().settings([("follows", [false, true])]).arguments(["{{ 1 if settings.follows else 0 }}"]);
    let two_types = server()
        .settings([("follows", [json!(false)]), ("id", [json!(1)])])
        .arguments(["{{ 1 if settings.follows else settings.id - 1 }}"]);

    for server in [one_type, two_types] {
        Cluster::builder().server(server).start().put("x", "1").unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn a_bug_that_no_template_reads_is_refused() {
    needs!(native_engine);
    let builder = Cluster::builder().server(server().arguments(["0"])).bug("no_sync");
    assert_has(&failure(|| drop(builder.start())), &["the bug `no_sync` changes nothing"]);
}

#[test]
#[ignore = "slow"]
fn a_test_sets_the_working_directory_and_files_with_a_mode() {
    needs!(native_engine);
    let script = "test $(stat -c %a /app/key) = 600 && cat plain >> key";
    let key = ServerFile::new("key", "secret").mode(0o600).writable(true);
    let server = server().working_directory("/app").files([("plain", "text")]).file(key);
    assert_serves(server.before([["sh", "-c", script]]));
}

#[test]
#[ignore = "slow"]
fn a_test_sets_the_roots_and_the_virtual_environment() {
    needs!(native_engine);
    let empty = folder("server-empty-root");
    for (server, expected) in [
        (server().root(&empty).program("sh"), "the image has no program `sh`"),
        (server().client_root(&empty), "cannot run"),
        (server().client_venv(&empty), "expected a virtual environment"),
    ] {
        assert_has(&failure(|| drop(Cluster::builder().server(server))), &[expected]);
    }
}
