//! One model of a key-value store: single keys, transactions, ranges, old revisions, leases and watches.
//!
//! Each call is an [`Access`], which reads some keys and then writes some, at one instant. The grant of a
//! lease writes its key, and its expiry is a deletion with an unknown outcome. This module collects the
//! accesses and the events of watches. They are checked at the end of the history, because only the later
//! calls tell a stale read from a lost write. They are also checked before a waiver takes effect. Each
//! anomaly becomes a separate violation.
//!
//! | module | job |
//! |---|---|
//! | `model` | derives what is certain about each access, such as the bounds of its revision |
//! | `search`, `order` | find an order of the accesses; revisions leave the search no choice |
//! | `reads` | finds the reads that are wrong in every order |
//! | `diagnosis` | names the anomalies of a history that has no order |
//! | `watches` | compares each watch with the accesses and with the other watches |
//! | `foreign` | checks the keys that no call names |
//!
//! Cost: all calls and events of the run. With revisions, a correct history takes O(n log n), and O(n) for
//! each range that has a revision.

mod diagnosis;
mod foreign;
mod model;
mod order;
mod reads;
mod search;
mod watches;

pub(super) use diagnosis::Context;

use seaworthy_record::record::wording::{change, holding};
use seaworthy_record::record::{
    Action, Answer, Bytes, Call, Found, LeaseAction, Outcome, Pair, ReadKind, Request, Return, Transaction,
};
use seaworthy_record::violation::{RefusedWrite, Sighting};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};
use std::collections::{BTreeMap, BTreeSet};
use watches::Feed;

/// What clients have done to the keys, and what they have seen.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Store {
    /// The calls that may have reached the store, by the records that began them.
    accesses: SmallMap<u64, Access>,
    /// The last write of each value that has had no effect, according to its client.
    refused: BTreeMap<Pair, RefusedWrite>,
    /// The watches, by the records that began them.
    feeds: SmallMap<u64, Feed>,
    /// The keys that calls have named.
    keys: BTreeSet<Bytes>,
    /// The keys whose values the model cannot know, because a call has appended to them.
    appended: BTreeSet<Bytes>,
    /// The process that reads the keys back at the end.
    admin_client: Option<ProcessId>,
    /// The record before which no read of that process proves a loss.
    pub(super) settled_at: u64,
    has_recovery: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Get,
    /// A put, a deletion, or the end of a lease.
    Write,
    Grant,
    Swap,
    Transaction,
    Range,
    /// A range at a revision that the client has chosen.
    OldRange,
    Permission,
}

/// What a call has read and written. Without an answer, what it would have if it has had an effect.
#[derive(Clone, Debug, Hash)]
struct Access {
    kind: Kind,
    /// The call, in words.
    text: String,
    /// Its process in the history, if it is a call to one key.
    client: Option<u64>,
    node: Option<ProcessId>,
    /// Whether the admin client made it, on a key of the other clients.
    is_from_admin_client: bool,
    began: Stamp,
    answered: Option<Stamp>,
    /// When its client stopped waiting for an answer.
    given_up: Option<Stamp>,
    /// All other keys with this prefix were absent.
    prefix: Option<Bytes>,
    reads: Vec<Pair>,
    writes: Vec<Pair>,
    /// The expected and the new value of a swap that has failed.
    failed_swap: Option<(Option<Bytes>, Bytes)>,
    revision: Option<u64>,
}

impl Store {
    pub(super) fn call(&mut self, stamp: Stamp, process: ProcessId, key: &Bytes, call: &Call) {
        let pair = |value: Option<&Bytes>| vec![(key.clone(), value.cloned())];
        let (kind, reads, writes) = match &call.action {
            Action::Get if call.read != ReadKind::Local => (Kind::Get, pair(None), Vec::new()),
            Action::Put(new) => (Kind::Write, Vec::new(), pair(Some(new))),
            Action::Cas(expected, new) => (Kind::Swap, pair(expected.as_ref()), pair(Some(new))),
            Action::Delete => (Kind::Write, Vec::new(), pair(None)),
            Action::Append(_) => {
                self.appended.insert(key.clone());
                return;
            }
            Action::Get | Action::Execute(_) | Action::Query(_) => return,
        };

        let is_probe = call.key == Call::PROBE_KEY;
        if is_probe {
            self.admin_client = Some(process);
        }
        let is_from_admin_client = self.admin_client == Some(process) && !is_probe;
        let kind = if call.key >= Call::PERMISSION_KEY { Kind::Permission } else { kind };
        let access = Access::new(kind, call.describe(false), stamp);
        self.add(Access { client: Some(call.client), is_from_admin_client, reads, writes, ..access });
    }

