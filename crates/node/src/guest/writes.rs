//! The writes of a guest: the state that they add up to, and the order in which it learns that they are
//! durable.

use crate::{Durable, Entry, Envelope, Host, LogIndex, PersistId, Term, Write};
use std::collections::VecDeque;

#[derive(Clone, Debug)]
pub(super) struct Writes {
    /// The state after all writes so far, durable or not.
    pub(super) state: Durable,
    /// The writes of the host that the guest has not learned of, oldest first.
    pending: VecDeque<Pending>,
    /// The last write that the guest learned of, by its own count.
    reported: PersistId,
}

#[derive(Clone, Copy, Debug)]
struct Pending {
    id: PersistId,
    /// Whether this is the last part of a write of the guest.
    is_last: bool,
    is_durable: bool,
}

impl Writes {
    pub(super) const fn new(state: Durable) -> Self {
        Self { state, pending: VecDeque::new(), reported: PersistId(0) }
    }

    pub(super) fn entry(&self, index: LogIndex) -> Option<&Entry> {
        let offset = index.0.checked_sub(self.state.base.0.next().0)?;
        self.state.log.get(usize::try_from(offset).ok()?)
    }

    /// Whether the log has, or begins right after, an entry with this index and term.
    pub(super) fn holds(&self, index: LogIndex, term: Term) -> bool {
        self.state.base == (index, term) || self.entry(index).is_some_and(|entry| entry.term == term)
    }

    pub(super) fn snapshot_index(&self) -> LogIndex {
        self.state.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.index)
    }

    /// Begins a part of a write.
    pub(super) fn issue(&mut self, part: &Write, is_last: bool, host: &mut impl Host<Envelope>) {
        self.state.apply(part.clone());
        let id = host.persist_from(part, (self.state.base, &self.state.log));
        self.pending.push_back(Pending { id, is_last, is_durable: false });
    }

    /// Notes that a write of the host is durable.
    pub(super) fn finish(&mut self, id: PersistId) {
        if let Some(pending) = self.pending.iter_mut().find(|pending| pending.id == id) {
            pending.is_durable = true;
        }
    }

    /// Returns the next write of the guest if all its parts are durable.
    pub(super) fn next_durable(&mut self) -> Option<PersistId> {
        while self.pending.front()?.is_durable {
            if self.pending.pop_front()?.is_last {
                self.reported = self.reported.next();
                return Some(self.reported);
            }
        }
        None
    }
}
