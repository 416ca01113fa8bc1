//! **Lease consistency**: a key with a lease stays for its lifetime, and is gone for good after its end.
//!
//! The lifetime counts from the *beginning* of the last grant or renewal that succeeded, because the server
//! cannot have begun earlier. A server that counts whole seconds may end a lease up to [`ROUNDING`] early.
//!
//! A further grant on a key replaces its lease, so the end of the earlier lease must not remove the key.
//!
//! A stale read of the key looks like a breach of this rule. So a violation that rests on a read waits for
//! the end of the history, and is dropped if the run fails for a stale read.
//!
//! Not asserted: how soon a lease expires, because a new leader may renew it; that a renewal finds a lease
//! which its node has never shown, because that node may lag. Both get a warning. The runner checks at the
//! end that leases expire in time, and the model of the store checks their keys, also after a grant with an
//! unknown outcome.
//!
//! Cost: a few sightings for each lease.

use crate::oracles::Check;
use core::hash::{Hash, Hasher};
use seaworthy_record::record::wording::holding;
use seaworthy_record::record::{Answer, Bytes, LeaseAction, StreamEntry};
use seaworthy_record::violation::{Facts, Sighting, duration};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Span, Stamp, VirtualTime};

const ROUNDING: Span = Span::from_secs(1);

/// A lease gets a warning if it lasts this many lifetimes in a calm cluster.
const LIFETIMES_MAX: u64 = 2;

/// A call that takes longer may have waited for an election.
const SLOW_CALL: Span = Span::from_secs(1);

/// The name of a read in a violation.
const READ: &str = "a read";

/// The leases that were granted.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Leases {
    /// The latest lease of each key, once its grant has succeeded.
    by_key: SmallMap<Bytes, Lease>,
    /// The earlier leases of each key. Each counts as revoked when the next grant began.
    replaced: SmallMap<Bytes, Vec<Lease>>,
    /// The latest grant on each key that had a lease before.
    rewrites: SmallMap<Bytes, Rewrite>,
    /// Whether a renewal has found a lease ended within its lifetime.
    is_wrongly_denied: bool,
    /// The lifetime of a lease that has lasted far too long.
    overdue: Option<Span>,
    /// The last sign that the leader may change: a crash, or a call that is slow or has an unknown outcome.
    disturbed: Option<VirtualTime>,
    /// Whether a read has found a wrong value, or a wrong absence.
    pub(super) is_broken: bool,
    /// The first violation of each rule that a stale read would explain too.
    pub(super) seen_by_reads: Vec<HeldBack>,
}

/// A violation that waits for the end of the history.
#[derive(Clone, Debug)]
pub(super) struct HeldBack {
    pub(super) stamp: Stamp,
    pub(super) facts: Facts,
}

impl Hash for HeldBack {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.facts.sightings().hash(state);
    }
}

#[derive(Clone, Debug, Hash)]
struct Rewrite {
    value: Bytes,
    /// Its revision, if a watch has shown it.
    position: Option<u64>,
}

#[derive(Clone, Debug, Hash)]
struct Lease {
    value: Bytes,
    lifetime: Span,
    /// The record that acknowledged the grant.
    granted: u64,
    /// The beginning of the last grant or renewal that succeeded.
    renewal: Sighting,
    /// The nodes that have granted or renewed it, and have not stopped since.
    witnesses: SmallSet<ProcessId>,
    /// The last time at which a grant or a renewal began or ended, with any result.
    extended: VirtualTime,
    /// When the first revocation began.
    revoked: Option<VirtualTime>,
    /// The first sign that the key is gone, if that came before any revocation.
    expiry: Option<Sighting>,
    /// The first sign that the key is gone, after the record that gave it.
    removal: Option<(u64, Sighting)>,
}

