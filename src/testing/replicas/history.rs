//! The identity of a sequence of entries.

use crate::testing::machine::ApplyContext;
use seaworthy_runner::adapter::ClientCommand;
use sim_core::Digest;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Identifies the entries that a replica has applied. The default is the empty sequence.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct History {
    /// The number of commands, without their retries.
    pub(super) length: u64,
    pub(super) hash: u64,
}

impl History {
    pub(super) fn then(self, entry: &Entry) -> Self {
        let ApplyContext { index, client, sequence } = entry.context;
        let mut digest = Digest::new();
        digest.pair(self.hash_with(&entry.json), index);
        digest.pair(client, sequence);
        Self { length: self.length + u64::from(!entry.is_retry), hash: digest.value() }
    }

    /// Returns the hash of this sequence and a call.
    pub(super) fn hash_with(self, json: &[u8]) -> u64 {
        let mut digest = Digest::new();
        digest.word(self.hash);
        digest.bytes(json);
        digest.value()
    }
}

/// A log entry that reaches the machine.
#[derive(Clone)]
pub(super) struct Entry {
    pub(super) context: ApplyContext,
    pub(super) json: Arc<[u8]>,
    pub(super) is_retry: bool,
}

/// The last entry of each sequence, with the sequence before it.
#[derive(Clone)]
pub(super) struct Log<E>(BTreeMap<History, (History, E)>);

impl<E> Default for Log<E> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<E> Log<E> {
    /// Sets the entry that leads from one sequence to another.
    pub(super) fn set(&mut self, before: History, after: History, entry: E) {
        self.0.insert(after, (before, entry));
    }

    /// Returns the entries of a sequence from its end, each with the sequence that it ends.
    pub(super) fn backwards(&self, mut history: History) -> impl Iterator<Item = (History, &E)> {
        core::iter::from_fn(move || {
            let (before, entry) = self.0.get(&history)?;
            Some((core::mem::replace(&mut history, *before), entry))
        })
    }

    /// Returns the same in log order.
    pub(super) fn of(&self, history: History) -> Vec<(History, &E)> {
        let mut entries = Vec::from_iter(self.backwards(history));
        entries.reverse();
        entries
    }
}

/// The entry that a retry repeats.
pub(super) struct Original {
    /// The sequence that it ends.
    pub(super) history: History,
    pub(super) index: u64,
    /// Whether it has the last command of its client.
    pub(super) is_latest: bool,
}

impl Log<Entry> {
    /// Finds the entry of a sequence in which a command was executed.
    pub(super) fn original_of(&self, history: History, sent: ClientCommand<'_>) -> Option<Original> {
        let own = self.backwards(history).filter(|(_, it)| !it.is_retry && it.context.client == sent.client);
        let (later, (history, entry)) =
            own.enumerate().find(|(_, (_, it))| it.context.sequence == sent.sequence)?;
        Some(Original { history, index: entry.context.index, is_latest: later == 0 })
    }
}
