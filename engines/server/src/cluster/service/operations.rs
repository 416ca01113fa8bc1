//! Makes each kind of read and write again that the cluster has served before.
//!
//! - Some node must serve each kind, and each key of the run must take a put.
//! - No healthy node may let all calls of a kind time out. It may answer them with an error.
//! - A node that has served before gets a warning for such errors, unless only leaders seem to serve them.
//!
//! A call rests on nothing from before the healing: a revision may be compacted by now, and a lease may have
//! expired. These writes replace the values of the run, so they come after those have been read back.

use super::{PROBE_KEY, PROBE_KEY_NAME, on_key};
use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::served::CallKind;
use crate::tallies::last_error;
use crate::task::{Job, Served, bytes};
use crate::workload::{BrokenPromise, leases, logs, queues, watches};
use core::ops::ControlFlow::{Break, Continue};
use seaworthy_checker::record::{Action, Bytes, LeaseAction, ReadKind, Transaction};
use seaworthy_checker::violation::Facts;
use seaworthy_kv::ServerWork;
use seaworthy_node::ClientOperation;
use seaworthy_runner::{Caveat, WarningKind};
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};

/// The number of errors after which a node gets a warning. The pauses between them add up to about three
/// seconds.
const ERRORS_MAX: u32 = 12;

/// The number of a key, and its name if a scenario has given it one.
pub(super) type Key = (u64, Option<Box<str>>);

/// A kind of call that the admin client asks for until it is served.
pub(super) struct Demand {
    kind: CallKind,
    key: Key,
    attempts: u64,
    /// The revision or position of a recent write, for a kind that needs one.
    position: Option<u64>,
}

impl Demand {
    pub(super) const fn new(kind: CallKind, key: Key) -> Self {
        Self { kind, key, attempts: 0, position: None }
    }

    fn on_key(&self, action: Action, read: ReadKind) -> Job {
        on_key(self.key.0, self.key.1.clone(), action, read)
    }

    /// Returns the name of its key, if its calls use one.
    fn key_name(&self, has_keys: bool) -> Option<String> {
        use CallKind::{CompareAndSwap, Delete, Read, Write};
        if !has_keys || !matches!(self.kind, Write | Read | CompareAndSwap | Delete) {
            return None;
        }

        let (number, name) = &self.key;
        Some(name.as_deref().map_or_else(|| format!("k{number}"), |name| bytes(name).quoted()))
    }
}

/// The operations for which one node gives only errors.
#[derive(Default)]
struct Errors {
    operations: SmallSet<String>,
    last: String,
}

impl AdminClient<'_, '_> {
    /// Tries the further operations of the workload before the faults. Otherwise one that an early fault
    /// breaks could not be told from one that the server lacks.
    pub(in crate::cluster) fn try_further_operations(&mut self) -> Result<(), Outage> {
        if self.server.offer.is_queue() {
            return queues::remove_probes(self);
        }

        let work = self.work();
        let on_leases = |operation| if self.server.offer.offers(operation) { work.lease } else { 0 };
        let weights = [
            (CallKind::Range, work.range),
            (CallKind::RangeAt, work.range_at),
            (CallKind::WatchFrom, work.watches),
            (CallKind::ReadingTransaction, work.transaction),
            (CallKind::WritingTransaction, work.transaction),
            (CallKind::Lease, work.lease),
            (CallKind::Renew, on_leases(ClientOperation::Renew)),
            (CallKind::Revoke, on_leases(ClientOperation::Revoke)),
            (CallKind::Permit, work.permission),
            (CallKind::Access, work.permission),
        ];

        for (kind, _) in weights.into_iter().filter(|(_, weight)| *weight > 0) {
            drop(self.try_demand(&mut Demand::new(kind, probe_key()), self.candidates[0])?);
        }
        Ok(())
    }

    fn work(&self) -> ServerWork {
        let workload = self.driver.scenario.workload.as_ref();
        workload.map(|workload| self.server.offered(workload.server)).unwrap_or_default()
    }

    /// Returns the first kind of call that the cluster no longer serves, or that hangs at a node.
    pub(super) fn await_operations(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        let keys = self.used_keys();
        let mut errors = SmallMap::new();
        for kind in clients(self.driver).served.kinds() {
            let broken = match kind {
                CallKind::Execute => self.repeat_command()?,
                CallKind::Write => self.await_kind(kind, &keys, &mut errors)?,
                _ => self.await_kind(kind, &keys[..1], &mut errors)?,
            };
            if broken.is_some() {
                return Ok(broken);
            }
        }

        for (node, Errors { operations, last }) in errors {
            let operations = Vec::from_iter(operations).join(", ");
            let what = format!("node {node} has served before, but after healing it gives only errors");
            let detail = format!(" for {operations}{}", last_error(&last));
            self.driver.warn(Caveat::of_server(WarningKind::RefusingNode, node, what).with_detail(&detail));
        }
        Ok(None)
    }

