//! Runs a Raft that is a whole program, with its own threads, timers and storage.
//!
//! An engine runs the program ([`Module`]); this module gives it a network, a disk and a state machine, and
//! passes what it does to [`seaworthy_checker::inference`], which infers its records.
//!
//! | file | job |
//! |---|---|
//! | `value.rs`, `frames.rs` | the protocol; `go/sim` is its other end |
//! | `description.rs`, `connect.rs`, `methods.rs`, `envelopes.rs` | what a program declares, and what is recognised |
//! | `process/`, `requests.rs` | turn events into frames, and frames into effects |
//! | `calls.rs`, `journal.rs` | calls between nodes, and storage |
//! | `machine.rs`, `states.rs` | the state machine with its clients, and the states of its own |
//! | `files/`, `sockets/` | the system calls for its files and its TCP |
//! | `server/` | a whole server, which only its own clients see, and those clients |
//! | `clocks.rs` | its wall clock, and the time that its initialisers see |

mod calls;
mod clocks;
mod connect;
mod description;
mod envelopes;
mod files;
mod frames;
mod journal;
mod kind;
mod machine;
mod methods;
mod process;
mod requests;
mod server;
mod sockets;
mod states;
#[cfg(test)]
mod tests;
mod value;

pub use calls::Packet;
pub use connect::{ConnectError, implementation};
pub use description::DescriptionError;
pub use kind::ProgramConfig;
pub(crate) use kind::ProgramKind;
pub use methods::is_answer_field;
pub use process::ProgramProcess;
#[cfg(doc)]
use seaworthy_program::Module;
pub(crate) use server::{ConnectedServer, Job, Knowledge, Reply, Served, Standing};
pub use server::{Launch, Launcher, Placement, Server, Task, server_implementation};
pub use sockets::Segment;

use seaworthy_checker::inference::cluster::ClusterInference;
use seaworthy_checker::violation::Violation;
use seaworthy_program::{DeathKind, PlannedStall, Stalls};
use sim_core::ProcessId;
use std::collections::BTreeMap;

/// Returns whether a program has run until it reached its limit of time or memory, which takes long.
#[must_use]
pub fn has_run_away(violation: &Violation) -> bool {
    matches!(violation.death_kind(), Some(DeathKind::Hang | DeathKind::OutOfMemory))
}

/// What outlasts the crashes of the programs in a run, besides their disks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notebook {
    inference: ClusterInference,
    /// The first node that needed more than the simulator offers, with what it needed and where.
    pub(crate) unsupported: Option<(ProcessId, String)>,
    pub(crate) servers: Knowledge,
    stalls: Vec<Stalls>,
    clocks: clocks::Clocks,
    first_states: states::FirstStates,
    /// The keys of `sim.Wrote`, which are on no disk.
    reported_keys: BTreeMap<ProcessId, journal::Pairs>,
    installs: BTreeMap<ProcessId, Installs>,
    file_operations: BTreeMap<ProcessId, files::Operations>,
}

/// The snapshots that a node has restored since it last appended an entry.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Installs {
    /// The index of the last one.
    pub(crate) index: u64,
    /// How often it has restored that one.
    pub(crate) count: u32,
    /// Whether its log had another entry at the index of one of them.
    pub(crate) had_conflict: bool,
}

impl Notebook {
    fn count_install(&mut self, node: ProcessId, index: u64, has_conflict: bool) {
        let last = self.installs.entry(node).or_default();
        let count = if last.index == index { last.count + 1 } else { 1 };
        *last = Installs { index, count, had_conflict: last.had_conflict || has_conflict };
    }

    /// Counts the snapshots of every node from 0 again.
    pub(crate) fn forget_installs(&mut self) {
        for installs in self.installs.values_mut() {
            installs.count = 0;
        }
    }

    pub(crate) fn installs(&self) -> impl Iterator<Item = (ProcessId, Installs)> {
        self.installs.iter().map(|(node, installs)| (*node, *installs))
    }

    /// Returns the stalls that are still to come on a node.
    pub(crate) fn stalls(&mut self, node: ProcessId) -> &mut Stalls {
        if self.stalls.len() <= node.index() {
            self.stalls.resize_with(node.index() + 1, Stalls::default);
        }
        &mut self.stalls[node.index()]
    }

    /// Returns whether the program may encode its commands, so that its calls say nothing about its logs.
    pub(crate) const fn has_opaque_entries(&self) -> bool {
        self.inference.has_opaque_entries()
    }

    /// Returns the planned stalls that no thread has reached, each with the number of its node.
    pub(crate) fn missed_stalls(&self) -> impl Iterator<Item = (usize, &PlannedStall)> {
        let nodes = self.stalls.iter().enumerate();
        nodes.flat_map(|(node, stalls)| stalls.missed().map(move |stall| (node, stall)))
    }
}
