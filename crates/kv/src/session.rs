//! Client sessions, which make retries safe.
//!
//! Remembers the last response in each session, and expires sessions when there are too many. Must not know
//! what commands do.

use crate::command::SessionId;
use crate::response::Response;
use sim_core::{Digest, Encode};
use std::collections::BTreeMap;

/// The state of a session (Ongaro §6.3). A client has one command outstanding, so one response is enough.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Session {
    /// The number and the response of the last command that took effect.
    pub(crate) last: Option<(u64, Response)>,
    /// The index of the last command that named the session, whether or not it was executed.
    pub(crate) active: u64,
}

/// How a command's number compares with the last one in its session.
pub(crate) enum Freshness {
    Next,
    Duplicate(Response),
    Stale,
}

impl Session {
    pub(crate) const fn new(active: u64) -> Self {
        Self { last: None, active }
    }

    pub(crate) fn freshness(&self, number: u64) -> Freshness {
        match &self.last {
            Some((last, _)) if number < *last => Freshness::Stale,
            Some((last, response)) if number == *last => Freshness::Duplicate(response.clone()),
            Some(_) | None => Freshness::Next,
        }
    }

    /// Returns the session's part of the hash of all sessions.
    fn part(&self, id: SessionId) -> u64 {
        let mut digest = Digest::new();
        digest.pair(id.0, self.active);
        match &self.last {
            None => digest.word(0),
            Some((number, response)) => {
                digest.word(*number);
                response.encode(&mut digest);
            }
        }
        digest.value()
    }
}

/// The open sessions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Sessions {
    open: BTreeMap<SessionId, Session>,
    /// The sum of [`Session::part`] over all sessions.
    hash: u64,
}

impl Sessions {
    /// Removes a session, so that the caller can change it and [`put`](Self::put) it back.
    pub(crate) fn take(&mut self, id: SessionId) -> Option<Session> {
        let session = self.open.remove(&id)?;
        self.hash = self.hash.wrapping_sub(session.part(id));
        Some(session)
    }

    pub(crate) fn put(&mut self, id: SessionId, session: Session) {
        self.hash = self.hash.wrapping_add(session.part(id));
        if let Some(old) = self.open.insert(id, session) {
            self.hash = self.hash.wrapping_sub(old.part(id));
        }
    }

    /// Removes and returns the least recently active session if there are `most` sessions. All machines that
    /// applied the same log remove the same one, which is all that Ongaro §6.3 requires.
    pub(crate) fn expire_oldest(&mut self, most: usize) -> Option<SessionId> {
        if self.open.len() < most {
            return None;
        }
        let (oldest, _) = self.open.iter().min_by_key(|(id, session)| (session.active, **id))?;
        let oldest = *oldest;
        self.take(oldest);
        Some(oldest)
    }

    /// Iterates in the order of session ids.
    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (SessionId, &Session)> {
        self.open.iter().map(|(id, session)| (*id, session))
    }

    pub(crate) const fn hash(&self) -> u64 {
        self.hash
    }

    /// Computes the hash from all sessions.
    pub(crate) fn hash_from_scratch(&self) -> u64 {
        self.iter().fold(0, |sum, (id, session)| sum.wrapping_add(session.part(id)))
    }
}
