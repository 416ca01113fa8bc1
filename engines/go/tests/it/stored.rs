//! The stored projects in Go, with their scenarios. If a test fails, the files of users break: fix the
//! product, not the test.

use crate::support::go;

const LIBRARY: &str = "tests/promises/stored/projects/go_library";
const SERVER: &str = "tests/promises/stored/projects/go_server";

#[test]
fn an_adapter_runs_by_its_name_in_a_project_file() {
    go(LIBRARY, "run ../../scenarios/go_library --node threaded").ends(0, &["3 scenarios passed"]);

    let run = "run ../../scenarios/go_library/racing_appliers.json --node threaded";
    go(LIBRARY, &format!("{run} --mutation racing_appliers")).ends(1, &["state_machine_safety"]);
}

#[test]
fn the_server_configuration_starts_its_server() {
    let run = "run ../../scenarios/servers/local_read.json --node httpstore";
    go(SERVER, run).ends(0, &["PASS"]);
    go(SERVER, &format!("{run} --mutation local_read")).ends(1, &["linearizability"]);
}
