//! What the fourth version (commit ca7d8d7, `sim_version` 30) added.
//!
//! - `api.rs`: the prelude and the items that it leads to, checked by the compiler.
//! - `package/`: the tests of its README, of its manual and of `init --proptest`. Only the folder of one was changed.
//! - `commands.txt`: command lines that open `files/`; `output.json` has templates of their JSON output.
//! - `files/`: scenarios and a project file with servers; a trace of schema 3, results and a capsule that it wrote.
//! - `go/`: programs for its Go package `client`, and the table of a server. The tests of `crates/wasm` run them.

#[cfg(feature = "strategy")]
#[rustfmt::skip]
mod api;
#[cfg(all(feature = "strategy", feature = "mutations"))]
#[rustfmt::skip]
#[allow(clippy::all, clippy::unwrap_used, reason = "a user's code")]
mod package;

#[cfg(feature = "mutations")]
#[test]
fn command_lines_work() {
    let version = crate::program::Version::Fourth;
    crate::commands::assert_work(version, include_str!("commands.txt"), include_str!("output.json"));
}
