//! What the sixth version (commit 067c884, `sim_version` 46) added: roles, operators and the aimed search.
//!
//! - `api.rs`: the new items of the prelude and of the library for clients, checked by the compiler.
//! - `package.rs`: a test that overrides a role and its operator.
//! - `files/`: a table and a scenario with roles, the capsule of a trial, and results with trials.
//! - `commands.txt`: command lines that use `files/`; `output.json` has templates.
//!
//! The server is the store of `fifth/`. No test expects a digest, or needs one of the store's function names.

#[cfg(all(feature = "servers", feature = "strategy"))]
#[rustfmt::skip]
mod api;
#[cfg(all(feature = "servers", feature = "strategy"))]
#[rustfmt::skip]
#[allow(clippy::all, clippy::unwrap_used, reason = "a user's code")]
mod package;

use crate::commands::assert_work;
use crate::fifth::store;
use crate::program::Version;
use seaworthy::capsule::Capsule;

const COMMANDS: &str = include_str!("commands.txt");

/// Splits the sections that only read files from those that run the store.
fn quick_and_slow_commands() -> (&'static str, &'static str) {
    COMMANDS.split_once("\n# Slow").expect("a comment precedes the slow sections")
}

#[test]
fn files_can_be_read() {
    Capsule::parse(&Version::Sixth.read("capsule.json")).expect("the capsule is valid");
    if store().is_some() {
        assert_work(Version::Sixth, quick_and_slow_commands().0, include_str!("output.json"));
    }
}

#[test]
#[ignore = "slow"]
fn command_lines_work() {
    if store().is_some() {
        assert_work(Version::Sixth, quick_and_slow_commands().1, include_str!("output.json"));
    }
}