impl Leases {
    pub(super) fn begin(&mut self, at: VirtualTime, key: &Bytes, action: &LeaseAction) {
        match (action, self.by_key.get_mut(key)) {
            (LeaseAction::Revoke, Some(lease)) => lease.revoked = lease.revoked.or(Some(at)),
            (LeaseAction::Renew, Some(lease)) => lease.extended = at,
            (LeaseAction::Grant { value, .. }, lease)
                if lease.is_some() || self.rewrites.contains_key(key) =>
            {
                if let Some(lease) = self.by_key.remove(key) {
                    let revoked = lease.revoked.or(Some(at));
                    self.replaced.get_or_default(key.clone()).push(Lease { revoked, ..lease });
                }
                self.rewrites.insert(key.clone(), Rewrite { value: value.clone(), position: None });
            }
            _ => {}
        }
    }

    /// Notes the end of any call.
    pub(super) fn note_call(&mut self, began: VirtualTime, ended: VirtualTime, is_unknown: bool) {
        if is_unknown || began.after(SLOW_CALL) < ended {
            self.disturbed = Some(ended);
        }
    }

    /// Notes that a node has stopped. It may lag when it starts again, and it may have been the leader.
    pub(super) fn note_crash(&mut self, at: VirtualTime, node: ProcessId) {
        self.disturbed = Some(at);
        for lease in self.by_key.values_mut() {
            lease.witnesses.remove(&node);
        }
    }

    /// Checks the answer to a `call`, whose time is that of its beginning.
    pub(super) fn end(
        &mut self,
        stamp: Stamp,
        call: Sighting,
        key: &Bytes,
        action: &LeaseAction,
        answer: &Answer,
    ) -> Check {
        let check = self.check_answer(stamp, call, key, action, answer);
        let is_read = |sighting: &Sighting| sighting.content.as_deref() == Some(READ);
        match (check, self.by_key.get_mut(key)) {
            (Err(facts), Some(lease)) if facts.sightings().into_iter().any(is_read) => {
                // A watch or a renewal may still show the same without that read.
                lease.expiry.take_if(|sign| is_read(sign));
                lease.removal.take_if(|(_, sign)| is_read(sign));
                self.is_broken = true;
                if self.seen_by_reads.iter().all(|held| held.facts.rule_id() != facts.rule_id()) {
                    self.seen_by_reads.push(HeldBack { stamp, facts: *facts });
                }
                Ok(())
            }
            (check, _) => check,
        }
    }

    fn check_answer(
        &mut self,
        stamp: Stamp,
        call: Sighting,
        key: &Bytes,
        action: &LeaseAction,
        answer: &Answer,
    ) -> Check {
        let seen = |at: VirtualTime, what: &str| Sighting { at, content: Some(what.into()), ..call };
        if let (LeaseAction::Grant { value, lifetime }, Answer::Done) = (action, answer) {
            self.by_key
                .insert(key.clone(), Lease::new(value.clone(), *lifetime, stamp, seen(call.at, "the grant")));
        }
        let Some(lease) = self.by_key.get_mut(key).filter(|lease| lease.granted < call.record) else {
            return Ok(());
        };

        match (action, answer) {
            (LeaseAction::Renew, Answer::Done) => {
                lease.extended = stamp.at;
                lease.witnesses.extend(call.node);
                lease.renewal = seen(call.at, "a renewal");
                lease.check_alive(key, lease.renewal.clone())?;
            }
            (LeaseAction::Renew, Answer::Expired) if lease.revoked.is_none() => {
                if call.node.is_some_and(|node| lease.witnesses.contains(&node)) {
                    Lease { expiry: Some(seen(stamp.at, "a renewal")), ..lease.clone() }
                        .check_lifetime(key)?;
                }
                self.is_wrongly_denied |= lease.must_last_until(stamp.at);
            }
            (LeaseAction::Revoke, Answer::Done) => lease.remove(stamp, seen(stamp.at, "a revocation")),
            (LeaseAction::Read, Answer::Found(found)) => match found.value_of(key) {
                None => lease.remove(stamp, seen(stamp.at, READ)),
                Some(value) if *value == lease.value => {
                    let since = self.disturbed.map_or(lease.extended, |at| at.max(lease.extended));
                    if since.after(lease.lifetime.times(LIFETIMES_MAX)).after(ROUNDING) < call.at {
                        self.overdue = Some(lease.lifetime);
                    }
                    lease.check_alive(key, seen(stamp.at, READ))?;
                }
                // The model of the store tells an earlier value from an invented one.
                Some(_) if self.rewrites.contains_key(key) => {}
                other => {
                    let read = seen(stamp.at, &holding(key, other, false));
                    self.is_broken = true;
                    return Err(Facts::ValueInvented { read, refused: None }.into());
                }
            },
            _ => {}
        }
        lease.check_lifetime(key)
    }

