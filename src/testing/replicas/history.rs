//! The identity of a sequence of commands.

use sim_core::Digest;
use std::collections::BTreeMap;

/// Identifies a sequence of commands. The default is the empty one.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct History {
    pub(super) length: u64,
    pub(super) hash: u64,
}

impl History {
    pub(super) fn then(self, command: &[u8]) -> Self {
        let mut digest = Digest::new();
        digest.word(self.hash);
        digest.bytes(command);
        Self { length: self.length + 1, hash: digest.value() }
    }
}

/// The last command of each sequence, with the sequence before it.
#[derive(Clone)]
pub(super) struct Commands<C>(BTreeMap<History, (History, C)>);

impl<C> Commands<C> {
    pub(super) const fn new() -> Self {
        Self(BTreeMap::new())
    }

    /// Adds the command that leads from one sequence to another, unless it is known.
    pub(super) fn add(&mut self, before: History, after: History, command: impl FnOnce() -> C) {
        self.0.entry(after).or_insert_with(|| (before, command()));
    }

    /// Returns the commands of a sequence in order, each with the sequence that it ends.
    pub(super) fn of(&self, mut history: History) -> Vec<(History, &C)> {
        let mut commands = Vec::new();
        while let Some((before, command)) = self.0.get(&history) {
            commands.push((history, command));
            history = *before;
        }
        commands.reverse();
        commands
    }
}
