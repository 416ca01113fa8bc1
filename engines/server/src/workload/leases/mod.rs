//! Leases: `Lease`, `Renew` and `Revoke`, and the gets that show whether a key has expired.
//!
//! Leases have keys of their own. At the end of a run, the admin client reads these keys, and later waits
//! until each has expired.
//!
//! If the client declares `Detaches`, a key may get one lease after another. Only its owner writes it, and
//! never after a grant or a revocation with an unknown outcome, which could still hit the newer value.

#[cfg(test)]
mod tests;

use super::BrokenPromise;
use super::turn::{Draw, Turn};
use crate::admin_client::{AdminClient, Attempt, Outage, PAUSE_MIN, longer};
use crate::server::ConnectedServer;
use crate::task::{Job, Reply, Served, bytes};
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Answer, Bytes, Found, LeaseAction};
use seaworthy_record::violation::{Facts, Property};
use sim_core::Span;
use std::collections::BTreeSet;

/// How the key of a lease begins. A number follows.
pub(crate) const PREFIX: &str = "lease";

/// A read of a lease goes to one of this many newest ones.
const RECENT_LEASES: usize = 6;

/// The maximum number of leases that the admin client reads back and waits to see expire. It takes the newest
/// ones.
const LEASES_MAX: usize = 64;

/// A lease of a settled cluster must end within this many lifetimes, while nothing shows a new leader. A
/// correct server may take two of them on purpose, or after a change of leader that nothing shows.
const LIFETIMES_MAX: u64 = 3;

/// What the clients of a run know about leases.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownLeases {
    /// The keys that they have tried to write with a lease, the oldest first.
    keys: Vec<Bytes>,
    /// Those that the brief liveness check has found absent. It does not read them again.
    ended: BTreeSet<Bytes>,
    /// The number of keys when the healed cluster had settled.
    before_settling: usize,
}

impl KnownLeases {
    /// Notes that no fault can touch the leases that are granted from now on.
    pub(crate) const fn note_settled(&mut self) {
        self.before_settling = self.keys.len();
    }

    /// Returns the key of a new lease, which must expire at the end of the run.
    fn new_key(&mut self) -> Bytes {
        let key = bytes(&format!("{PREFIX}{}", self.keys.len()));
        self.keys.push(key.clone());
        key
    }

    /// Notes that a key gets a further lease, which makes it the newest.
    fn reuse_key(&mut self, key: &Bytes) {
        self.keys.retain(|other| other != key);
        self.keys.push(key.clone());
    }

    fn draw_recent_key(&self, turn: &Turn<'_>) -> Option<Bytes> {
        let recent = &self.keys[self.keys.len().saturating_sub(RECENT_LEASES)..];
        recent.get(usize::try_from(turn.below(Draw::Second, recent.len() as u64)).ok()?).cloned()
    }

    /// Returns the keys that the admin client checks, the newest first.
    fn checked_keys(&self) -> Vec<Bytes> {
        self.keys.iter().rev().take(LEASES_MAX).filter(|key| !self.ended.contains(*key)).cloned().collect()
    }

    /// Returns the admin client's grant of a new lease, and a further call on that lease.
    pub(crate) fn demand(
        &mut self,
        value: Bytes,
        further: Option<LeaseAction>,
        server: &ConnectedServer,
    ) -> Vec<Job> {
        let key = self.new_key();
        let grant = LeaseAction::Grant { value, lifetime: lifetime(server) };
        [grant].into_iter().chain(further).map(|action| without_name(key.clone(), action)).collect()
    }
}

/// What one client of the workload remembers about its lease.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holder {
    /// The key of the lease that it holds, and the server's name for that lease.
    lease: Option<(Bytes, Bytes)>,
    /// The key of its last grant or revocation, unless the outcome of that call is unknown.
    reusable_key: Option<Bytes>,
}

impl Holder {
    /// Draws what to do with the client's lease, or begins a new one. It leaves some leases to expire.
    pub(crate) fn draw(&mut self, turn: &Turn<'_>, known: &mut KnownLeases) -> Job {
        let other = known.draw_recent_key(turn);
        // A client with an odd number keeps its lease while it can, so that some leases outlast a fault.
        let keeps = !turn.client.is_multiple_of(2);
        let rewrites = reuses_keys(turn) && !keeps;

        match (turn.below(Draw::First, 12), self.lease.clone(), other) {
            // A third of the calls are reads. A client that rewrites its key checks that an earlier lease has
            // not removed it.
            (0..4, Some((key, _)), _) if rewrites => read(key),
            (0..4, _, Some(key)) => read(key),
            // Such a client replaces half of its renewals with grants.
            (4..7, ..) if rewrites => self.grant(turn, known),
            (drawn @ 4.., Some((key, lease)), _)
                if (keeps || drawn < 10) && turn.offers(ClientOperation::Renew) =>
            {
                Job::Lease { key, action: LeaseAction::Renew, lease }
            }
            (10, Some((key, lease)), _) if turn.offers(ClientOperation::Revoke) => {
                self.lease = None;
                Job::Lease { key, action: LeaseAction::Revoke, lease }
            }
            // The client has no lease, lacks the drawn operation, or leaves its lease to expire.
            _ => self.grant(turn, known),
        }
    }

    /// Begins a new lease, on the client's last key or on a new one.
    fn grant(&mut self, turn: &Turn<'_>, known: &mut KnownLeases) -> Job {
        self.lease = None;
        let key = match &self.reusable_key {
            Some(key) if reuses_keys(turn) => {
                known.reuse_key(key);
                key.clone()
            }
            _ => known.new_key(),
        };
        without_name(key, LeaseAction::Grant { value: turn.value(), lifetime: lifetime(turn.server) })
    }

