//! `check-node` and `--previous`, with valid and invalid server configurations.

use super::{HTTPSTORE, httpstore};
use crate::support::{Package, go, root};
use test_host::skips_until_night;

/// Returns a project whose node `store` is the example with one node and these arguments.
fn project(arguments: &str, more: &str) -> Package {
    let client = serde_json::json!(root().join(HTTPSTORE).join("client"));
    let config = format!(
        "[node.store]\ngo = {client}\nserver = '..'\nsizes = [1]\n\
         arguments = ['-host=node0', '-peers=node0', {arguments}]\n{more}"
    );
    Package::new(&[("seaworthy.toml", &config)])
}

#[test]
fn the_example_passes_all_steps() {
    httpstore("check-node").ends(0, &["httpstore@local passed 6 steps"]);
    if !skips_until_night("the client for a log") {
        httpstore("check-node --node httplog").ends(0, &["passed 5 steps; 1 skipped"]);
    }
}

#[test]
fn a_wrong_server_configuration_fails_its_step_with_the_log_of_the_server() {
    // An exit before the first write has no verdict.
    for (arguments, code, texts) in [
        ("'-prot=1'", 3, ["FAIL start", "server_ends", "| flag provided but not defined: -prot"]),
        ("'-http-port=1'", 1, ["FAIL write", "connection refused", "serving on node0:1"]),
        ("'-data={{ restart }}'", 1, ["FAIL restart", "no_restart", "serving on node0:8000"]),
    ] {
        let project = project(arguments, "");
        let checked = go(project.path(), "check-node --skip leader,clients").ends(1, &texts);
        let (_, shown) = checked.stdout.rsplit_once(" run ").expect("a command shows the run");
        go(project.path(), &format!("run {shown}")).ends(code, &[]);
    }
}

#[test]
fn the_previous_version_starts_with_its_own_server_configuration() {
    let project = project("", "[node.old]\nlike = 'store'\narguments = ['-only-in-old']");
    let step = r#"{ "restart_with": { "nodes": 0, "version": "previous" } }"#;
    project.write("back.json", &format!(r#"{{ "name": "back", "nodes": 1, "steps": [{step}] }}"#));

    go(project.path(), "run back.json --previous old").ends(3, &["-only-in-old", "--previous old"]);
    go(project.path(), "run back.json --previous store").ends(0, &["PASS"]);
    go(project.path(), "run back.json --previous older").ends(2, &["the directory of a server"]);
}

#[test]
fn the_server_configuration_sets_the_disk_limit() {
    let large = r#"{ "name": "large", "nodes": 1, "steps": [{ "await_clients": { "within": "1min" } }],
        "workload": { "clients": 1, "operations": 100, "mix": { "put": 1 }, "server": { "value_size": 100000 } } }"#;
    for (limit, code, text) in [("1MiB", 3, "than its limit (`disk`"), ("1GiB", 0, "PASS")] {
        let project = project("", &format!("disk = '{limit}'"));
        project.write("large.json", large);
        go(project.path(), "run large.json --view none").ends(code, &[text]);
    }
}

/// A server without replication, for the client that `init` writes.
const SERVER: &str = r#"package main

import (
	"io"
	"net/http"
	"sync"
)

func main() {
	var values sync.Map
	panic(http.ListenAndServe(":8000", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPut {
			values.Store(r.URL.Path, body)
		} else if value, ok := values.Load(r.URL.Path); ok {
			w.Write(value.([]byte))
		} else {
			w.WriteHeader(http.StatusNotFound)
		}
	})))
}
"#;

#[test]
fn the_files_of_init_find_that_a_server_neither_replicates_nor_stores() {
    if skips_until_night("the build of another server") {
        return;
    }

    let module = Package::new(&[("go.mod", "module example.com/a\n\ngo 1.24\n"), ("main.go", SERVER)]);
    go(module.path(), "init --server .").ends(0, &[]);
    go(module.path(), "check-node").ends(1, &["PASS start", "FAIL write", "read nothing", "wrong_answer"]);

    let config = std::fs::read_to_string(module.path().join("seaworthy.toml")).expect("init has written it");
    module.write("seaworthy.toml", &config.replace("sizes = [3]", "sizes = [1]"));
    go(module.path(), "check-node").ends(1, &["PASS clients", "FAIL restart"]);
}
