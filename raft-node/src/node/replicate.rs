//! The leader's side of replication: what it sends (Raft §5.3). `append_response` handles the responses.
//!
//! The leader sends to each member in one of three ways. It *probes* with one message until it knows where
//! the logs agree. Then it *replicates*: it sends new entries without waiting for answers, within the limits
//! of the options. If the member needs entries that are compacted, it sends a *snapshot*, one chunk at a
//! time.

use std::sync::Arc;

use super::RaftNode;
use super::chunk_sizes::{CHUNK_MIN, ChunkSizes};
use crate::config::Options;
use crate::entry::{Entries, Entry, EntryKind};
use crate::log::Log;
use crate::membership::MemberIndex;
use crate::message::{FlaggedRound, Message};
use crate::payload::Payload;
use crate::progress::{InFlightMax, Progress, ProgressState, SentChunk};
use crate::role::{Leader, Role};
use crate::step::{Output, Outputs, Timer, make_room};
use crate::storage::Snapshot;
use crate::types::{LocalTime, LogIndex, NodeId, Term};

impl RaftNode {
    /// Starts to lead, after a quorum has voted for this node.
    pub(crate) fn become_leader(&mut self, out: &mut Outputs) {
        let mut leader = Leader::new(self.members.len(), self.log.last_index(), self.now);
        if let Some(own) = self.position {
            leader.progress[own].matched = self.durability.durable_index();
        }
        self.set_role(Role::Leader(leader), out);
        bug_hook!(self.become_leader(out));
        self.begin_round();
        if self.options.noop_on_election {
            self.append(Entries::One(Entry { term: self.hard_state.term, kind: EntryKind::Noop }), out);
        }
        self.broadcast(out, |_| Some(Content::Entries));
        // An earlier leader may have committed a joint configuration without leaving it.
        self.finish_configuration_change(out);
    }

    pub(super) fn on_heartbeat_timeout(&mut self, out: &mut Outputs) {
        if !self.check_quorum(out) || !self.continue_transfer(out) {
            return;
        }
        out.push(Output::RearmTimer(Timer::Heartbeat));
        self.resume_compaction(out);
        self.begin_round();
        bug_hook!(self.on_heartbeat_timeout(out));
        self.broadcast(out, |progress| match progress.state {
            ProgressState::Probe | ProgressState::Replicate => Some(Content::Nothing),
            ProgressState::Snapshot => Some(Content::SnapshotChunk),
        });
        self.continue_search(true, out);
        self.on_round_progress(out);
    }

    pub(super) fn on_unreachable(&mut self, id: NodeId) {
        let Some(position) = self.members.position(id) else { return };
        let Some((_, followers)) = self.replication() else { return };
        let progress = &mut followers[position];
        if progress.state == ProgressState::Replicate {
            progress.probe_at(progress.matched.next());
        }
    }

    /// Sends each other member the content that `content` chooses for it, if any.
    #[inline]
    pub(crate) fn broadcast(&mut self, out: &mut Outputs, content: impl Fn(&Progress) -> Option<Content>) {
        let Some((sender, followers)) = self.replication() else { return };
        for (position, progress) in followers.iter_mut().enumerate() {
            if sender.members.ids()[position] != sender.id
                && let Some(content) = content(progress)
            {
                sender.send(position, progress, content, out);
            }
        }
    }

    /// Returns a leader's sender and the progress of each member, borrowed side by side. None if the node
    /// does not lead.
    #[inline]
    pub(super) fn replication(&mut self) -> Option<(Sender<'_>, &mut [Progress])> {
        let Self { id, options, members, hard_state, log, role, commit_index, snapshot, .. } = self;
        let Role::Leader(leader) = role else { return None };
        let sender = Sender {
            id: *id,
            members,
            term: hard_state.term,
            commit_index: *commit_index,
            round: FlaggedRound::of_leader(leader.round, leader.lacks_quorum),
            log,
            snapshot: snapshot.as_ref(),
            options,
            chunk_sizes: &self.chunk_sizes,
            now: self.now,
        };
        Some((sender, &mut leader.progress))
    }
}

