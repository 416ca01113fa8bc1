//! Checks that ranges and transactions are atomic: all calls to their keys fit one order.
//!
//! The check of linearizability looks at one key at a time. So it misses a range that shows a later write to
//! one key and lacks an earlier write to another. Here the state is the whole store, and [`check_service`]
//! searches for the order.
//!
//! A search would try each write with an unknown outcome at every point. Two rules avoid that:
//!
//! - Such a write to one key is no call of its own. Instead, any later call may find its value. That allows
//!   too much, but only for one key, whose own check is exact.
//! - Such a transaction is left out unless a call has read one of its values.
//!
//! Cost: the calls of the run, and a search at its end if it has a range or a transaction.

use crate::linear::{ServiceCall, ServiceVerdict, Specification, check_service};
use crate::record::wording::holding;
use crate::record::{Action, Answer, Bytes, Call, Found, Outcome, Pair, ReadKind, Request, Transaction};
use crate::violation::Facts;
use sim_core::Stamp;
use std::collections::{BTreeMap, BTreeSet};

/// The most steps of the search, besides [`STEPS_PER_CALL`].
const BUDGET: usize = 200_000;
const STEPS_PER_CALL: usize = 100;

/// The calls that may have reached the store, by the records that began them.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Atomicity(BTreeMap<u64, Access>);

/// What a call has read and written. Until its answer, what it would have if it has had an effect.
#[derive(Clone, Debug, Default, Hash)]
struct Access {
    /// The call in words, if it is a range or a transaction.
    request: Option<String>,
    /// All other keys with this prefix were absent.
    prefix: Option<Bytes>,
    reads: Vec<Pair>,
    writes: Vec<Pair>,
    /// The record of its answer.
    ended: Option<u64>,
}

/// The search has given up.
pub(super) struct Undecided;

impl Atomicity {
    pub(super) fn call(&mut self, record: u64, key: &Bytes, call: &Call) {
        let pair = |value: Option<&Bytes>| vec![(key.clone(), value.cloned())];
        let (reads, writes) = match &call.action {
            Action::Get if call.read != ReadKind::Local => (pair(None), Vec::new()),
            Action::Put(new) => (Vec::new(), pair(Some(new))),
            Action::Cas(expected, new) => (pair(expected.as_ref()), pair(Some(new))),
            Action::Delete => (Vec::new(), pair(None)),
            Action::Get | Action::Append(_) | Action::Execute(_) | Action::Query(_) => return,
        };
        self.0.insert(record, Access { reads, writes, ..Access::default() });
    }

    /// Ends the call that the record `began`.
    pub(super) fn end_call(&mut self, stamp: Stamp, began: u64, outcome: &Outcome) {
        let Some(access) = self.0.get_mut(&began) else { return };
        match outcome {
            Outcome::Unknown => return,
            Outcome::Refused => return drop(self.0.remove(&began)),
            Outcome::Read(found) | Outcome::Mismatch(found) => {
                access.writes.clear();
                for (_, value) in &mut access.reads {
                    value.clone_from(found);
                }
            }
            _ => {}
        }
        access.ended = Some(stamp.number);
    }

    pub(super) fn request(&mut self, record: u64, request: &Request) {
        let access = match request {
            Request::Range { prefix, revision: None } => {
                Access { prefix: Some(prefix.clone()), ..Access::default() }
            }
            Request::Transaction(transaction) => {
                let writes = transaction.writes.iter().map(|(key, new)| (key.clone(), Some(new.clone())));
                Access { reads: transaction.expected.clone(), writes: writes.collect(), ..Access::default() }
            }
            _ => return,
        };
        self.0.insert(record, Access { request: Some(request.describe(false)), ..access });
    }

    /// Ends the request that the record `began`. It is a range if it is no `transaction`.
    pub(super) fn answer(
        &mut self,
        stamp: Stamp,
        began: u64,
        transaction: Option<&Transaction>,
        answer: &Answer,
    ) {
        match (self.0.get_mut(&began), answer) {
            (Some(access), Answer::Found(found)) => access.end(stamp, transaction, found),
            (_, Answer::Refused) => drop(self.0.remove(&began)),
            _ => {}
        }
    }

    /// Returns the violation, if the calls fit no order.
    pub(super) fn violation(&self) -> Result<Option<Facts>, Undecided> {
        let mut store = Store::new(&self.0);
        let calls = Vec::from_iter(store.calls.iter().map(|(began, access)| ServiceCall {
            request: began.to_string().into(),
            is_query: false,
            began: *began,
            answer: access.ended.map(|ended| (ended, Box::default())),
        }));

        match check_service(&calls, &mut store, BUDGET + STEPS_PER_CALL * calls.len()) {
            ServiceVerdict::Linearizable => Ok(None),
            ServiceVerdict::Undecided => Err(Undecided),
            ServiceVerdict::Violation { order, state, blocked } => {
                Ok(Some(store.explain(&order, state, blocked)))
            }
        }
    }
}

impl Access {
    fn end(&mut self, stamp: Stamp, transaction: Option<&Transaction>, found: &Found) {
        self.ended = Some(stamp.number);
        let Some(transaction) = transaction else {
            self.reads = found.pairs.iter().map(|(key, value)| (key.clone(), Some(value.clone()))).collect();
            return;
        };

        self.reads =
            transaction.reads.iter().map(|key| (key.clone(), found.value_of(key).cloned())).collect();
        if !transaction.commits(found) {
            self.writes.clear();
        }
    }

    fn keys(&self) -> impl Iterator<Item = &Bytes> {
        self.reads.iter().chain(&self.writes).map(|(key, _)| key)
    }

