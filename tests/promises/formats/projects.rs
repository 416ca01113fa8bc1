//! Starts the servers of the stored project files from Rust tests.

use crate::program::directory;
use crate::store::store;
use seaworthy::prelude::*;

#[test]
fn a_server_runs_a_scenario_and_a_capsule() {
    if store().is_none() {
        return;
    }
    let files = directory("server_in_a_test");
    let server = Server::from_project(files.join("projects/python_client/seaworthy.toml"), "store");

    let cluster = Cluster::builder().server(server);
    cluster.check_folder(files.join("scenarios/servers/power_loss.json"));
    cluster.check_folder(files.join("capsules/server_v37.json"));
}

#[test]
fn a_role_starts_with_the_output_of_another() {
    if store().is_none() {
        return;
    }
    let project = directory("roles_in_a_test").join("projects/roles/seaworthy.toml");
    let operator = ServerOperator::new().setup(ServerCommand::new(["store", "format", "/"]).output("key"));
    let spare = ServerRole::new().arguments(["serve", ".", "{{ 'on' if outputs.key == 'formatted' }}"]);
    let server = Server::from_project(project, "store")
        .role("main", ServerRole::new().operator(operator))
        .role("spare", spare.count([2]).may_exit(false));

    let mut cluster = Cluster::builder().server(server).start();
    cluster.put("x", "1").unwrap();
    cluster.crash("role spare 0");
    assert_eq!([0, 1, 2].map(|node| cluster.node(node).is_up()), [true, false, true]);
}

#[test]
fn a_test_reads_the_kind_of_a_warning() {
    if store().is_none() {
        return;
    }
    let project = directory("warning_in_a_test").join("projects/warnings_and_events/seaworthy.toml");
    let server = Server::from_project(project, "strict").user("1001").fail_on([WarningKind::EarlyExit]);

    let mut cluster = Cluster::builder().server(server).start();
    cluster.put("x", "1").unwrap();
    let warnings = cluster.finish().outcome.caveats;
    assert!(warnings.iter().any(|it| it.warning_kind() == Some(WarningKind::UncheckedAssertions)));
}
