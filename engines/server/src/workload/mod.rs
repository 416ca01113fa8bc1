//! The workload of a server, with one module for each data model.

pub(crate) mod leases;
pub(crate) mod logs;
pub(crate) mod queues;
pub(crate) mod turn;
pub(crate) mod watches;

use crate::admin_client::AdminClient;
use crate::task::{Job, bytes};
use leases::KnownLeases;
use logs::KnownLog;
use queues::Backlog;
use seaworthy_checker::record::Bytes;
use seaworthy_checker::violation::Facts;
use seaworthy_runner::adapter::program::{Fx, Notebook, page};
use sim_core::ProcessId;
use watches::Watchers;

/// The prefix of each value that the admin client writes.
pub(crate) const PROBE_PREFIX: &str = "probe.";

/// The attempts that wait for one probe, before the admin client writes another.
pub(crate) const ATTEMPTS_PER_PROBE: u32 = 8;

pub(crate) const BEHIND: &str = "its reads do not show the last write";

/// What the clients of a run, including the admin client, know about its data. It is an extension of the run
/// state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Knowledge {
    pub(crate) log: KnownLog,
    pub(crate) queue: Backlog,
    pub(crate) leases: KnownLeases,
    pub(crate) watchers: Watchers,

    /// The highest position or revision that a client has seen.
    pub(crate) highest_position: u64,
    /// The number of writes that the admin client has tried.
    pub(crate) probes: u64,
}

impl Knowledge {
    pub(crate) fn note_position(&mut self, position: u64) {
        self.highest_position = self.highest_position.max(position);
    }

    /// Returns a value for the admin client that no call has written yet.
    pub(crate) fn new_value(&mut self) -> Bytes {
        self.probes += 1;
        bytes(&format!("{PROBE_PREFIX}{};", self.probes))
    }
}

pub(crate) fn knowledge<'a>(fx: Fx<'a, '_>) -> &'a mut Knowledge {
    page(fx)
}

impl AdminClient<'_, '_> {
    pub(crate) fn knowledge(&mut self) -> &mut Knowledge {
        self.driver.sim.notebook_mut::<Notebook>().page_mut()
    }
}

/// An acknowledged write by the admin client, or else its ping.
pub(crate) struct Probe {
    pub(crate) value: Bytes,
    /// A read that finds the value, once a node has it. A dequeue may find any other message.
    pub(crate) read: Job,
}

/// What a cluster has not done in time.
pub(crate) struct BrokenPromise {
    pub(crate) node: Option<ProcessId>,
    pub(crate) facts: Facts,
    /// The last error of the client.
    pub(crate) error: String,
}