/// What a message of the leader carries.
#[derive(Clone, Copy)]
pub(crate) enum Content {
    /// A heartbeat, which also asks whether all earlier messages have arrived.
    Nothing,
    /// A heartbeat that asks nothing, so that it can overtake entries without causing them to be sent again.
    Confirmation,
    /// The entries that the follower lacks, as far as the limits allow. Not for a follower that receives a
    /// snapshot.
    Entries,
    /// No entries, and the current snapshot chunk if it is overdue.
    SnapshotChunk,
}

/// Everything that a leader needs to make a message, except the progress of the receiver.
pub(crate) struct Sender<'a> {
    id: NodeId,
    members: &'a MemberIndex,
    term: Term,
    commit_index: LogIndex,
    pub(super) round: FlaggedRound,
    pub(super) log: &'a Log,
    snapshot: Option<&'a Arc<Snapshot>>,
    options: &'a Options,
    chunk_sizes: &'a ChunkSizes,
    now: LocalTime,
}

impl Sender<'_> {
    #[inline]
    pub(super) fn send(&self, position: usize, progress: &mut Progress, content: Content, out: &mut Outputs) {
        let prev = match content {
            Content::Entries if !progress.has_room(self.in_flight_max()) => return,
            Content::Confirmation
                if progress.state == ProgressState::Replicate && progress.matched >= self.log.base().0 =>
            {
                progress.matched
            }
            Content::SnapshotChunk => {
                self.repeat_chunk(position, progress, out);
                progress.last_sent()
            }
            Content::Nothing | Content::Confirmation | Content::Entries => progress.last_sent(),
        };
        let Some(prev_term) = self.term_at(prev, progress) else {
            return self.begin_snapshot(position, progress, out);
        };

        let to = self.members.ids()[position];
        if !matches!(content, Content::Entries) {
            // Reserve first, so that the heartbeat is built in place.
            make_room(out);
            return self.append(to, prev, prev_term, Entries::None, out);
        }

        let entries = self.entries_from(progress.next);
        if !entries.is_empty() {
            progress.advance(entries.len());
            if self.in_flight_max().is_limited() {
                let bytes = entries.as_slice().iter().map(|entry| u64::from(entry.bytes())).sum();
                progress.sent(progress.last_sent(), bytes);
            }
        }
        self.append(to, prev, prev_term, entries, out);
    }

    /// Sends everything that the follower lacks, as far as the limits allow. Without limits, sends one
    /// message.
    #[inline]
    pub(super) fn catch_up(&self, position: usize, progress: &mut Progress, out: &mut Outputs) {
        let max = self.in_flight_max();
        if progress.matched == self.log.last_index() {
            progress.caught_up();
        }
        while progress.state == ProgressState::Replicate && progress.next <= self.log.last_index() {
            bug_hook!(self.catch_up(self.log.get(progress.next), self.options.bytes_per_append_max));
            self.send(position, progress, Content::Entries, out);
            if !max.is_limited() || !progress.has_room(max) {
                return;
            }
        }
    }

    #[inline(always)]
    pub(super) fn append(
        &self,
        to: NodeId,
        prev_log_index: LogIndex,
        prev_log_term: Term,
        entries: Entries,
        out: &mut Outputs,
    ) {
        make_room(out);
        let term = self.term;
        let leader_commit = self.commit_index;
        let round = self.round.bits();
        let message =
            Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round };
        out.push(Output::Send { to, message });
    }

    /// Returns the entries from `first` on that fit into one message.
    #[inline(always)]
    pub(super) fn entries_from(&self, first: LogIndex) -> Entries {
        let max = usize::try_from(self.options.entries_per_append_max).unwrap_or(usize::MAX);
        match self.options.bytes_per_append_max {
            0 => self.log.run(first, max),
            bytes => {
                bug_hook!(self.entries_from(self.log.get(first), bytes));
                self.log.run_of_bytes(first, max, bytes)
            }
        }
    }

    /// Returns the term of the entry before those that the follower lacks; none if only a snapshot has it.
    #[inline]
    fn term_at(&self, prev: LogIndex, progress: &Progress) -> Option<Term> {
        match &progress.snapshot {
            Some(transfer) => Some(transfer.meta.term),
            None => self.log.term_at(prev),
        }
    }

    #[inline]
    fn in_flight_max(&self) -> InFlightMax {
        bug_hook!(self.in_flight_max());
        let Options { in_flight_messages_max, in_flight_bytes_max, .. } = self.options;
        InFlightMax { messages: *in_flight_messages_max, bytes: *in_flight_bytes_max }
    }

    /// Sends the first chunk of the latest snapshot.
    pub(super) fn begin_snapshot(&self, position: usize, progress: &mut Progress, out: &mut Outputs) {
        // A log without its beginning always has a snapshot in its place.
        let Some(snapshot) = self.snapshot else { return };
        progress.send_snapshot(snapshot);
        self.send_chunk(position, progress, out);
    }

    /// Returns to sending entries if the follower no longer needs the snapshot. Sends the latest one if the
    /// snapshot has arrived, but the log was compacted beyond it.
    #[inline]
    pub(super) fn end_snapshot(&self, position: usize, progress: &mut Progress, out: &mut Outputs) {
        let Some(transfer) = &progress.snapshot else { return };
        bug_hook!(self.end_snapshot());
        if self.log.term_at(progress.matched).is_some() {
            progress.snapshot_done();
        } else if transfer.meta.index <= progress.matched {
            self.begin_snapshot(position, progress, out);
        }
    }

    /// Sends the current chunk again if it is overdue. Starts over if the log no longer continues the
    /// snapshot, as after a long outage of the follower.
    #[cold]
    fn repeat_chunk(&self, position: usize, progress: &mut Progress, out: &mut Outputs) {
        bug_hook!(self.repeat_chunk(progress));
        let Some(transfer) = progress.snapshot.as_ref().filter(|transfer| transfer.is_overdue) else {
            return;
        };
        if transfer.meta.index < self.log.base().0 {
            self.begin_snapshot(position, progress, out);
        } else {
            self.send_chunk(position, progress, out);
        }
    }

    /// Sends the current chunk of the snapshot, for the first time or again.
    pub(super) fn send_chunk(&self, position: usize, progress: &mut Progress, out: &mut Outputs) {
        let Some(transfer) = &mut progress.snapshot else { return };
        transfer.is_overdue = false;
        progress.retry_round = self.round.number() + 1;
        bug_hook!(self.send_chunk());
        let data = &transfer.snapshot.data;
        let start = usize::try_from(transfer.offset).unwrap_or(usize::MAX).min(data.len());
        let to = self.members.ids()[position];
        let size = self.chunk_sizes.of(to, self.options.snapshot_chunk_bytes);
        let len = usize::try_from(size).unwrap_or(usize::MAX);
        let chunk = &data[start..data.len().min(start.saturating_add(len))];
        let bytes = chunk.len() as u64;
        let is_repeat = transfer.sent.is_some_and(|earlier| earlier.end > transfer.offset);
        let sent = SentChunk { at: self.now, bytes, end: transfer.offset + bytes, is_repeat };
        transfer.sent = (bytes >= CHUNK_MIN).then_some(sent);

        let message = Message::InstallSnapshot {
            term: self.term,
            round: self.round.bits(),
            meta: Arc::clone(&transfer.meta),
            offset: transfer.offset,
            total: data.len() as u64,
            chunk: Payload::new(chunk),
        };
        out.push(Output::Send { to, message });
    }
}