    /// Returns the keys of the workload, and the others that have taken a put: a server may reject a name
    /// that a scenario has chosen. A run without any uses the admin client's key.
    fn used_keys(&mut self) -> Vec<Key> {
        let known = clients(self.driver);
        let mut keys = Vec::from_iter(known.keys.clone());
        keys.retain(|(number, name)| name.is_none() || known.served.written_keys.contains(number));
        if keys.is_empty() {
            keys.push(probe_key());
        }
        keys
    }

    fn await_kind(
        &mut self,
        kind: CallKind,
        keys: &[Key],
        errors: &mut SmallMap<ProcessId, Errors>,
    ) -> Result<Option<BrokenPromise>, Outage> {
        let mut demand = Demand::new(kind, probe_key());
        for key in keys {
            demand.key.clone_from(key);
            if let Some(broken) = self.await_any_node(&mut demand)? {
                return Ok(Some(broken));
            }
        }
        self.await_other_nodes(&mut demand, errors)
    }

    /// Gives the last command of a test to each node. None may hang, but all may answer with an error,
    /// because a command such as `create` need not succeed twice.
    fn repeat_command(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        let mut demand = Demand::new(CallKind::Execute, probe_key());
        let mut errors = Vec::new();
        for node in self.nodes.clone() {
            match self.await_answer(&mut demand, node, 1) {
                Ok(answer) => errors.extend(answer.error()),
                Err(outage) => return self.hang(outage).map(Some),
            }
        }

        if errors.len() == self.nodes.len()
            && let Some(error) = errors.last()
        {
            let what = "after healing, no node served the last command again";
            let caveat = Caveat::of_server(WarningKind::UnservedOperation, None, what);
            self.driver.warn(caveat.with_detail(&last_error(error)));
        }
        Ok(None)
    }

    /// Returns the broken of a node that has not answered in time. Any other outage stays an error.
    fn hang(&self, outage: Outage) -> Result<BrokenPromise, Outage> {
        let Outage::Unserved { node: node @ Some(_), error } = outage else { return Err(outage) };
        let operation = self.last_operation.clone().unwrap_or_default();
        Ok(BrokenPromise { node, facts: Facts::OperationHangs { operation, within: self.wait_limit }, error })
    }

    fn await_any_node(&mut self, demand: &mut Demand) -> Result<Option<BrokenPromise>, Outage> {
        let served = self.retry_on_any(|admin, node| admin.try_demand(demand, node));
        let Err(Outage::Unserved { error, .. }) = served else { return served.map(|()| None) };

        let facts = Facts::OperationFails {
            operation: self.last_operation.clone().unwrap_or_default(),
            key: demand.key_name(self.server.offer.offers(ClientOperation::Put)),
            within: self.wait_limit,
            error: error.clone(),
        };
        Ok(Some(BrokenPromise { node: None, facts, error }))
    }

    /// Asks each node besides the one that has just served.
    fn await_other_nodes(
        &mut self,
        demand: &mut Demand,
        errors: &mut SmallMap<ProcessId, Errors>,
    ) -> Result<Option<BrokenPromise>, Outage> {
        let first = self.candidates[0];
        let mut refusing = Vec::new();
        for node in self.nodes.clone().into_iter().filter(|node| *node != first) {
            match self.await_answer(demand, node, 1) {
                Ok(Attempt::Failed(_)) => refusing.push(node),
                Ok(Attempt::Served(())) => {}
                Err(outage) => return self.hang(outage).map(Some),
            }
        }

        // Only the answers of all nodes show whether followers serve.
        for node in refusing.iter().copied() {
            if !self.is_suspicious_refusal(node, demand.kind, &refusing) {
                continue;
            }

            // Further attempts are worth their time only if they could spare the node its warning.
            let errors_max = if errors.contains_key(&node) { 1 } else { ERRORS_MAX };
            match self.await_answer(demand, node, errors_max) {
                Ok(Attempt::Failed(error)) => {
                    let of_node = errors.get_or_default(node);
                    of_node.operations.extend(self.last_operation.clone());
                    of_node.last = error;
                }
                Ok(Attempt::Served(())) => {}
                Err(outage) => return self.hang(outage).map(Some),
            }
        }
        Ok(None)
    }

    /// Asks a node until it serves, or has answered with `errors_max` errors. It is an outage only if every
    /// call times out.
    pub(super) fn await_answer(
        &mut self,
        demand: &mut Demand,
        node: ProcessId,
        errors_max: u32,
    ) -> Result<Attempt<()>, Outage> {
        let mut errors = 0;
        let answered = self.repeat(Some(node), &mut |admin| {
            let Attempt::Failed(error) = admin.try_demand(demand, node)? else {
                return Ok(Break(Attempt::Served(())));
            };
            errors += u32::from(!admin.has_hung);
            Ok(if errors < errors_max { Continue(error) } else { Break(Attempt::Failed(error)) })
        });

        match answered {
            Err(Outage::Unserved { node: Some(_), error }) if errors > 0 => Ok(Attempt::Failed(error)),
            answered => answered,
        }
    }

