//! Seaworthy's command line with the Raft and the adapter that `seaworthy init --adapter tokio` writes.

#[path = "../../../templates/tokio/adapter.rs"]
mod adapter;
#[path = "../../../templates/tokio/raft.rs"]
mod raft;
mod shapes;
mod unseeded;

fn main() -> std::process::ExitCode {
    let node =
        |name, votes_for_any_log| adapter::implementation(name, "1.0", raft::Options { votes_for_any_log });
    let nodes = [node("small-tokio", false), node("small-tokio-with-bug", true), unseeded::implementation()];
    seaworthy::main(nodes.into_iter().chain(shapes::implementations()))
}
