//! What a leader knows about another member's log (Raft, figure 2: nextIndex and matchIndex), and what it has
//! in flight to it.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::storage::{Snapshot, SnapshotMeta};
use crate::types::{LocalTime, LogIndex};

/// How a leader sends to a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ProgressState {
    /// The leader searches for the point where the logs agree. It sends one message with entries, and only
    /// heartbeats until that is accepted or rejected.
    Probe,
    /// The logs agree. The leader sends new entries at once, and assumes that they arrive (pipelining, thesis
    /// §10.2.2).
    Replicate,
    /// The member needs entries that the leader has compacted, so the leader sends a snapshot.
    Snapshot,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Progress {
    /// The next entry to send: above `matched`, and at most one past the leader's last entry. While a
    /// snapshot is sent, it is the entry after the snapshot, and `matched` may be higher.
    pub(crate) next: LogIndex,
    /// The last index up to which the member's durable log matches the leader's. Never decreases while the
    /// member stays one and keeps its data.
    pub(crate) matched: LogIndex,
    pub(crate) state: ProgressState,
    /// The number of entries from `next` on that the unanswered probe carries.
    probed: u32,
    /// Whether the member has needed a snapshot from this leader.
    needed_snapshot: bool,
    /// The first round whose rejections count. Earlier ones answer messages from before the latest retry or
    /// snapshot chunk.
    pub(crate) retry_round: u64,
    /// The round in which the leader added the member. Responses to earlier rounds are ignored: the member
    /// may have left and joined again with an empty log since (drmingdrmer/raft-rejoin-bug).
    pub(crate) first_round: u64,
    /// The latest round that the member has answered.
    pub(crate) round: u64,
    /// The latest round that the member has answered with a promise to support the lease.
    pub(crate) lease_round: u64,
    /// When the leader last heard from the member, or added it.
    pub(crate) heard_at: LocalTime,
    /// Whether the member said in `round` that it is stuck.
    pub(crate) is_stuck: bool,
    /// Unanswered messages, if the options limit them.
    in_flight: Option<Box<InFlight>>,
    /// The snapshot that is being sent, in that state.
    pub(crate) snapshot: Option<Box<SnapshotTransfer>>,
}

/// Unanswered messages with entries, oldest first: the last index of each, and its size in bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct InFlight {
    messages: VecDeque<(LogIndex, u64)>,
    bytes: u64,
    /// How many messages may be in flight after a rejection. None if the member has caught up since the last
    /// one.
    window: Option<u32>,
}

/// A snapshot in transfer. The leader sends one chunk at a time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SnapshotTransfer {
    /// Stays the same while the log has the entries after it, even if the leader takes newer ones. Otherwise
    /// a slow link might never deliver one.
    pub(crate) snapshot: Arc<Snapshot>,
    pub(crate) meta: Arc<SnapshotMeta>,
    /// Where the current chunk starts. All bytes before it have arrived.
    pub(crate) offset: u64,
    /// Whether the member has answered a heartbeat that left after the current chunk, and not the chunk.
    pub(crate) is_overdue: bool,
    /// The latest chunk, unless it is too small to be timed.
    pub(crate) sent: Option<SentChunk>,
}

/// A chunk whose answer shows how fast its link is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SentChunk {
    pub(crate) at: LocalTime,
    pub(crate) bytes: u64,
    /// The offset after its last byte.
    pub(crate) end: u64,
    /// Whether it was sent before, so that a quick answer may be that to the earlier copy.
    pub(crate) is_repeat: bool,
}

/// The limits for messages in flight to one member; zero for no limit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct InFlightMax {
    pub(crate) messages: u32,
    pub(crate) bytes: u64,
}

impl InFlightMax {
    #[inline]
    pub(crate) fn is_limited(self) -> bool {
        self.messages > 0 || self.bytes > 0
    }
}

impl Progress {
    /// Returns the progress of a member about which the leader knows nothing yet (Raft §5.3).
    pub(crate) fn new(leader_last: LogIndex, first_round: u64, now: LocalTime) -> Self {
        Self {
            next: leader_last.next(),
            matched: LogIndex::ZERO,
            state: ProgressState::Probe,
            probed: 0,
            needed_snapshot: false,
            retry_round: 0,
            first_round,
            round: 0,
            lease_round: 0,
            heard_at: now,
            is_stuck: false,
            in_flight: None,
            snapshot: None,
        }
    }

