//! Seaworthy's command line with your Raft in every node. Begin with `cargo run --release -- check-node`.

mod adapter;
mod raft;

fn main() -> std::process::ExitCode {
    seaworthy::main([adapter::implementation("my-raft", "0.1", raft::Options::default())])
}
