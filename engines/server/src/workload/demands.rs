//! Makes each kind of read and write again that the run has tried.
//!
//! - Some node must serve each kind, even one that has never succeeded. Each key of the run must take a put.
//! - No healthy node may let all calls of a kind time out.
//! - A node must not answer them only with errors if it has served that kind, and followers serve it.
//!
//! The brief check repeats the plain write and read. Of the other kinds and keys, it takes only those whose
//! last call has failed.
//!
//! A call rests on nothing from before the healing: a revision may be compacted by now, and a lease may have
//! expired. These writes replace the values of the run, so they come after those have been read back.

use super::dispatch::further_kinds;
use super::keys::Key;
use super::offer::offered_work;
use super::{BrokenPromise, Demand, Store, leases, own_commands, queues};
use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::tallies::last_error;
use crate::task::{CallKind, Job, Served};
use core::ops::ControlFlow::{Break, Continue};
use seaworthy_kv::ServerWork;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::violation::Facts;
use seaworthy_runner::internals::Halt;
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};

/// The number of errors after which a node that need not serve gets a warning. The pauses between them add up
/// to about three seconds.
const ERRORS_MAX: u32 = 12;

/// The operations for which one node gives only errors.
#[derive(Default)]
struct Errors {
    operations: SmallSet<String>,
    last: String,
}

impl AdminClient<'_, '_> {
    /// Tries the further operations of the workload before the faults, so that a bare quorum must serve them
    /// too.
    pub(crate) fn try_further_operations(&mut self) -> Result<(), Outage> {
        if self.server.offer.is_queue() {
            return queues::remove_probes(self);
        }

        for kind in further_kinds(self.work(), &self.server.offer) {
            drop(self.try_demand(&mut Demand::new(kind, Key::probe()), self.candidates[0])?);
        }
        Ok(())
    }

    fn work(&self) -> ServerWork {
        let workload = self.driver.scenario.workload.as_ref();
        workload.map(|workload| offered_work(workload.server, &self.server.offer)).unwrap_or_default()
    }

