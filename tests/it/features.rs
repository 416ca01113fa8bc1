//! What a package compiles if it depends on only some of our features.

use crate::support::root;

/// The packages that only servers and Go programs need.
const FOR_SERVERS: &str = "seaworthy-client seaworthy-kernel seaworthy-linux seaworthy-native \
                           seaworthy-server etherparse gdbstub gimli iced-x86 minijinja sha2";

/// Returns those of [`FOR_SERVERS`] that a package compiles if it depends on these features of ours.
fn server_packages(features: &str) -> Vec<&'static str> {
    let tree = "tree --locked --offline -p seaworthy -e normal,build --prefix none --no-default-features";
    let mut cargo = std::process::Command::new(env!("CARGO"));
    cargo.args(tree.split(' ')).args(["--features", features]).current_dir(root());
    let output = cargo.output().expect("Cargo starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let printed = String::from_utf8_lossy(&output.stdout);
    let is_compiled = |name: &&str| printed.lines().any(|line| line.split(' ').next() == Some(name));
    FOR_SERVERS.split(' ').filter(is_compiled).collect()
}

#[test]
#[ignore = "slow"]
fn the_packages_of_an_adapter_and_of_a_property_test_compile_no_server_engine() {
    assert_eq!(server_packages("cli,mutations,strategy"), [""; 0]);
    assert_eq!(server_packages("strategy,mutations"), [""; 0]);
    assert_eq!(server_packages("cli,servers"), Vec::from_iter(FOR_SERVERS.split(' ')));
}
