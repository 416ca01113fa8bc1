//! The workload of a server, with one module for each data model.
//!
//! A model draws its calls, keeps what the clients know about its data, and makes its final reads. Its
//! decisions are functions of a [`Turn`](turn::Turn) or of that knowledge, so their tests need no simulation.
//!
//! | module | operations |
//! |---|---|
//! | `keys/` | `Put`, `Get`, `CompareAndSwap`, `Delete`; ranges, transactions and permissions |
//! | `logs/` | `Append`, `Publish`, `Read` |
//! | `queues/` | `Enqueue`, `Dequeue`, `Acknowledge` |
//! | `leases/` | `Lease`, `Renew`, `Revoke` |
//! | `watches/` | `Watch`, `WatchFrom` |
//! | `own_commands.rs` | `Execute`, `Query` |
//!
//! The other modules serve all models:
//!
//! | module | job |
//! |---|---|
//! | `dispatch.rs` | passes each job and each kind of call to its model |
//! | `offer.rs` | checks that the operations of a client fit together, and adapts a workload to them |
//! | `turn.rs`, `large_values.rs` | the draws of one call; the values that records show in a short form |
//! | `probes.rs`, `catch_up.rs` | the admin client's own writes, and the waits until nodes show them |
//! | `final_reads.rs` | the order of the final reads |
//! | `demands.rs` | each kind of call again, through each node of the healed cluster |

mod catch_up;
mod demands;
mod dispatch;
mod final_reads;
#[cfg(test)]
mod fixtures;
mod keys;
pub(crate) mod large_values;
mod leases;
mod logs;
mod offer;
mod own_commands;
mod probes;
mod queues;
#[cfg(test)]
mod tests;
mod turn;
mod watches;

pub(crate) use dispatch::{CHECKED_READS, Memory, is_reserved, record_of_job, record_of_reply};
pub(crate) use final_reads::Reading;
pub(crate) use keys::Key;
pub(crate) use keys::permissions::users;
pub(crate) use offer::{
    OperationsError, check_operations, declarations, not_offered, offered_work, offered_workload,
};
pub(crate) use queues::{immediate_reply, needs_its_node};
pub(crate) use turn::{Draw, with_turn};
pub(crate) use watches::{Owner, Watches};

use crate::admin_client::AdminClient;
use crate::task::{CallKind, Job, bytes};
use keys::KnownKeys;
use leases::KnownLeases;
use logs::KnownLog;
use own_commands::Queries;
use queues::Backlog;
use seaworthy_node::ServerOffer;
use seaworthy_record::record::Bytes;
use seaworthy_record::violation::Facts;
use seaworthy_runner::Cluster;
use seaworthy_runner::adapter::program::{Fx, Notebook, page};
use sim_core::ProcessId;
use sim_core::small_map::SmallSet;
use watches::Watchers;

/// The prefix of each value that the admin client writes.
const PROBE_PREFIX: &str = "probe.";

/// The attempts that wait for one probe, before the admin client writes another.
const ATTEMPTS_PER_PROBE: u32 = 8;

const BEHIND: &str = "its reads do not show the last write";

/// Where a server keeps the plain writes of its clients. Leases and watches come on top of that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Store {
    Keys,
    Log,
    Queue,
    /// The server has only commands of its own.
    Nothing,
}

impl Store {
    fn of(offer: &ServerOffer) -> Self {
        if offer.is_log() {
            Self::Log
        } else if offer.is_queue() {
            Self::Queue
        } else if offer.stores_values() {
            Self::Keys
        } else {
            Self::Nothing
        }
    }
}

/// What the clients of a run, including the admin client, know about its data. It is an extension of the run
/// state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Knowledge {
    keys: KnownKeys,
    log: KnownLog,
    queue: Backlog,
    leases: KnownLeases,
    watchers: Watchers,
    queries: Queries,

    /// The kinds of call whose last one has failed.
    failing: SmallSet<CallKind>,
    /// The highest position or revision that a client has seen.
    highest_position: u64,
    /// The number of writes that the admin client has tried.
    probes: u64,
    /// The number of bytes in the large values so far.
    large_bytes: u64,
}

impl Knowledge {
    fn note_position(&mut self, position: u64) {
        self.highest_position = self.highest_position.max(position);
    }

    /// Returns a value for the admin client that no call has written yet.
    fn new_value(&mut self) -> Bytes {
        self.probes += 1;
        bytes(&format!("{PROBE_PREFIX}{};", self.probes))
    }
}

pub(crate) fn knowledge<'a>(fx: Fx<'a, '_>) -> &'a mut Knowledge {
    page(fx)
}

/// Returns the knowledge of a run, if it has any yet.
pub(crate) fn knowledge_in<'a>(sim: &'a Cluster<'_>) -> Option<&'a Knowledge> {
    sim.notebook::<Notebook>()?.page()
}

impl AdminClient<'_, '_> {
    fn knowledge(&mut self) -> &mut Knowledge {
        self.driver.sim.notebook_mut::<Notebook>().page_mut()
    }
}

/// An acknowledged write by the admin client, or else its ping.
pub(crate) struct Probe {
    value: Bytes,
    /// A read that finds the value, once a node has it. A dequeue may find any other message.
    pub(crate) read: Job,
}

/// Returns whether the admin client writes another probe before the attempt with this number.
const fn needs_new_probe(attempt: u32) -> bool {
    attempt.is_multiple_of(ATTEMPTS_PER_PROBE)
}

/// A kind of call that the admin client asks for until it is served.
pub(crate) struct Demand {
    kind: CallKind,
    key: Key,
    attempts: u64,
    /// The revision or position of a recent write, for a kind that needs one.
    position: Option<u64>,
}

impl Demand {
    pub(crate) const fn new(kind: CallKind, key: Key) -> Self {
        Self { kind, key, attempts: 0, position: None }
    }
}

/// What a cluster has not done in time.
pub(crate) struct BrokenPromise {
    pub(crate) node: Option<ProcessId>,
    pub(crate) facts: Facts,
    /// The last error of the client.
    pub(crate) error: String,
}