    /// Notes that the member has stored everything up to `index`, which is in the leader's log. Returns
    /// whether `matched` advanced.
    #[inline]
    pub(crate) fn accepted(&mut self, index: LogIndex) -> bool {
        if let Some(in_flight) = &mut self.in_flight {
            in_flight.arrived(index);
        }

        // For a probe, even the index that is known already is news: the probe has arrived.
        if index < self.matched || (index == self.matched && self.state == ProgressState::Replicate) {
            return false;
        }

        let advanced = index > self.matched;
        self.matched = index;
        if advanced && let Some(in_flight) = &mut self.in_flight {
            in_flight.widen();
        }

        match self.state {
            // The member's disk is behind its log, or the response is old: the probe's answer is still to
            // come.
            ProgressState::Probe if index < self.next.prev() => {}
            ProgressState::Probe => {
                self.state = ProgressState::Replicate;
                self.next = index.max(self.last_sent()).next();
                self.probed = 0;
            }
            ProgressState::Replicate => self.next = self.next.max(index.next()),
            // Whether the member still needs the snapshot depends on where the leader's log begins.
            ProgressState::Snapshot => {}
        }
        advanced
    }

    /// Returns whether a rejection at `prev` answers a current message, not one that later responses have
    /// settled.
    pub(crate) fn expects_rejection(&self, prev: LogIndex) -> bool {
        match self.state {
            ProgressState::Probe => {
                prev > self.matched && (prev.next() == self.next || prev == self.last_sent())
            }
            // A message that overtook its predecessor is rejected at an index that may match by now.
            ProgressState::Replicate => {
                (self.matched..self.next).contains(&prev) && self.matched < self.last_sent()
            }
            ProgressState::Snapshot => false,
        }
    }

    /// Returns whether the member has answered within `silence_max_ns`, and did not say that it is stuck.
    pub(crate) fn can_serve(&self, now: LocalTime, silence_max_ns: u64) -> bool {
        now.since(self.heard_at) <= silence_max_ns && !self.is_stuck
    }

    /// Goes back to probing, at `hint` if possible. The rejection at `prev` was expected.
    pub(crate) fn rejected(&mut self, prev: LogIndex, hint: LogIndex) {
        // Not above `prev`, so that each rejection moves down, and not below what is known to match.
        self.next = hint.min(prev).min(self.next).max(self.matched.next());
        self.probed = 0;
        let was_pipelined = self.state == ProgressState::Replicate;
        self.state = ProgressState::Probe;
        self.snapshot = None;
        // Many messages in flight will be rejected too. If messages overtake each other, filling the window
        // again after each acceptance between two rejections would send everything many times over.
        if let Some(in_flight) = &mut self.in_flight {
            in_flight.clear();
            if was_pipelined {
                in_flight.window = Some(1);
            }
        }
    }

    /// Searches again for the point where the logs agree, from `next` down.
    pub(crate) fn probe_at(&mut self, next: LogIndex) {
        self.next = next;
        self.probed = 0;
        self.state = ProgressState::Probe;
        self.in_flight = None;
        self.snapshot = None;
    }

    /// Starts to send a snapshot.
    pub(crate) fn send_snapshot(&mut self, snapshot: &Arc<Snapshot>) {
        self.probe_at(snapshot.index.next());
        self.state = ProgressState::Snapshot;
        self.needed_snapshot = true;
        let snapshot = Arc::clone(snapshot);
        let meta = Arc::new(snapshot.meta());
        self.snapshot =
            Some(Box::new(SnapshotTransfer { snapshot, meta, offset: 0, is_overdue: false, sent: None }));
    }

    /// Returns to sending entries: the leader's log has those after `matched`.
    pub(crate) fn snapshot_done(&mut self) {
        self.probe_at(self.matched.next());
        self.state = ProgressState::Replicate;
    }

    /// Lifts the window after a rejection, because the member has everything that the leader has.
    #[inline]
    pub(crate) fn caught_up(&mut self) {
        if let Some(in_flight) = &mut self.in_flight {
            in_flight.window = None;
        }
    }

    /// Returns whether another message with entries may be sent.
    #[inline]
    pub(crate) fn has_room(&self, max: InFlightMax) -> bool {
        self.probed == 0 && self.in_flight.as_ref().is_none_or(|in_flight| in_flight.has_room(max))
    }

    /// Returns the last index that the member has if all messages arrive. A heartbeat asks for this entry, so
    /// its rejection reveals a loss.
    #[inline]
    pub(crate) fn last_sent(&self) -> LogIndex {
        LogIndex(self.next.prev().0 + u64::from(self.probed))
    }

    /// Notes that the next `count` entries were sent.
    #[inline]
    pub(crate) fn advance(&mut self, count: usize) {
        if self.state == ProgressState::Probe {
            self.probed = u32::try_from(count).expect("`entries_per_append_max` limits a message");
        } else {
            self.next = self.next.advanced_by(count);
        }
    }