    /// Makes the calls of one attempt at a node, and stops at the first that fails.
    pub(super) fn try_demand(&mut self, demand: &mut Demand, node: ProcessId) -> Result<Attempt<()>, Outage> {
        demand.attempts += 1;
        let mut previous = Served::default();
        for mut job in self.jobs(demand)? {
            leases::complete(&mut job, &previous);
            match self.attempt(job, node)? {
                Attempt::Served(served) => previous = served,
                Attempt::Failed(error) => return Ok(Attempt::Failed(error)),
            }
        }
        Ok(Attempt::Served(()))
    }

    fn jobs(&mut self, demand: &mut Demand) -> Result<Vec<Job>, Outage> {
        let server = self.server;
        let is_log = server.offer.is_log();
        let value = self.knowledge().new_value();
        let put = demand.on_key(Action::Put(value.clone()), ReadKind::Log);

        Ok(match demand.kind {
            CallKind::Write if self.server.offer.is_queue() => vec![queues::write(value)],
            CallKind::Read if self.server.offer.is_queue() => vec![queues::FINAL_DEQUEUE],
            CallKind::Write if is_log => vec![logs::write(value, &self.server.offer)],
            CallKind::Write => vec![put],
            CallKind::Read if is_log => vec![self.knowledge().log.read_of_last_entry()],
            CallKind::Read => vec![demand.on_key(Action::Get, self.read_kind())],

            // A server may refuse to swap another value, or to delete a missing key.
            CallKind::CompareAndSwap => {
                vec![
                    put,
                    demand.on_key(Action::Cas(Some(value), self.knowledge().new_value()), ReadKind::Log),
                ]
            }
            CallKind::Delete => vec![put, demand.on_key(Action::Delete, ReadKind::Log)],

            CallKind::Range => self.ranges(None),
            CallKind::RangeAt => match self.recent_position(demand)? {
                None => Vec::new(),
                revision => self.ranges(revision),
            },
            CallKind::WatchFrom => watches::demand(self.recent_position(demand)?),
            CallKind::ReadingTransaction => vec![Job::Transact(Job::read_of_transaction_keys())],
            CallKind::WritingTransaction => transactions(&value, &self.knowledge().new_value()),

            CallKind::Lease => self.knowledge().leases.demand(value, None, server),
            CallKind::Renew => self.knowledge().leases.demand(value, Some(LeaseAction::Renew), server),
            CallKind::Revoke => self.knowledge().leases.demand(value, Some(LeaseAction::Revoke), server),
            CallKind::Permit => {
                let actions = [Action::Put(bytes(Job::ALLOWED)), Action::Delete];
                actions.map(|action| Job::on_permission(0, action)).into()
            }
            CallKind::Access => vec![Job::on_permission(0, Action::Get)],

            // Only the test knows which commands and queries its server has.
            CallKind::Execute | CallKind::Query => {
                Vec::from_iter(clients(self.driver).served.last_job(demand.kind))
            }
        })
    }

    /// Returns a range over the keys of the workload, and one over those of its transactions if it has any.
    fn ranges(&self, revision: Option<u64>) -> Vec<Job> {
        let prefixes: &[&str] = if self.work().transaction > 0 { &["k", "t"] } else { &["k"] };
        prefixes.iter().map(|prefix| Job::Range { prefix: bytes(prefix), revision }).collect()
    }

    /// Returns the revision or position of a recent write, unless the client reports none. It is replaced
    /// less and less often: a node that lags needs time to reach it, but the server may also compact it.
    fn recent_position(&mut self, demand: &mut Demand) -> Result<Option<u64>, Outage> {
        if demand.attempts.is_power_of_two() {
            let before = self.knowledge().highest_position;
            let probe = self.write()?;
            // Some clients report a revision only when they read.
            if self.knowledge().highest_position == before {
                drop(self.attempt(probe.read, self.candidates[0])?);
            }

            let highest = self.knowledge().highest_position;
            demand.position = (highest > before).then_some(highest);
        }
        Ok(demand.position)
    }
}

pub(super) fn probe_key() -> Key {
    (PROBE_KEY, Some(PROBE_KEY_NAME.into()))
}

/// Returns a transaction that writes `first` to all keys, and one that replaces this value with `second`.
fn transactions(first: &Bytes, second: &Bytes) -> Vec<Job> {
    let read = Job::read_of_transaction_keys();
    let writes = |value: &Bytes| read.reads.iter().map(|key| (key.clone(), value.clone())).collect();
    let expected = vec![(read.reads[0].clone(), Some(first.clone()))];
    vec![
        Job::Transact(Transaction { writes: writes(first), ..read.clone() }),
        Job::Transact(Transaction { writes: writes(second), expected, ..read.clone() }),
    ]
}
