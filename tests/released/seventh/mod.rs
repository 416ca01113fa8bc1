//! What the seventh version (commit e44ff6f, `sim_version` 51) added: warnings, Raft events and stored files
//! of servers, and files to commit.
//!
//! - `api.rs`: the new items of the prelude and of the library for clients, checked by the compiler.
//! - `package.rs`: a state machine with the file to commit from its failed search, and a test of a warning.
//! - `files/`: a project file and scenarios with the new keys, a capsule, and results with trials and warnings.
//! - `files/excerpt.files`: the capsule's list of stored files, cut to three entries. The store's folder is
//!   renamed, and its copy is left out.
//! - `commands.txt`: command lines that use `files/`; `output.json` has templates.
//!
//! The server is the store of `fifth/`. No test expects a digest, or a particular run from a server's seed.

#[cfg(all(feature = "servers", feature = "strategy"))]
#[rustfmt::skip]
mod api;
#[cfg(all(feature = "servers", feature = "strategy"))]
#[rustfmt::skip]
#[allow(clippy::all, clippy::unwrap_used, reason = "a user's code")]
mod package;

use crate::commands::assert_work;
use crate::fifth::store;
use crate::program::{Version, expect_exit, run};
use seaworthy::capsule::Capsule;

const COMMANDS: &str = include_str!("commands.txt");

/// Splits the sections that need no server from those that run the store.
fn quick_and_slow_commands() -> (&'static str, &'static str) {
    COMMANDS.split_once("\n# Slow").expect("a comment precedes the slow sections")
}

#[test]
fn files_can_be_read() {
    Capsule::parse(&Version::Seventh.read("capsule.json")).expect("the capsule is valid");
    if store().is_some() {
        assert_work(Version::Seventh, quick_and_slow_commands().0, include_str!("output.json"));
    }
}

/// The program looks for the copies only after it has accepted the whole list and its server configuration.
#[test]
fn a_list_of_stored_files_leads_to_the_copy_of_the_store() {
    if store().is_none() {
        return;
    }
    let command = ["seaworthy", "replay", "capsule.json", "--use-files", "excerpt.files"];
    let output = run(&command, &Version::Seventh.directory("excerpt"));

    assert_eq!(expect_exit(&output, 3), Ok(()));
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("files/d31b52d2b24643b5") && error.contains("/build/store"), "{error}");
}

#[test]
#[ignore = "slow"]
fn command_lines_work() {
    if store().is_some() {
        assert_work(Version::Seventh, quick_and_slow_commands().1, include_str!("output.json"));
    }
}