    pub(super) fn request(&mut self, stamp: Stamp, process: ProcessId, request: &Request) {
        let is_from_admin_client = self.admin_client == Some(process);
        let new = |kind| Access { is_from_admin_client, ..Access::new(kind, request.describe(false), stamp) };

        let access = match request {
            Request::Range { prefix, revision } => {
                let kind = if revision.is_some() { Kind::OldRange } else { Kind::Range };
                Access { prefix: Some(prefix.clone()), revision: *revision, ..new(kind) }
            }
            Request::Transaction(transaction) => {
                self.keys.extend(transaction.reads.iter().cloned());
                let writes = present(&transaction.writes);
                Access { reads: transaction.expected.clone(), writes, ..new(Kind::Transaction) }
            }
            Request::Lease { key, action } => match action {
                LeaseAction::Grant { value, .. } => {
                    Access { writes: vec![(key.clone(), Some(value.clone()))], ..new(Kind::Grant) }
                }
                LeaseAction::Revoke => Access { writes: vec![(key.clone(), None)], ..new(Kind::Write) },
                LeaseAction::Read => Access { reads: vec![(key.clone(), None)], ..new(Kind::Get) },
                LeaseAction::Renew => return,
            },
            _ => return,
        };
        self.add(access);
    }

    fn add(&mut self, access: Access) {
        self.keys.extend(access.keys().cloned());
        self.accesses.insert(access.began.number, access);
    }

    /// Notes that the writes of a call have had no effect.
    pub(super) fn withdraw(&mut self, refused: &RefusedWrite) {
        let Some(access) = self.accesses.get_mut(&refused.record) else { return };
        if let (Kind::Swap, [(_, expected)], [(_, Some(new))]) =
            (access.kind, &*access.reads, &*access.writes)
        {
            access.failed_swap = Some((expected.clone(), new.clone()));
        }
        self.refused.extend(access.writes.drain(..).map(|write| (write, refused.clone())));
    }

    pub(super) fn end_call(&mut self, stamp: Stamp, call: &Sighting, back: &Return) {
        let is_served = !matches!(back.outcome, Outcome::Unknown | Outcome::Refused);
        let Some(access) = self.end(stamp, call, is_served) else { return };

        access.revision = back.index;
        if let Outcome::Read(found) | Outcome::Mismatch(found) = &back.outcome {
            for (_, value) in &mut access.reads {
                value.clone_from(found);
            }
        }
    }

    pub(super) fn end_request(
        &mut self,
        stamp: Stamp,
        call: &Sighting,
        transaction: Option<&Transaction>,
        answer: &Answer,
    ) {
        if let (Some(access), Answer::Found(found)) = (self.end(stamp, call, answer.is_served()), answer) {
            access.find(transaction, found);
        }
    }

    /// Ends a call, and returns it if the server has answered.
    fn end(&mut self, stamp: Stamp, call: &Sighting, is_served: bool) -> Option<&mut Access> {
        let access = self.accesses.get_mut(&call.record)?;
        access.node = call.node;
        if !is_served {
            access.given_up = Some(stamp);
            return None;
        }
        access.answered = Some(stamp);
        Some(access)
    }

    /// Forgets all answers, because a recovery of the whole cluster may undo any write.
    pub(super) fn forget_answers(&mut self) {
        for access in self.accesses.values_mut() {
            access.given_up = access.answered.take().or(access.given_up);
            access.revision = None;
            access.reads.clear();
        }
        self.feeds.clear();
        self.has_recovery = true;
    }