    /// Checks a `range` of any time that has not found the key.
    pub(super) fn check_absence(&self, key: &Bytes, range: Sighting) -> Check {
        let mut leases = self.replaced.get(key).into_iter().flatten().chain(self.by_key.get(key));
        match leases.find(|it| it.granted < range.record && it.revoked.is_none_or(|at| range.at < at)) {
            Some(lease) => Lease { expiry: Some(range), ..lease.clone() }.check_lifetime(key),
            None => Ok(()),
        }
    }

    /// Describes the answers that are suspicious, but that a correct server can give too.
    pub(super) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.is_wrongly_denied {
            warnings
                .push("the client's `Renew` reported that a lease had ended while it had to be alive".into());
        }
        if let Some(lifetime) = self.overdue {
            warnings.push(format!(
                "a lease of {} lasted more than {LIFETIMES_MAX} times as long without a renewal; that is \
                 wrong unless the leader has changed meanwhile",
                duration(lifetime)
            ));
        }
        warnings
    }

    /// Notes an event of a watch, and returns whether it ends the latest lease of its key. A watch may lag,
    /// so a deletion that is not known to follow a further grant may belong to an earlier lease.
    pub(super) fn is_ended_by(&mut self, event: &StreamEntry) -> bool {
        let mut is_of_latest = self.by_key.contains_key(&event.key);
        if let Some(rewrite) = self.rewrites.get_mut(&event.key) {
            if event.value.as_ref() == Some(&rewrite.value) {
                rewrite.position = Some(event.position);
            }
            is_of_latest &= rewrite.position.is_some_and(|position| position < event.position);
        }
        is_of_latest && event.value.is_none()
    }

    /// Checks the deletion of a key that a watch shows.
    pub(super) fn deleted(&mut self, stamp: Stamp, key: &Bytes, sighting: Sighting) -> Check {
        let Some(lease) = self.by_key.get_mut(key) else { return Ok(()) };
        lease.remove(stamp, sighting);
        lease.check_lifetime(key)
    }
}

impl Lease {
    fn new(value: Bytes, lifetime: Span, granted: Stamp, renewal: Sighting) -> Self {
        Self {
            value,
            lifetime,
            granted: granted.number,
            witnesses: SmallSet::from_iter(renewal.node),
            renewal,
            extended: granted.at,
            revoked: None,
            expiry: None,
            removal: None,
        }
    }

    fn remove(&mut self, stamp: Stamp, sign: Sighting) {
        if self.revoked.is_none() {
            self.expiry.get_or_insert_with(|| sign.clone());
        }
        self.removal.get_or_insert((stamp.number, sign));
    }

    fn check_alive(&self, key: &Bytes, alive: Sighting) -> Check {
        match &self.removal {
            Some((record, ended)) if *record < alive.record => {
                Err(Facts::LeaseCameBack { key: key.quoted(), ended: ended.clone(), alive }.into())
            }
            _ => Ok(()),
        }
    }

    fn must_last_until(&self, at: VirtualTime) -> bool {
        at.after(ROUNDING) < self.renewal.at.after(self.lifetime)
    }

    fn check_lifetime(&self, key: &Bytes) -> Check {
        let Self { lifetime, renewal, .. } = self;
        match self.expiry.clone() {
            Some(ended) if self.must_last_until(ended.at) => {
                let renewal = renewal.clone();
                Err(Facts::LeaseEndedEarly { key: key.quoted(), lifetime: *lifetime, renewal, ended }.into())
            }
            _ => Ok(()),
        }
    }
}
