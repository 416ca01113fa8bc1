//! The Go programs of released versions. If a test fails, the programs of users break: fix the product, not
//! the test.

use crate::support::{CommandOutput, Package, go, root};
use std::process::Command;

const MODULE: &str = "tests/released/third/go";

/// The module of the first version that supported servers.
const SERVERS: &str = "tests/released/fourth/go";

#[test]
fn an_adapter_runs_by_its_name_in_a_project_file() {
    go(MODULE, "run scenarios --node threaded").ends(0, &["3 scenarios passed"]);

    go(MODULE, "run scenarios/racing_appliers.json --node threaded --mutation racing_appliers")
        .ends(1, &["state_machine_safety"]);
}

#[test]
fn the_server_configuration_starts_its_server() {
    go(SERVERS, "run local_read.json --node httpstore").ends(0, &["PASS"]);
    go(SERVERS, "run local_read.json --node httpstore --mutation local_read").ends(1, &["linearizability"]);
}

#[test]
fn the_go_packages_keep_their_names_and_types() {
    let workspace = Package::new(&[]);
    let tool = |arguments: &str| {
        let mut command = Command::new("go");
        command.args(arguments.split(' ')).current_dir(root().join(MODULE));
        command.env("GOWORK", workspace.path().join("go.work")).env("CGO_ENABLED", "0");
        command
    };

    // The example chooses the version of hashicorp/raft.
    let modules = [MODULE, SERVERS, "go", "examples/hashicorp"].map(|module| root().join(module));
    CommandOutput::of(tool("work init").args(modules)).ends(0, &[]);

    let mut build = tool("build -tags seaworthy ./api ../../fourth/go/...");
    CommandOutput::of(build.env("GOOS", "wasip1").env("GOARCH", "wasm")).ends(0, &[]);
    CommandOutput::of(&mut tool("test ./node")).ends(0, &[]);
}
