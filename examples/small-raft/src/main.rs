//! Seaworthy's command line with a small Raft in every node.

mod raft;

fn main() -> std::process::ExitCode {
    seaworthy::main(raft::implementations())
}
