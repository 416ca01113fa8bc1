//! Compares the states of a program's own state machine on its nodes.

use crate::host::frames::OwnState;
use seaworthy_record::record::StateTexts;
use sim_core::ProcessId;
use std::collections::{BTreeMap, VecDeque};

/// The number of states whose texts are remembered.
const TEXTS_MAX: usize = 256;

/// The hash of the program's own state machine after one command. No node knows it within a batch.
#[derive(Clone, Copy, Debug)]
struct FirstState {
    /// The hash in the record of the first node that got there, with which the checks compare all others.
    recorded: u64,
    /// The hash on the first node that knew it.
    known: Option<u64>,
}

/// The first state after each command, by the hash of the key-value store after it.
#[derive(Clone, Debug, Default)]
pub(super) struct FirstStates {
    hashes: BTreeMap<u64, FirstState>,
    /// The latest of them, with their nodes.
    texts: VecDeque<(u64, ProcessId, Box<[u8]>)>,
}

impl FirstStates {
    /// Remembers the state of a node after a command, if it is the first that is known.
    pub(super) fn add(&mut self, store: u64, node: ProcessId, own: OwnState<'_>) {
        let new = FirstState { recorded: own.hash.unwrap_or(0), known: None };
        let first = self.hashes.entry(store).or_insert(new);
        if first.known.is_some() || own.hash.is_none() {
            return;
        }

        first.known = own.hash;
        if self.texts.len() == TEXTS_MAX {
            self.texts.pop_front();
        }
        self.texts.push_back((store, node, own.text.into()));
    }

    /// Returns the hash to record for a node: the first one, unless its own differs from the known one.
    pub(super) fn hash_to_record(&self, store: u64, own: OwnState<'_>) -> u64 {
        match self.hashes.get(&store) {
            Some(first) => first.recorded ^ own.hash.map_or(0, |own| own ^ first.known.unwrap_or(0)),
            None => own.hash.unwrap_or(0),
        }
    }

    /// Returns both texts if a state differs from the first one, and that is recent.
    pub(super) fn difference(&self, store: u64, own: OwnState<'_>) -> Option<StateTexts> {
        let known = self.hashes.get(&store)?.known?;
        own.hash.filter(|hash| *hash != known)?;

        let (_, other, first) = self.texts.iter().find(|(its, ..)| *its == store)?;
        let text = |bytes: &[u8]| {
            str::from_utf8(bytes).map_or_else(|_| bytes.escape_ascii().to_string(), String::from)
        };
        Some(StateTexts { own: text(own.text), other: *other, of_other: text(first) })
    }
}
