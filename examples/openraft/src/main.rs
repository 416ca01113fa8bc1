//! Seaworthy's command line with openraft in every node. `README.md` explains how the parts fit.

mod binding;
mod choices;
mod message;
mod network;
mod node;
mod server;
mod settings;
mod types;

use node::{OPERATIONS, OpenRaft};
use seaworthy::node::Implementation;
use settings::{Settings, declaration};

fn implementations() -> [Implementation; 4] {
    let usual = Settings { ticks: false, restores_leader: false, is_guarded: true };
    [
        ("openraft", usual),
        ("openraft-ticks", Settings { ticks: true, ..usual }),
        ("openraft-unguarded", Settings { is_guarded: false, ..usual }),
        ("openraft-restore", Settings { restores_leader: true, is_guarded: false, ..usual }),
    ]
    .map(|(name, settings)| {
        Implementation::new::<OpenRaft>(declaration(name).with_operations(OPERATIONS), settings)
    })
}

fn main() -> std::process::ExitCode {
    seaworthy::main(implementations())
}