    /// Remembers the result of a call.
    pub(crate) fn learn(&mut self, job: &Job, reply: &Reply) {
        let Job::Lease { key, action, .. } = job else { return };
        if let LeaseAction::Grant { .. } | LeaseAction::Revoke = action {
            self.reusable_key = (!matches!(reply, Reply::Unknown(_))).then(|| key.clone());
        }

        let Reply::Served(served) = reply else { return };
        match action {
            LeaseAction::Grant { .. } => self.lease = Some((key.clone(), served.value().unwrap_or_default())),
            LeaseAction::Renew if !served.is_true() => self.lease = None,
            _ => {}
        }
    }
}

/// Returns whether a client gives its key one lease after another, as a lock or a service registry does.
/// Client 0 never does, so that some keys are left to expire.
const fn reuses_keys(turn: &Turn<'_>) -> bool {
    turn.server.detaches && turn.client > 0
}

/// Returns the lifetime of each lease, in whole seconds. It outlasts an election.
fn lifetime(server: &ConnectedServer) -> Span {
    Span::from_secs(server.election_timeout_max().times(2).nanos().div_ceil(1_000_000_000).max(3))
}

/// Returns a job that does not have the server's name for its lease.
fn without_name(key: Bytes, action: LeaseAction) -> Job {
    Job::Lease { key, action, lease: Bytes::default() }
}

fn read(key: Bytes) -> Job {
    without_name(key, LeaseAction::Read)
}

/// Gives a call the name of its lease, which only the answer to the grant before it has.
pub(crate) fn complete(job: &mut Job, previous: &Served) {
    if let Job::Lease { lease, .. } = job {
        *lease = previous.value().unwrap_or_default();
    }
}

pub(crate) fn is_reserved(key: &str) -> bool {
    key.strip_prefix(PREFIX).is_some_and(|number| number.parse::<u64>().is_ok())
}

pub(crate) fn answer(key: &Bytes, action: &LeaseAction, served: &Served) -> Answer {
    match action {
        LeaseAction::Read => {
            let pairs = Vec::from_iter(served.value().map(|value| (key.clone(), value)));
            Answer::Found(Found { pairs, revision: None })
        }
        LeaseAction::Renew if !served.is_true() => Answer::Expired,
        LeaseAction::Grant { .. } | LeaseAction::Renew | LeaseAction::Revoke => Answer::Done,
    }
}

/// Reads each key once, so that the oracle finds the leases that have ended too early.
pub(crate) fn read_back(admin: &mut AdminClient<'_, '_>) -> Result<(), Outage> {
    for key in keys_to_check(admin) {
        if !exists(admin, &key)? && admin.is_brief() {
            admin.knowledge().leases.ended.insert(key);
        }
    }
    Ok(())
}

/// Reads the keys until they are gone. A new leader may renew each lease.
pub(crate) fn await_expiry(admin: &mut AdminClient<'_, '_>) -> Result<Option<BrokenPromise>, Outage> {
    if let Some(broken) = await_timely_expiry(admin)? {
        return Ok(Some(broken));
    }

    let within = admin.wait_limit.plus(lifetime(admin.server));
    let deadline = admin.driver.sim.now().after(within);
    for key in keys_to_check(admin) {
        let mut pause = PAUSE_MIN;
        loop {
            let is_last = admin.driver.sim.now() >= deadline;
            if !exists(admin, &key)? {
                break;
            }
            if is_last {
                let facts = Facts::LeaseNeverEnds { key: key.quoted(), within };
                return Ok(Some(BrokenPromise { node: None, facts, error: String::new() }));
            }

            admin.driver.advance(pause)?;
            pause = longer(pause);
        }
    }
    Ok(None)
}

/// Reads the keys of the leases that the settled cluster has granted, until they are gone or the leader may
/// have changed.
fn await_timely_expiry(admin: &mut AdminClient<'_, '_>) -> Result<Option<BrokenPromise>, Outage> {
    let mut keys = keys_to_check(admin);
    let known = &admin.knowledge().leases;
    keys.retain(|key| known.keys[known.before_settling..].contains(key));
    if keys.is_empty() {
        return Ok(None);
    }

    let within = lifetime(admin.server).times(LIFETIMES_MAX).plus(Span::from_secs(1));
    let deadline = admin.driver.sim.now().after(within);
    let leaders = admin.claimants()?;
    let mut pause = PAUSE_MIN;
    while let Some(key) = keys.last() {
        let began = admin.driver.sim.now();
        let Attempt::Served(served) = admin.attempt(read(key.clone()), admin.candidates[0])? else { break };
        if served.value().is_none() {
            keys.pop();
            continue;
        }

        let was_slow = admin.driver.sim.now().since(began) > admin.server.election_timeout_min();
        if was_slow || admin.claimants()? != leaders {
            break;
        }
        if began >= deadline {
            let facts = Facts::LeaseNeverEnds { key: key.quoted(), within };
            return Ok(Some(BrokenPromise { node: None, facts, error: String::new() }));
        }

        admin.driver.advance(pause)?;
        pause = longer(pause);
    }
    Ok(None)
}

fn keys_to_check(admin: &mut AdminClient<'_, '_>) -> Vec<Bytes> {
    if admin.driver.is_waived(Property::LeaseConsistency) {
        return Vec::new();
    }
    admin.knowledge().leases.checked_keys()
}

/// Reads the key of a lease from any node, and returns whether it has a value.
fn exists(admin: &mut AdminClient<'_, '_>, key: &Bytes) -> Result<bool, Outage> {
    let served = admin.retry_on_any(|admin, node| admin.attempt(read(key.clone()), node))?;
    Ok(served.value().is_some())
}
