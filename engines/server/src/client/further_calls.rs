//! Draws the calls that only servers support: ranges, transactions, leases and permissions.
//!
//! Transactions and leases have keys of their own. Ranges read those, and the keys of the workload.

use crate::server::ConnectedServer;
use crate::task::{Job, Reply, TRANSACTION_KEYS, USERS, bytes};
use crate::workload::knowledge;
use crate::workload::leases::{self, Holder};
use crate::workload::turn::with_turn;
use seaworthy_checker::record::{Action, Bytes, Transaction};
use seaworthy_kv::Workload;
use seaworthy_runner::adapter::program::Fx;
use sim_core::small_map::SmallMap;

/// The purposes of draws, between those of the worker and those of watches.
const KIND: u32 = 40;
const FIRST: u32 = 41;
const SECOND: u32 = 42;
const THIRD: u32 = 43;

/// Half of the reads of an old revision go back at most this far.
const RECENT_REVISIONS: u64 = 8;

#[derive(Clone, Copy)]
enum Kind {
    Range,
    RangeAt,
    Transaction,
    Lease,
    Permission,
}

/// What one client remembers for those calls.
#[derive(Clone, Debug, Default)]
pub(super) struct FurtherCalls {
    /// The values that it has last seen under the keys of transactions.
    last_seen: SmallMap<Bytes, Bytes>,
    holder: Holder,
}

/// One operation of one client, for which draws are made.
pub(super) struct Turn<'a> {
    pub(super) client: u16,
    pub(super) operation: u64,
    pub(super) workload: &'a Workload,
    pub(super) server: &'a ConnectedServer,
}

impl Turn<'_> {
    fn draw(&self, purpose: u32, bound: u64, fx: Fx<'_, '_>) -> u64 {
        fx.draw(purpose, self.operation, bound.max(1))
    }

    /// Returns the value that only this operation writes.
    fn value(&self) -> Bytes {
        bytes(&format!("{}.{};", self.client, self.operation))
    }

    /// Draws a kind of call, or `None` for one of the workload's `mix`.
    fn kind(&self, fx: Fx<'_, '_>) -> Option<Kind> {
        let Workload { mix, server: work, .. } = self.workload;
        let kinds = [
            (Kind::Range, work.range),
            (Kind::RangeAt, work.range_at),
            (Kind::Transaction, work.transaction),
            (Kind::Lease, work.lease),
            (Kind::Permission, work.permission),
        ];
        let weights = kinds.iter().map(|(_, weight)| *weight).chain([mix.get, mix.put, mix.cas, mix.delete]);

        let mut left = self.draw(KIND, weights.map(u64::from).sum(), fx);
        for (kind, weight) in kinds {
            match left.checked_sub(weight.into()) {
                Some(rest) => left = rest,
                None => return Some(kind),
            }
        }
        None
    }

    /// Draws a prefix of all keys of the workload, of some of them, or of those of transactions or leases.
    fn prefix(&self, fx: Fx<'_, '_>) -> Bytes {
        let has_transactions = self.workload.server.transaction > 0;
        let has_leases = self.workload.server.lease > 0;
        match self.draw(FIRST, 2 + u64::from(has_transactions) + u64::from(has_leases), fx) {
            0 => bytes("k"),
            1 => bytes(&format!("k{}", self.draw(SECOND, u64::from(self.workload.keys).min(10), fx))),
            2 if has_transactions => bytes("t"),
            _ => bytes(leases::PREFIX),
        }
    }

    fn old_revision(&self, fx: Fx<'_, '_>) -> u64 {
        let highest = knowledge(fx).highest_position;
        let drawn = self.draw(THIRD, u64::MAX, fx);
        let span = if drawn.is_multiple_of(2) { highest.min(RECENT_REVISIONS) } else { highest };
        (highest - drawn / 2 % span.max(1)).max(1)
    }

    /// Draws some of the keys of transactions, and perhaps none.
    fn some_keys(&self, purpose: u32, fx: Fx<'_, '_>) -> Vec<Bytes> {
        let chosen = self.draw(purpose, 1 << TRANSACTION_KEYS.len(), fx);
        let keys = TRANSACTION_KEYS.iter().enumerate().filter(|(index, _)| chosen >> index & 1 == 1);
        keys.map(|(_, key)| bytes(key)).collect()
    }

    fn permission(&self, fx: Fx<'_, '_>) -> Job {
        let action = match self.draw(FIRST, 4, fx) {
            0 => Action::Put(bytes(Job::ALLOWED)),
            1 => Action::Delete,
            _ => Action::Get,
        };
        Job::on_permission(self.draw(SECOND, USERS.len() as u64, fx), action)
    }
}

impl FurtherCalls {
    /// Draws a call, or `None` if the operation is one of the workload's `mix`.
    pub(super) fn draw(&mut self, turn: &Turn<'_>, fx: Fx<'_, '_>) -> Option<Job> {
        Some(match turn.kind(fx)? {
            Kind::Range => Job::Range { prefix: turn.prefix(fx), revision: None },
            Kind::RangeAt => Job::Range { prefix: turn.prefix(fx), revision: Some(turn.old_revision(fx)) },
            Kind::Transaction => Job::Transact(self.transaction(turn, fx)),
            Kind::Lease => {
                with_turn(turn.client, turn.operation, turn.workload, turn.server, fx, |turn, known| {
                    self.holder.draw(turn, &mut known.leases)
                })
            }
            Kind::Permission => turn.permission(fx),
        })
    }

    /// Draws a transaction that only reads, one that writes whatever it reads, or one that has conditions.
    fn transaction(&self, turn: &Turn<'_>, fx: Fx<'_, '_>) -> Transaction {
        let writes = Vec::from_iter(turn.some_keys(FIRST, fx).into_iter().map(|key| (key, turn.value())));
        let reads = turn.some_keys(SECOND, fx);
        let style = turn.draw(THIRD, 4, fx);
        if writes.is_empty() || style == 0 {
            return Job::read_of_transaction_keys();
        }

        // All conditions together would seldom hold.
        let compared = reads.iter().take(if style == 1 { 0 } else { 2 });
        let expected = compared.map(|key| (key.clone(), self.last_seen.get(key).cloned())).collect();
        Transaction { reads, expected, writes }
    }

    /// Remembers the result of a call.
    pub(super) fn learn(&mut self, job: &Job, reply: &Reply) {
        self.holder.learn(job, reply);
        if let (Job::Transact(transaction), Reply::Served(served)) = (job, reply) {
            let found = served.found();
            let commits = transaction.commits(&found);
            self.last_seen.extend(found.pairs);
            if commits {
                self.last_seen.extend(transaction.writes.iter().cloned());
            }
        }
    }
}
