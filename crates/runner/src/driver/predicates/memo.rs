//! Remembers where logs have which command, and which client was busy last, so that a step that waits does
//! not start from scratch at every event.
//!
//! Changes no answer: before an index of a log is extended, the hash of the log shows that the indexed part
//! is still the same.

use crate::observers::requests::RequestTracker;
use core::cell::Cell;
use core::fmt;
use seaworthy_checker::cluster_state::LogState;
use seaworthy_record::record::Hash64;
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// The most searches of recent commands to remember. Steps ask for few commands at a time.
const SEARCHES_MAX: usize = 4_096;

/// An index of the applied part of a log.
#[derive(Default)]
struct LogIndex {
    /// The last index that it covers, and the hash of the log up to there.
    to: u64,
    prefix: Hash64,
    /// The last index of each command.
    by_command: BTreeMap<Hash64, u64>,
}

impl LogIndex {
    /// Makes it cover exactly the entries up to `to`.
    fn extend(&mut self, log: &LogState, to: u64) {
        let is_valid = self.to <= to && log.prefix_at(self.to) == Some(self.prefix);
        if !is_valid {
            *self = Self::default();
        }
        let from = self.to.max(log.base());
        if to <= from {
            return;
        }
        let entries = (from + 1..=to).filter_map(|index| Some((log.get(index)?.command, index)));
        self.by_command.extend(entries);
        self.to = to;
        self.prefix = log.prefix_at(to).unwrap_or_default();
        // Compacted entries are no longer found here.
        let length = usize::try_from(to - log.base()).unwrap_or(usize::MAX);
        if self.by_command.len() > length.saturating_mul(2).saturating_add(SEARCHES_MAX) {
            self.by_command.retain(|_, index| *index > log.base());
        }
    }
}

/// A search of the recently applied commands.
#[derive(Clone, Copy, Default)]
struct RecentSearch {
    to: u64,
    found: Option<u64>,
}

/// What predicates remember between two evaluations.
#[derive(Default)]
pub(crate) struct Memo {
    logs: Cell<SmallMap<ProcessId, LogIndex>>,
    recent: Cell<SmallMap<Hash64, RecentSearch>>,
    busy: Cell<Option<ProcessId>>,
}

impl Memo {
    /// Returns the last index up to `applied` at which a log has a command, without compacted entries.
    pub(crate) fn find(&self, node: ProcessId, log: &LogState, applied: u64, command: Hash64) -> Option<u64> {
        let mut logs = self.logs.take();
        let index = logs.get_or_default(node);
        index.extend(log, applied.min(log.last_index()));
        let found = index.by_command.get(&command).copied().filter(|index| *index > log.base());
        self.logs.set(logs);
        found
    }

    /// Returns the index at which a command was last applied, if that was recent.
    pub(crate) fn find_recent(&self, requests: &RequestTracker, command: Hash64) -> Option<u64> {
        let mut searches = self.recent.take();
        let earlier = searches.get(&command).copied().unwrap_or_default();
        let (first, last) = requests.recent_indexes();
        let found =
            requests.index_after(earlier.to, command).or(earlier.found).filter(|index| *index >= first);
        if searches.len() >= SEARCHES_MAX {
            searches.clear();
        }
        searches.insert(command, RecentSearch { to: last, found });
        self.recent.set(searches);
        found
    }

    /// Returns whether any of the clients is busy. Asks the one that was busy last first.
    pub(crate) fn any_is_busy(
        &self,
        mut clients: impl Iterator<Item = ProcessId>,
        is_busy: impl Fn(ProcessId) -> bool,
    ) -> bool {
        if self.busy.get().is_some_and(&is_busy) {
            return true;
        }
        let busy = clients.find(|client| is_busy(*client));
        self.busy.set(busy);
        busy.is_some()
    }
}

/// A copy remembers nothing.
impl Clone for Memo {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl fmt::Debug for Memo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Memo").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    #[test]
    fn a_continued_search_finds_what_a_new_one_finds() {
        let memo = Memo::default();
        let mut log = LogState::default();
        let command = |number: u64| Hash64::of_command(&number.to_le_bytes());
        let mut draws = RandomStream::new(7, "memo", 0);
        for _ in 0..2_000 {
            match draws.below(8) {
                0 => log.truncate_from(draws.between(log.base() + 1, log.last_index() + 1)),
                1 => log.compact(draws.between(log.base(), log.last_index())),
                _ => log.push(1, command(draws.below(9))),
            }
            let applied = draws.between(0, log.last_index() + 1);
            for number in 0..9 {
                let is_it = |index: &u64| log.get(*index).is_some_and(|cell| cell.command == command(number));
                let slow = (log.base() + 1..=applied).rev().find(is_it);
                assert_eq!(memo.find(ProcessId(0), &log, applied, command(number)), slow);
            }
        }
    }

    #[test]
    fn the_client_that_was_busy_last_is_asked_first() {
        let memo = Memo::default();
        let asked = Cell::new(0);
        let busy = |client: ProcessId| {
            asked.set(asked.get() + 1);
            client.0 == 900
        };
        let clients = || ProcessId::all(1_000);
        assert!(memo.any_is_busy(clients(), busy) && memo.any_is_busy(clients(), busy));
        assert_eq!(asked.get(), 902);
        assert!(!memo.any_is_busy(clients(), |_| false));
    }
}
