//! Follows the commands that predicates name, and tells their latest proposal from earlier ones.

use seaworthy_checker::cluster_state::LogState;
use seaworthy_record::record::Hash64;
use seaworthy_scenario::{Scenario, Step, Texts};
use std::collections::BTreeMap;

/// The entries that a command had when it was proposed again.
#[derive(Clone, Debug)]
pub(crate) struct EarlierEntries {
    pub(crate) command: Hash64,
    /// The last index at which it was applied, or 0.
    pub(crate) applied: u64,
    /// The index and the term of its last entry in each log that had not applied it.
    pub(crate) pending: Vec<(u64, u64)>,
}

impl EarlierEntries {
    /// Returns whether the entry at this index of a log is one of them.
    pub(crate) fn include(&self, log: &LogState, index: u64) -> bool {
        // A later proposal gets a higher index from the same leader, or a higher term from another.
        let is_pending = |term| self.pending.iter().any(|last| index <= last.0 && term <= last.1);
        index <= self.applied || log.term_at(index).is_some_and(is_pending)
    }
}

/// The commands that predicates name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Proposals {
    /// `None` if a test or a debugger may ask about any command.
    named: Option<Texts>,
    earlier: BTreeMap<Hash64, EarlierEntries>,
}

impl Proposals {
    /// Follows the commands that the predicates of a scenario name, or with `is_open` all.
    pub(crate) fn new(scenario: &Scenario, is_open: bool) -> Self {
        if is_open {
            return Self::default();
        }

        let mut named = Texts::default();
        add_named(&scenario.steps, 0, &mut named);
        Self { named: Some(named), ..Self::default() }
    }

    /// Returns whether a predicate may name a command.
    pub(crate) fn may_be_named(&self, command: &str) -> bool {
        self.named.as_ref().is_none_or(|named| named.contains(command))
    }

    pub(crate) fn repeat(&mut self, earlier: EarlierEntries) {
        self.earlier.insert(earlier.command, earlier);
    }

    /// Returns the entries of a command before its latest proposal, if it has had several.
    pub(crate) fn earlier(&self, command: Hash64) -> Option<&EarlierEntries> {
        self.earlier.get(&command)
    }
}

fn add_named(steps: &[Step], rounds: u32, named: &mut Texts) {
    for step in steps {
        if let Some(predicate) = step.predicate() {
            predicate.for_each(&mut |part| named.extend(part.commands().iter().cloned(), rounds));
        }
        match step {
            Step::Repeat(repeat) => add_named(&repeat.steps, repeat.times, named),
            _ => step.for_each_block(|steps| add_named(steps, rounds, named)),
        }
    }
}
