//! Passes each job and each kind of call to its data model. It is the only file that knows all their
//! operations, and it decides nothing itself.

use super::keys::transactions::{self, Transactor};
use super::keys::{self, Key, SeenValues, permissions, ranges};
use super::leases::{self, Holder};
use super::queues::{self, Consumer};
use super::turn::Turn;
use super::{Demand, Knowledge, Store, large_values, logs, watches};
use crate::server::ConnectedServer;
use crate::tallies::Tallies;
use crate::task::{CallKind, Form, Job, Reply, Served};
use seaworthy_kv::ServerWork;
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_outcome::RunWarning;
use seaworthy_record::record::{
    Action, Answer, Bytes, Call, ClientNote, LeaseAction, Note, ReadKind, Request,
};
use seaworthy_runner::Cluster;
use sim_core::{ProcessId, Span};

/// The reads that the oracles check against the writes of the run, besides the final reads.
pub(crate) const CHECKED_READS: [CallKind; 2] =
    [CallKind::further(ClientOperation::Range), CallKind::further(ClientOperation::Access)];

/// What one client remembers between its calls.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    keys: SeenValues,
    transactor: Transactor,
    holder: Holder,
    consumer: Consumer,
}

/// Draws a call of one kind.
type DrawCall = fn(&mut Memory, &Turn<'_>, &mut Knowledge) -> Job;

/// Returns the calls that `workload.server` asks for, each after its weight. A row without weight takes no
/// share of the draw, so it changes no call of a scenario that lacks its key.
fn further_calls(work: ServerWork) -> [(u32, DrawCall); 5] {
    [
        (work.range, |_, turn, _| ranges::draw(turn)),
        (work.range_at, |_, turn, known| ranges::draw_old(turn, known.highest_position)),
        (work.transaction, |memory, turn, _| memory.transactor.draw(turn)),
        (work.lease, |memory, turn, known| memory.holder.draw(turn, &mut known.leases)),
        (work.permission, |_, turn, _| permissions::draw(turn)),
    ]
}

impl Memory {
    /// Draws the next job of a workload. Also returns its node, if only one node can serve it.
    pub(crate) fn draw(
        &mut self,
        turn: &Turn<'_>,
        known: &mut Knowledge,
        is_purging: bool,
    ) -> (Job, Option<ProcessId>) {
        if let Some((job, node)) = self.consumer.draw_acknowledgement(turn, &mut known.queue) {
            return (job, Some(node));
        }

        let job = match turn.choose_besides_mix(&further_calls(turn.workload.server)) {
            Some(draw_call) => draw_call(self, turn, known),
            None => self.draw_from_mix(turn, known, is_purging),
        };
        if turn.server.is_cumulative {
            known.queue.begin(&job, turn.now);
        }
        (job, None)
    }

    fn draw_from_mix(&self, turn: &Turn<'_>, known: &mut Knowledge, is_purging: bool) -> Job {
        let mut call = self.keys.draw(turn);
        match Store::of(&turn.server.offer) {
            Store::Log => call.key = known.log.draw_position(turn, known.highest_position),
            Store::Keys if is_purging => known.keys.purge(&mut call),
            Store::Queue if is_purging => queues::purge(&mut call),
            Store::Keys | Store::Queue | Store::Nothing => {}
        }
        large_values::draw(&mut call, turn, &mut known.large_bytes);
        job_of(call, turn.server)
    }

    /// Returns the job of a `call` step. Also returns its node, if only one node can serve it.
    pub(crate) fn scripted(&mut self, call: Call, server: &ConnectedServer) -> (Job, Option<ProcessId>) {
        let mut job = job_of(call, server);
        let node = self.consumer.complete(&mut job);
        (job, node)
    }

    /// Notes the result of any call of this client.
    pub(crate) fn note_result(&mut self, job: &Job, node: ProcessId, reply: &Reply) {
        self.consumer.note_result(job, node, reply);
    }

    /// Learns from a call of the workload. Returns how many nanoseconds its result keeps the client busy.
    pub(crate) fn learn(&mut self, turn: &Turn<'_>, known: &mut Knowledge, job: &Job, reply: &Reply) -> u64 {
        self.keys.learn(job, reply);
        self.transactor.learn(job, reply);
        self.holder.learn(job, reply);

        known.queue.end(job, reply, turn.now);
        if turn.workload.server.purge > Span::ZERO {
            known.keys.note_for_purge(job, reply);
        }
        self.consumer.draw_hold(turn, job, reply)
    }

    /// Returns whether its last result has made the client busy.
    pub(crate) const fn is_busy(&self) -> bool {
        self.consumer.is_holding
    }
}

/// Returns what a call on a key means for a server.
fn job_of(call: Call, server: &ConnectedServer) -> Job {
    // A test's own commands may come with any store.
    let is_own = matches!(call.action, Action::Execute(_) | Action::Query(_));
    match Store::of(&server.offer) {
        Store::Log if !is_own => logs::job_of(call, &server.offer),
        Store::Queue if !is_own => queues::job_of(call.action),
        _ => keys::job_of(call, server),
    }
}

impl Knowledge {
    /// Notes what the admin client must read back after a call of one of the scenario's clients.
    pub(crate) fn note_call(&mut self, job: &Job) {
        if let Job::Key(call) = job {
            self.keys.note_call(call);
            self.queries.note_call(call);
        }
    }

    /// Notes what the result of any client's call shows.
    pub(crate) fn note_result(&mut self, job: &Job, reply: &Reply) {
        self.keys.note_doubt(job, reply);
        if let Some(kind) = job.kind() {
            if reply.error().is_some() {
                self.failing.insert(kind);
            } else {
                self.failing.remove(&kind);
            }
        }

        let Reply::Served(served) = reply else { return };
        self.keys.note_success(job);
        let highest = self.log.note_result(job, served).max(served.position);
        self.note_position(highest.unwrap_or(0));
    }

    /// Returns the reads that show all that the clients have written, except leases, permissions and queues.
    pub(crate) fn final_reads(&self, offer: &ServerOffer, tallies: &Tallies, may_lag: bool) -> Vec<Job> {
        let kind = if may_lag { ReadKind::Local } else { ReadKind::Log };
        let mut reads = match Store::of(offer) {
            Store::Log => vec![self.log.final_read(offer, !may_lag)],
            Store::Keys | Store::Queue | Store::Nothing => self.keys.final_reads(kind),
        };
        reads.extend(tallies.has(ClientOperation::Transact).then(transactions::read_all));
        reads.extend(self.queries.final_reads(kind));
        reads
    }

    /// Describes what the run has not tested.
    pub(crate) fn warnings(&self, offer: &ServerOffer, tallies: &Tallies) -> Vec<RunWarning> {
        self.watchers.warning().into_iter().chain(self.queries.warning(offer, tallies)).collect()
    }
}

/// Returns the record that begins a call.
pub(crate) fn record_of_job(job: &Job, server: &ConnectedServer) -> Note {
    let request = match job {
        Job::Key(call) | Job::Permission { call, .. } => return Note::Call(Box::new(call.clone())),
        Job::Range { prefix, revision } => Request::Range { prefix: prefix.clone(), revision: *revision },
        Job::Transact(transaction) => Request::Transaction(Box::new(transaction.clone())),
        Job::Lease { key, action, .. } => Request::Lease { key: key.clone(), action: action.clone() },

        Job::Append(value) | Job::Publish(value) => Request::Append(value.clone()),
        Job::Read { positions, is_complete } => {
            logs::read_request(positions, *is_complete, server.has_stale_reads)
        }

        Job::Enqueue(message) => Request::Enqueue(message.clone()),
        Job::Dequeue { is_final } => Request::Dequeue { is_final: *is_final },
        Job::Acknowledge(message) => Request::Acknowledge(message.clone()),

        Job::State => Request::State,
        Job::Setup => Request::Administer("setup".into()),
        Job::Ping => Request::Administer("ping".into()),
        Job::UncheckedRange(_) => Request::Administer("unchecked range".into()),
        Job::Administer { name, .. } => Request::Administer(name.as_str().into()),
        Job::Watch | Job::WatchFrom { .. } | Job::Leader | Job::Invariant { .. } => {
            unreachable!("these run next to the open call")
        }
    };
    ClientNote::Request(request).into()
}

/// Returns the record that ends a call.
pub(crate) fn record_of_reply(job: &Job, reply: &Reply) -> Note {
    let answer = match (job, reply) {
        (Job::Key(call), _) => return Note::Return(Box::new(keys::returned(call, reply))),
        (Job::Permission { call, .. }, _) => {
            return Note::Return(Box::new(permissions::returned(call, reply)));
        }
        (_, Reply::Served(served)) => answer(job, served),
        (_, Reply::NoEffect(_) | Reply::Unconnected(_)) => Answer::Refused,
        (_, Reply::Unknown(_)) => Answer::Unknown,
    };
    ClientNote::Answer(answer).into()
}

fn answer(job: &Job, served: &Served) -> Answer {
    match job {
        Job::Range { revision, .. } => ranges::answer(*revision, served),
        Job::Transact(_) => Answer::Found(served.found()),
        Job::Lease { key, action, .. } => leases::answer(key, action, served),
        Job::Append(_) => served.position.map_or(Answer::Unknown, Answer::Appended),
        Job::Read { positions, .. } => logs::read_answer(positions, served),
        Job::Dequeue { .. } => Answer::Message(served.value()),
        Job::State => Answer::State(served.value().unwrap_or_default()),

        // These return nothing to check.
        Job::Publish(_) | Job::Enqueue(_) | Job::Acknowledge(_) => Answer::Done,
        Job::Setup | Job::Ping | Job::UncheckedRange(_) | Job::Administer { .. } => Answer::Done,
        Job::Key(_)
        | Job::Permission { .. }
        | Job::Watch
        | Job::WatchFrom { .. }
        | Job::Leader
        | Job::Invariant { .. } => {
            unreachable!("these are not recorded as requests")
        }
    }
}

/// Returns the kinds of call that `workload.server` asks for. The admin client tries them before the faults.
pub(crate) fn further_kinds(work: ServerWork, offer: &ServerOffer) -> Vec<CallKind> {
    let mut kinds = Vec::new();
    for operation in ClientOperation::ALL {
        let row = operation.row();
        // The weight of `Lease` also asks for `Renew`, which requires it.
        let Some(asking) = row.work.or_else(|| row.requires?.row().work) else { continue };
        if offer.offers(operation) && work.amount(asking.key) > 0 {
            kinds.extend(CallKind::reading(operation));
            kinds.extend(CallKind::of(operation));
        }
    }
    kinds
}

impl Demand {
    /// Returns the calls of one attempt, unless the admin client can only repeat the last call of its kind.
    /// No call has written `value` yet.
    pub(crate) fn jobs(
        &self,
        value: Bytes,
        work: ServerWork,
        server: &ConnectedServer,
        known: &mut Knowledge,
    ) -> Option<Vec<Job>> {
        use CallKind::Further;
        use ClientOperation::*;
        let key = &self.key;
        Some(match self.kind {
            CallKind::Write => vec![write(key, value, &server.offer)],
            CallKind::Read => vec![match Store::of(&server.offer) {
                Store::Keys | Store::Nothing => key.get(keys::read_kind(server)),
                Store::Log => known.log.read_of_last_entry(),
                Store::Queue => queues::FINAL_DEQUEUE,
            }],

            Further(CompareAndSwap, _) => key.put_and_swap(value, known.new_value()),
            Further(Delete, _) => key.put_and_delete(value),
            Further(Range, _) => ranges::demand(work, None),
            // A client that reports no revision gives nothing to ask for.
            Further(RangeAt, _) if self.position.is_none() => Vec::new(),
            Further(RangeAt, _) => ranges::demand(work, self.position),
            Further(Transact, Form::Reading) => vec![transactions::read_all()],
            Further(Transact, Form::Usual) => transactions::demand(&value, &known.new_value()),
            Further(Permit, _) => permissions::grant_and_withdraw(),
            Further(Access, _) => vec![permissions::access(0)],

            Further(WatchFrom, _) => watches::demand(self.position),
            Further(Lease, _) => known.leases.demand(value, None, server),
            Further(Renew, _) => known.leases.demand(value, Some(LeaseAction::Renew), server),
            Further(Revoke, _) => known.leases.demand(value, Some(LeaseAction::Revoke), server),
            CallKind::Execute | CallKind::Query => return None,
            Further(operation, _) => unreachable!("`{}` has a kind, but no calls for it", operation.name()),
        })
    }
}

/// Returns the plain write of a server's store. Only a store of keys uses `key`.
pub(crate) fn write(key: &Key, value: Bytes, offer: &ServerOffer) -> Job {
    match Store::of(offer) {
        Store::Keys | Store::Nothing => key.put(value),
        Store::Log => logs::write(value, offer),
        Store::Queue => queues::write(value),
    }
}

/// Returns whether a final read that may lag has missed an acknowledged write.
pub(crate) fn misses_write(sim: &Cluster<'_>, read: &Job, served: &Served) -> bool {
    match read {
        Job::Key(call @ Call { action: Action::Get, .. }) => keys::misses_write(sim, call, served),
        Job::Read { .. } => logs::misses_write(sim, served),
        _ => false,
    }
}

/// Returns the same read in the form that the checker compares with all earlier writes.
pub(crate) fn without_lag(read: Job) -> Job {
    match read {
        Job::Key(call) => Job::Key(Call { read: ReadKind::Log, ..call }),
        Job::Read { positions, .. } => Job::Read { positions, is_complete: true },
        other => other,
    }
}

/// Returns whether a key belongs to `workload.server`, so that no step may use it.
pub(crate) fn is_reserved(key: &str, work: ServerWork) -> bool {
    (work.lease > 0 && leases::is_reserved(key)) || (work.transaction > 0 && transactions::is_reserved(key))
}
