//! Seaworthy's command line with openraft in every node. `README.md` explains how the parts fit.

mod binding;
mod log_store;
mod message;
mod network;
mod node;
mod requests;
mod server;
mod settings;
mod state_machine;
mod timers;
mod types;

fn main() -> std::process::ExitCode {
    seaworthy::main(settings::implementations())
}
