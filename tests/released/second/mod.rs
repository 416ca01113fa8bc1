//! What the second version (commit 899b87a, `sim_version` 14) added.
//!
//! - `api/`: the new public items.
//! - `small_raft.rs`, `files/raft.py`: its examples of the trait `Node` and of node protocol 1, as they were.
//! - `commands.txt`, `python_commands.txt`: the command lines of its manual; `output.json` has templates of their JSON output.
//! - `files/`: scenarios that it read, and capsules, campaign results, traces and scorecards that it wrote.

mod api;
mod files;
mod nodes;
mod small_raft;

#[cfg(feature = "mutations")]
use crate::commands::assert_work;
use crate::program::Version;

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn command_lines_work() {
    assert_work(Version::Second, include_str!("commands.txt"), include_str!("output.json"));
}

#[cfg(all(unix, feature = "mutations"))]
#[test]
fn a_program_for_node_protocol_1_works() {
    test_host::needs!("python3");
    assert_work(Version::Second, include_str!("python_commands.txt"), "{}");
}

fn read(name: &str) -> String {
    Version::Second.read(name)
}
