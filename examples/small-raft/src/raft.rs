//! The Raft and the adapter that `seaworthy init --adapter rust` writes, without and with a bug.

#[path = "../../../templates/rust/adapter.rs"]
mod adapter;
#[expect(clippy::module_inception, reason = "the adapter finds its library under this name")]
#[path = "../../../templates/rust/raft.rs"]
mod raft;

use seaworthy::node::Implementation;

/// Returns the correct node, and one with the bug of figure 8.
pub(crate) fn implementations() -> [Implementation; 2] {
    [implementation("small", "1.0", false), implementation("small-with-bug", "1.0", true)]
}

pub(crate) fn implementation(name: &str, version: &str, commits_earlier_terms: bool) -> Implementation {
    adapter::implementation(name, version, raft::Options { commits_earlier_terms })
}
