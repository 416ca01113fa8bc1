//! Counters of what happened in a run.

use crate::{MessageId, ProcessId};

/// Counters since the beginning of a run ([`Simulation::stats`](crate::Simulation::stats)).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stats {
    /// Events executed: deliveries, timers, completed syncs and requests.
    pub events: u64,
    /// Timers that a process has [counted as polls](crate::Effects::count_as_poll). `events` leaves them out.
    pub polls: u64,
    /// Messages delivered.
    pub delivered: u64,
    /// Messages lost, for any reason.
    pub dropped: u64,
    /// Copies of messages made by links and faults.
    pub duplicated: u64,
    /// Syncs issued.
    pub writes: u64,
    /// Storage operations that a crash undid, in whole or in part, before they were durable.
    pub unsynced_lost: u64,
    /// How many of those the crash at a crash point undid; `None` if no process has reached one since the
    /// latest was set.
    pub lost_at_crash_point: Option<u32>,
    kinds: usize,
    by_sender: Vec<Traffic>,
}

/// The number and size of messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// The number of messages.
    pub messages: u64,
    /// Their total size in bytes.
    pub bytes: u64,
}

impl Stats {
    pub(crate) fn new(processes: u16, kinds: usize) -> Self {
        let by_sender = vec![Traffic::default(); usize::from(processes) * kinds];
        Self {
            events: 0,
            polls: 0,
            delivered: 0,
            dropped: 0,
            duplicated: 0,
            writes: 0,
            unsynced_lost: 0,
            lost_at_crash_point: None,
            kinds,
            by_sender,
        }
    }

    #[inline]
    pub(crate) fn sent(&mut self, id: &MessageId, bytes: u32) {
        let traffic = &mut self.by_sender[id.from.index() * self.kinds + usize::from(id.kind)];
        traffic.messages += 1;
        traffic.bytes += u64::from(bytes);
    }

    /// Returns what was sent by one process or by all, of one kind or of all kinds. Lost messages count too.
    #[must_use]
    pub fn traffic(&self, from: Option<ProcessId>, kind: Option<u8>) -> Traffic {
        let mut total = Traffic::default();
        for (index, traffic) in self.by_sender.iter().enumerate() {
            let sender = index / self.kinds;
            let of_kind = index % self.kinds;
            let wanted = from.is_none_or(|from| from.index() == sender);
            if wanted && kind.is_none_or(|kind| usize::from(kind) == of_kind) {
                total.messages += traffic.messages;
                total.bytes += traffic.bytes;
            }
        }
        total
    }
}