    fn covers(&self, key: &Bytes) -> bool {
        self.prefix.as_ref().is_some_and(|prefix| key.0.starts_with(&prefix.0))
    }
}

/// The keys that exist, with their values.
type State<'a> = BTreeMap<&'a Bytes, &'a Bytes>;

/// The model of the search.
struct Store<'a> {
    /// The keys that a call writes, and that a range or a transaction uses. The server may have others.
    keys: BTreeSet<&'a Bytes>,
    /// The calls to those keys, each after the record that began it.
    calls: Vec<(u64, &'a Access)>,
    /// By key and value: the record that began the first such write with an unknown outcome.
    unknown_writes: BTreeMap<(&'a Bytes, Option<&'a Bytes>), u64>,
    states: Vec<State<'a>>,
    numbers: BTreeMap<State<'a>, usize>,
}

impl<'a> Store<'a> {
    fn new(all: &'a BTreeMap<u64, Access>) -> Self {
        let requests = Vec::from_iter(all.values().filter(|access| access.request.is_some()));
        let named = BTreeSet::from_iter(requests.iter().flat_map(|access| access.keys()));
        let prefixes = BTreeSet::from_iter(requests.iter().filter_map(|access| access.prefix.as_ref()));
        let mut keys =
            BTreeSet::from_iter(all.values().flat_map(|access| &access.writes).map(|(key, _)| key));
        keys.retain(|key| named.contains(key) || prefixes.iter().any(|prefix| key.0.starts_with(&prefix.0)));

        let read = BTreeSet::from_iter(all.values().flat_map(|access| &access.reads));
        let mut calls = Vec::new();
        let mut unknown_writes = BTreeMap::new();
        for (began, access) in all {
            let is_needed = match (access.ended, &access.request) {
                (Some(_), Some(_)) => true,
                (Some(_), None) => access.keys().any(|key| keys.contains(key)),
                (None, Some(_)) => access.writes.iter().any(|write| read.contains(write)),
                (None, None) => {
                    for (key, value) in &access.writes {
                        unknown_writes.entry((key, value.as_ref())).or_insert(*began);
                    }
                    false
                }
            };
            if is_needed {
                calls.push((*began, access));
            }
        }

        let numbers = BTreeMap::from([(State::new(), 0)]);
        Self { keys, calls, unknown_writes, states: vec![State::new()], numbers }
    }

    /// Returns the keys of which a call has found another state, with what it has found.
    fn differences(&self, state: &State<'a>, access: &'a Access) -> Vec<(&'a Bytes, Option<&'a Bytes>)> {
        let listed = access.reads.iter().map(|(key, value)| (key, value.as_ref()));
        let mut found = BTreeMap::from_iter(listed);
        for key in state.keys().filter(|key| access.covers(key)) {
            found.entry(key).or_default();
        }

        // A key of a transaction that no call has written must be absent.
        let is_checked = |key: &Bytes| access.prefix.is_none() || self.keys.contains(key);
        found.retain(|key, value| is_checked(key) && state.get(key).copied() != *value);
        found.into_iter().collect()
    }

    /// Returns whether a write with an unknown outcome can explain what a call has found.
    fn is_explained(&self, found: &(&'a Bytes, Option<&'a Bytes>), access: &Access) -> bool {
        self.unknown_writes.get(found).is_some_and(|began| access.ended.is_none_or(|ended| *began < ended))
    }

    fn explain(&self, order: &[usize], state: usize, blocked: usize) -> Facts {
        let (began, access) = self.calls[blocked];
        let state = &self.states[state];
        let mut differences = self.differences(state, access);
        differences.retain(|found| !self.is_explained(found, access));

        let mut calls = BTreeSet::from([began]);
        for (key, value) in &differences {
            let mut ordered = order.iter().map(|call| self.calls[*call]);
            let last = ordered.rfind(|(_, other)| other.writes.iter().any(|(own, _)| own == *key));
            let write = ((*key).clone(), value.cloned());
            let source =
                self.calls.iter().find(|(_, other)| value.is_some() && other.writes.contains(&write));
            calls.extend(last.iter().chain(source).map(|(began, _)| *began));
        }

        let found = Vec::from_iter(differences.iter().map(|(key, value)| holding(key, *value, false)));
        let held = differences.iter().map(|(key, _)| holding(key, state.get(key).copied(), false));
        let operations = format!(
            "no single order fits the calls to several keys: {} finds {}, but the best order has {} there",
            access.request.as_deref().unwrap_or("a call to one key"),
            found.join(" and "),
            Vec::from_iter(held).join(" and "),
        );
        Facts::NotLinearizable { operations, calls: calls.into_iter().collect(), applied: None }
    }
}

impl Specification for Store<'_> {
    fn after(&mut self, state: usize, call: usize) -> Option<usize> {
        let (_, access) = self.calls[call];
        let differences = self.differences(&self.states[state], access);
        if !differences.iter().all(|found| self.is_explained(found, access)) {
            return None;
        }
        if differences.is_empty() && access.writes.is_empty() {
            return Some(state);
        }

        let mut next = self.states[state].clone();
        let writes = access.writes.iter().map(|(key, value)| (key, value.as_ref()));
        for (key, value) in differences.into_iter().chain(writes) {
            match value {
                Some(value) => next.insert(key, value),
                None => next.remove(key),
            };
        }
        Some(*self.numbers.entry(next).or_insert_with_key(|next| {
            self.states.push(next.clone());
            self.states.len() - 1
        }))
    }
}