    /// Returns the first kind of call that the cluster no longer serves, or that hangs at a node.
    pub(crate) fn await_operations(&mut self) -> Result<Option<BrokenPromise>, Outage> {
        let mut keys = self.knowledge().keys.writable();
        let mut kinds = self.tried_kinds();
        self.knowledge().leases.note_settled();
        if self.is_brief() {
            keys = self.knowledge().keys.few_writable();
            kinds.retain(|kind| self.is_in_brief_check(*kind));
        }

        let mut errors = SmallMap::new();
        for kind in kinds {
            let broken = match kind {
                CallKind::Execute => match own_commands::await_each_node(self) {
                    Ok(()) => None,
                    Err(outage) => Some(self.hang(outage)?),
                },
                // A server may have locked a single key. One key is enough for the other kinds.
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
            self.driver
                .warn(RunWarning::of_server(WarningKind::RefusingNode, node, what).with_detail(&detail));
        }
        Ok(None)
    }

    /// Returns the kinds of call that have succeeded, that have failed, or that the workload asks for.
    fn tried_kinds(&mut self) -> Vec<CallKind> {
        let mut kinds = SmallSet::from_iter(further_kinds(self.work(), &self.server.offer));
        // Only the test knows whether its own commands and queries should succeed.
        let is_ours = |kind: &CallKind| !matches!(kind, CallKind::Execute | CallKind::Query);
        kinds.extend(self.knowledge().failing.iter().copied().filter(is_ours));
        kinds.extend(clients(self.driver).served.kinds());
        Vec::from_iter(kinds)
    }

    /// Returns whether the brief check repeats a kind of call. Each node must answer a write and a read.
    fn is_in_brief_check(&mut self, kind: CallKind) -> bool {
        let has_served_read = |node| self.reads.get(node).is_some_and(|reads| reads.has_served);
        match kind {
            CallKind::Write | CallKind::Execute | CallKind::Query => true,
            CallKind::Read => !self.nodes.iter().all(has_served_read),
            _ if self.knowledge().failing.contains(&kind) => true,
            _ => !clients(self.driver).served.kinds().contains(&kind),
        }
    }

    fn await_kind(
        &mut self,
        kind: CallKind,
        keys: &[Key],
        errors: &mut SmallMap<ProcessId, Errors>,
    ) -> Result<Option<BrokenPromise>, Outage> {
        let mut demand = Demand::new(kind, Key::probe());
        for key in keys {
            demand.key.clone_from(key);
            if let Some(broken) = self.await_any_node(&mut demand)? {
                return Ok(Some(broken));
            }
        }
        self.await_other_nodes(&mut demand, errors)
    }

    /// Returns the broken promise of a node that has not answered in time. Any other outage stays an error.
    fn hang(&self, outage: Outage) -> Result<BrokenPromise, Outage> {
        let Outage::Unserved { node: node @ Some(_), error } = outage else { return Err(outage) };
        let operation = self.last_operation.clone().unwrap_or_default();
        Ok(BrokenPromise { node, facts: Facts::OperationHangs { operation, within: self.wait_limit }, error })
    }

    fn await_any_node(&mut self, demand: &mut Demand) -> Result<Option<BrokenPromise>, Outage> {
        let served = self.retry_on_any(|admin, node| admin.try_demand(demand, node));
        let Err(Outage::Unserved { error, .. }) = served else { return served.map(|()| None) };

        let has_keys = Store::of(&self.server.offer) == Store::Keys;
        let facts = Facts::OperationFails {
            operation: self.last_operation.clone().unwrap_or_default(),
            key: if has_keys { demand.key.name_for(demand.kind) } else { None },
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

            // Further attempts are worth their time only if they could spare the node a failure or a warning.
            let may_fail = self.has_served_kind(node, demand.kind);
            let errors_max = match errors.contains_key(&node) {
                _ if may_fail => u32::MAX,
                true => 1,
                false => ERRORS_MAX,
            };
            let error = match self.await_answer(demand, node, errors_max) {
                Ok(Attempt::Failed(error)) => error,
                Ok(Attempt::Served(())) => continue,
                Err(outage) => return self.hang(outage).map(Some),
            };

            let operation = self.last_operation.clone();
            if may_fail && self.is_wrong_refusal(node, demand.kind)? {
                let facts = Facts::NoService { within: self.wait_limit, error: error.clone(), operation };
                return Ok(Some(BrokenPromise { node: Some(node), facts, error }));
            }

            let of_node = errors.get_or_default(node);
            of_node.operations.extend(operation);
            of_node.last = error;
        }
        Ok(None)
    }

    /// Asks each node once for a kind of call on the probes, and returns those that serve it.
    pub(crate) fn nodes_that_serve(&mut self, kind: CallKind) -> Result<Vec<ProcessId>, Halt> {
        let mut serving = Vec::new();
        let mut demand = Demand::new(kind, Key::probe());
        for node in self.nodes.clone() {
            match self.try_demand(&mut demand, node) {
                Ok(Attempt::Served(())) => serving.push(node),
                Ok(Attempt::Failed(_)) | Err(Outage::Unserved { .. }) => {}
                Err(Outage::Halted(halt)) => return Err(halt),
            }
        }
        Ok(serving)
    }

    /// Asks a node until it serves, or has answered with `errors_max` errors. It is an outage only if every
    /// call times out.
    pub(crate) fn await_answer(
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
    pub(crate) fn try_demand(&mut self, demand: &mut Demand, node: ProcessId) -> Result<Attempt<()>, Outage> {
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
        let value = self.knowledge().new_value();
        // The position is replaced less and less often: a node that lags needs time to reach it, but the
        // server may also compact it.
        if demand.kind.needs_position() && demand.attempts.is_power_of_two() {
            demand.position = self.recent_position()?;
        }

        let work = self.work();
        let server = self.server;
        let jobs = demand.jobs(value, work, server, self.knowledge());
        Ok(jobs.unwrap_or_else(|| Vec::from_iter(clients(self.driver).served.last_job(demand.kind))))
    }

    /// Makes a write, and returns its revision or position, unless the client reports none.
    fn recent_position(&mut self) -> Result<Option<u64>, Outage> {
        let before = self.knowledge().highest_position;
        let probe = self.write()?;
        // Some clients report a revision only when they read.
        if self.knowledge().highest_position == before {
            drop(self.attempt(probe.read, self.candidates[0])?);
        }

        let highest = self.knowledge().highest_position;
        Ok((highest > before).then_some(highest))
    }

    /// Lets the final reads include the key that the admin client writes only through this node.
    pub(crate) fn reserve_key(&mut self, node: ProcessId) {
        if Store::of(&self.server.offer) == Store::Keys {
            self.knowledge().keys.add(Key::of_node(node));
        }
    }
}
