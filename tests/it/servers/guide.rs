//! Follows `docs/servers.md` in a copy of `examples/tiny-store`, as a reader does.

use super::has_python;
use crate::support::{directory_with, lacks, root, shell, skipped, succeeds};
use crate::tutorial::run_examples;

#[test]
fn the_guide_leads_from_init_through_a_lost_write_to_its_fix() {
    if !has_python() {
        return skipped("the system has no Python 3.10");
    }
    if lacks("gdb") {
        return;
    }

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