    /// Returns the index after which the member needs entries; none if it has never needed a snapshot.
    pub(crate) fn needs_log_after(&self) -> Option<LogIndex> {
        self.needed_snapshot
            .then(|| self.snapshot.as_ref().map_or(self.matched, |transfer| transfer.meta.index))
    }

    /// Notes that a message with entries up to `last` was sent.
    pub(crate) fn sent(&mut self, last: LogIndex, bytes: u64) {
        let in_flight = self.in_flight.get_or_insert_default();
        in_flight.messages.push_back((last, bytes));
        in_flight.bytes += bytes;
    }
}

/// Only for injected bugs.
#[cfg(feature = "mutations")]
impl Progress {
    pub(crate) fn forget_oldest_message(&mut self) {
        if let Some(in_flight) = &mut self.in_flight
            && let Some((last, _)) = in_flight.messages.front().copied()
        {
            in_flight.arrived(last);
        }
    }

    pub(crate) fn bytes_in_flight(&mut self) -> Option<&mut u64> {
        self.in_flight.as_mut().map(|in_flight| &mut in_flight.bytes)
    }
}

impl InFlight {
    /// Removes the messages with entries up to `index`.
    fn arrived(&mut self, index: LogIndex) {
        while let Some((_, bytes)) = self.messages.front().copied().filter(|(last, _)| *last <= index) {
            self.messages.pop_front();
            self.bytes -= bytes;
        }
    }

    /// Forgets the messages in flight.
    fn clear(&mut self) {
        self.messages.clear();
        self.bytes = 0;
    }

    /// Doubles the window, because new entries have arrived.
    fn widen(&mut self) {
        self.window = self.window.and_then(|window| window.checked_mul(2));
    }

