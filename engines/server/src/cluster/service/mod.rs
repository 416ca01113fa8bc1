//! Checks through the admin client that healthy servers serve.
//!
//! It only makes calls. The oracles find what is lost or different in their records.
//!
//! | module | asks |
//! |---|---|
//! | `healed.rs` | for all that a healed cluster must do, in order, and whether it has settled |
//! | `each_node.rs` | for one write and one read, of a cluster that may lack some voters and of each node |
//! | `failed_disks.rs` | the nodes whose disks have failed, before they are restarted |
//! | `read_back.rs` | for all that clients have written, and for the state of each replica |
//! | `catch_up.rs` | until reads that may lag show the latest writes |
//! | `refusals.rs` | whether a node has refused calls that it should serve |
//! | `operations.rs` | for each kind of read and write again, through each node |
//! | `promises.rs` | whether watches report and leases expire |

mod catch_up;
mod each_node;
mod failed_disks;
mod healed;
mod operations;
mod promises;
mod read_back;
mod refusals;

pub(super) use each_node::NodeService;

use crate::admin_client::tasks::{ask_last, clients, state};
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::task::{Job, Reply};
use crate::workload::{BEHIND, Probe, logs, queues};
use seaworthy_checker::record::{Action, Bytes, Call, ReadKind};
use sim_core::ProcessId;

/// The key that the admin client writes, and its name. No scenario can name it.
const PROBE_KEY: u64 = Call::PROBE_KEY;

const PROBE_KEY_NAME: &str = "Probe";

impl AdminClient<'_, '_> {
    /// Waits until the cluster is set up and takes a write.
    pub(crate) fn await_write(&mut self) -> Result<Probe, Outage> {
        if !clients(self.driver).is_set_up {
            self.set_up()?;
        }
        clients(self.driver).is_set_up = true;

        let probe = self.write()?;
        state(self.driver).false_start = None;
        Ok(probe)
    }

    /// Waits until every node answers.
    pub(crate) fn await_nodes(&mut self, probe: &Probe) -> Result<(), Outage> {
        for node in self.nodes.clone() {
            self.retry(Some(node), |admin| admin.ping(node, probe))?;
        }
        for node in self.inner_nodes.clone() {
            self.retry(Some(node), |admin| admin.ping_inner_node(node))?;
        }
        Ok(())
    }

    /// Returns how a get is checked if its node has not shown that it is up to date.
    pub(crate) const fn read_kind(&self) -> ReadKind {
        if self.server.has_stale_reads { ReadKind::Local } else { ReadKind::Log }
    }

    pub(crate) fn write(&mut self) -> Result<Probe, Outage> {
        if !self.server.offer.stores_values() {
            self.retry_on_any(|admin, node| admin.attempt(Job::Ping, node))?;
            return Ok(Probe { value: Bytes::default(), read: Job::Ping });
        }

        let next = self.knowledge().log.next_position();
        let (value, position) = self.write_new_value()?;
        let read = match position {
            _ if self.server.offer.is_queue() => queues::DEQUEUE,
            _ if !self.server.offer.is_log() => on_probe_key(Action::Get, self.read_kind()),
            Some(position) => logs::read(position),
            None => return logs::locate(self, value, next),
        };
        Ok(Probe { value, read })
    }

    /// Returns the value that the cluster has acknowledged, and its position if the client reports one.
    pub(crate) fn write_new_value(&mut self) -> Result<(Bytes, Option<u64>), Outage> {
        self.retry_on_any(|admin, node| {
            let value = admin.knowledge().new_value();
            let write = if admin.server.offer.is_log() {
                logs::write(value.clone(), &admin.server.offer)
            } else if admin.server.offer.is_queue() {
                queues::write(value.clone())
            } else {
                on_probe_key(Action::Put(value.clone()), ReadKind::Log)
            };
            Ok(admin.attempt(write, node)?.map(|served| (value, served.position)))
        })
    }

    /// Sees whether a node answers. One that leaves reads to the leader must answer what else it is asked.
    pub(crate) fn ping(&mut self, node: ProcessId, probe: &Probe) -> Result<Attempt<()>, Outage> {
        // A dequeue could take a message that a step expects.
        let job = if self.server.offer.is_queue() {
            queues::write(self.knowledge().new_value())
        } else {
            probe.read.clone()
        };
        Ok(match self.ask(job, node)? {
            // A node may answer such a read before it has joined the cluster.
            Reply::Served(served) if self.server.has_stale_reads && served.value().is_none() => {
                Attempt::Failed(BEHIND.into())
            }
            Reply::Served(_) => Attempt::Served(()),
            Reply::NoEffect(error) => self.ping_without_read(node, error)?,
            Reply::Unconnected(error) | Reply::Unknown(error) => Attempt::Failed(error),
        })
    }

    /// Writes through another node if one takes writes. A node may remember a write that it has passed on,
    /// and show it before it has the earlier ones.
    pub(crate) fn write_elsewhere(&mut self, node: ProcessId) -> Result<Probe, Outage> {
        ask_last(&mut self.candidates, &|other| other == node);
        self.write()
    }
}

fn on_probe_key(action: Action, read: ReadKind) -> Job {
    on_key(PROBE_KEY, Some(PROBE_KEY_NAME.into()), action, read)
}

const fn on_key(key: u64, key_name: Option<Box<str>>, action: Action, read: ReadKind) -> Job {
    Job::Key(Call { client: 0, number: 0, key, key_name, action, read })
}
