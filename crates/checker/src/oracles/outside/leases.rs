//! **Lease consistency**: a key with a lease stays for its lifetime, and is gone for good after its end.
//!
//! The lifetime counts from the *beginning* of the last grant or renewal that succeeded, because the server
//! cannot have begun earlier. A server that counts whole seconds may end a lease up to [`ROUNDING`] early.
//!
//! Not asserted: how soon a lease expires, which the runner checks at the end; anything about a lease whose
//! grant has an unknown outcome; that a renewal which fails is right, because any node may answer it.
//!
//! Cost: a few sightings for each lease.

use crate::oracles::Check;
use crate::record::wording::holding;
use crate::record::{Answer, Bytes, LeaseAction};
use crate::violation::{Facts, Sighting};
use sim_core::{Span, Stamp, VirtualTime};
use std::collections::BTreeMap;

const ROUNDING: Span = Span::from_secs(1);

/// The leases that were granted, by key.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Leases(BTreeMap<Bytes, Lease>);

#[derive(Clone, Debug, Hash)]
struct Lease {
    value: Bytes,
    lifetime: Span,
    /// The record that acknowledged the grant.
    granted: u64,
    /// The beginning of the last grant or renewal that succeeded.
    renewal: Sighting,
    /// Whether a revocation has begun.
    may_be_revoked: bool,
    /// The first sign that the key is gone, if that came before any revocation.
    expiry: Option<Sighting>,
    /// The first sign that the key is gone, after the record that gave it.
    removal: Option<(u64, Sighting)>,
}

impl Leases {
    pub(super) fn begin(&mut self, key: &Bytes, action: &LeaseAction) {
        if let (LeaseAction::Revoke, Some(lease)) = (action, self.0.get_mut(key)) {
            lease.may_be_revoked = true;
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
        let seen = |at: VirtualTime, what: &str| Sighting { at, content: Some(what.into()), ..call };
        if let (LeaseAction::Grant { value, lifetime }, Answer::Done) = (action, answer) {
            self.0.insert(
                key.clone(),
                Lease::new(value.clone(), *lifetime, stamp.number, seen(call.at, "the grant")),
            );
        }
        let Some(lease) = self.0.get_mut(key).filter(|lease| lease.granted < call.record) else {
            return Ok(());
        };

        match (action, answer) {
            (LeaseAction::Renew, Answer::Done) => {
                lease.renewal = seen(call.at, "a renewal");
                lease.check_alive(key, lease.renewal.clone())?;
            }
            (LeaseAction::Revoke, Answer::Done) => lease.remove(stamp, seen(stamp.at, "a revocation")),
            (LeaseAction::Read, Answer::Found(found)) => match found.value_of(key) {
                None => lease.remove(stamp, seen(stamp.at, "a read")),
                Some(value) if *value == lease.value => lease.check_alive(key, seen(stamp.at, "a read"))?,
                other => {
                    let read = seen(stamp.at, &holding(key, other, false));
                    return Err(Facts::ValueInvented { read }.into());
                }
            },
            _ => {}
        }
        lease.check_lifetime(key)
    }

    /// Returns whether this key has a lease.
    pub(super) fn has(&self, key: &Bytes) -> bool {
        self.0.contains_key(key)
    }

    /// Checks the deletion of a key that a watch shows.
    pub(super) fn deleted(&mut self, stamp: Stamp, key: &Bytes, sighting: Sighting) -> Check {
        let Some(lease) = self.0.get_mut(key) else { return Ok(()) };
        lease.remove(stamp, sighting);
        lease.check_lifetime(key)
    }
}

impl Lease {
    const fn new(value: Bytes, lifetime: Span, granted: u64, renewal: Sighting) -> Self {
        Self { value, lifetime, granted, renewal, may_be_revoked: false, expiry: None, removal: None }
    }

    fn remove(&mut self, stamp: Stamp, sign: Sighting) {
        if !self.may_be_revoked {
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

    fn check_lifetime(&self, key: &Bytes) -> Check {
        let Self { lifetime, renewal, .. } = self;
        match self.expiry.clone() {
            Some(ended) if ended.at.after(ROUNDING) < renewal.at.after(*lifetime) => {
                let renewal = renewal.clone();
                Err(Facts::LeaseEndedEarly { key: key.quoted(), lifetime: *lifetime, renewal, ended }.into())
            }
            _ => Ok(()),
        }
    }
}
