//! Follows `docs/servers.md` in a copy of `examples/tiny-store`, as a reader does.

use crate::support::{directory_with, root, shell};
use crate::tutorial::run_examples;
use test_host::{needs, succeeds};

#[test]
#[ignore = "slow"]
fn the_guide_leads_from_init_through_a_lost_write_to_its_fix() {
    needs!(native_engine, system_python, "gdb");
    let page = std::fs::read_to_string(root().join("docs/servers.md")).unwrap();
    let commands = page.lines().filter_map(|line| line.strip_prefix("$ seaworthy ")?.split(' ').next());
    assert_eq!(
        Vec::from_iter(commands),
        ["init", "check-node", "check-node", "fuzz", "explain", "show", "debug", "regress"]
    );

    let directory = directory_with("servers-tiny-store", &[]);
    assert!(succeeds(&mut shell(&format!("cp examples/tiny-store/* '{}'", directory.display()))));

    run_examples("docs/servers.md", &directory);
}