    /// Returns whether an acknowledged write has replaced this state of a key, in every order of the calls.
    pub(super) fn is_replaced(&self, state: &Pair) -> bool {
        let writers = self.accesses.values().filter(|it| it.writes.iter().any(|(key, _)| *key == state.0));
        let writers = Vec::from_iter(writers);
        let acknowledged = writers.iter().filter(|it| it.answered.is_some());
        let Some(latest) = acknowledged.map(|it| it.began.number).max() else { return false };

        let may_be_last = writers.iter().any(|it| it.writes.contains(state) && it.end() > latest);
        !may_be_last && !self.appended.contains(&state.0)
    }

    /// Returns whether this is the only state that a key can have now, and no read has contradicted it. Its
    /// write must have begun after the answers to all others.
    pub(super) fn is_beyond_doubt(&self, state: &Pair) -> bool {
        let key = &state.0;
        let mut writers = self.accesses.values().filter(|it| it.writes.iter().any(|write| write.0 == *key));
        let since = match writers.next_back() {
            Some(last) if last.writes.contains(state) && writers.all(|it| it.end() < last.began.number) => {
                last.end()
            }
            None if state.1.is_none() => 0,
            _ => return false,
        };

        let mut later = self.accesses.values().filter(|it| it.began.number > since && it.answered.is_some());
        since < u64::MAX && self.is_complete() && !later.any(|it| it.contradicts(state))
    }

    /// Returns whether the model has all that the calls say about each key.
    pub(super) fn is_complete(&self) -> bool {
        !self.has_recovery && self.appended.is_empty()
    }
}

impl Access {
    const fn new(kind: Kind, text: String, began: Stamp) -> Self {
        Self {
            kind,
            text,
            client: None,
            node: None,
            is_from_admin_client: false,
            began,
            answered: None,
            given_up: None,
            prefix: None,
            reads: Vec::new(),
            writes: Vec::new(),
            failed_swap: None,
            revision: None,
        }
    }

    fn find(&mut self, transaction: Option<&Transaction>, found: &Found) {
        let read = |key: &Bytes| (key.clone(), found.value_of(key).cloned());
        self.revision = self.revision.or(found.revision);
        self.reads = match transaction {
            Some(transaction) => transaction.reads.iter().map(read).collect(),
            None if self.prefix.is_some() => present(&found.pairs),
            None => self.keys().map(read).collect(),
        };
    }

    fn keys(&self) -> impl Iterator<Item = &Bytes> {
        self.reads.iter().chain(&self.writes).map(|(key, _)| key)
    }

    /// Returns whether its answer shows another current state of a key.
    fn contradicts(&self, state: &Pair) -> bool {
        let (key, value) = state;
        let is_in_range = self.prefix.as_ref().is_some_and(|prefix| key.0.starts_with(&prefix.0));
        let differs = match self.reads.iter().find(|read| read.0 == *key) {
            Some(read) => read != state,
            None => is_in_range && value.is_some(),
        };
        differs && self.kind != Kind::OldRange
    }

    /// Returns the record of its answer. Without one, it may take effect at any later time.
    fn end(&self) -> u64 {
        self.answered.map_or(u64::MAX, |stamp| stamp.number)
    }

    /// Returns the call in words, with its record.
    fn name(&self) -> String {
        format!("{} (#{})", self.text, self.began.number)
    }

    fn sighting(&self, position: u64, content: String) -> Sighting {
        let at = self.answered.unwrap_or(self.began).at;
        Sighting { record: self.began.number, at, node: self.node, position, content: Some(content) }
    }
}

fn present(pairs: &[(Bytes, Bytes)]) -> Vec<Pair> {
    pairs.iter().map(|(key, value)| (key.clone(), Some(value.clone()))).collect()
}

/// Returns `"k" = "a"` or `no "k"`.
fn state_text(pair: &Pair) -> String {
    let (key, value) = pair;
    holding(key, value.as_ref(), false)
}

/// Returns `"k" = "a"` or `delete "k"`.
fn change_text(pair: &Pair) -> String {
    let (key, value) = pair;
    change(key, value.as_ref(), false)
}
