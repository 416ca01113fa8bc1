//! The configurations in the log, and the one before it.

use std::sync::Arc;

use super::Configuration;
use crate::types::LogIndex;

/// A stack of configurations, each with the index of its entry. The one in force is on top, so the stack is
/// never empty.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ConfigurationHistory {
    earlier: Vec<(LogIndex, Arc<Configuration>)>,
    current: (LogIndex, Arc<Configuration>),
}

impl ConfigurationHistory {
    pub(crate) fn new(index: LogIndex, configuration: Arc<Configuration>) -> Self {
        Self { earlier: Vec::new(), current: (index, configuration) }
    }

    /// Returns the index of the configuration in force.
    #[inline]
    pub(crate) fn index(&self) -> LogIndex {
        self.current.0
    }

    /// Returns the configuration in force.
    #[inline]
    pub(crate) fn current(&self) -> &Arc<Configuration> {
        &self.current.1
    }

    /// Returns the configuration that was in force at `index`, or the oldest known one if that is later.
    pub(crate) fn at(&self, index: LogIndex) -> &Arc<Configuration> {
        if self.current.0 <= index {
            return &self.current.1;
        }
        let found = self.earlier.iter().rev().find(|(at, _)| *at <= index).or_else(|| self.earlier.first());
        found.map_or(&self.current.1, |(_, configuration)| configuration)
    }

    /// Returns the configuration that was in force at `index`, and all later ones.
    pub(crate) fn since(&self, index: LogIndex) -> impl Iterator<Item = &Configuration> {
        self.all().skip(self.obsolete_at(index)).map(|(_, configuration)| &**configuration)
    }

    fn all(&self) -> impl Iterator<Item = &(LogIndex, Arc<Configuration>)> {
        self.earlier.iter().chain(core::iter::once(&self.current))
    }

    /// Returns how many configurations are older than the one that was in force at `index`.
    fn obsolete_at(&self, index: LogIndex) -> usize {
        self.all().take_while(|(at, _)| *at <= index).count().saturating_sub(1)
    }

    /// Adds the configuration of a new entry.
    pub(crate) fn push(&mut self, index: LogIndex, configuration: Arc<Configuration>) {
        self.earlier.push(core::mem::replace(&mut self.current, (index, configuration)));
    }

    /// Removes the configurations of entries from `from` on. Returns whether another one is in force now.
    #[inline]
    pub(crate) fn truncate(&mut self, from: LogIndex) -> bool {
        let before = self.current.0;
        while self.current.0 >= from
            && let Some(earlier) = self.earlier.pop()
        {
            self.current = earlier;
        }
        self.current.0 != before
    }

    /// Forgets the configurations that are not needed for `base` and later indexes.
    pub(crate) fn compact(&mut self, base: LogIndex) {
        self.earlier.drain(..self.obsolete_at(base));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::ConfigurationHistory;
    use crate::membership::Configuration;
    use crate::types::{LogIndex, NodeId};

    fn of(voter: u16) -> Arc<Configuration> {
        Arc::new(Configuration::of_voters(&[NodeId(voter)]).unwrap())
    }

    fn example() -> ConfigurationHistory {
        let mut history = ConfigurationHistory::new(LogIndex(0), of(0));
        for index in [3, 5, 9] {
            history.push(LogIndex(index), of(u16::try_from(index).unwrap()));
        }
        history
    }

    #[test]
    fn the_configuration_at_an_index_is_the_last_one_up_to_it() {
        let history = example();
        for (index, voter) in [(0, 0), (2, 0), (3, 3), (4, 3), (5, 5), (8, 5), (9, 9), (u64::MAX, 9)] {
            assert_eq!(*history.at(LogIndex(index)), of(voter), "at {index}");
        }
        assert_eq!(history.index(), LogIndex(9));
        assert_eq!(history.current(), &of(9));
    }

    #[test]
    fn the_configurations_since_an_index_start_with_the_one_in_force_there() {
        for (index, first) in [(0, 0), (2, 0), (3, 3), (8, 5), (9, 9), (u64::MAX, 9)] {
            let history = example();
            let since: Vec<u16> =
                history.since(LogIndex(index)).map(|configuration| configuration.voters()[0].0).collect();
            let all = [0, 3, 5, 9];
            let from = all.iter().position(|voter| *voter == first).unwrap();
            assert_eq!(since, all[from..], "since {index}");
        }
    }

    #[test]
    fn a_truncation_rolls_back_any_number_of_configurations() {
        for (from, index, changed) in [(10, 9, false), (9, 5, true), (4, 3, true), (1, 0, true), (0, 0, true)]
        {
            let mut history = example();
            assert_eq!(history.truncate(LogIndex(from)), changed, "from {from}");
            assert_eq!(history.index(), LogIndex(index), "from {from}");
        }
    }

    #[test]
    fn compacting_keeps_the_configuration_in_force_at_the_base() {
        for base in 0..12 {
            let mut history = example();
            history.compact(LogIndex(base));
            assert!(
                history.since(LogIndex(0)).eq(example().since(LogIndex(base))),
                "{base}: nothing else is kept"
            );
            for index in base..12 {
                assert_eq!(history.at(LogIndex(index)), example().at(LogIndex(index)), "{base} {index}");
            }
            history.truncate(LogIndex(base + 1));
            assert_eq!(history.current(), example().at(LogIndex(base)), "{base}");
        }
    }
}
