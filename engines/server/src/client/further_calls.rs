//! Draws the calls that only servers support: ranges, transactions, leases and permissions.
//!
//! Transactions and leases have keys of their own. Ranges read those, and the keys of the workload.
//!
//! If the client declares `Detaches`, a key may get one lease after another. Only its owner writes it, and
//! never after a grant or a revocation with an unknown outcome, which could still hit the newer value.

use crate::server::ConnectedServer;
use crate::state::clients;
use crate::task::{Job, LEASE_PREFIX, Reply, TRANSACTION_KEYS, USERS, bytes};
use crate::workload::knowledge;
use seaworthy_checker::record::{Action, Bytes, LeaseAction, Transaction};
use seaworthy_kv::Workload;
use seaworthy_node::ClientOperation;
use seaworthy_runner::adapter::program::Fx;
use sim_core::small_map::SmallMap;

/// The purposes of draws, between those of the worker and those of watches.
const KIND: u32 = 40;
const FIRST: u32 = 41;
const SECOND: u32 = 42;
const THIRD: u32 = 43;

/// Half of the reads of an old revision go back at most this far.
const RECENT_REVISIONS: u64 = 8;

/// A read of a lease goes to one of this many newest ones.
const RECENT_LEASES: usize = 6;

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
    /// The key of the lease that it holds, and the server's name for that lease.
    lease: Option<(Bytes, Bytes)>,
    /// The key of its last grant or revocation, unless the outcome of that call is unknown.
    reusable_key: Option<Bytes>,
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

    fn pick<'i, T>(&self, purpose: u32, items: &'i [T], fx: Fx<'_, '_>) -> Option<&'i T> {
        items.get(usize::try_from(self.draw(purpose, items.len() as u64, fx)).ok()?)
    }

    /// Returns the value that only this operation writes.
    fn value(&self) -> Bytes {
        bytes(&format!("{}.{};", self.client, self.operation))
    }

    /// Returns whether the client gives its key one lease after another, as a lock or a service registry
    /// does. Client 0 never does, so that some keys are left to expire.
    const fn reuses_keys(&self) -> bool {
        self.server.detaches && self.client > 0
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
            _ => bytes(LEASE_PREFIX),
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
            Kind::Lease => self.on_lease(turn, fx),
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

    /// Draws what to do with the client's lease, or begins a new one. It leaves some leases to expire.
    /// A client with an odd number keeps its lease while it can, so that some leases outlast a fault.
    /// Any other that uses its key again often does so instead of a renewal, and checks that its key exists.
    fn on_lease(&mut self, turn: &Turn<'_>, fx: Fx<'_, '_>) -> Job {
        let leases = &clients(fx).leases;
        let recent = leases[leases.len().saturating_sub(RECENT_LEASES)..].to_vec();
        let other = turn.pick(SECOND, &recent, fx).cloned();

        let offers = |operation| turn.server.offer.offers(operation);
        let keeps = !turn.client.is_multiple_of(2);
        let rewrites = turn.reuses_keys() && !keeps;
        let read = |key| Job::Lease { key, action: LeaseAction::Read, lease: Bytes::default() };
        match (turn.draw(FIRST, 12, fx), self.lease.clone(), other) {
            (0..4, Some((key, _)), _) if rewrites => read(key),
            (0..4, _, Some(key)) => read(key),
            (4..7, ..) if rewrites => self.grant(turn, fx),
            (drawn @ 4.., Some((key, lease)), _)
                if (keeps || drawn < 10) && offers(ClientOperation::Renew) =>
            {
                Job::Lease { key, action: LeaseAction::Renew, lease }
            }
            (10, Some((key, lease)), _) if offers(ClientOperation::Revoke) => {
                self.lease = None;
                Job::Lease { key, action: LeaseAction::Revoke, lease }
            }
            _ => self.grant(turn, fx),
        }
    }

    /// Begins a new lease, on the client's last key or on a new one.
    fn grant(&mut self, turn: &Turn<'_>, fx: Fx<'_, '_>) -> Job {
        self.lease = None;
        let key = match &self.reusable_key {
            Some(key) if turn.reuses_keys() => {
                clients(fx).reuse_lease_key(key);
                key.clone()
            }
            _ => clients(fx).new_lease_key(),
        };

        let action = LeaseAction::Grant { value: turn.value(), lifetime: turn.server.lease_lifetime() };
        Job::Lease { key, action, lease: Bytes::default() }
    }

    /// Remembers the result of a call.
    pub(super) fn learn(&mut self, job: &Job, reply: &Reply) {
        if let Job::Lease { key, action: LeaseAction::Grant { .. } | LeaseAction::Revoke, .. } = job {
            self.reusable_key = (!matches!(reply, Reply::Unknown(_))).then(|| key.clone());
        }

        let Reply::Served(served) = reply else { return };
        match job {
            Job::Transact(transaction) => {
                let found = served.found();
                let commits = transaction.commits(&found);
                self.last_seen.extend(found.pairs);
                if commits {
                    self.last_seen.extend(transaction.writes.iter().cloned());
                }
            }
            Job::Lease { key, action: LeaseAction::Grant { .. }, .. } => {
                self.lease = Some((key.clone(), served.value().unwrap_or_default()));
            }
            Job::Lease { action: LeaseAction::Renew, .. } if !served.is_true() => self.lease = None,
            _ => {}
        }
    }
}