    fn has_room(&self, max: InFlightMax) -> bool {
        let below = |most: u32| self.messages.len() < usize::try_from(most).unwrap_or(usize::MAX);
        (max.messages == 0 || below(max.messages))
            && (max.bytes == 0 || self.bytes < max.bytes)
            && self.window.is_none_or(below)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{InFlightMax, Progress, ProgressState};
    use crate::storage::Snapshot;
    use crate::types::{LocalTime, LogIndex, Term};

    fn progress(next: u64, matched: u64, state: ProgressState) -> Progress {
        let new = Progress::new(LogIndex::ZERO, 0, LocalTime(0));
        Progress { next: LogIndex(next), matched: LogIndex(matched), state, ..new }
    }

    #[test]
    fn a_progress_is_80_bytes() {
        assert_eq!(size_of::<Progress>(), 80, "a leader reads all of them for every count");
    }

    #[test]
    fn an_acceptance_never_lowers_the_match_index() {
        let rows = [
            (progress(6, 0, ProgressState::Probe), 5, progress(6, 5, ProgressState::Replicate), true),
            (progress(6, 0, ProgressState::Probe), 0, progress(6, 0, ProgressState::Probe), false),
            (progress(6, 3, ProgressState::Probe), 2, progress(6, 3, ProgressState::Probe), false),
            (progress(6, 3, ProgressState::Probe), 4, progress(6, 4, ProgressState::Probe), true),
            (progress(4, 3, ProgressState::Probe), 3, progress(4, 3, ProgressState::Replicate), false),
            (progress(9, 5, ProgressState::Replicate), 7, progress(9, 7, ProgressState::Replicate), true),
            (progress(9, 5, ProgressState::Replicate), 5, progress(9, 5, ProgressState::Replicate), false),
            (progress(9, 5, ProgressState::Replicate), 4, progress(9, 5, ProgressState::Replicate), false),
            (progress(6, 5, ProgressState::Replicate), 8, progress(9, 8, ProgressState::Replicate), true),
            (progress(9, 0, ProgressState::Snapshot), 8, progress(9, 8, ProgressState::Snapshot), true),
        ];
        for (mut before, index, after, advanced) in rows {
            assert_eq!(before.accepted(LogIndex(index)), advanced, "{after:?}");
            assert_eq!(before, after);
        }
    }

    #[test]
    fn a_stale_rejection_is_not_expected() {
        let probe = progress(6, 3, ProgressState::Probe);
        let replicate = progress(9, 5, ProgressState::Replicate);
        let snapshot = progress(9, 5, ProgressState::Snapshot);
        for prev in 0..12 {
            assert_eq!(probe.expects_rejection(LogIndex(prev)), prev == 5, "probe {prev}");
            assert_eq!(
                replicate.expects_rejection(LogIndex(prev)),
                (5..9).contains(&prev),
                "replicate {prev}"
            );
            assert!(!snapshot.expects_rejection(LogIndex(prev)), "snapshot {prev}");
        }
        assert!(!probe.expects_rejection(LogIndex(u64::MAX)));
        assert!(!progress(4, 3, ProgressState::Probe).expects_rejection(LogIndex(3)));
    }

    #[test]
    fn a_rejection_moves_next_down_but_not_below_the_match_index() {
        for (hint, next) in [(0, 4), (3, 4), (4, 4), (6, 6), (7, 7), (8, 7), (u64::MAX, 7)] {
            let mut progress = progress(8, 3, ProgressState::Replicate);
            progress.rejected(LogIndex(7), LogIndex(hint));
            assert_eq!(progress.next, LogIndex(next), "hint {hint}");
            assert_eq!(progress.state, ProgressState::Probe, "hint {hint}");
        }
    }

    /// etcd-io/raft `TestInflightFreeTo`, `TestInflightsFull`.
    #[test]
    fn there_is_room_below_the_limits_and_again_after_a_message_has_arrived() {
        let three = InFlightMax { messages: 3, bytes: 0 };
        let bytes = InFlightMax { messages: 0, bytes: 25 };
        let mut progress = progress(1, 0, ProgressState::Replicate);
        for last in 1..=3 {
            assert!(progress.has_room(three) && progress.has_room(bytes));
            progress.sent(LogIndex(last), 10);
        }
        assert!(!progress.has_room(three) && !progress.has_room(bytes));
        progress.accepted(LogIndex(0));
        assert!(!progress.has_room(three));
        progress.accepted(LogIndex(1));
        assert!(progress.has_room(three) && progress.has_room(bytes));
        progress.accepted(LogIndex(3));
        progress.sent(LogIndex(4), 99);
        assert!(!progress.has_room(bytes));
        progress.rejected(LogIndex(4), LogIndex(4));
        assert!(progress.has_room(bytes), "a rejection clears the messages in flight");
        progress.probe_at(LogIndex(4));
        progress.sent(LogIndex(4), 10);
        assert!(progress.has_room(three) && progress.has_room(bytes));
        assert!(!InFlightMax { messages: 0, bytes: 0 }.is_limited());
    }

    #[test]
    fn after_a_rejection_the_window_is_one_message_and_doubles_with_each_arrival() {
        let max = InFlightMax { messages: 5, bytes: 0 };
        let fill = |progress: &mut Progress| {
            let mut sent = 0;
            while progress.has_room(max) {
                progress.next = progress.next.next();
                progress.sent(progress.next.prev(), 1);
                sent += 1;
            }
            sent
        };

        let mut progress = progress(4, 3, ProgressState::Replicate);
        assert_eq!(fill(&mut progress), 5);

        progress.rejected(LogIndex(7), LogIndex(5));
        assert!(progress.accepted(LogIndex(4)));
        assert_eq!(fill(&mut progress), 2);
        progress.rejected(LogIndex(5), LogIndex(5));
        assert!(!progress.accepted(LogIndex(4)), "the match index does not advance");
        assert_eq!(fill(&mut progress), 1);
        for (arrived, sent) in [(5, 2), (7, 4), (11, 5)] {
            assert!(progress.accepted(LogIndex(arrived)));
            assert_eq!(fill(&mut progress), sent, "after {arrived}");
        }

        progress.rejected(LogIndex(14), LogIndex(12));
        progress.caught_up();
        progress.state = ProgressState::Replicate;
        assert_eq!(fill(&mut progress), 5);

        // The window counts messages even if only bytes are limited.
        progress.rejected(LogIndex(14), LogIndex(12));
        let bytes = InFlightMax { messages: 0, bytes: 1_000 };
        progress.state = ProgressState::Replicate;
        progress.sent(LogIndex(12), 1);
        assert!(!progress.has_room(bytes));
    }

    #[test]
    fn a_snapshot_starts_at_its_first_byte_and_entries_follow_after_the_match_index() {
        let data = [1, 2, 3].into();
        let snapshot =
            Arc::new(Snapshot { index: LogIndex(7), term: Term(2), membership: Arc::default(), data });
        let mut progress = progress(3, 1, ProgressState::Probe);
        progress.send_snapshot(&snapshot);
        let transfer = progress.snapshot.clone().unwrap();
        assert_eq!(transfer.offset, 0);
        assert_eq!(transfer.meta.index, LogIndex(7));
        assert_eq!(progress.next, LogIndex(8));
        progress.accepted(LogIndex(9));
        progress.snapshot_done();
        assert_eq!(progress.state, ProgressState::Replicate);
        assert_eq!(progress.next, LogIndex(10));
        assert_eq!(progress.snapshot, None);
    }
}
