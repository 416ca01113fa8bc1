//! A test of a server with roles, as a user of Seaworthy writes it.

use seaworthy::prelude::*;

#[test]
fn a_role_starts_with_the_output_of_another() {
    if super::store().is_none() {
        return;
    }
    let files = crate::program::Version::Sixth.directory("package");
    let operator = ServerOperator::new().setup(ServerCommand::new(["store", "format", "/"]).output("key"));
    let spare = ServerRole::new().arguments(["serve", ".", "{{ 'on' if outputs.key == 'formatted' }}"]);
    let server = Server::from_project(files.join("seaworthy.toml"), "store")
        .role("main", ServerRole::new().operator(operator))
        .role("spare", spare.count([2]).may_exit(false));

    let mut cluster = Cluster::builder().server(server).start();
    cluster.put("x", "1").unwrap();
    cluster.crash("role spare 0");
    assert_eq!([0, 1, 2].map(|node| cluster.node(node).is_up()), [true, false, true]);
}
