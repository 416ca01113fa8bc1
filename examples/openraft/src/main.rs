//! Seaworthy's command line with openraft in every node. `README.md` explains how the parts fit.

mod binding;
mod message;
mod network;
mod node;
mod requests;
mod server;
mod settings;
mod types;

use node::OpenRaft;
use seaworthy::node::Implementation;
use settings::{Settings, declaration};

fn implementations() -> [Implementation; 3] {
    [
        ("openraft", Settings { ticks: false, restores_leader: false }),
        ("openraft-ticks", Settings { ticks: true, restores_leader: false }),
        ("openraft-restore", Settings { ticks: false, restores_leader: true }),
    ]
    .map(|(name, settings)| Implementation::new::<OpenRaft>(declaration(name), settings))
}

fn main() -> std::process::ExitCode {
    seaworthy::main(implementations())
}
